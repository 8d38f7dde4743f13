import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';

/** TLS settings and credentials for an HTTP request. */
export interface HttpClientConfig {
  /**
   * PEM-encoded TLS material, or `null` for plain HTTP. Without `ca`, the default authorities
   * apply.
   */
  readonly tls: {
    readonly ca?: string | undefined;
    readonly cert?: string | undefined;
    readonly key?: string | undefined;
    /** The name that the remote certificate must have. If null, the requested host name is used. */
    readonly serverName: string | null;
    /** Whether certificate verification is skipped. */
    readonly isUnverified: boolean;
  } | null;
  /** The value of the Authorization header, if any. */
  readonly authorization: string | null;
  /** The values that a status request tries if the server rejects `authorization`. */
  readonly otherAuthorizations?: readonly string[];
}

export function listAuthorizations(client: HttpClientConfig | undefined): string[] {
  return client?.authorization == null
    ? []
    : [client.authorization, ...(client.otherAuthorizations ?? [])];
}

export function encodeBasicAuth(user: string, password: string): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
}

/** Returns the user name and password of `basic_auth`, or null if they are not configured. */
export function readBasicCredentials(
  client: HttpClientConfig | undefined,
): { readonly username: string; readonly password: string } | null {
  const authorization = client?.authorization;
  if (!authorization?.startsWith('Basic ')) return null;
  const decoded = Buffer.from(authorization.slice('Basic '.length), 'base64').toString();
  const [username = '', ...rest] = decoded.split(':');
  return { username, password: rest.join(':') };
}

/** Returns the TLS options for a connection to `hostName`, unless `serverName` overrides that name. */
export function buildTlsOptions(
  { ca, cert, key, serverName, isUnverified }: NonNullable<HttpClientConfig['tls']>,
  hostName: string,
): Pick<ConnectionOptions, 'ca' | 'cert' | 'key' | 'servername' | 'rejectUnauthorized'> {
  const expectedName = serverName ?? hostName;
  return {
    ca,
    cert,
    key,
    // Omit SNI if the expected server name is an IP address (RFC 6066, section 3). Node.js still
    // verifies the certificate.
    ...(isIP(expectedName) === 0 && { servername: expectedName }),
    rejectUnauthorized: !isUnverified,
  };
}

/** Returns how the remote host ended a connection, or null if the error code has another cause. */
export function classifyConnectionError(code: string): 'refused' | 'reset' | null {
  if (code === 'ECONNREFUSED') return 'refused';
  return code === 'ECONNRESET' || code === 'EPIPE' ? 'reset' : null;
}
