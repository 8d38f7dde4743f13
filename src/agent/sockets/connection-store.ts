import {
  formatFourTuple,
  type Socket,
  type SocketRetentionFilter,
} from '../../common/model/socket.ts';
import type { AddResult, SocketTableEntry } from './table.ts';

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
export function createConnectionStore(maxRows: number, { uids, isMember }: SocketRetentionFilter) {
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
