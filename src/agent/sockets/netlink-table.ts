import { endianness } from 'node:os';
import {
  formatFourTuple,
  KEEP_ALL_SOCKETS,
  type ShortLivedConnection,
  type Socket,
  type SocketTable,
  usesPort,
} from '../../common/model/socket.ts';
import { createSampledClientTest } from './client-sample.ts';
import { createListeningSocketStore } from './listener-store.ts';
import type { NetlinkSocket } from './netlink.ts';
import {
  createNetlinkClient,
  type NetlinkClient,
  SOCKET_DUMP_INTERRUPTED_ERROR,
} from './netlink-client.ts';
import { ADDRESS_FAMILIES, NON_LISTENING_TCP_STATES } from './netlink-messages.ts';
import type {
  SocketEntryConsumer,
  SocketSourceResult,
  SocketTableEntry,
  SocketTableReadRequest,
  WatchedPorts,
} from './table.ts';
import { createSocketTableBuilder } from './table-builder.ts';
import { createTimeSlicer, type TimeSliceOptions, type TimeSlicer } from './timing.ts';

/**
 * The maximum number of attempts to read the socket table. A read is repeated if the table changes
 * while the kernel sends it.
 */
const MAX_ATTEMPTS = 3;

const LISTENERS = { states: ['listen'], ports: null, withInfo: false } as const;

export type NetlinkSocketTableReader = ReturnType<typeof createNetlinkSocketTableReader>;

/** Reads the socket table of this network namespace through netlink. Calls must not overlap. */
export function createNetlinkSocketTableReader(
  netlink: NetlinkSocket,
  littleEndian = endianness() === 'LE',
) {
  const client = createNetlinkClient(netlink, littleEndian);
  let known: SocketTable | null = null;

  async function attempt(
    request: SocketTableReadRequest,
    timing: TimeSliceOptions,
  ): Promise<SocketSourceResult> {
    const slices = createTimeSlicer(timing);
    const nowMs = timing.clock();
    let result: ScanResult;
    try {
      result =
        known === null || request.whole
          ? await readFullTable(client, request, known, slices, nowMs)
          : await refreshKnownSockets(client, request, known, slices, nowMs);
    } finally {
      slices.end();
    }
    known = result.table;
    return { ...result, longestHoldMs: slices.longestHoldMs(), source: 'netlink' };
  }

  return {
    /**
     * Returns true once the socket table has been read in full. Later reads can then update only
     * the connections that are already known.
     */
    canRefresh: () => known !== null,
    async read(
      request: SocketTableReadRequest,
      timing: TimeSliceOptions,
    ): Promise<SocketSourceResult> {
      for (let attempts = 0; attempts < MAX_ATTEMPTS; attempts += 1) {
        try {
          return await attempt(request, timing);
        } catch (error) {
          if (error !== SOCKET_DUMP_INTERRUPTED_ERROR) throw error;
        }
      }
      throw new Error(
        `the socket table changed during each of ${MAX_ATTEMPTS} attempts to read it`,
      );
    },
    close: netlink.close,
  };
}

type ScanResult = Pick<SocketSourceResult, 'table' | 'moved'>;

/**
 * Reads all listening sockets and all sockets on the monitored ports. TCP statistics are fetched
 * afterwards for selected connections, so that the kernel does not compute statistics for every
 * client connection.
 */
async function readFullTable(
  client: NetlinkClient,
  request: SocketTableReadRequest,
  before: SocketTable | null,
  slices: TimeSlicer,
  nowMs: number,
): Promise<ScanResult> {
  const { counted, peer, capture } = request.watched;
  const builder = createSocketTableBuilder(request);
  const destroyed = createClosedSocketCollector(request.watched);
  // Consume the pending notifications about destroyed sockets first. The full read below already
  // reflects them, so they must not count as new changes in the next poll.
  client.drain(destroyed);
  for (const file of request.files) {
    const family = ADDRESS_FAMILIES[file];
    await client.dump({ ...LISTENERS, family }, builder, slices);
    const ports = [...counted, ...peer, ...capture];
    const connections = { states: NON_LISTENING_TCP_STATES, ports, withInfo: false, family };
    await client.dump(connections, builder, slices);
  }
  const table = builder.table();
  const now = await lookUpAll(client, table.connections, slices);
  return {
    table: {
      ...table,
      // If a connection closed before its statistics could be fetched, keep the entry from the full
      // read above.
      connections: table.connections.map((socket, at) => now[at] ?? socket),
      brief: recordShortLivedConnections(
        before?.brief ?? [],
        destroyed.between(),
        before?.connections ?? [],
        nowMs,
      ),
    },
    moved: false,
  };
}

