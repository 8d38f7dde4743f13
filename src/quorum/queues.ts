import { onceFor } from '../model/indexes.ts';
import type { Folded, Link } from '../model/link.ts';
import type { Profile } from '../model/profile.ts';
import { quorumPort } from '../model/profile.ts';
import { isOnlyLook } from './held.ts';

/** A queue of bytes or connections that was not seen to fall since its first reading. */
interface Undrained {
  readonly sinceMs: number;
  /** When it was last read. */
  readonly seenMs: number;
  /** Readings in a row that showed it, the first one included. */
  readonly readings: number;
  /** The level it was last seen at. */
  readonly level: number;
}

export type UndrainedQueues = ReadonlyMap<string, Undrained>;

/** Names of the queues that are followed. */
export const linkUnread = onceFor((link: Link): string => `unread ${link.key}`);
export const portBacklog = (port: number): string => `backlog ${port}`;

/** Readings in a row, none lower than the one before, that show that nobody works on a queue. */
const LEAST_READINGS = 10;

/** Readings further apart say nothing of the time between; scans without a reason are 5 s apart. */
const MOST_APART_MS = 4_000;

/** A single ping may wait for a moment; more in the only look there is means that nobody reads, or nobody answers. */
export const MORE_THAN_A_PING_BYTES = 64;

/** Every queue that holds something now, by name, with its level. */
export function queueLevels({ links, listeners }: Folded, persistMs: number): Map<string, number> {
  const least = persistMs === 0 ? MORE_THAN_A_PING_BYTES : 1;
  const levels = new Map<string, number>();
  for (const link of links) {
    if (link.unreadBytes >= least) levels.set(linkUnread(link), link.unreadBytes);
  }
  for (const { port, acceptQueue } of listeners) {
    if (acceptQueue > 0) levels.set(portBacklog(port), acceptQueue);
  }
  return levels;
}

/**
 * Carries queues from one reading to the next. The kernel's counts fall only when the process reads or
 * accepts, so a fall begins the queue anew; so does a long time without a reading, in which it may have
 * been empty, unless it was known to stand by then.
 */
export function carryQueues(
  before: UndrainedQueues,
  levels: ReadonlyMap<string, number>,
  nowMs: number,
  persistMs: number,
): UndrainedQueues {
  const queues = new Map<string, Undrained>();
  levels.forEach((level, name) => {
    const earlier = before.get(name);
    const goesOn =
      earlier !== undefined &&
      level >= earlier.level &&
      (nowMs - earlier.seenMs <= MOST_APART_MS || stands(earlier, persistMs));
    queues.set(name, {
      sinceMs: goesOn ? earlier.sinceMs : nowMs,
      seenMs: nowMs,
      readings: goesOn ? earlier.readings + 1 : 1,
      level,
    });
  });
  return queues;
}

/** The queues of a look, and how long one may last. */
interface Undraining {
  readonly queues: UndrainedQueues;
  readonly persistMs: number;
}

/** Whether the queue is known to stand: never seen to fall for as long as one may last. A single scan believes what it sees. */
export function isUndrained({ queues, persistMs }: Undraining, name: string): boolean {
  const queue = queues.get(name);
  return queue !== undefined && (persistMs === 0 || stands(queue, persistMs));
}

function stands({ sinceMs, seenMs, readings }: Undrained, persistMs: number): boolean {
  return readings >= LEAST_READINGS && seenMs - sinceMs >= persistMs;
}

/** Whether more readings soon would tell of a queue if anybody works on it. */
export function mayStand(queues: UndrainedQueues, persistMs: number): boolean {
  return persistMs > 0 && [...queues.values()].some((queue) => !stands(queue, persistMs));
}

/**
 * Whether this server's own process seems to stand still: connections wait to be accepted, or bytes of
 * every peer lie unread, for as long as a queue may last. A single scan knows no duration: it wants both signs,
 * and only where every member is linked with every other: such links carry little and often, while a busy
 * leader always has something of its followers unread.
 */
export function hangs(folded: Folded, profile: Profile, given: Undraining): boolean {
  // An optional port may be another program's.
  const own = profile.ports.filter(({ listens }) => listens !== 'optional').map(({ role }) => role);
  const backlogged = folded.listeners.some(
    ({ role, port }) => own.includes(role) && isUndrained(given, portBacklog(port)),
  );
  const carrying = quorumPort(profile)?.role;
  const links = folded.links.filter(({ role }) => role === carrying);
  const unread = links.filter((link) => isUndrained(given, linkUnread(link)));
  const peersOf = (some: readonly Link[]): number => new Set(some.map(({ peer }) => peer)).size;
  const readsNobody = links.length > 0 && peersOf(unread) === peersOf(links);
  return isOnlyLook(given)
    ? profile.quorum.kind === 'pairwise' && backlogged && readsNobody
    : backlogged || readsNobody;
}
