/**
 * Notices a voter that cannot write its transaction log. Such a server keeps serving, because it applies what
 * the other voters commit, but it acknowledges no proposal. `mntr` counts the requests that were queued for the
 * log and those that were flushed (`SyncRequestProcessor`). One reading of the two counters proves nothing:
 * - The response is no snapshot, so either counter can be ahead under load.
 * - A request that is throttled or dropped is queued but never flushed, so a difference can last.
 *
 * The log has stalled only if a request was queued after the latest flush, and a later reading still shows no flush.
 */
import { hasIntervalPassed } from '../../../common/util/pure/aligned-timers.ts';
import type { LogCounters } from './digest-commands.ts';

/** ZooKeeper warns of an `fsync` that takes one second (`fsync.warningthresholdms`). */
const STALL_MS = 2_000;

export interface LogProgress {
  /** The first reading that had the latest number of flushed requests. */
  readonly baseline: LogCounters;
  /** When a reading first showed a request that was queued after the baseline. Null if there is none. */
  readonly waitingSinceMs: number | null;
  readonly isStalled: boolean;
}

export function recordLogCounters(
  progress: LogProgress | null,
  counters: LogCounters,
  atMs: number,
): LogProgress {
  const { queued, flushed } = counters;
  if (
    progress?.baseline.flushed !== flushed ||
    queued <= Math.max(flushed, progress.baseline.queued)
  )
    return { baseline: counters, waitingSinceMs: null, isStalled: false };
  const waitingSinceMs = progress.waitingSinceMs ?? atMs;
  const isStalled = hasIntervalPassed(atMs - waitingSinceMs, STALL_MS);
  return { baseline: progress.baseline, waitingSinceMs, isStalled };
}
