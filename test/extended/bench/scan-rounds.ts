/** Measures every contender ROUNDS times and prints the results as one JSON line. */
import { CONTENDERS, listMissingPrograms } from './contenders.ts';
import type { Cost } from './cost.ts';
import { readBare } from './floor.ts';
import { longestGapMs } from './loop-gap.ts';
import { scanByNetlink, scanOnce } from './socket-scans.ts';

/** The results for each contender. The contenders alternate, so that noise affects them equally. */
export interface ScanRounds {
  readonly costs: Readonly<Record<string, readonly Cost[]>>;
  /**
   * For each round, the longest time that a quorum-probe scan blocked the event loop and the
   * longest single read, in milliseconds.
   */
  readonly loop: readonly {
    readonly gapMs: number;
    readonly netlinkGapMs: number;
    readonly readMs: number;
  }[];
}

/** A contender is skipped after this much CPU time, because some need 10 s per run. */
const BUDGET_MS = 8_000;

const rounds = Number(process.argv[2]);
const entrants = CONTENDERS.filter((contender) => listMissingPrograms(contender).length === 0).map(
  ({ name, run }) => ({ name, run, costs: [] as Cost[], spentMs: 0 }),
);
const loop: { gapMs: number; netlinkGapMs: number; readMs: number }[] = [];

// Round -1 is a warm-up. It counts only for contenders that are too slow to run again.
for (let round = -1; round < rounds; round += 1) {
  for (const entrant of entrants.filter(({ spentMs }) => spentMs < BUDGET_MS)) {
    const cost = await entrant.run();
    entrant.spentMs += cost.cpuMs;
    if (round >= 0 || entrant.spentMs >= BUDGET_MS) entrant.costs.push(cost);
  }
  loop.push({
    readMs: readBare(),
    gapMs: await longestGapMs(scanOnce),
    netlinkGapMs: await longestGapMs(scanByNetlink),
  });
}
const result: ScanRounds = {
  costs: Object.fromEntries(entrants.map(({ name, costs }) => [name, costs])),
  loop: loop.slice(1),
};
process.stdout.write(`${JSON.stringify(result)}\n`);
