import type { Link, ServerSockets } from '../../../common/model/link.ts';
import type { Profile } from '../../../common/model/profile.ts';
import { getQuorumPort } from '../../../common/model/profile.ts';
import { formatFourTuple, type Socket } from '../../../common/model/socket.ts';
import { memoizeByObject } from '../../../common/util/pure/collections.ts';
import { isOneShotScan } from '../conditions.ts';
import type { QueueState, SocketQueueStates } from '../input.ts';

export const getReceiveQueueKey = memoizeByObject((link: Link): string => `unread ${link.key}`);
export const getProxyQueueKey = (row: Socket): string => `proxy ${formatFourTuple(row)}`;
export const getAcceptQueueKey = (port: number): string => `backlog ${port}`;

/** A queue counts as stuck only if it has not shrunk in this many consecutive scans. */
const MIN_STUCK_READINGS = 10;

/**
 * If two scans are further apart than this, the timer for a stuck socket queue restarts. The queue
 * may have emptied and refilled between the scans.
 */
const MAX_READING_GAP_MS = 4_000;

/**
 * The minimum number of queued bytes that counts as a backlog if the sockets are scanned only once.
 * Fewer bytes may be a single heartbeat that waits briefly on a healthy connection.
 */
export const MIN_BACKLOG_BYTES = 64;

/**
 * Returns the number of unread bytes on each peer connection and the number of connections that
 * wait to be accepted on each port. Empty queues are omitted.
 */
export function readSocketQueueLengths(
  { links, listeners, tunnelProxySockets }: ServerSockets,
  persistMs: number,
): Map<string, number> {
  const minBytes = persistMs === 0 ? MIN_BACKLOG_BYTES : 1;
  const levels = new Map<string, number>();
  for (const link of links) {
    if (link.unreadBytes >= minBytes) levels.set(getReceiveQueueKey(link), link.unreadBytes);
  }
  for (const { port, acceptQueue } of listeners) {
    if (acceptQueue > 0) levels.set(getAcceptQueueKey(port), acceptQueue);
  }
  for (const row of tunnelProxySockets) {
    if (row.rxQueueBytes >= (row.state === 'listen' ? 1 : minBytes))
      levels.set(getProxyQueueKey(row), row.rxQueueBytes);
  }
  return levels;
}

/**
 * Tracks how long each socket queue has gone without shrinking. A shorter queue proves that the
 * local server reads data or accepts connections, so the duration restarts. A long gap between
 * scans also restarts the duration, unless the queue was already stuck.
 */
export function updateSocketQueueStates(
  before: SocketQueueStates,
  levels: ReadonlyMap<string, number>,
  nowMs: number,
  persistMs: number,
): SocketQueueStates {
  const queues = new Map<string, QueueState>();
  levels.forEach((level, name) => {
    const earlier = before.get(name);
    const hasNotDrained =
      earlier !== undefined &&
      level >= earlier.level &&
      (nowMs - earlier.seenMs <= MAX_READING_GAP_MS || isStuck(earlier, persistMs));
    queues.set(name, {
      sinceMs: hasNotDrained ? earlier.sinceMs : nowMs,
      seenMs: nowMs,
      readings: hasNotDrained ? earlier.readings + 1 : 1,
      level,
    });
  });
  return queues;
}

interface QueueHistory {
  readonly queues: SocketQueueStates;
  readonly persistMs: number;
}

/**
 * Returns true if a socket's receive or accept queue has not shrunk for `persistMs`. If the sockets
 * are scanned only once, any recorded backlog counts as stuck.
 */
export function isQueueStuck({ queues, persistMs }: QueueHistory, name: string): boolean {
  const queue = queues.get(name);
  return queue !== undefined && (persistMs === 0 || isStuck(queue, persistMs));
}

function isStuck({ sinceMs, seenMs, readings }: QueueState, persistMs: number): boolean {
  return readings >= MIN_STUCK_READINGS && seenMs - sinceMs >= persistMs;
}

/**
 * Returns true if a socket queue is not empty but has not been observed for long enough to count as
 * stuck, so that further scans are needed.
 */
export function hasPossiblyStuckQueue(queues: SocketQueueStates, persistMs: number): boolean {
  return persistMs > 0 && [...queues.values()].some((queue) => !isStuck(queue, persistMs));
}

/**
 * Returns true if the local server appears to be hung, because it has stopped accepting connections
 * or has stopped reading from all of its peers.
 *
 * A single scan cannot measure durations, so it requires both symptoms and applies only to systems
 * in which all members connect to each other (`pairwise`). In other systems, a busy leader always
 * has unread data from its followers.
 */
export function detectHungServer(
  sockets: ServerSockets,
  profile: Profile,
  history: QueueHistory,
): boolean {
  // Ignore the ports that the server does not have to open, because another program may be
  // listening on them.
  const own = profile.ports.filter(({ listens }) => listens !== 'optional').map(({ role }) => role);
  const backlogged = sockets.listeners.some(
    ({ role, port }) => own.includes(role) && isQueueStuck(history, getAcceptQueueKey(port)),
  );
  const quorumRole = getQuorumPort(profile)?.role;
  const links = sockets.links.filter(({ role }) => role === quorumRole);
  const unread = links.filter((link) => isQueueStuck(history, getReceiveQueueKey(link)));
  const countPeers = (some: readonly Link[]): number => new Set(some.map(({ peer }) => peer)).size;
  const readsNoPeer = links.length > 0 && countPeers(unread) === countPeers(links);
  return isOneShotScan(history)
    ? profile.quorum.kind === 'pairwise' && backlogged && readsNoPeer
    : backlogged || readsNoPeer;
}
