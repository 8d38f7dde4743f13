import { setTimeout as sleep } from 'node:timers/promises';
import { TimingError } from '../../../support/timing.ts';

/** Polls whether each server reports that it is serving. */
export interface StatusWatch {
  /**
   * Resolves to the milliseconds until a new poll of the server returns `wanted`, or to null after
   * `withinMs`.
   */
  when(pod: number, withinMs: number, wanted: boolean): Promise<number | null>;
  /** Rejects if the condition is not met within `withinMs`. */
  until(withinMs: number, condition: (serving: readonly boolean[]) => boolean): Promise<void>;
  stop(): void;
}

/** Calls each server's status function every `intervalMs`. */
export function watchServerStatus(
  servers: readonly (() => Promise<boolean>)[],
  intervalMs: number,
): StatusWatch {
  const serving = servers.map(() => false);
  const listeners = new Set<(pod: number, startedAt: number) => void>();
  let stopped = false;
  const follow = async (pod: number, server: () => Promise<boolean>): Promise<void> => {
    while (!stopped) {
      const startedAt = Date.now();
      serving[pod] = await server();
      for (const listener of listeners) listener(pod, startedAt);
      await sleep(Math.max(0, startedAt + intervalMs - Date.now()));
    }
  };
  for (const [pod, server] of servers.entries()) void follow(pod, server);

  const wait = (
    withinMs: number,
    met: (pod: number, startedAt: number) => boolean,
  ): Promise<number | null> => {
    const from = Date.now();
    return new Promise((resolve) => {
      const finish = (elapsedMs: number | null): void => {
        clearTimeout(timer);
        listeners.delete(listener);
        resolve(elapsedMs);
      };
      const listener = (pod: number, startedAt: number): void => {
        if (met(pod, startedAt)) finish(Date.now() - from);
      };
      const timer = setTimeout(() => finish(null), withinMs);
      listeners.add(listener);
    });
  };
  return {
    when(subject, withinMs, wanted) {
      const from = Date.now();
      return wait(
        withinMs,
        (pod, startedAt) => pod === subject && startedAt >= from && serving[pod] === wanted,
      );
    },
    async until(withinMs, condition) {
      if ((await wait(withinMs, () => condition(serving))) === null) {
        throw new TimingError(
          `the servers did not reach the expected state within ${withinMs} ms: ${serving.join(', ')}`,
        );
      }
    },
    stop() {
      stopped = true;
    },
  };
}
