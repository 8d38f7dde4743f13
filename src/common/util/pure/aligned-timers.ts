/**
 * Lets the sidecar's periodic tasks share one wake-up a second. Waking the process costs more CPU time
 * than most of these tasks do, because the CPU's caches are cold by then.
 */

const PERIOD_MS = 1_000;
/** A timer fires at most this much earlier than requested, so it takes up to ten rounds to align. */
const MAX_ADVANCE_MS = 100;
/** Node.js rounds its timers to whole milliseconds, so an aligned timer can fire slightly early. */
const ROUNDING_MS = 3;

/** Shortens a delay so that it ends on a whole second of the clock, or at least closer to one. */
export function alignDelayMs(delayMs: number, nowMs: number): number {
  if (delayMs < PERIOD_MS) return delayMs;
  const excessMs = ((nowMs + delayMs + ROUNDING_MS) % PERIOD_MS) - ROUNDING_MS;
  return Math.round(delayMs - Math.min(excessMs, MAX_ADVANCE_MS));
}

/** Returns true if the interval has passed, or if an aligned timer of that length may have fired. */
export function hasIntervalPassed(elapsedMs: number, intervalMs: number): boolean {
  const toleranceMs = intervalMs < PERIOD_MS ? 0 : MAX_ADVANCE_MS + ROUNDING_MS;
  return elapsedMs >= intervalMs - toleranceMs;
}
