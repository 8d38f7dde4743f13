/** Runs one check, and records its start and its result in the journal. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { killMarkedProcesses, listMarkedProcesses } from '../../runner/marked-processes.ts';
import { waitForExit } from '../../support/programs.ts';
import type { Check } from './check.ts';
import { appendEntry, type Ended, type JournalFile, readJournal, type Verdict } from './journal.ts';

/** No check needs this long, so one that hangs does not hold up an unattended run for ever. */
const TIMEOUT_HOURS = 4;

export interface AttemptContext {
  readonly journalFile: JournalFile;
  /** The folder for the outputs, which stay on this machine. */
  readonly folder: string;
  /** Names the commit of the checkout, and any uncommitted changes. */
  readonly describeCommit: () => string;
  readonly interruption: AbortSignal;
}

/** Returns null if the attempt was interrupted, which says nothing about the product. */
export async function attemptCheck(
  check: Check,
  commit: string,
  { journalFile, folder, describeCommit, interruption }: AttemptContext,
): Promise<Ended | null> {
  const { name } = check;
  const earlier = readJournal(journalFile).filter(
    (entry) => entry.check === name && entry.event === 'started',
  );
  const log = `logs/${name}.${earlier.length + 1}.log`;
  const scratch = join(folder, 'scratch');
  rmSync(scratch, { recursive: true, force: true });
  for (const path of [scratch, dirname(join(folder, log))]) mkdirSync(path, { recursive: true });
  const marker = randomUUID();
  appendEntry(journalFile, { event: 'started', check: name, commit, log, marker });

  const startedMs = performance.now();
  const [program = '', ...args] = check.buildCommand(scratch);
  const output = openSync(join(folder, log), 'w');
  const child = spawn(program, args, {
    stdio: ['ignore', output, output],
    env: buildEnvironment(marker),
    timeout: TIMEOUT_HOURS * 3_600_000,
    killSignal: 'SIGKILL',
  });
  closeSync(output);
  // The runners remove their node and namespaces when they get this signal.
  const stop = (): void => void child.kill('SIGTERM');
  interruption.addEventListener('abort', stop);
  const exit = await waitForExit(child);
  interruption.removeEventListener('abort', stop);
  const seconds = Math.round((performance.now() - startedMs) / 1000);
  await cleanUp(check, marker);
  if (interruption.aborted) return null;

  const verdict: Verdict = child.killed
    ? { result: 'failed', notes: [`The check was killed after ${TIMEOUT_HOURS} hours.`] }
    : check.judge({ exit, scratch, output: readFileSync(join(folder, log), 'utf8') });
  const commits = [...new Set([commit, describeCommit()])].join(', changed to ');
  const ended: Ended = { event: 'ended', check: name, commit: commits, log, seconds, ...verdict };
  appendEntry(journalFile, ended);
  return ended;
}

/** Ends whatever an attempt has left, so that it cannot disturb the next check. */
export async function cleanUp(check: Check | undefined, marker: string): Promise<void> {
  await check?.stopServices?.(listMarkedProcesses(marker));
  await killMarkedProcesses(marker);
  await check?.removeLeftovers?.();
}

/**
 * The tests' own variables select fewer cases or allow retries, so only the location of the cache is passed
 * on. With `CI=true`, a missing tool would look like a failure of the product.
 */
function buildEnvironment(marker: string): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(
    ([name]) => name === 'QUORUM_CLUSTER_CACHE' || !/^(?:QUORUM_|CI$|NODE_TEST_)/.test(name),
  );
  return { ...Object.fromEntries(kept), QUORUM_QUALIFY_ATTEMPT: marker };
}
