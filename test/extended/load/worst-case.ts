import { fileURLToPath } from 'node:url';
import { ZOOKEEPER_PORTS } from '../../demo/stand-in.ts';

/** The members' addresses. The sidecar monitors the first one. */
export const WORST_MEMBERS: readonly string[] = Array.from(
  { length: 9 },
  (_, index) => `127.0.0.${11 + index}`,
);
export const WORST_PORT = 4888;
export const WORST_ORIGIN = `http://${WORST_MEMBERS[0]}:${WORST_PORT}`;

/** A preload script that prints the live heap on SIGUSR2. */
export const LIVE_HEAP = fileURLToPath(new URL('live-heap.mjs', import.meta.url));

/** Enables all collectors and a configuration file, which loads zod and the YAML parser. */
export function worstArguments(): string[] {
  const { client, quorum, election } = ZOOKEEPER_PORTS;
  return [
    'serve',
    `--config=${fileURLToPath(new URL('worst-case.yaml', import.meta.url))}`,
    `--members=${WORST_MEMBERS.join(',')}`,
    `--pod-ip=${WORST_MEMBERS[0]}`,
    '--pod-name=zk-1',
    `--ports=client=${client},quorum=${quorum},election=${election}`,
    `--listen=${WORST_MEMBERS[0]}:${WORST_PORT}`,
    '--ask=srvr,envoy,peers',
    '--envoy-admin=15000',
  ];
}

/** Parses a line written by `live-heap.mjs`. Returns `null` for other lines. */
export function liveHeapMiB(line: string): number | null {
  const match = /^\{"liveHeapBytes":(\d+)\}$/.exec(line);
  return match === null ? null : Number(match[1]) / 2 ** 20;
}
