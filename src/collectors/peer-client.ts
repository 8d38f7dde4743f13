import { readClientConfig } from '../config/web-config.ts';
import { MAX_CONFIG_BYTES, readRegularFile } from '../util/regular-file.ts';
import type { HttpClientConfig } from './client-connection.ts';
import { readSecretText, type TextFileReader, watchFiles } from './file-watcher.ts';

/**
 * Loads TLS settings and credentials from a file in Prometheus' HTTP client format, and reloads it
 * when it changes. Rejects if the file is unreadable or invalid.
 */
export function watchClientConfig(path: string, onError: (reason: string) => void) {
  return watchFiles((read) => loadClientConfig(path, read), { change() {}, error: onError });
}

/** Reads a client configuration file and the certificates and password that it references. */
export async function loadClientConfig(
  path: string,
  read: TextFileReader = readRegularFile,
): Promise<HttpClientConfig> {
  const { tls, basicAuth, token } = readClientConfig(path, await read(path, MAX_CONFIG_BYTES));
  const pems = [tls?.ca, tls?.cert, tls?.key, basicAuth?.password ?? token?.credentials];
  const [ca, cert, key, secret = ''] = await Promise.all(
    pems.map((pem) => (pem == null ? undefined : readSecretText(pem, read))),
  );
  const authorization =
    token === null
      ? basicAuth && encodeBasicAuth(basicAuth.username, secret.trimEnd())
      : `${token.type} ${secret.trim()}`;
  if (authorization !== null && /[^ -~]/.test(authorization)) {
    throw new Error(
      `${path}: the authorization type and credentials must be a single line of printable ASCII characters`,
    );
  }
  return {
    tls: tls && { ca, cert, key, serverName: tls.serverName, isUnverified: tls.isUnverified },
    authorization,
  };
}

function encodeBasicAuth(user: string, password: string): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
}
