import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const NAMESPACE = /^quorum-lab-(\d+)-/;
const DIRECTORY = /^quorum-lab-(\d+)$/;

const MAX_ATTEMPTS = 10;
const RETRY_MS = 50;

/** Where `ip netns exec` looks for a namespace's own files of /etc. */
const ETC_NETNS = '/etc/netns';

/**
 * The directory and namespace names of one lab run. They contain the process id, so runs do not
 * collide and a later run can remove the leftovers of a killed one.
 */
export interface Workspace {
  /** A directory of this run that every uid may enter. */
  readonly directory: string;
  namespace(part: string): string;
  /** Creates the directory for files such as resolv.conf that override /etc in one namespace. */
  createEtcDirectory(namespace: string): string;
}

let current: Workspace | undefined;

/**
 * Returns this process's workspace. It is created on first use and removed when the process exits.
 */
export function getWorkspace(): Workspace {
  if (current !== undefined) return current;
  process.umask(0o022);
  sweepDeadRuns();
  remove(process.pid);
  const directory = join(tmpdir(), `quorum-lab-${process.pid}`);
  mkdirSync(directory);
  chmodSync(directory, 0o755);
  process.once('exit', () => remove(process.pid));
  // The handlers stay installed, so that a second signal does not interrupt the clean-up.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => process.exit(130));
  }
  current = {
    directory,
    namespace: (part) => `quorum-lab-${process.pid}-${part}`,
    createEtcDirectory(namespace) {
      const path = join(ETC_NETNS, namespace);
      mkdirSync(path, { recursive: true });
      return path;
    },
  };
  return current;
}

/** Kills every process in a namespace and deletes the namespace. */
export function deleteNamespace(name: string): void {
  for (const pid of runIp('netns', 'pids', name).split('\n').filter(Boolean))
    killProcess(Number(pid));
  runIp('netns', 'delete', name);
  rmSync(join(ETC_NETNS, name), { recursive: true, force: true });
}

function sweepDeadRuns(): void {
  const owners = new Set<number>();
  for (const name of listNamespaces()) owners.add(parseOwnerPid(NAMESPACE, name));
  for (const name of readdirSync(tmpdir())) owners.add(parseOwnerPid(DIRECTORY, name));
  for (const owner of owners) {
    try {
      if (owner !== 0 && !existsSync(`/proc/${owner}`)) remove(owner);
    } catch (error) {
      // The leftovers have other names, so they do not affect this run.
      console.error(`cannot remove the leftovers of lab run ${owner}: ${error}`);
    }
  }
}

function remove(owner: number): void {
  // A command that was still running may create another namespace, so repeat until none is left.
  for (let tries = 0; tries < MAX_ATTEMPTS; tries++) {
    const owned = listNamespaces().filter((name) => parseOwnerPid(NAMESPACE, name) === owner);
    if (owned.length === 0) break;
    for (const name of owned) deleteNamespace(name);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
  }
  rmSync(join(tmpdir(), `quorum-lab-${owner}`), { recursive: true, force: true });
}

function parseOwnerPid(pattern: RegExp, name: string): number {
  return Number(pattern.exec(name)?.[1] ?? 0);
}

function listNamespaces(): string[] {
  return runIp('netns', 'list')
    .split('\n')
    .flatMap((line) => line.split(' ', 1))
    .filter(Boolean);
}

function killProcess(pid: number): void {
  // An accuracy scenario runs inside its own fabric's namespace.
  if (pid === process.pid) return;
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // The process has already exited.
  }
}

function runIp(...args: string[]): string {
  try {
    return execFileSync('ip', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
  } catch {
    return '';
  }
}
