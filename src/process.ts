import { readFileSync, statSync } from 'node:fs';
import { constants, hostname } from 'node:os';
import type { Writable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { getErrorMessage } from './common/util/pure/errors.ts';
import { readConfigFileOrPipe } from './common/util/regular-file.ts';
import { sanitizeLine } from './common/util/terminal.ts';
import { dispatchCommand } from './dispatch.ts';

export type SignalHandler = (signal: 'SIGTERM' | 'SIGINT') => void;

/** The process is terminated if a graceful shutdown takes longer than this. The time does not run while signals are deferred. */
const SHUTDOWN_TIMEOUT_MS = { sidecar: 7_000, command: 25_000 };
/** A person who sees no effect of Ctrl-C tries Ctrl-\ or Ctrl-Z next. */
const OTHER_KEYBOARD_SIGNALS = ['SIGQUIT', 'SIGTSTP'] as const;
const STDERR_FLUSH_TIMEOUT_MS = 1_000;

/**
 * Runs the command given on the command line and exits the process. `isSidecar` is true for
 * `serve`, which exits with code 0 on a signal. `onSignal` replaces the handler for SIGTERM and
 * SIGINT.
 */
export async function runCommandAndExit(
  isSidecar: boolean,
  onSignal: (handler: SignalHandler) => void,
): Promise<never> {
  onSignal((signal) => (isSidecar ? void exitProcess(0) : exitWithSignal(signal)));
  const out = createOutput(() => process.stdout);
  const error = createOutput(() => process.stderr);
  const progress = isatty(2) ? (line: string) => error.write(`\r\u001b[K${line}`) : null;
  // The sidecar keeps the stack trace of Node.js, which goes to the container's log.
  const uncaught = isSidecar ? new Promise<never>(() => {}) : rejectOnUncaughtError();
  const command = dispatchCommand(process.argv.slice(2), process.env, {
    hostname: hostname(),
    hostsFile: () => readHostsFile(),
    readText: readConfigFileOrPipe,
    out: out.write,
    error: error.write,
    // https://no-color.org: any non-empty value switches colours off.
    colour: isatty(1) && (process.env['NO_COLOR'] ?? '') === '',
    columns: () => (isatty(1) ? process.stdout.columns : undefined),
    progress,
    ...createSignalHandling(isSidecar, onSignal, uncaught),
  });
  const exitCode = await Promise.race([command, uncaught]).catch((thrown: unknown) => {
    if (isSidecar) throw thrown;
    progress?.('');
    error.write(formatInternalError(thrown));
    return 2;
  });
  // Exiting before a slow reader such as `less` has consumed the output would truncate it.
  const writeError = await out.written();
  const isTruncated = writeError !== null && !isClosedPipe(writeError);
  if (isTruncated)
    error.write(`quorum-probe: cannot write to standard output: ${writeError.message}\n`);
  await Promise.race([error.written(), delay(STDERR_FLUSH_TIMEOUT_MS)]);
  return await exitProcess(isTruncated ? 2 : exitCode);
}

function createSignalHandling(
  isSidecar: boolean,
  onSignal: (handler: SignalHandler) => void,
  uncaught: Promise<never>,
) {
  let deferral: Promise<unknown> | null = null;
  let isStopping = false;
  return {
    stopSignal: (): Promise<NodeJS.Signals> =>
      new Promise((resolve, reject) => {
        // A command that waits for a signal must end its child processes after an error too.
        uncaught.catch(reject);
        function handleSignal(signal: NodeJS.Signals): void {
          if (isStopping) {
            if (deferral === null) exitWithSignal(signal);
            return;
          }
          isStopping = true;
          resolve(signal);
          void Promise.allSettled([deferral]).then(() =>
            setTimeout(() => forceExit(0), SHUTDOWN_TIMEOUT_MS[isSidecar ? 'sidecar' : 'command']),
          );
        }
        onSignal(handleSignal);
        // A closed terminal or a dropped SSH connection sends SIGHUP.
        if (!isSidecar) process.on('SIGHUP', handleSignal);
      }),
    async deferSignals<Result>(work: () => Promise<Result>): Promise<Result> {
      const ignore = (): void => {};
      for (const signal of OTHER_KEYBOARD_SIGNALS) process.on(signal, ignore);
      try {
        const result = work();
        deferral = result;
        return await result;
      } finally {
        deferral = null;
        for (const signal of OTHER_KEYBOARD_SIGNALS) process.off(signal, ignore);
      }
    },
  };
}

/**
 * Rejects with the first error that a callback throws or that no code awaits. Node.js would
 * otherwise exit with 1, which means "not healthy" in `diagnose` and `scan`.
 */
function rejectOnUncaughtError(): Promise<never> {
  return new Promise((_, reject) => {
    process.on('uncaughtException', reject);
    process.on('unhandledRejection', reject);
  });
}

/** Describes a bug in one line, with the innermost place in the program for the bug report. */
function formatInternalError(thrown: unknown): string {
  const stack = thrown instanceof Error ? (thrown.stack ?? '') : '';
  const [, place] = /^ +at .*file:.*\/([\w.-]+:\d+):\d+\)?$/m.exec(stack) ?? [];
  // The nearest named function identifies the module, because a file of the bundle contains many.
  const [, name] = /^ +at (?:async |new )?([\w.]+) \(file:/m.exec(stack) ?? [];
  const inFunction = name === undefined ? '' : ` (${name})`;
  const where = place === undefined ? '' : ` in ${place}${inFunction}`;
  return `quorum-probe: internal error${where}: ${sanitizeLine(getErrorMessage(thrown))}. This is a fault of quorum-probe and says nothing about the ensemble. Please report it with the command that you ran.\n`;
}

/** Whether the reader closed the pipe early, as `head` does. */
function isClosedPipe(writeError: Error): boolean {
  return (
    'code' in writeError &&
    (writeError.code === 'EPIPE' || writeError.code === 'ERR_STREAM_DESTROYED')
  );
}

/**
 * The file and DNS operations that run on the libuv thread pool and can therefore block
 * `process.exit`. The names are those that `process.getActiveResourcesInfo` returns.
 */
const THREAD_POOL_REQUEST_TYPES: ReadonlySet<string> = new Set([
  'FSReqCallback',
  'FSReqPromise',
  'FileHandleCloseReq',
  'GetAddrInfoReqWrap',
  'GetNameInfoReqWrap',
]);

const POOL_GRACE_MS = 200;
const POOL_CHECK_MS = 10;

/**
 * Exits the process. `process.exit` joins the thread pool, so a lookup against a silent DNS server
 * can block it for over ten seconds. If the pool stays busy, the exit is forced.
 */
export async function exitProcess(code: number): Promise<never> {
  for (let waitedMs = 0; waitedMs < POOL_GRACE_MS && isPoolBusy(); waitedMs += POOL_CHECK_MS) {
    await delay(POOL_CHECK_MS);
  }
  return isPoolBusy() ? forceExit(code) : process.exit(code);
}

function isPoolBusy(): boolean {
  return process.getActiveResourcesInfo().some((name) => THREAD_POOL_REQUEST_TYPES.has(name));
}

/**
 * Exits without waiting for other threads, by replacing the process with one that exits with `code`.
 * Where that is impossible, it falls back to SIGKILL (exit code 137), or to an abort (134 or 139) as
 * PID 1, which cannot kill itself.
 */
function forceExit(code: number): never {
  try {
    process.execve?.(process.execPath, [process.execPath, '-e', `process.exit(${code})`], {});
  } catch {
    // `execve` is not permitted here, so the fallback below applies.
  }
  process.kill(process.pid, 'SIGKILL');
  process.abort();
}

/**
 * Terminates the process by sending it the signal again with the handlers removed. The kernel does
 * not deliver such a signal to PID 1 of a container, so the fallback is to exit with 128 plus the
 * signal number.
 */
function exitWithSignal(signal: NodeJS.Signals): void {
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
  void exitProcess(128 + constants.signals[signal]);
}

/** One of the standard streams, opened when something is first written to it. */
interface StandardStreamWriter {
  readonly write: (text: string) => void;
  /** Resolves after all writes have finished, to the first error or `null`. */
  written(): Promise<Error | null>;
}

/**
 * Opens the stream lazily, because accessing `process.stdout` changes the descriptor's mode for all
 * processes that share it.
 */
function createOutput(open: () => Writable): StandardStreamWriter {
  let stream: Writable | null = null;
  let writeError: Error | null = null;
  return {
    write(text) {
      // The write callback reports errors. This listener only prevents an uncaught exception.
      stream ??= open().on('error', () => {});
      stream.write(text, (error) => {
        writeError ??= error ?? null;
      });
    },
    written: () =>
      new Promise((resolve) => {
        if (stream === null) resolve(null);
        else stream.write('', (error) => resolve(writeError ?? error ?? null));
      }),
  };
}

/** This limit allows a hosts file of several thousand lines. */
const MAX_HOSTS_FILE_BYTES = 262_144;

/**
 * Reads the pod's hosts file. Returns `null` if it is unreadable, too large, or not a regular file
 * (opening a pipe could block).
 */
export function readHostsFile(path = '/etc/hosts'): string | null {
  try {
    const file = statSync(path);
    return file.isFile() && file.size <= MAX_HOSTS_FILE_BYTES ? readFileSync(path, 'utf8') : null;
  } catch {
    return null;
  }
}
