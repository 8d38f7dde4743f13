import { formatFourTuple, type Socket } from '../../common/model/socket.ts';
import type { AddResult, SocketTableEntry, WatchedPorts } from './table.ts';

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
