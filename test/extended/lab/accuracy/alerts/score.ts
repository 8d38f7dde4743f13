/** Compares pages with recorded writes. Times count from the start of the recording. */
import { resample } from '../score.ts';
import type { Recording } from './recording.ts';

export interface Evaluation {
  readonly atSeconds: number;
  /** The names of the critical alerts that are firing. */
  readonly pages: readonly string[];
}

export interface Outage {
  readonly startSeconds: number;
  readonly endSeconds: number;
  /** This is less than the outage's length if short recoveries interrupt it. */
  readonly failedSeconds: number;
}

export interface OutageScore extends Outage {
  /** This is null if the rules missed the outage. */
  readonly page: {
    readonly delaySeconds: number;
    /** All pages had resolved at some point before the outage ended. */
    readonly resolvedEarly: boolean;
  } | null;
}

export interface AlertScore {
  readonly outages: readonly OutageScore[];
  /** The names of the alerts that began to fire without an outage. */
  readonly falsePages: readonly string[];
}

/** Writes also fail during an election or a failover, but for less than this time. */
const MIN_OUTAGE_SECONDS = 60;
/** An outage is over once writes have committed for this long. */
const MIN_RECOVERY_SECONDS = 60;

/** Returns the periods in which no member committed a write. A slow write counts as committed. */
export function findOutages(recording: Recording): Outage[] {
  const timelines = recording.members.map(({ writes }) => resample(writes, recording, 1000));
  const periods: Outage[] = [];
  for (const second of timelines[0]?.keys() ?? []) {
    if (timelines.some((timeline) => timeline[second] !== false)) continue;
    const recoveredSeconds = second - (periods.at(-1)?.endSeconds ?? -Infinity);
    const ongoing = recoveredSeconds < MIN_RECOVERY_SECONDS ? periods.pop() : undefined;
    periods.push({
      startSeconds: ongoing?.startSeconds ?? second,
      endSeconds: second + 1,
      failedSeconds: (ongoing?.failedSeconds ?? 0) + 1,
    });
  }
  return periods.filter(({ failedSeconds }) => failedSeconds >= MIN_OUTAGE_SECONDS);
}

export function scorePages(
  outages: readonly Outage[],
  evaluations: readonly Evaluation[],
): AlertScore {
  const falsePages = evaluations.flatMap(({ atSeconds, pages }, step) => {
    // A page that arrives just after an outage is late, but it is not false.
    const isJustified = outages.some(
      ({ startSeconds, endSeconds }) =>
        atSeconds >= startSeconds && atSeconds < endSeconds + MIN_RECOVERY_SECONDS,
    );
    return isJustified ? [] : pages.filter((name) => !evaluations[step - 1]?.pages.includes(name));
  });
  return {
    outages: outages.map((outage) => ({ ...outage, page: findPage(outage, evaluations) })),
    falsePages: [...new Set(falsePages)],
  };
}

function findPage(
  { startSeconds, endSeconds }: Outage,
  evaluations: readonly Evaluation[],
): OutageScore['page'] {
  const during = evaluations.filter(
    ({ atSeconds }) => atSeconds >= startSeconds && atSeconds < endSeconds,
  );
  const first = during.find(({ pages }) => pages.length > 0);
  if (first === undefined) return null;
  return {
    delaySeconds: first.atSeconds - startSeconds,
    resolvedEarly: during.some(
      ({ atSeconds, pages }) => atSeconds > first.atSeconds && pages.length === 0,
    ),
  };
}
