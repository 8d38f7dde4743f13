import { setImmediate as turn } from 'node:timers/promises';

/** A clock and timers that the test advances. */
export interface FakeClock {
  readonly clock: () => number;
  readonly schedule: (work: () => void, afterMs: number) => void;
  /** Advances the clock, firing due timers and resolving pending promises in between. */
  pass(ms: number): Promise<void>;
}

export function createFakeClock(): FakeClock {
  let nowMs = 0;
  let due: { readonly work: () => void; readonly atMs: number }[] = [];
  return {
    clock: () => nowMs,
    schedule: (work, afterMs) => due.push({ work, atMs: nowMs + afterMs }),
    async pass(ms) {
      const endMs = nowMs + ms;
      await settle();
      for (;;) {
        const [next] = due.filter(({ atMs }) => atMs <= endMs).sort((a, b) => a.atMs - b.atMs);
        if (next === undefined) break;
        due = due.filter((one) => one !== next);
        nowMs = next.atMs;
        next.work();
        await settle();
      }
      nowMs = endMs;
    },
  };
}

/** Runs the event loop until chains of resolved promises have finished. */
async function settle(): Promise<void> {
  for (let turns = 0; turns < 5; turns += 1) await turn();
}

/** A source that returns a preset response, or blocks until the test sets one. */
export interface FakeSource<Answer> {
  readonly askedAtMs: readonly number[];
  /** The highest number of concurrent requests so far. */
  most(): number;
  says(answer: Answer | null): void;
  ask(): Promise<Answer>;
}

export function createFakeSource<Answer>(
  time: FakeClock,
  first: Answer | null,
): FakeSource<Answer> {
  const askedAtMs: number[] = [];
  let response = first;
  let open = 0;
  let most = 0;
  let waiters: (() => void)[] = [];
  return {
    askedAtMs,
    most: () => most,
    says(answer) {
      response = answer;
      if (answer === null) return;
      for (const one of waiters) one();
      waiters = [];
    },
    async ask() {
      askedAtMs.push(time.clock());
      open += 1;
      most = Math.max(most, open);
      while (response === null) await new Promise<void>((resolve) => waiters.push(resolve));
      open -= 1;
      return response;
    },
  };
}
