/**
 * Runs the parts of the tests that are named, such as `pure http`, some files at once; fails where a test or a file
 * fails. Under QUORUM_TEST_TRIES=2 a file that has a process of its own runs once more, by itself, where a test of it
 * failed. It prints what failed and the sums; with --verbose, each test. What each part holds is in runner/parts.ts.
 */
import { availableParallelism } from 'node:os';
import { relative } from 'node:path';
import { run } from 'node:test';
import { parseArgs } from 'node:util';
import { fetchTools } from './deploy/tools.ts';
import { ALONE, groupFilesByPart, PARTS, resolveTestPath, testFolder } from './runner/parts.ts';
import { report } from './runner/report.ts';

/** How often a file with time limits may run until it passes: others may use the same machine. */
const TRIES = Number(process.env['QUORUM_TEST_TRIES'] ?? '1');
const OWN_PROCESS = new Set(
  [...PARTS].flatMap(([name, part]) =>
    part.sharedBy === undefined ? (groupFilesByPart().get(name) ?? []) : [],
  ),
);

/** Many files wait for a program most of the time: one more than there are cores keeps these busy. */
const AT_ONCE = availableParallelism() + 1;

/** Parts that their own programs run. */
const OWN_PROGRAM = new Set(['lab', 'cluster']);

const { values, positionals } = parseArgs({
  options: { verbose: { type: 'boolean', default: false } },
  allowPositionals: true,
});
process.exitCode = await runParts(positionals);

async function runParts(names: readonly string[]): Promise<number> {
  const unknown = names.filter((name) => !PARTS.has(name) || OWN_PROGRAM.has(name));
  if (names.length === 0 || unknown.length > 0) {
    const known = [...PARTS.keys()].filter((name) => !OWN_PROGRAM.has(name)).join(', ');
    console.error(`no part of the tests is called "${unknown.join()}": name some of ${known}`);
    return 2;
  }
  if (names.includes('deploy')) fetchIfPossible();
  const files = names.flatMap(entriesOf);
  if (files.length === 0) {
    console.log(`there is no test in ${names.join(', ')} yet`);
    return 0;
  }
  const alone = files.filter((file) => ALONE.has(inPart(file)));
  let failed = await failedOf([
    { files: files.filter((file) => !alone.includes(file)), concurrency: AT_ONCE },
    { files: alone, concurrency: 1 },
  ]);
  for (
    let attempt = 2;
    attempt <= TRIES && failed.length > 0 && failed.every(isRepeated);
    attempt += 1
  ) {
    console.log(`# again, attempt ${attempt}, after a failure: ${failed.map(inPart).join(', ')}`);
    failed = await failedOf([{ files: failed, concurrency: 1 }]);
  }
  return failed.length === 0 ? 0 : 1;
}

interface Round {
  readonly files: string[];
  readonly concurrency: number;
}

/** Runs the files round by round; resolves to those of them in which a test failed. */
async function failedOf(rounds: readonly Round[]): Promise<string[]> {
  const failed = new Set<string>();
  async function* events() {
    for (const round of rounds.filter(({ files }) => files.length > 0)) {
      yield* run(round).on('test:fail', ({ file }) => failed.add(file ?? ''));
    }
  }
  for await (const text of report(events(), values.verbose)) process.stdout.write(text);
  return [...failed];
}

/** What only computes is right or wrong at once: only a file with a process of its own waits for others. */
function isRepeated(file: string): boolean {
  return OWN_PROCESS.has(inPart(file));
}

function inPart(file: string): string {
  return relative(testFolder, file);
}

/** What node's test runner starts for a part: the programs that load its files, or each of these. */
function entriesOf(name: string): string[] {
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
