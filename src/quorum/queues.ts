import { memoizeByObject } from '../model/collections.ts';
import type { Link, ServerSockets } from '../model/link.ts';
import type { Profile } from '../model/profile.ts';
import { getQuorumPort } from '../model/profile.ts';
import { isOneShot } from './conditions.ts';

/** A queue of bytes or connections that was not seen to fall since its first reading. */
interface QueueState {
  readonly sinceMs: number;
  /** When it was last read. */
  readonly seenMs: number;
  /** Readings in a row that showed it, the first one included. */
  readonly readings: number;
  /** The level it was last seen at. */
  readonly level: number;
}

export type QueueStates = ReadonlyMap<string, QueueState>;

/** Names of the queues that are followed. */
export const getReceiveQueueKey = memoizeByObject((link: Link): string => `unread ${link.key}`);
export const getAcceptQueueKey = (port: number): string => `backlog ${port}`;

/** Readings in a row, none lower than the one before, that show that nobody works on a queue. */
const MIN_STUCK_READINGS = 10;

/** Readings further apart say nothing of the time between; scans without a reason are 5 s apart. */
const MAX_READING_GAP_MS = 4_000;

/** A single ping may wait for a moment; more in the only look there is means that nobody reads, or nobody answers. */
export const MIN_BACKLOG_BYTES = 64;

/** Every queue that holds something now, by name, with its level. */
export function readQueueLevels(
  { links, listeners }: ServerSockets,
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
  return levels;
}

/**
 * Carries queues from one reading to the next. The kernel's counts fall only when the process reads or
 * accepts, so a fall begins the queue anew; so does a long time without a reading, in which it may have
 * been empty, unless it was known to stand by then.
 */
export function updateQueues(
  before: QueueStates,
  levels: ReadonlyMap<string, number>,
  nowMs: number,
  persistMs: number,
): QueueStates {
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

/** The queues of a look, and how long one may last. */
interface QueueHistory {
  readonly queues: QueueStates;
  readonly persistMs: number;
}

/** Whether the queue is known to stand: never seen to fall for as long as one may last. A single scan believes what it sees. */
export function isQueueStuck({ queues, persistMs }: QueueHistory, name: string): boolean {
  const queue = queues.get(name);
  return queue !== undefined && (persistMs === 0 || isStuck(queue, persistMs));
}

function isStuck({ sinceMs, seenMs, readings }: QueueState, persistMs: number): boolean {
  return readings >= MIN_STUCK_READINGS && seenMs - sinceMs >= persistMs;
}

/** Whether more readings soon would tell of a queue if anybody works on it. */
export function hasUndecidedQueue(queues: QueueStates, persistMs: number): boolean {
  return persistMs > 0 && [...queues.values()].some((queue) => !isStuck(queue, persistMs));
}

/**
 * Whether this server's own process seems to stand still: connections wait to be accepted, or bytes of
 * every peer lie unread, for as long as a queue may last. A single scan knows no duration: it wants both signs,
 * and only where every member is linked with every other: such links carry little and often, while a busy
 * leader always has something of its followers unread.
 */
export function detectHungServer(
  sockets: ServerSockets,
  profile: Profile,
  history: QueueHistory,
): boolean {
  // An optional port may be another program's.
  const own = profile.ports.filter(({ listens }) => listens !== 'optional').map(({ role }) => role);
  const backlogged = sockets.listeners.some(
    ({ role, port }) => own.includes(role) && isQueueStuck(history, getAcceptQueueKey(port)),
  );
  const quorumRole = getQuorumPort(profile)?.role;
  const links = sockets.links.filter(({ role }) => role === quorumRole);
  const unread = links.filter((link) => isQueueStuck(history, getReceiveQueueKey(link)));
  const countPeers = (some: readonly Link[]): number => new Set(some.map(({ peer }) => peer)).size;
  const readsNoPeer = links.length > 0 && countPeers(unread) === countPeers(links);
  return isOneShot(history)
    ? profile.quorum.kind === 'pairwise' && backlogged && readsNoPeer
    : backlogged || readsNoPeer;
}
