/** Counts the exits of the local server, because each new start would otherwise look like the first. */
import type { QuorumRuleInput } from '../connections/peer-table.ts';
import type { QuorumStatus } from './quorum-status.ts';

export interface ServerExits {
  /** The inodes of the server's listeners, or null while it is not running. */
  readonly listeners: readonly number[] | null;
  /** The number of exits since the member was last ready in a quorum. */
  readonly sinceReady: number;
  /** The times of the latest exits, oldest first. */
  readonly timesMs: readonly number[];
  /** When the current run began, or null while the server is not running. */
  readonly startedMs: number | null;
  /** The duration of the run that ended with the latest exit. */
  readonly lastRunMs: number;
}

export const NO_SERVER_EXITS: ServerExits = {
  listeners: null,
  sinceReady: 0,
  timesMs: [],
  startedMs: null,
  lastRunMs: 0,
};

/** One exit can be a restart on purpose. */
const MIN_EXITS = 2;
/** The kubelet waits at most five minutes before it restarts a container. */
const RECENT_MS = 360_000;
/** A crash loop counts as over once the server has run for this long, and for twice as long as its previous run. */
const MIN_STABLE_RUN_MS = 60_000;

export function updateServerExits(
  before: ServerExits,
  { sockets, history }: QuorumRuleInput,
  { role }: QuorumStatus,
  isWorking: boolean,
): ServerExits {
  const listeners =
    role === 'absent'
      ? null
      : sockets.listeners.flatMap(({ rows }) => rows.flatMap(({ inode }) => inode ?? []));
  const earlier = before.listeners;
  const hasExited = earlier !== null && (listeners === null || areAllReplaced(earlier, listeners));
  const startedMs = before.startedMs ?? history.nowMs;
  const currentStartMs = hasExited ? history.nowMs : startedMs;
  return {
    listeners,
    startedMs: listeners === null ? null : currentStartMs,
    lastRunMs: hasExited ? history.nowMs - startedMs : before.lastRunMs,
    sinceReady: isWorking ? 0 : before.sinceReady + Number(hasExited),
    timesMs: hasExited ? [...before.timesMs, history.nowMs].slice(-MIN_EXITS) : before.timesMs,
  };
}

/** A server can restart between two scans. */
function areAllReplaced(earlier: readonly number[], current: readonly number[]): boolean {
  return earlier.length > 0 && current.length > 0 && !current.some((one) => earlier.includes(one));
}

/** A server that joins after each start keeps exiting only if that amounts to an outage, unlike two planned restarts. */
export function keepsExiting(
  { sinceReady, timesMs, startedMs, lastRunMs }: ServerExits,
  nowMs: number,
  isInOutage: boolean,
): boolean {
  if (nowMs - (startedMs ?? nowMs) > Math.max(MIN_STABLE_RUN_MS, 2 * lastRunMs)) return false;
  const recent = timesMs.filter((atMs) => nowMs - atMs <= RECENT_MS);
  return sinceReady >= MIN_EXITS ? recent.length > 0 : isInOutage && recent.length >= MIN_EXITS;
}
