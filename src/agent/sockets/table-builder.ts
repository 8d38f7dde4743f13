import {
  COMPLETE_SOCKET_SCAN,
  createTcpStateCounts,
  KEEP_ALL_SOCKETS,
  type PortSocketCounts,
  type Socket,
  type SocketTable,
  type TcpState,
} from '../../common/model/socket.ts';
import { createPerClientConnectionCounter } from './client-counter.ts';
import { createClientSample } from './client-sample.ts';
import { createConnectionStore } from './connection-store.ts';
import { createListeningSocketStore } from './listener-store.ts';
import type {
  AddResult,
  SocketTableBuilderOptions,
  SocketTableEntry,
  WatchedPorts,
} from './table.ts';

const CLIENT_PORT = 1;
const PEER_PORT = 2;
const MESH_REDIRECT_PORT = 3;

/**
 * The maximum number of TIME_WAIT sockets that a scan stores. A sample is enough, because they only
 * show that connections existed recently.
 */
const MAX_TIME_WAIT_ROWS = 256;

/**
 * The maximum number of unfinished connection attempts (SYN_SENT) to client ports that a scan
 * stores. A sample is enough to report which addresses are unreachable.
 */
const MAX_PENDING_CONNECTS = 32;

/** Builds a `SocketTable` of bounded size. The /proc and netlink readers share this builder. */
export function createSocketTableBuilder(options: SocketTableBuilderOptions) {
  const { watched, rowCap, sourcePortCount, rowFilter = KEEP_ALL_SOCKETS } = options;
  const kindOfPort = classifyPorts(watched);
  const ports = createPortCounter(
    [...watched.counted, ...watched.peer, ...watched.capture],
    kindOfPort,
  );
  const listeners = createListeningSocketStore(rowCap, watched);
  const connections = createConnectionStore(rowCap, rowFilter);
  // If the addresses of all members are known, another host's stall is that of a client.
  const isStalled = rowFilter.isMember === null ? options.isStalled : undefined;
  const clients = rowFilter.clients && createClientSample(rowFilter.clients, isStalled);
  const timeWaits = createSample(MAX_TIME_WAIT_ROWS);
  const attempts = createSample(MAX_PENDING_CONNECTS);
  const malformed: Record<string, number> = {};
  let rowsRead = 0;
  let duplicates = 0;

  function refuse(reason: string): void {
    malformed[reason] = (malformed[reason] ?? 0) + 1;
  }

  function keep(row: SocketTableEntry): void {
    const result = row.state === 'listen' ? listeners.offer(row) : addConnection(row);
    if (typeof result === 'string') rowsRead += 1;
    else refuse(result.unreadable);
    if (result === 'counted') ports.count(row);
    if (result === 'repeated') duplicates += 1;
  }

  function addConnection(row: SocketTableEntry): AddResult {
    const local = kindOfPort[row.localPort] ?? 0;
    const remote = kindOfPort[row.remotePort] ?? 0;
    if (local === CLIENT_PORT || remote === CLIENT_PORT) {
      const error = ports.countOwned(local === CLIENT_PORT ? row.localPort : row.remotePort, row);
      if (error !== null) return { unreadable: error };
      // Store the connection attempt as an example for diagnostics. The result of `offer` is
      // ignored, because the socket is counted whether or not it is stored.
      if (remote === CLIENT_PORT && row.state === 'syn_sent') attempts.offer(row);
    }
    const onPeerPort = local === PEER_PORT || remote === PEER_PORT;
    if (!onPeerPort && local !== MESH_REDIRECT_PORT && remote !== MESH_REDIRECT_PORT)
      return 'counted';
    if (row.state === 'time_wait') return onPeerPort ? timeWaits.offer(row) : 'counted';
    if (clients?.admit(row) === false) return 'counted';
    return onPeerPort ? connections.offerPeerRow(row) : connections.offerCaptureRow(row);
  }

  return {
    keep,
    refuse,
    table: (): SocketTable => ({
      listeners: listeners.rows(),
      connections: connections.rows(),
      timeWaits: timeWaits.rows,
      attempts: attempts.rows,
      ports: ports.counts(),
      rowsRead,
      malformed,
      duplicates,
      captureCrowd: connections.isCaptureFlooded(),
      ...(clients?.hasDropped() && { hasUnstoredClients: true }),
      ...(sourcePortCount !== undefined && { sourcePortCount }),
      coverage:
        connections.isTruncated() || listeners.isTruncated()
          ? { kind: 'truncated', listenersMissing: listeners.isTruncated() }
          : COMPLETE_SOCKET_SCAN,
    }),
  };
}

