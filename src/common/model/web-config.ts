/** The client certificate policies, named as in Go's `tls.ClientAuthType`. */
export const CLIENT_AUTH_TYPES = [
  'NoClientCert',
  'RequestClientCert',
  'RequireAnyClientCert',
  'VerifyClientCertIfGiven',
  'RequireAndVerifyClientCert',
] as const;
export type ClientAuthType = (typeof CLIENT_AUTH_TYPES)[number];

/** The supported TLS versions, spelled as Node.js expects them. */
type TlsVersion = 'TLSv1.2' | 'TLSv1.3';

/** A certificate, key or other secret, given either inline or as the path of a file. */
export type InlineOrFileSecret =
  | { readonly kind: 'file'; readonly path: string }
  | { readonly kind: 'inline'; readonly text: string };

/** The TLS settings of a listener. */
export interface TlsServerConfig {
  readonly cert: InlineOrFileSecret;
  readonly key: InlineOrFileSecret;
  readonly clientAuth: ClientAuthType;
  /** The CA that verifies client certificates, or `null` if they are not verified. */
  readonly clientCa: InlineOrFileSecret | null;
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
}

/** The contents of a web configuration file in the format of the Prometheus exporter toolkit. */
export interface WebConfig {
  /** The TLS settings, or `null` to serve plain HTTP. */
  readonly tls: TlsServerConfig | null;
  /** The bcrypt hash of each user's password. Empty if basic authentication is off. */
  readonly users: ReadonlyMap<string, string>;
}
