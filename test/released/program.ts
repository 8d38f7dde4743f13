/** Runs the built program of any release. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type AgentLog, followLog } from '../support/agent-log.ts';

export interface Release {
  /** The folder with `package.json` and `dist/` as they are installed. */
  readonly installed: string;
  /** The release's `deploy/` folder. */
  readonly deploy: string;
}

export interface RunResult {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a release's program without this process's environment, and waits for it to exit. */
export async function runRelease(
  release: Pick<Release, 'installed'>,
  argv: readonly string[],
  { input = '', env = {} }: { input?: string; env?: Record<string, string> } = {},
): Promise<RunResult> {
  const child = spawn(process.execPath, [getProgramPath(release), ...argv], { env });
  // A program that rejects its arguments exits without reading its input.
  child.stdin.on('error', () => {}).end(input);
  const [stdout, stderr, status] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    new Promise<number | null>((resolve) => child.on('close', resolve)),
  ]);
  return { status, stdout, stderr };
}

function getProgramPath({ installed }: Pick<Release, 'installed'>): string {
  return join(installed, 'dist/main.js');
}

export interface RunningProbe {
  readonly log: AgentLog;
  get(path: string, init?: RequestInit): Promise<Response>;
  kill(signal: NodeJS.Signals): void;
}

/** Starts `serve` on a loopback address, without the delay before readiness. */
export async function startProbe(
  release: Release,
  args: readonly string[],
  { host = '127.0.0.1', port = 0 } = {},
): Promise<RunningProbe> {
  const argv = ['serve', ...args, '--settle=0s', `--listen=${host}:${port}`];
  const child = spawn(process.execPath, [getProgramPath(release), ...argv], {
    env: {},
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const log = followLog(child);
  const listener = await log.watching();
  return {
    log,
    get: (path, init) => fetch(`http://${host}:${listener.port}${path}`, init),
    kill: (signal) => void child.kill(signal),
  };
}
