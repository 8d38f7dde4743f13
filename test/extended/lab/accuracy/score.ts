/** Compares recorded readiness with recorded writes. This file does no I/O. */

/** A value holds from its time until the next sample. */
export interface Sample<Value = boolean | null> {
  readonly atMs: number;
  readonly value: Value;
}

export interface MemberHistory {
  /** Null stands for a write that committed slowly. That time is not scored. */
  readonly writes: readonly Sample[];
  /** The probes' `/readyz` and the system's usual checks, by name. */
  readonly checks: Readonly<Record<string, readonly Sample[]>>;
}

export interface Interval {
  readonly startMs: number;
  readonly endMs: number;
}

/** The length in seconds of each uninterrupted period with a wrong verdict. */
export interface WrongPeriods {
  readonly falselyReady: number[];
  readonly falselyUnready: number[];
}

/** A verdict that is wrong for longer than this is a failure rather than a detection delay. */
export const MAX_WRONG_SECONDS = 15;
const STEP_MS = 100;

/** Returns the value at each step of the interval, or null before the first sample. */
export function resample(
  samples: readonly Sample[],
  { startMs, endMs }: Interval,
  stepMs = STEP_MS,
): (boolean | null)[] {
  const values: (boolean | null)[] = [];
  let next = 0;
  for (let atMs = startMs; atMs < endMs; atMs += stepMs) {
    while ((samples[next]?.atMs ?? Infinity) <= atMs) next += 1;
    values.push(samples[next - 1]?.value ?? null);
  }
  return values;
}

/** Scores every check of every member. The result is keyed by the name of the check. */
export function scoreChecks(
  members: readonly MemberHistory[],
  interval: Interval,
): Record<string, WrongPeriods> {
  const scores: Record<string, WrongPeriods> = {};
  for (const { writes, checks } of members) {
    const truth = resample(writes, interval);
    for (const [name, samples] of Object.entries(checks)) {
      const verdicts = resample(samples, interval);
      const measureWrong = (verdict: boolean): number[] =>
        measurePeriods(
          truth.flatMap((commits, step) =>
            commits === null ? [] : commits !== verdict && verdicts[step] === verdict,
          ),
        );
      scores[name] ??= { falselyReady: [], falselyUnready: [] };
      scores[name].falselyReady.push(...measureWrong(true));
      scores[name].falselyUnready.push(...measureWrong(false));
    }
  }
  return scores;
}

function measurePeriods(steps: readonly boolean[]): number[] {
  const periods: number[] = [];
  let length = 0;
  for (const isActive of [...steps, false]) {
    if (!isActive && length > 0) periods.push((length * STEP_MS) / 1000);
    length = isActive ? length + 1 : 0;
  }
  return periods;
}

export function hasLastingError({ falselyReady, falselyUnready }: WrongPeriods): boolean {
  return Math.max(0, ...falselyReady, ...falselyUnready) > MAX_WRONG_SECONDS;
}

/** Returns the seconds until the first sample in the interval that meets the condition. */
export function measureTimeUntil<Value>(
  samples: readonly Sample<Value>[],
  { startMs, endMs }: Interval,
  condition: (value: Value) => boolean,
): number | null {
  const first = samples.find(
    ({ atMs, value }) => atMs >= startMs && atMs < endMs && condition(value),
  );
  return first === undefined ? null : (first.atMs - startMs) / 1000;
}

/**
 * Returns how many seconds a check stayed unready after the member's last failed write.
 * Returns null if no write failed or the member did not recover within the interval.
 */
export function measureReadyDelay(
  { writes, checks }: MemberHistory,
  check: string,
  interval: Interval,
): number | null {
  const truth = resample(writes, interval);
  const lastFailure = truth.lastIndexOf(false);
  if (lastFailure < 0 || truth.at(-1) !== true) return null;
  const lastUnready = resample(checks[check] ?? [], interval).lastIndexOf(false);
  return (Math.max(0, lastUnready - lastFailure) * STEP_MS) / 1000;
}

/** Draws one character per second: `#` for yes, `.` for no, and `~` for a slow write. */
export function drawTimeline(samples: readonly Sample[], interval: Interval): string {
  const symbols = { true: '#', false: '.', null: '~' };
  return resample(samples, interval, 1000)
    .map((value) => symbols[`${value}`])
    .join('');
}
