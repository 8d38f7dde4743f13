import {
  COMPLETE_SOCKET_SCAN,
  createTcpStateCounts,
  formatFourTuple,
  KEEP_ALL_SOCKETS,
  type PortSocketCounts,
  type Socket,
  type SocketRetentionFilter,
  type SocketTable,
  type TcpState,
} from '../model/socket.ts';
import { createPerClientConnectionCounter } from './client-counter.ts';
import type { SocketTableBuilderOptions, SocketTableEntry, WatchedPorts } from './table.ts';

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
  const { watched, rowCap, rowFilter = KEEP_ALL_SOCKETS } = options;
  const kindOfPort = classifyPorts(watched);
  const ports = createPortCounter([...watched.counted, ...watched.peer, ...watched.capture]);
  const listeners = createListeningSocketStore(rowCap, watched);
  const connections = createConnectionStore(rowCap, rowFilter);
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
function createPortCounter(ports: readonly number[]) {
  const counting = new Map(ports.map((port) => [port, createPortCounts()] as const));

  const countClient = createPerClientConnectionCounter();

  function countOn(port: number, state: TcpState): void {
    const one = counting.get(port);
    if (one !== undefined) one.states[state] += 1;
  }

  function countPassthrough(row: SocketTableEntry): void {
    const passthrough = counting.get(row.remotePort)?.passthrough;
    if (passthrough === undefined || !row.isPassthrough()) return;
    if (row.state === 'time_wait') passthrough.timeWait += 1;
    else passthrough.open += 1;
  }

  return {
    /** Increments the count of the socket's TCP state for both its local and its remote port. */
    count(row: SocketTableEntry): void {
      const { localPort, remotePort, state } = row;
      countOn(localPort, state);
      if (remotePort !== localPort && state !== 'listen') countOn(remotePort, state);
      if (state !== 'close') countPassthrough(row);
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

/**
 * The result of adding a socket to the table: it was counted, it was skipped as a duplicate, or it
 * could not be parsed.
 */
type AddResult = 'counted' | 'repeated' | { readonly unreadable: string };

/**
 * The maximum number of listening sockets that are stored for each combination of port and uid. A
 * real server binds only a few addresses, so it stays below this limit.
 */
const MAX_LISTENERS_PER_OWNER = 32;

/**
 * Creates a store for listening sockets. It keeps up to `maxRows` on the monitored ports, and up to
 * `maxRows` more on all other ports together.
 */
export function createListeningSocketStore(
  maxRows: number,
  { counted, peer, capture, markers }: WatchedPorts,
) {
  const watched = new Set([...counted, ...peer, ...capture, ...markers]);
  const rows = new Map<string, Socket>();
  const countByOwner = new Map<string, number>();
  let others = 0;
  let isTruncated = false;

  function hasRoomFor({ local: { port }, owner }: Socket): boolean {
    if (!watched.has(port)) {
      others += 1;
      return true;
    }
    const holder = `${port} ${owner.kind === 'uid' ? owner.uid : ''}`;
    const held = countByOwner.get(holder) ?? 0;
    const hasRoom = held < MAX_LISTENERS_PER_OWNER && rows.size - others < maxRows;
    if (hasRoom) countByOwner.set(holder, held + 1);
    else isTruncated = true;
    return hasRoom;
  }

  return {
    offer(row: SocketTableEntry): AddResult {
      if (others >= maxRows && !watched.has(row.localPort)) return 'counted';
      const socket = row.socket();
      if (typeof socket === 'string') return { unreadable: socket };
      const key = formatFourTuple(socket);
      const twin = rows.get(key);
      // Merge listeners with the same address and port by adding up their accept queues. For
      // example, each Envoy worker thread has its own listening socket (SO_REUSEPORT).
      if (twin !== undefined) rows.set(key, mergeListeners(twin, socket));
      else if (hasRoomFor(socket)) rows.set(key, socket);
      return 'counted';
    },
    /**
     * Returns true if a listening socket on a monitored port was dropped because the store was
     * full.
     */
    isTruncated: () => isTruncated,
    rows: () => [...rows.values()],
  };
}

function mergeListeners({ isIPv4Wildcard, ...listener }: Socket, twin: Socket): Socket {
  return {
    ...listener,
    rxQueueBytes: listener.rxQueueBytes + twin.rxQueueBytes,
    ...(isIPv4Wildcard && twin.isIPv4Wildcard && { isIPv4Wildcard }),
  };
}

/**
 * The maximum number of sockets that a scan stores for unrelated processes on member-to-member
 * ports. A process is unrelated if its UID differs from those of the server and the mesh proxy. A
 * sample is enough to report such processes.
 */
const MAX_FOREIGN_ROWS = 128;
/**
 * The maximum number of connections that are stored for one member's IP address. The limit is
 * needed because many clients behind a proxy can share that address.
 */
const MAX_ROWS_PER_MEMBER = 1_024;
/**
 * The maximum number of sockets that a scan stores per remote address on the mesh proxy's ports,
 * such as 15006 in Istio. The limit leaves room for one member's peer connections and a few client
 * connections.
 */
const MAX_CAPTURE_ROWS_PER_ADDRESS = 16;

type Kind = 'member' | 'unknown' | 'foreign' | 'captured';

/**
 * Creates a store for connections. Each category has its own size limit, so that a flood in one
 * category cannot displace the others:
 * - `member`: connections with cluster members.
 * - `unknown`: connections with other addresses.
 * - `foreign`: sockets of unrelated processes.
 * - `captured`: sockets on the mesh proxy's ports.
 */
function createConnectionStore(maxRows: number, { uids, isMember }: SocketRetentionFilter) {
  const unknownQuota = isMember === null ? 0 : Math.floor(maxRows / 4);
  const quota: Record<Kind, number> = {
    member: maxRows - unknownQuota,
    unknown: unknownQuota,
    foreign: MAX_FOREIGN_ROWS,
    captured: Math.floor(maxRows / 2),
  };
  const rows = new Map<string, Socket>();
  const exceedsMemberLimit = createAddressLimiter(MAX_ROWS_PER_MEMBER);
  const exceedsCaptureLimit = createAddressLimiter(MAX_CAPTURE_ROWS_PER_ADDRESS);
  let isTruncated = false;
  let isCaptureFlooded = false;

  function keep(row: SocketTableEntry, classify: (socket: Socket) => Kind): AddResult {
    const socket = row.socket();
    if (typeof socket === 'string') return { unreadable: socket };
    const key = formatFourTuple(socket);
    if (rows.has(key)) return 'repeated';
    const kind = classify(socket);
    if (quota[kind] > 0 && !(kind === 'member' && exceedsMemberLimit(row))) {
      quota[kind] -= 1;
      rows.set(key, socket);
    } else if (kind === 'member' || kind === 'captured') isTruncated = true;
    return 'counted';
  }

  /**
   * Returns true if the socket belongs to the monitored server or its mesh proxy, or has no owner
   * yet because no process has accepted it.
   */
  function isOwnedByServer(row: SocketTableEntry): boolean {
    const queues = row.queues();
    return typeof queues === 'string' || queues.uid < 0 || uids.has(queues.uid);
  }

  return {
    offerPeerRow(row: SocketTableEntry): AddResult {
      if (uids.size === 0 || isOwnedByServer(row)) {
        return keep(row, ({ remote }) =>
          isMember === null || isMember(remote.address) ? 'member' : 'unknown',
        );
      }
      return quota.foreign > 0 ? keep(row, () => 'foreign') : 'counted';
    },
    offerCaptureRow(row: SocketTableEntry): AddResult {
      if (!exceedsCaptureLimit(row)) return keep(row, () => 'captured');
      isCaptureFlooded = true;
      return 'counted';
    },
    /**
     * Returns true if a size limit caused the scan to drop a connection that could affect the
     * health verdict.
     */
    isTruncated: () => isTruncated,
    /**
     * Returns true if sockets on the mesh proxy's traffic redirection ports were dropped because
     * one remote address had too many.
     */
    isCaptureFlooded: () => isCaptureFlooded,
    rows: () => [...rows.values()],
  };
}

/**
 * Returns a function that counts sockets by remote IP address. That function returns true once an
 * address has more than `limit` sockets.
 */
function createAddressLimiter(limit: number): (row: SocketTableEntry) => boolean {
  const seen = new Map<number, number>();
  return (row) => {
    const remote = row.remoteHash();
    const before = seen.get(remote) ?? 0;
    seen.set(remote, before + 1);
    return before >= limit;
  };
}
