/**
 * Runs the lab's test files whose names contain one of the arguments, or all of them, and prints the table of what
 * they measured. They mostly wait, and each has namespaces of its own: some run side by side, `--at-once=N` of them.
 * Those of programs that must be downloaded (`.fetched.test.ts`), and those that take long (`.long.test.ts`), run
 * when they are named, or with --all.
 * With --releases=all ZooKeeper's newest release runs beside Debian's; --soak-seconds=N is how long the soak
 * test watches, and --soak-pauses has it stop members for some seconds as well. With --both-sources a second agent
 * reads /proc beside each member's, which uses netlink, and both must answer the same wherever things have come to rest.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { waitForExit } from '../support/programs.ts';
import { formatOutcomes, readResults } from './results.ts';

const { values: options, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: {
    all: { type: 'boolean', default: false },
    'at-once': { type: 'string' },
    releases: { type: 'string' },
    'soak-seconds': { type: 'string' },
    'soak-pauses': { type: 'boolean', default: false },
    'both-sources': { type: 'boolean', default: false },
  },
});
/** What the test files read of the options: each runs in a process of its own. */
const passedOn = Object.entries({
  QUORUM_LAB_RELEASES: options.releases,
  QUORUM_LAB_SOAK_SECONDS: options['soak-seconds'],
  QUORUM_LAB_SOAK_PAUSES: options['soak-pauses'] ? 'yes' : undefined,
  QUORUM_LAB_BOTH_SOURCES: options['both-sources'] ? 'yes' : undefined,
}).filter(([, value]) => value !== undefined);
const directory = fileURLToPath(new URL('.', import.meta.url));
const files = readdirSync(directory)
  .filter((name) => name.endsWith('.test.ts'))
  .filter((name) => options.all || !/\.(?:fetched|long)\.test\.ts$/.test(name) || wanted.length > 0)
  .filter((name) => wanted.length === 0 || wanted.some((part) => name.includes(part)))
  .sort();

/** Two agents beside each member are twice the load. */
const sideBySide = Number(options['at-once'] ?? (options['both-sources'] ? '1' : '2'));

/** How often a file may run until it passes: a busy machine delays servers past what any bound forgives. */
const tries = Number(process.env['QUORUM_TEST_TRIES'] ?? '1');

/** Those that share downloads or fill the machine, and the one that looks at what others leave, run by themselves. */
const ALONE = /^workspace\.|\.(?:fetched|long)\./;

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

/** Runs the files, so many at once, and gives those that failed. */
async function failedOf(names: readonly string[], atOnce: number): Promise<string[]> {
  const waiting = [...names];
  const failed: string[] = [];
  const lane = async (): Promise<void> => {
    for (let name = waiting.shift(); name !== undefined; name = waiting.shift()) {
      if (interrupted || !(await passes(name))) failed.push(name);
    }
  };
  await Promise.all(Array.from({ length: atOnce }, lane));
  return failed;
}

async function passes(name: string): Promise<boolean> {
  const outcomes = join(results, name);
  rmSync(outcomes, { force: true });
  const argv = ['--import', 'tsx', '--test-reporter=spec', join(directory, name)];
  const child = spawn(process.execPath, argv, {
    stdio: ['inherit', 'pipe', 'pipe'],
    env: { ...process.env, ...Object.fromEntries(passedOn), QUORUM_LAB_RESULTS: outcomes },
  });
  children.add(child);
  let printed = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      printed += text;
    });
  }
  const code = await waitForExit(child);
  children.delete(child);
  console.log(`\n== ${name}\n${printed.trimEnd()}`);
  return code === 0;
}

const together = files.filter((name) => !ALONE.test(name));
const alone = files.filter((name) => ALONE.test(name));
const repeated: string[] = [];
let failed = [...(await failedOf(together, sideBySide)), ...(await failedOf(alone, 1))];
for (let attempt = 2; attempt <= tries && failed.length > 0 && !interrupted; attempt += 1) {
  repeated.push(...failed);
  failed = await failedOf(failed, 1);
}

const outcomes = files.flatMap((name) => readResults(join(results, name)));
if (outcomes.length > 0) console.log(`\n${formatOutcomes(outcomes)}`);
rmSync(results, { recursive: true, force: true });
if (repeated.length > 0) console.log(`\nrun again after a failure: ${repeated.join(', ')}`);
if (failed.length > 0) console.log(`\nfailed: ${failed.join(', ')}`);
process.exitCode = failed.length === 0 && !interrupted ? 0 : 1;
