import type { NetlinkSocket } from '../../../src/agent/sockets/netlink.ts';
import type { SocketTable } from '../../../src/common/model/socket.ts';
import { buildTestProgramCommand, startProgram } from '../../support/programs.ts';

/** The ports on which `world.ts` opens sockets. */
export const WATCHED = {
  counted: [2181],
  peer: [2888, 3888, 3889],
  capture: [15_006],
  markers: [],
};

/** One netlink request and the chunks of its response, in Base64. */
export interface Exchange {
  readonly request: string;
  readonly pieces: string[];
}

/** A real socket table, recorded through both /proc and netlink. */
export interface Recording {
  readonly tcp: string;
  readonly tcp6: string;
  readonly exchanges: readonly Exchange[];
  /** The socket table that netlink returned at the time of the recording. */
  readonly table: PortableTable;
}

/**
 * Creates a netlink socket that replays recorded responses and appends its requests to `requests`.
 */
export function replay(exchanges: readonly Exchange[], requests: Buffer[] = []): NetlinkSocket {
  let turn = -1;
  let pieces: Buffer[] = [];
  const netlink = {
    send(request: Uint8Array): number {
      turn += 1;
      requests.push(Buffer.from(request));
      const sequence = new DataView(request.buffer).getUint32(8, true);
      pieces = (exchanges[turn]?.pieces ?? []).map((piece) =>
        replaceSequence(Buffer.from(piece, 'base64'), sequence),
      );
      return request.length;
    },
    receive(into: Uint8Array): number {
      const piece = pieces.shift();
      if (piece === undefined) return -11;
      into.set(piece);
      return piece.length;
    },
  };
  return {
    ...netlink,
    receiveEvent: () => -11,
    close: () => {},
  };
}

/** Replaces the sequence number of every message in a chunk. */
function replaceSequence(piece: Buffer, sequence: number): Buffer {
  for (let at = 0; at + 16 <= piece.length;) {
    piece.writeUInt32LE(sequence, at + 8);
    at += Math.max(16, Math.ceil(piece.readUInt32LE(at) / 4) * 4);
  }
  return piece;
}

export type PortableTable = ReturnType<typeof normalizeSocketTable>;

/** Normalizes a table for comparison by sorting it and removing source-specific fields. */
export function normalizeSocketTable({
  ports,
  rowsRead: _rowsRead,
  brief: _brief,
  ...rest
}: SocketTable) {
  const sorted = <T>(rows: readonly T[]): T[] =>
    [...rows].sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
  return {
    ...rest,
    listeners: sorted(rest.listeners.map(({ acceptQueueLimit: _limit, ...row }) => row)),
    connections: sorted(
      rest.connections.map(({ tcpInfo: _tcpInfo, kernelId: _id, ...row }) => row),
    ),
    timeWaits: sorted(rest.timeWaits),
    ports: [...ports].map(([port, counts]) => ({
      port,
      ...counts,
      inboundByUid: sorted([...counts.inboundByUid]),
    })),
  };
}

/** These commands create a black-hole address inside the namespace. */
const PREPARE = [
  'ip link set lo up',
  'ip link add v0 type veth peer name v1',
  'ip address add 10.9.9.1/24 dev v0',
  'ip link set v0 up',
  'ip link set v1 up',
  'ip neighbour add 10.9.9.9 lladdr 02:00:00:00:00:09 dev v0',
].join(' && ');

/**
 * Runs `world.ts` in a new network namespace and records its table `times` times. It needs root.
 */
export async function recordRealSockets(times: number): Promise<Recording[]> {
  const world = startProgram([
    ...['unshare', '--net', 'sh', '-c', `${PREPARE} && exec "$@"`, 'sh'],
    ...buildTestProgramCommand('agent/sockets/world.ts'),
  ]);
  try {
    const recordings: Recording[] = [JSON.parse(await world.nextLine())];
    while (recordings.length < times) {
      world.tell('again');
      recordings.push(JSON.parse(await world.nextLine()));
    }
    return recordings;
  } finally {
    await world.stop();
  }
}
