/**
 * Runs the named parts of the tests, such as `pure http`, or else the default ones, and prints
 * failures and totals. With --verbose it lists every test. runner/parts.ts defines the parts, and
 * runner/retries.ts decides which failures are retried. The parts start in the given order, so name
 * those with the longest files first.
 */
import { availableParallelism } from 'node:os';
import { relative } from 'node:path';
import { run } from 'node:test';
import { parseArgs } from 'node:util';
import { fetchTools } from './deploy/tools.ts';
import {
  DEFAULT_PARTS,
  groupFilesByPart,
  PARTS,
  resolveTestPath,
  SERIAL_TEST_FILES,
  testFolder,
} from './runner/parts.ts';
import { report } from './runner/report.ts';
import { classifyFailures, retryMissedDeadlines, type TestFailure } from './runner/retries.ts';
import { buildProgram } from './support/built-program.ts';
import { CAPTURES } from './support/captures.ts';
import { TYPESCRIPT_FLAGS } from './support/typescript-flags.ts';

/** Many files mostly wait for a child process, so one extra file keeps all cores busy. */
const AT_ONCE = availableParallelism() + 1;
/** The two `pure` processes run from start to end, so the files that wait need further slots. */
const AT_ONCE_IF_TOLERATED = AT_ONCE + 2;

/**
 * The tests allocate many short-lived objects and keep all cores busy. Rare collections on the main
 * thread therefore cost less than V8's frequent parallel ones.
 */
const GC_FLAGS = ['--min-semi-space-size=32', '--max-semi-space-size=32', '--single-threaded-gc'];
/** The parts that measure pauses and growth keep V8's defaults. */
const DEFAULT_FLAGS = process.execArgv;

/** These parts have their own runners. */
const OWN_PROGRAM = new Set(['lab', 'cluster']);

const { values, positionals } = parseArgs({
  options: { verbose: { type: 'boolean', default: false } },
  allowPositionals: true,
});
process.exitCode = await runParts(positionals.length > 0 ? positionals : DEFAULT_PARTS);

async function runParts(names: readonly string[]): Promise<number> {
  const unknown = names.filter((name) => !PARTS.has(name) || OWN_PROGRAM.has(name));
  if (unknown.length > 0) {
    const known = [...PARTS.keys()].filter((name) => !OWN_PROGRAM.has(name)).join(', ');
    console.error(`unknown test part "${unknown.join()}": choose from ${known}`);
    return 2;
  }
  if (names.includes('deploy')) fetchIfPossible();
  const files = names.flatMap(listEntryPoints);
  if (files.length === 0) {
    console.log(`there is no test in ${names.join(', ')} yet`);
    return 0;
  }
  prepareTestProcesses();
  const tolerant = names.filter((name) => PARTS.get(name)?.toleratesLoad).flatMap(listEntryPoints);
  const alone = files.filter((file) => SERIAL_TEST_FILES.has(toRelativePath(file)));
  const others = files.filter((file) => !tolerant.includes(file) && !alone.includes(file));
  const failed = await runRounds([
    {
      files: tolerant,
      concurrency: AT_ONCE_IF_TOLERATED,
      flags: [...GC_FLAGS, ...TYPESCRIPT_FLAGS],
    },
    { files: others, concurrency: AT_ONCE },
    { files: alone, concurrency: 1 },
  ]);
  let exitCode = 0;
  for (const [file, failures] of failed) {
    // A file that was loaded by another file cannot run again alone, so its failures are final.
    const result = files.includes(file) ? classifyFailures(failures) : 'failed';
    const rerun = async () => {
      const failedAgain = await runRounds([{ files: [file], concurrency: 1 }]);
      return classifyFailures([...failedAgain.values()].flat());
    };
    if (!(await retryMissedDeadlines(toRelativePath(file), result, rerun))) exitCode = 1;
  }
  return exitCode;
}

/** Does the work that the test processes would otherwise repeat. */
function prepareTestProcesses(): void {
  buildProgram();
  process.env['QUORUM_TEST_CAPTURES'] = CAPTURES;
}

interface Round {
  readonly files: string[];
  readonly concurrency: number;
  /** The Node.js flags of the test processes. */
  readonly flags?: string[];
}

/** Runs the files round by round, and returns the failures of each file that has any. */
async function runRounds(rounds: readonly Round[]): Promise<Map<string, TestFailure[]>> {
  const failed = new Map<string, TestFailure[]>();
  async function* events() {
    for (const { flags = DEFAULT_FLAGS, ...round } of rounds) {
      if (round.files.length === 0) continue;
      // In Node.js 20, `run` has no option for flags, and passes on those of this process.
      process.execArgv = flags;
      yield* run(round).on('test:fail', (failure) => {
        const file = failure.file ?? '';
        failed.set(file, [...(failed.get(file) ?? []), failure]);
      });
    }
  }
  for await (const text of report(events(), values.verbose)) process.stdout.write(text);
  return failed;
}

function toRelativePath(file: string): string {
  return relative(testFolder, file);
}

/** Returns a part's shared entry points, or its test files if it has none. */
function listEntryPoints(name: string): string[] {
  return (PARTS.get(name)?.sharedBy ?? groupFilesByPart().get(name) ?? []).map(resolveTestPath);
}

/** Without a network the tests that need kubectl and helm are skipped, and under CI they fail. */
function fetchIfPossible(): void {
  try {
    fetchTools();
  } catch (error) {
    console.error(`kubectl and helm could not be fetched: ${String(error)}`);
  }
}
