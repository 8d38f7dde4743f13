import { spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { waitForExit } from '../../../support/programs.ts';

/** The uids of a pod's containers; the proxy's is Istio's. */
export const UIDS = { application: 1001, agent: 1002, proxy: 1337, tools: 65534 } as const;

export interface RunningProcess {
  readonly pid: number;
  /** Resolves with the exit code or signal when the process exits. */
  readonly ended: Promise<number | string>;
  signal(name: NodeJS.Signals): void;
  /** Sends a signal and waits for the process to exit. SIGKILL follows after 10 s. */
  stop(name?: NodeJS.Signals): Promise<void>;
}

export interface ProcessOptions {
  readonly namespace: string;
  readonly uid: number;
  /** The capabilities that a process with uid 0 keeps, such as `net_admin`. By default it keeps none. */
  readonly capabilities?: readonly string[];
  readonly command: readonly [string, ...string[]];
  readonly workingDirectory: string;
  /** Standard output and error are appended here. */
  readonly logFile: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** Wraps the command, for example to enter a cgroup. The wrapper must `exec` the command. */
  readonly within?: (command: readonly string[]) => readonly string[];
}

const STOP_TIMEOUT_MS = 10_000;

/** Starts an unprivileged process in a network namespace. */
export function start(options: ProcessOptions): RunningProcess {
  const log = openSync(options.logFile, 'a');
  const entered = [
    'ip',
    ...buildNamespaceArguments(
      options.namespace,
      options.uid,
      options.command,
      options.capabilities,
    ),
  ];
  const [file = '', ...args] = options.within?.(entered) ?? entered;
  const child = spawn(file, args, {
    cwd: options.workingDirectory,
    env: { PATH: process.env['PATH'], ...options.environment },
    stdio: ['ignore', log, log],
  });
  closeSync(log);
  const ended = waitForExit(child);
  const { pid } = child;
  if (pid === undefined) throw new Error(`cannot start ${options.command[0]}`);
  const signal = (name: NodeJS.Signals): void => {
    child.kill(name);
  };
  return {
    pid,
    ended,
    signal,
    async stop(name = 'SIGTERM') {
      signal(name);
      signal('SIGCONT');
      const timer = setTimeout(() => signal('SIGKILL'), STOP_TIMEOUT_MS);
      await ended;
      clearTimeout(timer);
    },
  };
}

/**
 * Builds the arguments for `ip`. Each wrapper calls `exec`, so the command keeps the child's pid.
 */
export function buildNamespaceArguments(
  namespace: string,
  uid: number,
  command: readonly string[],
  capabilities: readonly string[] = [],
): string[] {
  const kept = capabilities.map((name) => `,+${name}`).join('');
  const identity = ['--reuid', String(uid), '--regid', String(uid), '--clear-groups'];
  const confinement = ['--no-new-privs', `--bounding-set=-all${kept}`, '--inh-caps=-all'];
  return ['netns', 'exec', namespace, 'setpriv', ...identity, ...confinement, '--', ...command];
}

/** Makes two processes act as one container, which has the pid and the lifetime of `main`. */
export function combineProcesses(
  main: RunningProcess,
  ...others: RunningProcess[]
): RunningProcess {
  return {
    ...main,
    signal(name) {
      for (const one of [main, ...others]) one.signal(name);
    },
    async stop(name) {
      await Promise.all([main, ...others].map((one) => one.stop(name)));
    },
  };
}
