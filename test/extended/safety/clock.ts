import { setImmediate as yieldToEventLoop } from 'node:timers/promises';

/** A clock that jumps to the next timer as soon as no task can continue without one. */
export interface SimulatedClock {
  readonly readMs: () => number;
  readonly sleep: (ms: number) => Promise<void>;
  /**
   * Stops the clock until the returned function is called or the calling task sleeps. A task needs
   * this while it waits for real work, such as the import of a module.
   */
  readonly pause: () => () => void;
  /** Fires timers until `task` has ended, and returns its result. */
  runUntilSettled<Result>(task: Promise<Result>): Promise<Result>;
}

/** `onAdvance` is called with the new time before each timer fires. */
export function createSimulatedClock(
  startMs: number,
  onAdvance: (nowMs: number) => void,
): SimulatedClock {
  let nowMs = startMs;
  let pauses = 0;
  let onResume = (): void => {};
  const timers: { readonly atMs: number; readonly fire: () => void }[] = [];

  function resume(): void {
    pauses -= 1;
    onResume();
  }

  function sleep(ms: number): Promise<void> {
    // Only one timer fires at a time, so a task that sleeps during a pause is the one that paused.
    const hasPaused = pauses > 0;
    if (hasPaused) resume();
    return new Promise((resolve) => {
      const atMs = nowMs + ms;
      const fire = (): void => {
        if (hasPaused) pauses += 1;
        resolve();
      };
      timers.splice(timers.findLastIndex((timer) => timer.atMs <= atMs) + 1, 0, { atMs, fire });
    });
  }

  async function waitUntilIdle(): Promise<void> {
    await yieldToEventLoop();
    while (pauses > 0) {
      await new Promise<void>((resolve) => {
        onResume = resolve;
      });
      await yieldToEventLoop();
    }
  }

  return {
    sleep,
    readMs: () => nowMs,
    pause() {
      pauses += 1;
      return resume;
    },
    async runUntilSettled(task) {
      const progress: { isSettled: boolean } = { isSettled: false };
      const settle = (): void => {
        progress.isSettled = true;
      };
      task.then(settle, settle);
      for (await waitUntilIdle(); !progress.isSettled; await waitUntilIdle()) {
        const timer = timers.shift();
        if (timer === undefined) throw new Error('a task waits for something other than the clock');
        nowMs = timer.atMs;
        onAdvance(nowMs);
        timer.fire();
      }
      return await task;
    },
  };
}
