import { readClientConfig } from '../config/web-config.ts';
import { readRegular, SETTINGS_BYTES } from '../util/regular-file.ts';
import type { GetClient } from './bounded-get.ts';
import { followFiles, pemText, type ReadText } from './followed-file.ts';

/**
 * Loads TLS settings and credentials from a file in Prometheus' HTTP client format, and reloads it
 * when it changes. Rejects if the file is unreadable or invalid.
 */
export function followPeerClient(path: string, onTrouble: (reason: string) => void) {
  const trouble = (reason: string) => onTrouble(`peer client configuration: ${reason}`);
  return followFiles((read) => readPeerClient(path, read), { change() {}, trouble });
}

/** Reads a client configuration file and the certificates and password that it references. */
export async function readPeerClient(
  path: string,
  read: ReadText = readRegular,
): Promise<GetClient> {
  const { tls, basicAuth } = readClientConfig(path, await read(path, SETTINGS_BYTES));
  const pems = [tls?.ca, tls?.cert, tls?.key, basicAuth?.password];
  const [ca, cert, key, password = ''] = await Promise.all(
    pems.map((pem) => (pem == null ? undefined : pemText(pem, read))),
  );
  return {
    tls: tls && { ca, cert, key, serverName: tls.serverName, isUnverified: tls.isUnverified },
    authorization: basicAuth && basic(basicAuth.username, password.trimEnd()),
  };
}

function basic(user: string, password: string): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
}
