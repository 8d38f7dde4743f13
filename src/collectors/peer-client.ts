import { readClientConfig } from '../config/web-config.ts';
import { MAX_CONFIG_BYTES, readRegularFile } from '../util/regular-file.ts';
import type { HttpClientConfig } from './bounded-get.ts';
import { type ReadText, readSecretText, watchFiles } from './file-watcher.ts';

/**
 * Loads TLS settings and credentials from a file in Prometheus' HTTP client format, and reloads it
 * when it changes. Rejects if the file is unreadable or invalid.
 */
export function watchClientConfig(path: string, onError: (reason: string) => void) {
  const trouble = (reason: string) => onError(`peer client configuration: ${reason}`);
  return watchFiles((read) => loadClientConfig(path, read), { change() {}, error: trouble });
}

/** Reads a client configuration file and the certificates and password that it references. */
export async function loadClientConfig(
  path: string,
  read: ReadText = readRegularFile,
): Promise<HttpClientConfig> {
  const { tls, basicAuth } = readClientConfig(path, await read(path, MAX_CONFIG_BYTES));
  const pems = [tls?.ca, tls?.cert, tls?.key, basicAuth?.password];
  const [ca, cert, key, password = ''] = await Promise.all(
    pems.map((pem) => (pem == null ? undefined : readSecretText(pem, read))),
  );
  return {
    tls: tls && { ca, cert, key, serverName: tls.serverName, isUnverified: tls.isUnverified },
    authorization: basicAuth && encodeBasicAuth(basicAuth.username, password.trimEnd()),
  };
}

function encodeBasicAuth(user: string, password: string): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
}
