/**
 * Scores QuorumTwoLeaders on the changes of the writer and the split brains, for every modelled stack at every
 * scrape interval, and prints a table. Further rule files get a column each. It exits with 1 if the shipped
 * rules page for a harmless change or never page for a split brain.
 *
 *   node test/deploy/paging/compare-writers.ts [EARLIER-RULES.yaml]
 *
 *   --repeats=N     run each harmless kind with N random durations and alignments
 *   --stack=TEXT    score only the stacks whose names contain this text
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { markdown } from '../../extended/bench/table.ts';
import { deployFolder } from '../render.ts';
import { listRandomRuns } from './input-series.ts';
import { listLeaderChanges } from './leader-changes.ts';
import { type Result, readPagingRules, scoreRuns } from './score.ts';
import { SCRAPE_INTERVALS_SECONDS, STACKS, type Stack } from './stacks.ts';

const { values: options, positionals } = parseArgs({
  options: { stack: { type: 'string', default: '' }, repeats: { type: 'string', default: '6' } },
  allowPositionals: true,
});
const files = [join(deployFolder, 'prometheus/rules.yaml'), ...positionals];
const repeats = Number(options.repeats);
const histories = listLeaderChanges(repeats, Math.ceil(repeats / 3));

function listWrong(results: readonly Result[]): Result[] {
  return results.filter(({ history, faults, delaySeconds }) =>
    history.outage ? delaySeconds === undefined || faults.includes('false') : faults.length > 0,
  );
}

function summarize(results: readonly Result[]): string {
  const formatShare = (group: readonly Result[]) => `${listWrong(group).length} of ${group.length}`;
  const delays = results.flatMap(({ delaySeconds }) => delaySeconds ?? []).sort((a, b) => a - b);
  return [
    formatShare(results.filter(({ history }) => !history.outage)),
    formatShare(results.filter(({ history }) => history.outage)),
    `${delays[delays.length >> 1]} s`,
  ].join(', ');
}

function scoreStack(name: string, stack: Stack): string[] {
  const runs = listRandomRuns(histories);
  const columns = files.map((file) =>
    scoreRuns(readPagingRules(file, ['QuorumTwoLeaders']), stack, runs),
  );
  for (const { history } of listWrong(columns[0] ?? [])) {
    console.error(`${name}, scrapes every ${stack.scrapeSeconds} s: ${history.name}`);
    process.exitCode = 1;
  }
  return [name, `${stack.scrapeSeconds} s`, ...columns.map(summarize)];
}

const rows = Object.entries<Stack>(STACKS)
  .filter(([name]) => name.includes(options.stack))
  .flatMap(([name, stack]) =>
    SCRAPE_INTERVALS_SECONDS.map((scrapeSeconds) => scoreStack(name, { ...stack, scrapeSeconds })),
  );
console.log('Each cell has the false pages, the missed split brains and the median delay.\n');
console.log(markdown(['Stack', 'Scrapes', 'Shipped rules', ...positionals], rows));
