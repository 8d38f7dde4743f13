/** Counts the lines of a signature that a healthy server also logs a few times, or for a short while. */
import type { LogSignature } from '../../../common/model/log-schema.ts';
import { findTimestampMs } from './timestamps.ts';

/** Lines that are further apart belong to separate events. A server can slow its retries to one a minute. */
const MAX_GAP_MS = 5 * 60_000;

interface Run {
  readonly firstMs: number | null;
  lastMs: number | null;
  /** One entry for each counted line, up to the number that the signature needs. */
  readonly subjects: (string | null)[];
}

interface RepeatCounter {
  /** Counts a matching line, and returns whether the lines so far are enough for the signature. */
  count(signature: LogSignature, line: string, subject: string | null): boolean;
  forget(isResolved: (signature: LogSignature) => boolean): void;
}

export function createRepeatCounter(): RepeatCounter {
  const runs = new Map<LogSignature, Run>();
  return {
    count(signature, line, subject) {
      if (signature.repeats === undefined) return true;
      const { lines, seconds = 0 } = signature.repeats;
      const nowMs = findTimestampMs(line);
      const measureSince = (ms: number | null) =>
        ms === null || nowMs === null ? null : nowMs - ms;
      let run = runs.get(signature);
      if (run === undefined || (measureSince(run.lastMs) ?? 0) > MAX_GAP_MS) {
        run = { firstMs: nowMs, lastMs: nowMs, subjects: [] };
        runs.set(signature, run);
      }
      run.lastMs = nowMs;
      const isNew = subject === null || !run.subjects.includes(subject);
      if (isNew && run.subjects.length < lines) run.subjects.push(subject);
      const hasLasted = Math.abs(measureSince(run.firstMs) ?? Infinity) >= seconds * 1000;
      return run.subjects.length >= lines && hasLasted;
    },
    forget(isResolved) {
      for (const signature of runs.keys()) if (isResolved(signature)) runs.delete(signature);
    },
  };
}
