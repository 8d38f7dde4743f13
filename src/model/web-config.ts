/** The client certificate policies, named as in Go's `tls.ClientAuthType`. */
export const CLIENT_AUTH_TYPES = [
  'NoClientCert',
  'RequestClientCert',
  'RequireAnyClientCert',
  'VerifyClientCertIfGiven',
  'RequireAndVerifyClientCert',
] as const;
export type ClientAuthType = (typeof CLIENT_AUTH_TYPES)[number];

/** The version names of Node.js. */
type TlsVersion = 'TLSv1.2' | 'TLSv1.3';

/** A PEM text, or the file that has it. */
export type Pem =
  | { readonly kind: 'file'; readonly path: string }
  | { readonly kind: 'inline'; readonly text: string };

/** The TLS settings of a listener. */
export interface TlsServerConfig {
  readonly cert: Pem;
  readonly key: Pem;
  readonly clientAuth: ClientAuthType;
  /** `null` where no client's certificate is verified. */
  readonly clientCa: Pem | null;
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
}

/** The contents of a web configuration file in the format of the Prometheus exporter toolkit. */
export interface WebConfig {
  /** `null`: plain HTTP. */
  readonly tls: TlsServerConfig | null;
  /** The bcrypt hash of each user's password. Empty if basic authentication is off. */
  readonly users: ReadonlyMap<string, string>;
}