/**
 * Rereads only the listening sockets and the connections that an earlier read found. This takes
 * microseconds regardless of the number of sockets, but it does not discover new connections or
 * update the socket counts of each port.
 */
async function refreshKnownSockets(
  client: NetlinkClient,
  { files, watched, rowCap, rowFilter = KEEP_ALL_SOCKETS }: SocketTableReadRequest,
  before: SocketTable,
  slices: TimeSlicer,
  nowMs: number,
): Promise<ScanResult> {
  const destroyed = createClosedSocketCollector(watched);
  client.drain(destroyed);
  const listeners = createListeningSocketStore(rowCap, watched);
  const sink: SocketEntryConsumer = { keep: (row) => void listeners.offer(row), refuse() {} };
  for (const file of files) {
    await client.dump({ ...LISTENERS, family: ADDRESS_FAMILIES[file] }, sink, slices);
  }
  const now = await lookUpAll(client, before.connections, slices);
  const changed = before.connections.filter(
    (socket, at) => now[at]?.state !== socket.state && usesPort(socket, watched.peer),
  );
  const isClient = createSampledClientTest(rowFilter, before);
  return {
    table: {
      ...before,
      listeners: listeners.rows(),
      connections: now.filter((socket) => socket !== null),
      brief: recordShortLivedConnections(
        before.brief ?? [],
        destroyed.between(),
        before.connections,
        nowMs,
      ),
    },
    moved: !changed.every(isClient) || !destroyed.between().every(isClient),
  };
}

/** Returns the current state of each socket in order, or `null` for a socket that is gone. */
async function lookUpAll(
  client: NetlinkClient,
  sockets: readonly Socket[],
  slices: TimeSlicer,
): Promise<readonly (Socket | null)[]> {
  const now: (Socket | null)[] = [];
  for (const socket of sockets) {
    await slices.yieldIfDue();
    now.push(client.lookUp(socket));
  }
  return now;
}

/**
 * The maximum number of destroyed sockets that one scan stores. The limit is needed because any
 * client can open and close connections at a high rate.
 */
const MAX_DESTROYED_PER_SCAN = 64;

/** The maximum number of remembered connections that opened and closed between two scans. */
const MAX_SHORT_LIVED = 256;
const SHORT_LIVED_RETENTION_MS = 60_000;

/**
 * Creates a collector for the kernel's notifications about sockets that were closed since the
 * socket table was last read.
 */
export function createClosedSocketCollector({ peer }: Pick<WatchedPorts, 'peer'>) {
  const taken: Socket[] = [];
  return {
    keep(row: SocketTableEntry): void {
      const isOnPeerPort = peer.includes(row.localPort) || peer.includes(row.remotePort);
      if (!isOnPeerPort || taken.length >= MAX_DESTROYED_PER_SCAN) return;
      const socket = row.socket();
      if (typeof socket !== 'string') taken.push(socket);
    },
    refuse() {},
    /**
     * Returns the closed sockets that used a member-to-member port, up to `MAX_DESTROYED_PER_SCAN`.
     */
    between: (): readonly Socket[] => taken,
  };
}

/**
 * Records connections that opened and closed between two scans. Connections without data, such as
 * refused connects and TCP health checks, are ignored.
 */
export function recordShortLivedConnections(
  before: readonly ShortLivedConnection[],
  destroyed: readonly Socket[],
  shown: readonly Socket[],
  nowMs: number,
): readonly ShortLivedConnection[] {
  const known = new Set(destroyed.length === 0 ? [] : shown.map(formatFourTuple));
  const added = destroyed
    .filter((socket) => hasTransferredData(socket) && !known.has(formatFourTuple(socket)))
    .map(({ local, remote }): ShortLivedConnection => ({ local, remote, goneMs: nowMs }));
  return [
    ...before.filter(({ goneMs }) => nowMs - goneMs < SHORT_LIVED_RETENTION_MS),
    ...added,
  ].slice(-MAX_SHORT_LIVED);
}

/**
 * The kernel counts a TCP FIN as one received byte, so a closed connection that carried no data can
 * still report this many bytes.
 */
const FIN_BYTES = 1;

function hasTransferredData({ tcpInfo }: Socket): boolean {
  return (tcpInfo?.sentBytes ?? 0) > 0 || (tcpInfo?.receivedBytes ?? 0) > FIN_BYTES;
}
