import { constants, fstatSync, openSync } from 'node:fs';
import { type Logger, pino } from 'pino';
import sonic from 'sonic-boom';
import { NO_FINDING, type TransitionHistory } from '../../agent/transitions.ts';
import type { ServeCommand } from '../../config/settings.ts';
import { groupFindingsByCause, SYMPTOMS_HEADING } from '../../model/findings.ts';
import { formatTransitionValue, isNotableTransition, type Transition } from '../../model/format.ts';
import type { Finding, Report } from '../../model/report.ts';

export type Log = Logger;

/** Some fifty lines: what is new says more than what nobody read for long. */
const MOST_WAITING_BYTES = 16 * 1024;

export interface AgentLog extends Pick<LogWriter, 'dropped' | 'flush'> {
  readonly log: Log;
}

/**
 * JSON lines on standard output. Nothing waits for whoever reads them: lines that find no room are
 * dropped and counted, and the next line that does says how many were.
 */
export function createLog(level: ServeCommand['logLevel']): AgentLog {
  const lines = createLogWriter(openLogOutput(), MOST_WAITING_BYTES, (dropped) =>
    log.warn({ dropped }, 'log lines were dropped: standard output was not read, or had no room'),
  );
  const log = pino(
    {
      level,
      base: null,
      formatters: { level: (name) => ({ level: name }) },
      timestamp: () => `,"time":"${new Date().toISOString()}"`,
    },
    lines,
  );
  return { log, dropped: lines.dropped, flush: lines.flush };
}

/** Warns of a trouble when its reason changes, not each time it happens. */
export function createChangeWarner(log: Log): (what: string, reason: string) => void {
  const said = new Map<string, string>();
  return (what, reason) => {
    if (said.get(what) === reason) return;
    said.set(what, reason);
    log.warn({ what, reason }, 'trouble');
  };
}

/** The most that a pipe takes whole or not at all (`PIPE_BUF`, pipe(7)): lines of others never get into ours. */
const WHOLE_BYTES = 4_096;

/** Lines on their way to a descriptor, in a buffer that has a bound. */
export interface LogWriter {
  /** Takes one line with its end; drops it where the buffer is full. Never waits, never throws. */
  write(line: string): void;
  /** Lines that were dropped since the start. */
  dropped(): number;
  /** Resolves when all is written, at the latest after `limitMs`. */
  flush(limitMs: number): Promise<void>;
}

/**
 * Writes lines to `fd` by pino's own stream, but not by its `destination`, which at the exit waits for ever where a
 * pipe is full. `onRoom` is told how many lines were dropped, once lines can be written again.
 */
export function createLogWriter(
  fd: number,
  mostBytes: number,
  onRoom: (dropped: number) => void,
): LogWriter {
  const output = new sonic.SonicBoom({
    fd,
    sync: false,
    maxLength: mostBytes,
    maxWrite: WHOLE_BYTES,
  });
  let [dropped, reported] = [0, 0];
  output.on('drop', () => {
    dropped += 1;
  });
  output.on('drain', () => {
    const since = dropped - reported;
    reported = dropped;
    if (since > 0) onRoom(since);
  });
  // What could not be written is tried again with the next line: a named pipe may be opened again.
  output.on('error', () => {});
  return {
    write: (line) => void output.write(line),
    dropped: () => dropped,
    flush: (limitMs) =>
      new Promise((resolve) => {
        const limit = setTimeout(resolve, limitMs);
        output.once('drain', () => {
          clearTimeout(limit);
          resolve();
        });
        output.write('');
      }),
  };
}

/**
 * A descriptor to standard output on which a write never waits. A pipe or terminal is opened anew: the
 * mode belongs to what all processes share that inherited it, any of which may set it back. Where that
 * is not possible (a socket, another user's pipe), Node's own stream switches the shared mode. Writes to
 * a regular file go on as they are, in a thread of the pool.
 */
function openLogOutput(): number {
  try {
    const output = fstatSync(1);
    if (output.isFile()) return 1;
    if (output.isFIFO() || output.isCharacterDevice()) {
      const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = constants;
      return openSync('/proc/self/fd/1', O_WRONLY | O_NONBLOCK | O_NOCTTY);
    }
  } catch {
    // Not ours to open, or without a reader; or there is no /proc.
  }
  process.stdout.on('error', () => {});
  return 1;
}

/** How many lines of one kind a minute may have: whoever makes something change all the time must not fill a disk. */
const MOST_LINES = 10;
const MINUTE_MS = 60_000;

/**
 * Logs each change once, worse ones as warnings, and nothing while nothing changes. Of what changes all the time
 * the first changes of a minute are logged, and then how many more there were.
 */
export function logTransitions(
  chronicle: Pick<TransitionHistory, 'onTransition'>,
  report: () => Pick<Report, 'role' | 'ready' | 'verdict' | 'findings'>,
  log: Pick<Log, 'info' | 'warn'>,
  schedule: (work: () => void, afterMs: number) => void,
): void {
  /** What has changed in the minute that its first change began. */
  const changing = new Map<string, { lines: number; last: string }>();

  function isAllowed(kind: string, to: string): boolean {
    const minute = changing.get(kind) ?? { lines: 0, last: to };
    if (minute.lines === 0) schedule(() => endMinute(kind), MINUTE_MS);
    changing.set(kind, { lines: minute.lines + 1, last: to });
    return minute.lines < MOST_LINES;
  }

  function endMinute(kind: string): void {
    const { lines = 0, last = '' } = changing.get(kind) ?? {};
    changing.delete(kind);
    const leftOut = lines - MOST_LINES;
    if (leftOut <= 0) return;
    const { role, ready, verdict } = report();
    const text = `${kind}: changed ${leftOut} more times within a minute, most recently to ${last}`;
    log.warn({ kind, leftOut, to: last, role, ready, verdict }, text);
  }

  chronicle.onTransition((transition) => {
    if (!isNotableTransition(transition)) return;
    const { kind, from, to, lastedMs, detail } = transition;
    // Findings come and go by themselves: one that flickers must not silence the others.
    const what = kind === 'finding' ? `finding ${to === NO_FINDING ? from : to}` : kind;
    if (!isAllowed(what, to)) return;
    const { role, ready, verdict, findings } = report();
    const fields = { kind, from, to, lastedMs, role, ready, verdict };
    const { first, following } = groupFindingsByCause(findings);
    if (kind === 'finding' && following.some(({ code }) => code === to)) {
      log.info({ ...fields, follows: first?.code }, `${SYMPTOMS_HEADING}: ${detail}`);
      return;
    }
    const text = detail === '' ? changeWords(transition) : detail;
    if (isWorse(transition, findings)) log.warn(fields, text);
    else log.info(fields, text);
  });
}

function changeWords({ kind, from, to }: Transition): string {
  const now = formatTransitionValue(kind, to);
  return kind === 'ready' ? now : `${kind}: ${formatTransitionValue(kind, from)} to ${now}`;
}

function isWorse({ kind, to }: Transition, findings: readonly Finding[]): boolean {
  switch (kind) {
    case 'ready':
      return to === 'not-ready';
    case 'verdict':
      return to === 'broken' || to === 'unknown';
    case 'finding':
      return to !== NO_FINDING && findings.find(({ code }) => code === to)?.severity !== 'info';
    default:
      return false;
  }
}
