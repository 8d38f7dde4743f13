import { type ChildProcess, spawn } from 'node:child_process';
import { on, once } from 'node:events';
import { createInterface } from 'node:readline';
import { resolveTestPath } from '../runner/parts.ts';

/**
 * Runs a command to its end and gives its standard output.
 * @throws with the command line and its standard error when it exits with anything but 0.
 */
export async function run(command: string, args: readonly string[], input = ''): Promise<string> {
  const child = spawn(command, [...args], { stdio: ['pipe', 'pipe', 'pipe'] });
  let stdout = '';
  let stderr = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    stdout += text;
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
  });
  // A command that ends without reading its input breaks the pipe; its exit code tells the rest.
  child.stdin.on('error', () => {}).end(input);
  const code = await waitForExit(child);
  if (code === 0) return stdout;
  throw new Error(`${command} ${args.join(' ')} ended with ${code}: ${stderr.trim()}`);
}

/** The exit code of a child, or the name of the signal that ended it. */
export function waitForExit(child: ChildProcess): Promise<number | string> {
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code, signal) => resolve(code ?? signal ?? 'nothing'));
  });
}

/** A child process that says lines. None outlives the process that started it. */
export interface Program {
  readonly pid: number;
  /** The next line it says; rejects when it ended instead. */
  nextLine(): Promise<string>;
  /** Gives it a line to read. */
  tell(line: string): void;
  stop(): Promise<void>;
}

const running = new Set<ChildProcess>();
process.on('exit', () => {
  for (const child of running) child.kill('SIGTERM');
});

export function startProgram(command: readonly string[]): Program {
  const [file = '', ...args] = command;
  const child = spawn(file, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  running.add(child);
  const exited = once(child, 'exit').finally(() => running.delete(child));
  // Unlike a readline interface's own iterator, this one never stops reading: nobody is held up.
  const lines = on(createInterface({ input: child.stdout }), 'line', { close: ['close'] });
  if (child.pid === undefined) throw new Error(`cannot start ${command.join(' ')}`);
  return {
    pid: child.pid,
    async nextLine() {
      const line = await lines.next();
      if (line.done) throw new Error(`${command.join(' ')} ended before it said anything more`);
      return String(line.value[0]);
    },
    tell: (line) => void child.stdin.write(`${line}\n`),
    async stop() {
      child.kill('SIGTERM');
      await exited;
    },
  };
}

/** The command that runs one of the tests' own programs, `file` below `test/`. */
export function ownProgram(file: string, ...args: readonly string[]): string[] {
  return [process.execPath, '--import', 'tsx', resolveTestPath(file), ...args];
}

/** Keeps an own program running until its starter closes its standard input or dies. */
export async function untilStdinEnds(): Promise<void> {
  process.stdin.resume();
  await once(process.stdin, 'end');
}
