/**
 * Runs the named parts of the tests, such as `pure http`, or else the default ones, and prints
 * failures and totals. With --verbose it lists every test. runner/parts.ts defines the parts, and
 * runner/retries.ts decides which failures are retried. The parts start in the given order, so name
 * those with the longest files first. With --download-only it downloads kubectl and helm and runs
 * no test, so that the part `deploy` can run without a network afterwards. With --only-with-tools
 * it runs only the files that may skip a test on a machine that has only Node.js.
 */
import { availableParallelism } from 'node:os';
import { relative } from 'node:path';
import { run } from 'node:test';
import { parseArgs } from 'node:util';
import { fetchTools } from './deploy/tools.ts';
import { bundlePrograms, createBundleFolder, restoreSourcePositions } from './runner/bundle.ts';
import { prepareEntryPoints } from './runner/entry-points.ts';
import {
  DEFAULT_PARTS,
  mayNeedTools,
  PARTS,
  resolveTestPath,
  SERIAL_TEST_FILES,
  TEST_PROGRAMS,
  testFolder,
} from './runner/parts.ts';
import { report } from './runner/report.ts';
import { classifyFailures, retryMissedDeadlines, type TestFailure } from './runner/retries.ts';
import { buildProgram } from './support/built-program.ts';
import { CAPTURES } from './support/captures.ts';

/** Many files mostly wait for a child process, so one extra file keeps all cores busy. */
const AT_ONCE = availableParallelism() + 1;
/** The two `pure` processes run from start to end, so the files that wait need further slots. */
const AT_ONCE_IF_TOLERATED = AT_ONCE + 2;

/**
 * The tests allocate many short-lived objects and keep all cores busy. Rare collections on the main
 * thread therefore cost less than V8's frequent parallel ones. Most functions are hot for only a
 * few seconds, so inlining them costs the optimizing compiler more time than it saves.
 */
const V8_FLAGS = [
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  '--single-threaded-gc',
  '--no-turbo-inlining',
];

/** These parts have their own runners. */
const OWN_PROGRAM = new Set(['lab', 'cluster']);

/** c8 ignores the bundles, so a run that measures coverage loads the source files. */
const IS_BUNDLED = process.env['NODE_V8_COVERAGE'] === undefined;
const BUNDLE_FOLDER = createBundleFolder();

const { values, positionals } = parseArgs({
  options: {
    verbose: { type: 'boolean', default: false },
    'only-with-tools': { type: 'boolean', default: false },
    'download-only': { type: 'boolean', default: false },
  },
  allowPositionals: true,
});
if (values['download-only']) {
  fetchTools();
} else if (positionals.length > 0) {
  process.exitCode = await runParts(positionals).catch(reportCrash);
} else {
  // A plain `npm test` must pass with only Node.js, even on a machine that sets CI=true.
  process.env['QUORUM_TEST_TOOLS'] = 'optional';
  process.exitCode = await runParts(DEFAULT_PARTS).catch(reportCrash);
}

/** Once `run()` has started, node:test handles this process's uncaught errors, and prints nothing. */
function reportCrash(error: unknown): number {
  console.error(error);
  return 1;
}

async function runParts(names: readonly string[]): Promise<number> {
  const unknown = names.filter((name) => !PARTS.has(name) || OWN_PROGRAM.has(name));
  if (unknown.length > 0) {
    const known = [...PARTS.keys()].filter((name) => !OWN_PROGRAM.has(name)).join(', ');
    console.error(`unknown test part "${unknown.join()}": choose from ${known}`);
    return 2;
  }
  if (names.includes('deploy')) fetchIfPossible();
  const parts = names.map((name) => ({
    ...PARTS.get(name),
    files: prepareEntryPoints(
      name,
      BUNDLE_FOLDER,
      (file) => !values['only-with-tools'] || mayNeedTools(file),
    ),
  }));
  const files = parts.flatMap((part) => part.files);
  if (files.length === 0) {
    console.log(`there is no test in ${names.join(', ')} yet`);
    return 0;
  }
  const tolerant = parts.flatMap((part) => (part.toleratesLoad ? part.files : []));
  const unshared = parts.flatMap((part) => (part.sharedBy === undefined ? part.files : []));
  const bundles = await prepareTestProcesses(IS_BUNDLED ? tolerant : []);
  const alone = files.filter((file) => SERIAL_TEST_FILES.has(toRelativePath(file)));
  const others = files.filter((file) => !tolerant.includes(file) && !alone.includes(file));
  const failed = await runRounds([
    {
      files: tolerant.map((file) => bundles.get(file) ?? file),
      concurrency: AT_ONCE_IF_TOLERATED,
      execArgv: V8_FLAGS,
    },
    { files: others, concurrency: AT_ONCE },
    { files: alone, concurrency: 1 },
  ]);
  let exitCode = 0;
  for (const [path, failures] of failed) {
    const file = files.find((source) => bundles.get(source) === path) ?? path;
    // A file that was loaded by another file cannot run again alone, so its failures are final.
    const result = unshared.includes(file) ? classifyFailures(failures) : 'failed';
    const rerun = async () => {
      const failedAgain = await runRounds([{ files: [file], concurrency: 1 }]);
      return classifyFailures([...failedAgain.values()].flat());
    };
    if (!(await retryMissedDeadlines(toRelativePath(file), result, rerun))) exitCode = 1;
  }
  return exitCode;
}

/** Does the work that the test processes would otherwise repeat, and returns the files' bundles. */
async function prepareTestProcesses(
  files: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  buildProgram();
  process.env['QUORUM_TEST_CAPTURES'] = CAPTURES;
  if (files.length === 0) return new Map();
  const bundles = await bundlePrograms(
    [...files, ...TEST_PROGRAMS.map(resolveTestPath)],
    BUNDLE_FOLDER,
  );
  process.env['QUORUM_TEST_BUNDLES'] = JSON.stringify([...bundles]);
  return bundles;
}

interface Round {
  readonly files: string[];
  readonly concurrency: number;
  /** The Node.js flags of the test processes. The parts that measure pauses and growth have none. */
  readonly execArgv?: string[];
}

/** Runs the files round by round, and returns the failures of each file that has any. */
async function runRounds(rounds: readonly Round[]): Promise<Map<string, TestFailure[]>> {
  const failed = new Map<string, TestFailure[]>();
  async function* events() {
    for (const round of rounds) {
      if (round.files.length === 0) continue;
      yield* run(round).on('test:fail', (failure) => {
        const file = failure.file ?? '';
        failed.set(file, [...(failed.get(file) ?? []), failure]);
      });
    }
  }
  for await (const text of report(events(), values.verbose)) {
    process.stdout.write(restoreSourcePositions(text, BUNDLE_FOLDER));
  }
  return failed;
}

function toRelativePath(file: string): string {
  return relative(testFolder, file);
}

/** Without a network the tests that need kubectl and helm are skipped, and under CI they fail. */
function fetchIfPossible(): void {
  try {
    fetchTools();
  } catch (error) {
    console.error(`kubectl and helm could not be fetched: ${String(error)}`);
  }
}