/** Creates a store that keeps the first `cap` sockets and skips the rest without parsing them. */
function createSample(cap: number) {
  const rows: Socket[] = [];
  return {
    rows,
    offer(row: SocketTableEntry): AddResult {
      if (rows.length >= cap) return 'counted';
      const socket = row.socket();
      if (typeof socket === 'string') return { unreadable: socket };
      rows.push(socket);
      return 'counted';
    },
  };
}

/** The latest result of `classifyPorts`. It takes 64 KiB, and the ports rarely differ between scans. */
let cachedPortKinds: { readonly key: string; readonly kinds: Uint8Array } | null = null;

/**
 * Builds a lookup table from each port number to its purpose: client traffic, member-to-member
 * traffic, or traffic that the service mesh redirects to its proxy.
 */
function classifyPorts({ counted, peer, capture }: WatchedPorts): Uint8Array {
  const key = [counted, peer, capture].join(';');
  if (cachedPortKinds?.key === key) return cachedPortKinds.kinds;
  const kinds = new Uint8Array(65_536);
  for (const port of capture) kinds[port] = MESH_REDIRECT_PORT;
  for (const port of counted) kinds[port] = CLIENT_PORT;
  for (const port of peer) kinds[port] = PEER_PORT;
  cachedPortKinds = { key, kinds };
  return kinds;
}

interface MutablePortCounts {
  readonly states: Record<TcpState, number>;
  readonly inboundByUid: Map<number, number>;
  busyClients?: Map<string, number>;
  readonly passthrough: { open: number; timeWait: number };
  unreadBytes: number;
  unackedBytes: number;
}

/**
 * Creates the per-port socket counters, which also include the sockets that the scan does not store
 * individually.
 */
function createPortCounter(ports: readonly number[], kindOfPort: Uint8Array) {
  const counting = new Map(ports.map((port) => [port, createPortCounts()] as const));
  // One port of each socket is ephemeral, and the array rules that port out faster than the map does.
  const find = (port: number) => (kindOfPort[port] === 0 ? undefined : counting.get(port));
  const countClient = createPerClientConnectionCounter();

  return {
    /** Increments the count of the socket's TCP state for both its local and its remote port. */
    count(row: SocketTableEntry): void {
      const { localPort, remotePort, state } = row;
      const local = find(localPort);
      if (local !== undefined) local.states[state] += 1;
      const remote = find(remotePort);
      if (remote === undefined) return;
      if (remote !== local && state !== 'listen') remote.states[state] += 1;
      if (state === 'close' || !row.isPassthrough()) return;
      if (state === 'time_wait') remote.passthrough.timeWait += 1;
      else remote.passthrough.open += 1;
    },
    /**
     * Adds an inbound socket to the port's totals of queued bytes and of connections per uid and
     * per client. Returns an error code if the socket entry is malformed.
     */
    countOwned(port: number, row: SocketTableEntry): string | null {
      const one = counting.get(port);
      const queues = row.queues();
      if (typeof queues === 'string') return queues;
      if (one === undefined || port !== row.localPort) return null;
      one.unreadBytes += queues.rx;
      one.unackedBytes += queues.tx;
      if (row.state === 'established') {
        one.inboundByUid.set(queues.uid, (one.inboundByUid.get(queues.uid) ?? 0) + 1);
        const client = countClient(row);
        if (client !== null) {
          one.busyClients ??= new Map();
          one.busyClients.set(client.address, client.connections);
        }
      }
      return null;
    },
    counts: () => new Map<number, PortSocketCounts>(counting),
  };
}

function createPortCounts(): MutablePortCounts {
  return {
    states: createTcpStateCounts(),
    inboundByUid: new Map(),
    passthrough: { open: 0, timeWait: 0 },
    unreadBytes: 0,
    unackedBytes: 0,
  };
}
