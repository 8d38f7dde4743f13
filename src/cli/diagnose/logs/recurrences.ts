/** Finds a fault that keeps returning, because a log can end between two of its occurrences. */
import type { LogSignature } from '../../../common/model/log-schema.ts';
import { findTimestampMs } from './timestamps.ts';

/** A rollout can interrupt a member twice, if the first leader's successor restarts too. */
const MIN_OCCURRENCES = 3;
const WINDOW_MS = 10 * 60_000;

interface Fault<Match> {
  readonly match: Match;
  /** The times of the latest occurrences. A line without a timestamp gets that of a later line. */
  timesMs: readonly (number | null)[];
  hasEnded: boolean;
}

interface RecurrenceTracker<Match> {
  record(match: Match): void;
  /** Call this after each line. It ends the resolved faults, and forgets old occurrences. */
  advance(line: string, isResolved: (signature: LogSignature) => boolean): void;
  clear(): void;
  /** Returns a fault that has ended, but that occurred repeatedly near the end of the log. */
  findRecurring(): Match | undefined;
}

export function createRecurrenceTracker<
  Match extends { readonly signature: LogSignature },
>(): RecurrenceTracker<Match> {
  const faults = new Map<LogSignature, Fault<Match>>();
  return {
    record(match) {
      const { signature } = match;
      // Other symptoms, such as refused connections, come and go during every rollout.
      if (!signature.symptom || !signature.persistent) return;
      const { timesMs = [], hasEnded = true } = faults.get(signature) ?? {};
      if (!hasEnded && !signature.loggedOnce) return;
      const latestMs = [...timesMs, null].slice(-MIN_OCCURRENCES);
      faults.set(signature, { match, timesMs: latestMs, hasEnded: false });
    },
    advance(line, isResolved) {
      if (faults.size === 0) return;
      const nowMs = findTimestampMs(line);
      for (const [signature, fault] of faults) {
        fault.hasEnded ||= isResolved(signature);
        if (nowMs === null) continue;
        fault.timesMs = fault.timesMs
          .map((timeMs) => timeMs ?? nowMs)
          .filter((timeMs) => nowMs - timeMs <= WINDOW_MS);
        if (fault.timesMs.length === 0) faults.delete(signature);
      }
    },
    clear: () => faults.clear(),
    findRecurring: () =>
      [...faults.values()].find(
        ({ hasEnded, timesMs }) => hasEnded && timesMs.length >= MIN_OCCURRENCES,
      )?.match,
  };
}
