import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';

/** A row of `/proc/net/tcp`, with endpoints as `address:port` and the kernel's state code. */
export interface Row {
  readonly local: string;
  readonly remote: string;
  readonly state: string;
}

export const ESTABLISHED = '01';
export const LISTEN = '0A';

/**
 * Returns the rows that have one of the ports at either end. The kernel prints the table a page at a time, and
 * repeats or omits a row if another process opens or closes a socket in between. Two reads must therefore agree.
 */
export function readRows(ports: readonly number[]): Row[] {
  const usesPort = ({ local, remote }: Row): boolean =>
    ports.some((port) => local.endsWith(`:${port}`) || remote.endsWith(`:${port}`));
  let previous: Row[] | undefined;
  for (;;) {
    const rows = readAllRows().filter(usesPort);
    if (isDeepStrictEqual(rows, previous)) return rows;
    previous = rows;
  }
}

/** A deliberately plain reader, independent of the agent's own. */
function readAllRows(): Row[] {
  return readFileSync('/proc/net/tcp', 'utf8')
    .split('\n')
    .slice(1, -1)
    .map((line) => {
      const [, local = '', remote = '', state = ''] = line.trim().split(/\s+/);
      return { local: endpoint(local), remote: endpoint(remote), state };
    });
}

/** Converts `0B00007F:0885` to `127.0.0.11:2181`. The address is in native byte order. */
function endpoint(text: string): string {
  const [word = '', port = ''] = text.split(':');
  const bytes = new DataView(Uint32Array.of(Number.parseInt(word, 16)).buffer);
  const address = [0, 1, 2, 3].map((index) => bytes.getUint8(index)).join('.');
  return `${address}:${Number.parseInt(port, 16)}`;
}
