/**
 * Runs the lab's test files and prints a table of the measured times. Positional arguments select
 * the files whose names contain them.
 *
 *   --all             include `*.fetched.test.ts` (downloads) and `*.long.test.ts`
 *   --shard=I/N       run only the Ith of N equal shares of the files
 *   --at-once=N       run N files side by side
 *   --releases=all    test the newest ZooKeeper release as well as Debian's
 *   --soak-seconds=N  set the duration of the soak tests
 *   --both-sources    run a netlink agent and a /proc agent on each member, and compare them
 *   --summaries=DIR   keep the summary of each file in this folder, which must exist
 */

import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { extractFailureReport } from '../../runner/failure-report.ts';
import { startTestFile } from '../../runner/file-process.ts';
import { runInLanes } from '../../runner/lanes.ts';
import { type FileResult, retryMissedDeadlines } from '../../runner/retries.ts';
import { getSummaryPath, listReporterOptions, readSummary } from '../../runner/summary.ts';
import { buildIsolationPrefix } from './harness/isolation.ts';
import { formatOutcomes, readResults } from './harness/results.ts';
import { SCENARIOS, selectLabFiles } from './selection.ts';

const { options, files } = selectLabFiles(process.argv.slice(2));
/** Each test file runs in its own process, so it receives the options as environment variables. */
const passedOn = Object.entries({
  QUORUM_LAB_RELEASES: options.releases,
  QUORUM_LAB_SOAK_SECONDS: options['soak-seconds'],
  QUORUM_LAB_BOTH_SOURCES: options['both-sources'] ? 'yes' : undefined,
}).filter(([, value]) => value !== undefined);

/** Two agents beside each member are twice the load. */
const sideBySide = Number(options['at-once'] ?? (options['both-sources'] ? '1' : '2'));

/** These files run alone because they share downloads, use the whole machine or inspect leftovers. */
const ALONE = /^workspace\.|\.(?:fetched|long)\./;

/** These files take the longest. They start first, so that the lanes end at about the same time. */
const LONGEST = /^(?:accuracy|alerts|mesh|plain|rabbitmq)\.test/;

/** A single file cannot interleave with another, so it prints at once, and a killed run keeps its output. */
const isOnlyFile = files.length === 1;

const isolationPrefix = buildIsolationPrefix();
const results = mkdtempSync(join(tmpdir(), 'quorum-lab-results-'));
const children = new Set<ChildProcess>();
let interrupted = false;
// A Ctrl-C reaches the children too: wait until they have cleaned up.
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.on(signal, () => {
    interrupted = true;
    for (const child of children) child.kill(signal);
  });
}

/** The failures of each file's latest run. */
const failureReports = new Map<string, string>();

async function runFile(name: string): Promise<FileResult> {
  if (interrupted) return 'failed';
  const outcomes = join(results, name);
  const summaryPath = getSummaryPath(options.summaries ?? results, name);
  for (const file of [outcomes, summaryPath]) rmSync(file, { force: true });
  const argv = [...listReporterOptions(summaryPath), join(SCENARIOS, name)];
  const startedMs = performance.now();
  const { child, ended } = startTestFile([...isolationPrefix, process.execPath, ...argv], {
    ...Object.fromEntries(passedOn),
    QUORUM_LAB_RESULTS: outcomes,
  });
  children.add(child);
  let printed = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      printed += text;
      if (isOnlyFile) process.stdout.write(text);
    });
  }
  const code = await ended;
  children.delete(child);
  const seconds = Math.round((performance.now() - startedMs) / 1000);
  console.log(`\n== ${name} (${seconds} s)\n${isOnlyFile ? '' : printed.trimEnd()}`);
  const summary = readSummary(summaryPath);
  if (summary?.result === 'passed' && summary.skipped.length > 0 && process.env['CI'] === 'true') {
    failureReports.set(name, 'The file skipped a test, which CI=true does not allow.');
    return 'failed';
  }
  if (code === 0) return 'passed';
  failureReports.set(name, extractFailureReport(printed));
  return summary?.result === 'late' && !interrupted ? 'late' : 'failed';
}

const together = files
  .filter((name) => !ALONE.test(name))
  .sort((a, b) => Number(LONGEST.test(b)) - Number(LONGEST.test(a)));
const alone = files.filter((name) => ALONE.test(name));
const failed: string[] = [];
for (const [name, result] of [
  ...(await runInLanes(together, sideBySide, runFile)),
  ...(await runInLanes(alone, 1, runFile)),
]) {
  const rerun = () => runFile(name);
  if (!(await retryMissedDeadlines(`extended/lab/scenarios/${name}`, result, rerun)))
    failed.push(name);
}

const outcomes = files.flatMap((name) => readResults(join(results, name)));
if (outcomes.length > 0) console.log(`\n${formatOutcomes(outcomes)}`);
rmSync(results, { recursive: true, force: true });
for (const name of failed) console.log(`\nfailed: ${name}\n${failureReports.get(name) ?? ''}`);
process.exitCode = failed.length === 0 && !interrupted ? 0 : 1;
