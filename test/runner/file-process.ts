/** Starts the process of one lab or cluster file. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { waitForExit } from '../support/programs.ts';
import { killMarkedProcesses } from './marked-processes.ts';

/**
 * `ended` resolves to the exit code or the signal when the output is complete. A file that dies from a signal
 * cannot stop its servers, and they would keep its output open for ever, so this function kills them.
 */
export function startTestFile(command: readonly string[], variables: NodeJS.ProcessEnv) {
  const [program = '', ...args] = command;
  const marker = randomUUID();
  const child = spawn(program, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...variables, QUORUM_TEST_FILE_MARKER: marker },
  });
  const cleanedUp = once(child, 'exit').then(async ([, signal]) => {
    if (signal !== null) await killMarkedProcesses(marker);
  });
  return { child, ended: Promise.all([waitForExit(child), cleanedUp]).then(([exit]) => exit) };
}
