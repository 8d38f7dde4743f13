/**
 * A missed deadline, which an overloaded machine can cause. CI retries no other failure, so a check
 * that something must never happen uses `assert` instead.
 */
export class TimingError extends Error {
  override readonly name = 'TimingError';
}

/**
 * Throws a `TimingError` if something took longer than `limitMs`. `tookMs` is null if the wait for
 * it timed out. Call this after a test's other assertions, because a retry would otherwise hide
 * their failure.
 */
export function assertWithin(
  tookMs: number | null,
  limitMs: number,
  what: string,
): asserts tookMs is number {
  if (tookMs !== null && tookMs <= limitMs) return;
  const measured = tookMs === null ? 'timed out' : `took ${Math.round(tookMs)} ms`;
  throw new TimingError(`not within ${limitMs} ms (${measured}): ${what}`);
}
