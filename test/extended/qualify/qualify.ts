/** Decides which checks must still run, runs them one at a time, and prints the table. run.ts lists the options. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { selectByWords } from '../../runner/names.ts';
import { type AttemptContext, attemptCheck, cleanUp } from './attempt.ts';
import type { Check } from './check.ts';
import {
  appendEntry,
  type Entry,
  findResult,
  type JournalFile,
  listInterruptions,
  readJournal,
} from './journal.ts';
import { computeExitCode, formatDuration, formatTable } from './table.ts';

/** The checkout that is being qualified. */
export interface Subject {
  readonly checks: readonly Check[];
  /** The journal in the repository, from which a run on any machine continues. */
  readonly journalFile: JournalFile;
  readonly defaultFolder: string;
  readonly describeCommit: () => string;
  readonly build: () => Promise<unknown>;
}

type Options = ReturnType<typeof parseOptions>;
type Storage = Pick<AttemptContext, 'journalFile' | 'folder'>;

/** After this many interruptions, a check may be longer than the runs are, so the others go first. */
const MAX_INTERRUPTIONS = 2;

/** Returns the exit code. */
export async function qualify(subject: Subject, args: readonly string[]): Promise<number> {
  try {
    const names = subject.checks.map(({ name }) => name);
    const options = parseOptions(args, names);
    const storage = chooseStorage(subject, options);
    const { journalFile, folder } = storage;
    if (!options.table) await runPendingChecks(subject, options, storage);
    const journal = readJournal(journalFile);
    console.log(`\n${formatTable(journal, names)}`);
    console.log(
      `The results of ${journalFile.version} are in ${journalFile.path}, and this machine's logs in ${folder}.`,
    );
    return computeExitCode(journal, names);
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    return 2;
  }
}

function parseOptions(args: readonly string[], names: readonly string[]) {
  const { values, positionals: words } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      again: { type: 'boolean', default: false },
      failed: { type: 'boolean', default: false },
      minutes: { type: 'string', default: 'Infinity' },
      results: { type: 'string' },
      table: { type: 'boolean', default: false },
    },
  });
  const minutes = Number(values.minutes);
  if (!(minutes > 0)) throw new Error(`--minutes is ${values.minutes}: use a positive number`);
  const unknown = words.find((word) => selectByWords(names, [word]).length === 0);
  if (unknown !== undefined)
    throw new Error(`the name of no check contains "${unknown}": --table lists the names`);
  return { ...values, minutes, selected: selectByWords(names, words) };
}

/** A trial in a folder of its own leaves the repository's journal alone. */
function chooseStorage({ journalFile, defaultFolder }: Subject, { results }: Options): Storage {
  if (results === undefined) return { journalFile, folder: resolve(defaultFolder) };
  const folder = resolve(results);
  return {
    journalFile: { ...journalFile, path: join(folder, basename(journalFile.path)) },
    folder,
  };
}

async function runPendingChecks(
  subject: Subject,
  options: Options,
  storage: Storage,
): Promise<void> {
  const { journalFile, folder } = storage;
  const { checks, describeCommit, build } = subject;
  const deadlineMs = performance.now() + options.minutes * 60_000;
  mkdirSync(folder, { recursive: true });
  await lockFolder(folder);
  const context: AttemptContext = { ...storage, describeCommit, interruption: catchSignals() };
  await cleanUpKilledAttempt(checks, readJournal(journalFile));
  for (const check of listRequeued(readJournal(journalFile), options, describeCommit()))
    appendEntry(journalFile, { event: 'requeued', check });

  const selected = checks.filter(({ name }) => options.selected.includes(name));
  const pending = listPending(selected, readJournal(journalFile));
  const names = checks.map(({ name }) => name);
  let builtCommit: string | null = null;
  for (const [index, check] of pending.entries()) {
    const commit = describeCommit();
    if (performance.now() > deadlineMs) return;
    if (commit !== builtCommit) await build();
    builtCommit = commit;
    if (context.interruption.aborted) return;
    console.log(`${index + 1} of ${pending.length}: ${check.name} on ${commit}`);
    const ended = await attemptCheck(check, commit, context);
    if (ended === null) return;
    console.log(`  ${ended.result} after ${formatDuration(ended.seconds)}: ${ended.log}`);
    writeFileSync(join(folder, 'table.md'), `${formatTable(readJournal(journalFile), names)}\n`);
  }
}

/** The kernel releases an abstract socket when its process dies, so a killed run leaves no lock behind. */
async function lockFolder(folder: string): Promise<void> {
  const id = createHash('sha256').update(realpathSync(folder)).digest('hex');
  const lock = createServer().listen(`\0quorum-probe-qualify-${id}`).unref();
  await once(lock, 'listening').catch((cause: unknown) => {
    const advice = 'wait for its end, or use --table to see its results';
    throw new Error(`another qualification is using ${folder}: ${advice}`, { cause });
  });
}

function catchSignals(): AbortSignal {
  const controller = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.on(signal, () => controller.abort());
  return controller.signal;
}

/** Only the last attempt can have left something, because each run cleans up before it starts another. */
async function cleanUpKilledAttempt(
  checks: readonly Check[],
  journal: readonly Entry[],
): Promise<void> {
  const last = journal.findLast(({ event }) => event !== 'requeued');
  if (last?.event !== 'started') return;
  console.log(`${last.check} was interrupted. Its leftovers are removed first.`);
  await cleanUp(
    checks.find(({ name }) => name === last.check),
    last.marker,
  );
}

/** A pass on the current commit stays, so the same command continues after an interruption. */
function listRequeued(journal: readonly Entry[], options: Options, commit: string): string[] {
  return options.selected.filter((check) => {
    const ended = findResult(journal, check);
    if (ended === null) return false;
    const isCurrentPass = ended.result === 'passed' && ended.commit === commit;
    return (options.again && !isCurrentPass) || (options.failed && ended.result === 'failed');
  });
}

/** A check that could not run is tried in each run, because its obstacle may be gone. */
function listPending(checks: readonly Check[], journal: readonly Entry[]): Check[] {
  const isPostponed = ({ name }: Check): boolean =>
    listInterruptions(journal, name).length >= MAX_INTERRUPTIONS;
  return checks
    .filter(({ name }) => [undefined, 'could not run'].includes(findResult(journal, name)?.result))
    .sort((a, b) => Number(isPostponed(a)) - Number(isPostponed(b)));
}
