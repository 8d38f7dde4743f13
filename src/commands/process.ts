import { readFileSync, statSync } from 'node:fs';
import { constants, hostname } from 'node:os';
import type { Writable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { readSettings } from '../util/regular-file.ts';
import { run } from './dispatch.ts';

export type Heed = (signal: 'SIGTERM' | 'SIGINT') => void;

/** After a stop signal the agent ends by itself; where anything holds that up, it is ended. */
const STOP_MS = 7_000;
/** How long the last words on standard error may take. */
const LAST_WORDS_MS = 1_000;

/** Runs the program to its end; `onSignal` says what stop signals are to do from then on. */
export async function program(isAgent: boolean, onSignal: (heed: Heed) => void): Promise<never> {
  onSignal((signal) => (isAgent ? void end(0) : endBySignal(signal)));
  const out = outputTo(() => process.stdout);
  const error = outputTo(() => process.stderr);
  const exitCode = await run(process.argv.slice(2), process.env, {
    hostname: hostname(),
    hostsFile: () => readHostsFile(),
    readText: readSettings,
    out: out.write,
    error: error.write,
    // https://no-color.org: any non-empty value switches colours off.
    colour: isatty(1) && (process.env['NO_COLOR'] ?? '') === '',
    columns: () => (isatty(1) ? process.stdout.columns : undefined),
    progress: isatty(2) ? (line) => error.write(`\r\u001b[K${line}`) : null,
    stopSignal: () =>
      new Promise((resolve) => {
        onSignal((signal) => {
          onSignal(endBySignal);
          setTimeout(() => endNow(0), STOP_MS);
          resolve(signal);
        });
      }),
  });
  // A reader may take its time, as `less` does; an exit before that would cut the text.
  const fault = await out.written();
  const cut = fault !== null && !isClosedPipe(fault);
  if (cut) error.write(`quorum-probe: cannot write to standard output: ${fault.message}\n`);
  await Promise.race([error.written(), delay(LAST_WORDS_MS)]);
  return await end(cut ? 2 : exitCode);
}

/** Whoever read the output has read enough, as `head` does. */
function isClosedPipe(fault: Error): boolean {
  return 'code' in fault && (fault.code === 'EPIPE' || fault.code === 'ERR_STREAM_DESTROYED');
}

/** Work that Node gives to a thread of its pool, as `process.getActiveResourcesInfo` names it. */
const POOL_WORK: ReadonlySet<string> = new Set([
  'FSReqCallback',
  'FSReqPromise',
  'FileHandleCloseReq',
  'GetAddrInfoReqWrap',
  'GetNameInfoReqWrap',
]);

const POOL_GRACE_MS = 200;
const POOL_CHECK_MS = 10;

/**
 * Ends the process. `process.exit` joins the threads of Node's pool, and one that waits for a DNS server
 * which does not answer holds it up for ten seconds and more: where work is left there, `endNow`.
 */
export async function end(code: number): Promise<never> {
  for (let waitedMs = 0; waitedMs < POOL_GRACE_MS && isPoolBusy(); waitedMs += POOL_CHECK_MS) {
    await delay(POOL_CHECK_MS);
  }
  return isPoolBusy() ? endNow(code) : process.exit(code);
}

function isPoolBusy(): boolean {
  return process.getActiveResourcesInfo().some((name) => POOL_WORK.has(name));
}

/**
 * Ends the process without waiting for any thread. Node from 22.15 on can be replaced by a program that
 * ends with `code` at once. Before that a kill is left, which shows as 137; where this is process 1 of a
 * container, which the kernel does not let kill itself, an abort, which shows as 134 or 139.
 */
export function endNow(code: number): never {
  try {
    if ('execve' in process && typeof process.execve === 'function') {
      const argv = [process.execPath, '-e', `process.exit(${code})`];
      Reflect.apply(process.execve, process, [process.execPath, argv, {}]);
    }
  } catch {
    // Not permitted here: what follows always works.
  }
  process.kill(process.pid, 'SIGKILL');
  process.abort();
}

/** Ends as if the signal had no handler; process 1, which the kernel then spares, with the code that shells give for it. */
function endBySignal(signal: NodeJS.Signals): void {
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
  void end(128 + constants.signals[signal]);
}

/** One of the standard streams, opened when something is first written to it. */
export interface Output {
  readonly write: (text: string) => void;
  /** Resolves once all is written, to what went wrong with it or `null`; never rejects. */
  written(): Promise<Error | null>;
}

/** `open` gives the stream: merely asking for `process.stdout` changes the descriptor's mode for all who share it. */
function outputTo(open: () => Writable): Output {
  let stream: Writable | null = null;
  let fault: Error | null = null;
  return {
    write(text) {
      // Told by the callback of the write; without a listener it would end the program.
      stream ??= open().on('error', () => {});
      stream.write(text, (error) => {
        fault ??= error ?? null;
      });
    },
    written: () =>
      new Promise((resolve) => {
        if (stream === null) resolve(null);
        else stream.write('', (error) => resolve(fault ?? error ?? null));
      }),
  };
}

/** A hosts file of thousands of lines; what is longer is nobody's, and is not read. */
const MOST_BYTES = 262_144;

/**
 * The pod's hosts file, or `null` where it cannot be had whole: it is no regular file, too long, or not
 * to be read. Opening never waits, as it would for a pipe without a writer.
 */
export function readHostsFile(path = '/etc/hosts'): string | null {
  try {
    const file = statSync(path);
    return file.isFile() && file.size <= MOST_BYTES ? readFileSync(path, 'utf8') : null;
  } catch {
    return null;
  }
}
