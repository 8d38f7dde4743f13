import { setTimeout as sleep } from 'node:timers/promises';
import { TimingError } from './timing.ts';

/** A condition to poll for. */
export interface PollCondition<T> {
  readonly what: string;
  readonly withinMs: number;
  readonly pollMs?: number;
  /**
   * Returns a value once the condition holds. `null` or an exception means that polling continues.
   */
  readonly check: () => Promise<T | null> | T | null;
}

const POLL_MS = 250;

/**
 * Polls until the condition holds. At the timeout it throws a `TimingError` with the description
 * and the last error.
 */
export async function eventually<T>({
  what,
  withinMs,
  pollMs = POLL_MS,
  check: ask,
}: PollCondition<T>): Promise<T> {
  const deadline = performance.now() + withinMs;
  let last: unknown;
  do {
    try {
      const answer = await ask();
      if (answer !== null) return answer;
    } catch (error) {
      last = error;
    }
    await sleep(pollMs);
  } while (performance.now() < deadline);
  throw new TimingError(
    `not within ${withinMs} ms: ${what}${last === undefined ? '' : ` (${String(last)})`}`,
  );
}
