import { type ChildProcess, spawn } from 'node:child_process';
import { on, once } from 'node:events';
import { createInterface } from 'node:readline';
import { resolveTestPath } from '../runner/parts.ts';

/** Runs a command and returns its standard output. Throws with its standard error if it fails. */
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
  // EPIPE only means that the command did not read its input. The exit code reports real failures.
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

/** A child process with line-based I/O. It is killed when its parent exits. */
export interface Program {
  readonly pid: number;
  /** Returns the next output line, or rejects if the process exits first. */
  nextLine(): Promise<string>;
  /** Writes a line to the process's standard input. */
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
  // Unlike readline's own iterator, this one applies no backpressure, so the child never blocks.
  const lines = on(createInterface({ input: child.stdout }), 'line', { close: ['close'] });
  if (child.pid === undefined) throw new Error(`cannot start ${command.join(' ')}`);
  return {
    pid: child.pid,
    async nextLine() {
      const line = await lines.next();
      if (line.done) throw new Error(`${command.join(' ')} exited before it printed the next line`);
      return String(line.value[0]);
    },
    tell: (line) => void child.stdin.write(`${line}\n`),
    async stop() {
      child.kill('SIGTERM');
      await exited;
    },
  };
}

/** Builds the command that runs the TypeScript program `test/FILE`. */
export function buildTestProgramCommand(file: string, ...args: readonly string[]): string[] {
  return [process.execPath, ...buildTestProgramArguments(file), ...args];
}

/** Builds the Node.js arguments that run `test/FILE`, or its bundle if test/run.ts has built one. */
export function buildTestProgramArguments(file: string): string[] {
  const path = resolveTestPath(file);
  const bundles = new Map<string, string>(JSON.parse(process.env['QUORUM_TEST_BUNDLES'] ?? '[]'));
  const bundle = bundles.get(path);
  return bundle === undefined ? [path] : [bundle];
}

/** Resolves when the parent closes standard input or exits. */
export async function untilStdinEnds(): Promise<void> {
  process.stdin.resume();
  await once(process.stdin, 'end');
}
