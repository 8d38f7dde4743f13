import { readClientConfig } from '../config/web-config.ts';
import { readRegular, SETTINGS_BYTES } from '../util/regular-file.ts';
import type { GetClient } from './bounded-get.ts';
import { followFiles, pemText, type ReadText } from './followed-file.ts';

/**
 * How the other members' probes are asked, by a file in the words of Prometheus' HTTP client configuration that
 * is read again when it changes. Rejects with one line where it cannot be read or understood.
 */
export function followPeerClient(path: string, onTrouble: (reason: string) => void) {
  const trouble = (reason: string) => onTrouble(`peer client configuration: ${reason}`);
  return followFiles((read) => readPeerClient(path, read), { change() {}, trouble });
}

/** The same, read once. */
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
