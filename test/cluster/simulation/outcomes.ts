import type { Controller } from './controller.ts';
import type { Scenario } from './scenarios.ts';
import { type Gate, type Outcome, simulate } from './world.ts';

/** What many runs of one scenario showed. */
export interface Outcomes {
  readonly runs: number;
  /** In how many runs a deletion took the quorum although the others could see it, or could not yet. */
  readonly avoidableLosses: number;
  readonly undetectableLosses: number;
  /** In how many runs a quorum that was possible did not come back. */
  readonly deadlocked: number;
  readonly longestGapMs: number;
  /** Of a run that took the quorum or left none, to play it again. */
  readonly badSeed: number | null;
}

/** Plays a scenario once with each seed from 1 to `runs`. */
export async function simulateSeeds(
  scenario: Scenario,
  setting: { readonly gate: Gate; readonly size: number; readonly runs: number },
  controller: Controller,
): Promise<Outcomes> {
  const { gate, size, runs } = setting;
  const seeds = Array.from({ length: runs }, (_, index) => index + 1);
  const played = await Promise.all(
    seeds.map((seed) => simulate({ seed, size, gate, events: scenario.events }, controller)),
  );
  const count = (test: (outcome: Outcome) => boolean): number => played.filter(test).length;
  const bad = played.findIndex(({ avoidableLosses: taken, deadlocked: dead }) => taken > 0 || dead);
  return {
    runs,
    avoidableLosses: count(({ avoidableLosses: taken }) => taken > 0),
    undetectableLosses: count(({ undetectableLosses: takenUnseen }) => takenUnseen > 0),
    deadlocked: count(({ deadlocked: dead }) => dead),
    longestGapMs: Math.max(...played.map(({ longestGapMs }) => longestGapMs)),
    badSeed: seeds[bad] ?? null,
  };
}

/** As a cell of a table: what went wrong, and the longest time without a quorum. */
export function formatOutcomes({
  avoidableLosses: taken,
  undetectableLosses: takenUnseen,
  deadlocked: dead,
  longestGapMs,
  badSeed,
}: Outcomes): string {
  const wrong = [
    ...(taken > 0 ? [`${taken} taken`] : []),
    ...(takenUnseen > 0 ? [`${takenUnseen} unseen`] : []),
    ...(dead > 0 ? [`${dead} dead`] : []),
  ];
  const seed = badSeed === null ? '' : ` (seed ${badSeed})`;
  return `${wrong.join(', ') || '0'}${seed} · ${Math.round(longestGapMs / 1000)} s`;
}
