/**
 * Scores the shipped rules beside those of an earlier release on every modelled stack, and prints a
 * table. It exits with 1 if the shipped rules miss more outages or page falsely more often beside
 * current sidecars. This takes about 20 minutes.
 *
 *   git show c5311477:deploy/prometheus/rules.yaml >earlier.yaml
 *   node test/deploy/paging/compare.ts earlier.yaml
 *
 *   --alignments=N  run each history in only N of the four alignments of scrapes and evaluations
 *   --stack=TEXT    score only the stacks whose names contain this text
 *   --seed=N        generate the random histories from this seed on
 *   --details       list the histories that have a fault
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { markdown } from '../../extended/bench/table.ts';
import { deployFolder } from '../render.ts';
import { listHistories } from './all-histories.ts';
import { listRuns } from './input-series.ts';
import { type Fault, type Result, readPagingRules, scoreRuns } from './score.ts';
import { STACKS, type Stack } from './stacks.ts';

const GENERATED_HISTORIES = 40;

const { values: options, positionals } = parseArgs({
  options: {
    stack: { type: 'string', default: '' },
    alignments: { type: 'string', default: '4' },
    seed: { type: 'string', default: '0' },
    details: { type: 'boolean', default: false },
  },
  allowPositionals: true,
});
const files = [join(deployFolder, 'prometheus/rules.yaml'), ...positionals];
const histories = listHistories(GENERATED_HISTORIES, Number(options.seed));
const runs = listRuns(histories, Number(options.alignments));

function count(results: readonly Result[], ...kinds: Fault[]): number {
  return results.filter(({ faults }) => faults.some((fault) => kinds.includes(fault))).length;
}

/** A rule that cannot be evaluated sends no page. */
function countMisses(results: readonly Result[]): number {
  return count(
    results.filter(({ history }) => history.outage),
    'missed',
    'error',
  );
}

function summarize(results: readonly Result[]): string {
  const delays = results.flatMap(({ delaySeconds }) => delaySeconds ?? []).sort((a, b) => a - b);
  const counts = [countMisses(results), count(results, 'false'), count(results, 'early')];
  return `${counts.join(' / ')}, ${delays[delays.length >> 1]} s`;
}

function printDetails(title: string, results: readonly Result[]): void {
  console.error(`${title}: ${summarize(results)}`);
  for (const history of histories) {
    const faulty = results.filter((each) => each.history === history && each.faults.length > 0);
    const pages = [...new Set(faulty.flatMap((each) => each.pages))].join(', ');
    if (faulty.length > 0)
      console.error(`  ${history.name}: ${faulty.flatMap(({ faults }) => faults)} (${pages})`);
  }
}

function isWorse(shipped: readonly Result[], earlier: readonly Result[]): boolean {
  return (
    countMisses(shipped) > countMisses(earlier) || count(shipped, 'false') > count(earlier, 'false')
  );
}

const rows = Object.entries<Stack>(STACKS)
  .filter(([name]) => name.includes(options.stack))
  .map(([name, stack]) => {
    const columns = files.map((file) => {
      const results = scoreRuns(readPagingRules(file), stack, runs);
      if (options.details) printDetails(`${name}, ${file}`, results);
      return results;
    });
    const [shipped = [], ...others] = columns;
    if (others.some((earlier) => isWorse(shipped, earlier))) {
      console.error(`The shipped rules are worse on this stack: ${name}`);
      process.exitCode = 1;
    }
    return [name, ...columns.map(summarize)];
  });
const outages = runs.filter(({ history }) => history.outage).length;
console.log(
  `${runs.length} runs, of which ${outages} have an outage. Each cell has the missed outages, the runs with a false page, the early resolutions and the median delay.\n`,
);
console.log(markdown(['Stack', 'Shipped rules', ...positionals], rows));
