/**
 * Runs the tests on a real Kubernetes and prints a table of their measurements. Positional
 * arguments select test files by a part of their name. `--provider` is `node` (Linux namespaces on
 * this machine), `kind`, or `none` (the kubeconfig's cluster). `--quick` runs only the cases that
 * CI runs, and `--shard=I/N` only the Ith of N equal shares of the files. `--at-once=N` runs
 * up to N of the files that can share a cluster side by side. `--summaries=DIR` keeps the summary of
 * each file in that folder, which must exist.
 */

import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fetchTools } from '../../deploy/tools.ts';
import { extractFailureReport } from '../../runner/failure-report.ts';
import { startTestFile } from '../../runner/file-process.ts';
import { runInLanes } from '../../runner/lanes.ts';
import { getSummaryPath, listReporterOptions, recordSkip } from '../../runner/summary.ts';
import type { CaseResult } from './harness/case.ts';
import { createProvider, type Extra, PROVIDERS, type Provider } from './harness/providers.ts';
import { findNodeObstacle } from './local-node.ts';
import {
  groupFilesByCluster,
  listExtras,
  SCENARIOS,
  SIDE_BY_SIDE,
  STORY,
  selectClusterFiles,
} from './selection.ts';

const { options, wanted, files: selected } = selectClusterFiles(process.argv.slice(2));
/**
 * A full run produces the published write gaps, which other tests on the node would lengthen. Three quick files
 * saturate two slow cores, so that the CLI's requests come close to their timeouts.
 */
const atOnce = Number(options['at-once'] ?? (options.quick ? 2 : 1));

const NO_ISTIO = "Istio's Go module is unavailable";

async function main(): Promise<number> {
  const name = PROVIDERS.find((known) => known === options.provider);
  if (name === undefined) {
    console.error(`--provider=${options.provider}: name one of ${PROVIDERS.join(', ')}`);
    return 2;
  }
  const provider = createProvider(name);
  if (selected.length === 0) {
    console.error(`no test file for --provider=${name} matches: ${wanted.join(' ')}`);
    return 2;
  }
  // This check comes first, because the clean-up after a failed start would end another run's node.
  const obstacle = name === 'node' ? findNodeObstacle() : null;
  if (obstacle !== null) return reportNotRun(selected, obstacle);
  // No quick case runs one of the large images.
  const needed = [...new Set(selected.flatMap(listExtras))].filter(
    (extra) => !options.quick || extra !== 'large-images',
  );
  const unavailable = await provider.prepare(needed);
  const skipped = selected.filter(
    (file) => file !== STORY && listExtras(file).some((extra) => unavailable.includes(extra)),
  );
  const lacksIstio = unavailable.includes('istio');
  process.env['QUORUM_CLUSTER_MESH'] = lacksIstio ? 'stand-in' : 'istio';
  const available = needed.filter((extra) => !unavailable.includes(extra));
  let exitCode = 0;
  for (const files of groupFilesByCluster(selected.filter((file) => !skipped.includes(file)))) {
    if (interrupted) return 1;
    const extras = available.filter((extra) => files.flatMap(listExtras).includes(extra));
    exitCode = Math.max(exitCode, await withCluster(provider, extras, files));
  }
  if (lacksIstio) {
    console.log(
      `\nISTIO WAS NOT TESTED, because its Go module is unavailable. ${STORY} uses a stand-in proxy without mutual TLS.`,
    );
    if (options.summaries !== undefined && selected.includes(STORY))
      recordSkip(getSummaryPath(options.summaries, STORY), 'the real Istio', NO_ISTIO);
  }
  return skipped.length === 0 ? exitCode : reportNotRun(skipped, NO_ISTIO);
}

/** Returns the exit code. */
function reportNotRun(files: readonly string[], reason: string): number {
  console.log(`could not run: ${files.join(', ')}\n${reason}`);
  const { summaries } = options;
  if (summaries !== undefined)
    for (const file of files) recordSkip(getSummaryPath(summaries, file), file, reason);
  return 1;
}

const children = new Set<ChildProcess>();
let interrupted = false;
// On Ctrl-C the runner keeps going until the tests and the provider have cleaned up.
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.on(signal, () => {
    interrupted = true;
    for (const child of children) child.kill(signal);
  });
}

async function withCluster(
  provider: Provider,
  extras: readonly Extra[],
  files: readonly string[],
): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-cluster-'));
  const results = join(folder, 'results');
  const started = performance.now();
  try {
    // The tools are downloaded first, because the node has no access to a registry.
    fetchTools();
    await provider.up(extras);
    const run = (file: string) => runFile(provider, file, results);
    const together = files.filter((file) => SIDE_BY_SIDE.includes(file));
    const alone = files.filter((file) => !together.includes(file));
    const failed = [
      ...(await runInLanes(together, atOnce, run)),
      ...(await runInLanes(alone, 1, run)),
    ].flatMap(([file, failure]) => (failure === null ? [] : [`\nfailed: ${file}\n${failure}`]));
    const minutes = ((performance.now() - started) / 60_000).toFixed(1);
    console.log(`\n${formatResults(results)}\n\nin all ${minutes} minutes`);
    for (const report of failed) console.log(report);
    return failed.length === 0 && !interrupted ? 0 : 1;
  } finally {
    await provider.down();
    rmSync(folder, { recursive: true });
  }
}

/**
 * Returns the file's failures, or null if it has passed. A failure is final, because a timeout on a
 * cluster can mean that a rollout is stuck.
 */
async function runFile(
  { commandPrefix: within }: Provider,
  file: string,
  results: string,
): Promise<string | null> {
  const reporters =
    options.summaries === undefined
      ? ['--test', '--test-reporter=spec']
      : listReporterOptions(getSummaryPath(options.summaries, file));
  const runner = [...reporters, join(SCENARIOS, file)];
  const command = [...within, process.execPath, ...runner];
  if (interrupted) return 'The run was interrupted.';
  console.log(`\n== ${file}`);
  const { child, ended } = startTestFile(command, {
    QUORUM_CLUSTER_RESULTS: results,
    QUORUM_CLUSTER_DISPOSABLE: options.provider === 'none' ? '0' : '1',
    QUORUM_CLUSTER_QUICK: options.quick ? '1' : '0',
  });
  children.add(child);
  const prefix = file.replace('.test.ts', '');
  const printed: string[] = [];
  for (const input of [child.stdout, child.stderr])
    createInterface({ input }).on('line', (line) => {
      printed.push(line);
      console.log(`${prefix} | ${line}`);
    });
  const code = await ended;
  children.delete(child);
  return code === 0 ? null : extractFailureReport(printed.join('\n'));
}

/** Formats the results as a Markdown table. */
function formatResults(file: string): string {
  const results = (existsSync(file) ? readFileSync(file, 'utf8') : '')
    .split('\n')
    .filter(Boolean)
    .map((line): CaseResult => JSON.parse(line));
  const rows = results.map(
    ({ title, seconds, summary: showed }) => `| ${title} | ${seconds.toFixed(0)} s | ${showed} |`,
  );
  return ['| Case | Duration | Result |', '| --- | --- | --- |', ...rows].join('\n');
}

process.exitCode = await main();
