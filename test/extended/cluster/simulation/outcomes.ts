import type { Controller } from './controller.ts';
import type { Scenario } from './scenarios.ts';
import { type Gate, type Outcome, simulate } from './world.ts';

/** The totals of many runs of one scenario. */
export interface Outcomes {
  readonly runs: number;
  /** The numbers of runs with each kind of quorum loss; see `Outcome`. */
  readonly avoidableLosses: number;
  readonly undetectableLosses: number;
  /** The number of runs that ended without a quorum. */
  readonly deadlocked: number;
  readonly longestGapMs: number;
  /** The seed of a failed run, for reproducing it. */
  readonly badSeed: number | null;
}

/** Runs a scenario once with each seed from 1 to `runs`. */
export async function simulateSeeds(
  scenario: Scenario,
  setting: { readonly gate: Gate; readonly size: number; readonly runs: number },
  controller: Controller,
): Promise<Outcomes> {
  const { gate, size, runs } = setting;
  const seeds = Array.from({ length: runs }, (_, index) => index + 1);
  const results = await Promise.all(
    seeds.map((seed) => simulate({ seed, size, gate, events: scenario.events }, controller)),
  );
  const count = (test: (outcome: Outcome) => boolean): number => results.filter(test).length;
  const bad = results.findIndex(
    ({ avoidableLosses: taken, deadlocked: dead }) => taken > 0 || dead,
  );
  return {
    runs,
    avoidableLosses: count(({ avoidableLosses: taken }) => taken > 0),
    undetectableLosses: count(({ undetectableLosses: takenUnseen }) => takenUnseen > 0),
    deadlocked: count(({ deadlocked: dead }) => dead),
    longestGapMs: Math.max(...results.map(({ longestGapMs }) => longestGapMs)),
    badSeed: seeds[bad] ?? null,
  };
}

/** Formats the failures and the longest time without a quorum as a table cell. */
export function formatOutcomes({
  avoidableLosses: taken,
  undetectableLosses: takenUnseen,
  deadlocked: dead,
  longestGapMs,
  badSeed,
}: Outcomes): string {
  const wrong = [
    ...(taken > 0 ? [`${taken} avoidable`] : []),
    ...(takenUnseen > 0 ? [`${takenUnseen} undetectable`] : []),
    ...(dead > 0 ? [`${dead} deadlocked`] : []),
  ];
  const seed = badSeed === null ? '' : ` (seed ${badSeed})`;
  return `${wrong.join(', ') || '0'}${seed} · ${Math.round(longestGapMs / 1000)} s`;
}
