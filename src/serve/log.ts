import { constants, fstatSync, openSync, Utf8Stream } from 'node:fs';
import { type Logger, pino, stdTimeFunctions } from 'pino';
import type { ServeCommandSettings } from '../agent/config/settings.ts';
import type { Agent } from '../agent/loop/loop.ts';
import { ABSENT_FINDING_CODE, type HealthTransitionHistory } from '../agent/loop/transitions.ts';
import { UNKNOWN_SIZE_REASON } from '../agent/quorum/local/in-quorum.ts';
import { COLD_START_REASON } from '../agent/report/cold-start.ts';
import type { Finding, Report } from '../common/model/report.ts';
import {
  formatTransitionValue,
  isNotableTransition,
  type Transition,
} from '../common/model/transition.ts';
import { groupFindingsByCause, SYMPTOMS_HEADING } from '../common/problems/finding-groups.ts';
import { escapeControlCharacters } from '../common/util/terminal.ts';

export type Log = Logger;

/**
 * The maximum amount of log output that is buffered while standard output is blocked, which is
 * about fifty lines. A larger buffer would only preserve outdated lines.
 */
const MAX_BUFFERED_BYTES = 16 * 1024;

export interface SidecarLogger extends Pick<LogWriter, 'dropped' | 'flush'> {
  readonly log: Log;
}

/**
 * Creates a logger that writes JSON lines to standard output and never blocks. If the buffer is
 * full, it drops lines and later logs how many it dropped.
 */
export function createLog(level: ServeCommandSettings['logLevel']): SidecarLogger {
  const lines = createLogWriter(openLogOutput(), MAX_BUFFERED_BYTES, (dropped) =>
    log.warn({ dropped }, 'log lines were dropped: standard output was not read, or had no room'),
  );
  const log = pino(
    {
      level,
      base: null,
      // JSON leaves C1 controls and bidirectional overrides as they are, and a terminal obeys them.
      hooks: { streamWrite: (line) => escapeControlCharacters(line) },
      formatters: { level: (name) => ({ level: name }) },
      timestamp: stdTimeFunctions.isoTime,
    },
    lines,
  );
  return { log, dropped: lines.dropped, flush: lines.flush };
}

/**
 * Returns a function that logs a warning about a failing component (`what`), unless the previous
 * warning for that component had the same reason.
 */
export function createDeduplicatingWarningLogger(log: Log): (what: string, reason: string) => void {
  const lastReasons = new Map<string, string>();
  return (what, reason) => {
    if (lastReasons.get(what) === reason) return;
    lastReasons.set(what, reason);
    log.warn({ what, reason }, 'trouble');
  };
}

/** Pipe writes up to `PIPE_BUF` are atomic (pipe(7)), so other writers cannot split a line. */
const ATOMIC_WRITE_BYTES = 4_096;

/** Writes log lines to a file descriptor through a bounded buffer. */
export interface LogWriter {
  /**
   * Queues a newline-terminated line, or drops it if the buffer is full. Never blocks or throws.
   */
  write(line: string): void;
  /**
   * Returns the number of log lines that were dropped since startup because the buffer was full.
   */
  dropped(): number;
  /** Resolves when the buffer is empty, or after `limitMs`. */
  flush(limitMs: number): Promise<void>;
}

/**
 * Creates a non-blocking log writer that drops lines if its buffer is full. `onResume` receives the
 * number of dropped lines when writing becomes possible again. The writer does not use
 * `pino.destination`, because that blocks forever at exit if the pipe is full.
 */
export function createLogWriter(
  fd: number,
  maxBytes: number,
  onResume: (dropped: number) => void,
): LogWriter {
  const output = new Utf8Stream({
    fd,
    sync: false,
    maxLength: maxBytes,
    maxWrite: ATOMIC_WRITE_BYTES,
  });
  let [dropped, reported] = [0, 0];
  output.on('drop', () => {
    dropped += 1;
  });
  output.on('drain', () => {
    const since = dropped - reported;
    reported = dropped;
    if (since > 0) onResume(since);
  });
  // A failed write is retried with the next line, because a named pipe can get a new reader.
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
 * Returns a non-blocking descriptor for standard output. A pipe or terminal is reopened, because
 * any process that shares the inherited descriptor could clear O_NONBLOCK. If reopening is
 * impossible (a socket, or another user's pipe), accessing `process.stdout` makes Node.js set the
 * shared flag. Regular files are written from the thread pool and need no flag.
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
    // Standard output cannot be reopened if it belongs to another user or has no reader, or if
    // /proc is not mounted. The code below then uses the inherited descriptor.
  }
  process.stdout.on('error', () => {});
  return 1;
}

/**
 * The maximum number of log lines per minute for each kind of state change, such as role or
 * readiness, so that a flapping state cannot fill the disk.
 */
const MAX_LINES_PER_MINUTE = 10;
const MINUTE_MS = 60_000;
/** This finding is a warning in the log at any severity, because the sidecar misses outages without the login. */
const LOGIN_FINDING = 'server-login-rejected';

/**
 * Logs each state change, as a warning if the state got worse. Changes above the rate limit are
 * summarized in one line at the end of the minute.
 */
export function logStateTransitions(
  history: Pick<HealthTransitionHistory, 'onTransition'>,
  report: () => Pick<Report, 'role' | 'ready' | 'verdict' | 'findings'>,
  log: Pick<Log, 'info' | 'warn'>,
  schedule: (work: () => void, afterMs: number) => void,
): void {
  /**
   * The state of the log rate limiter. For each kind of state change, such as role or readiness,
   * the map holds the number of changes in the current one-minute window and the latest value.
   */
  const rateLimitWindows = new Map<string, { lines: number; last: string }>();

  function admitLine(kind: string, to: string): boolean {
    const minute = rateLimitWindows.get(kind) ?? { lines: 0, last: to };
    if (minute.lines === 0) schedule(() => endMinute(kind), MINUTE_MS);
    rateLimitWindows.set(kind, { lines: minute.lines + 1, last: to });
    return minute.lines < MAX_LINES_PER_MINUTE;
  }

  function endMinute(kind: string): void {
    const { lines = 0, last = '' } = rateLimitWindows.get(kind) ?? {};
    rateLimitWindows.delete(kind);
    const leftOut = lines - MAX_LINES_PER_MINUTE;
    if (leftOut <= 0) return;
    const { role, ready, verdict } = report();
    const text = `${kind}: changed ${leftOut} more times within a minute, most recently to ${last}`;
    log.warn({ kind, leftOut, to: last, role, ready, verdict }, text);
  }

  history.onTransition((transition) => {
    if (!isNotableTransition(transition)) return;
    const { kind, from, to, lastedMs, detail } = transition;
    // Each type of detected problem (finding) has its own log rate limit, so that one flapping
    // problem does not suppress the log lines of the others.
    const what = kind === 'finding' ? `finding ${to === ABSENT_FINDING_CODE ? from : to}` : kind;
    if (!admitLine(what, to)) return;
    const { role, ready, verdict, findings } = report();
    const severity =
      kind === 'finding' ? findings.find(({ code }) => code === to)?.severity : undefined;
    const fields = { kind, from, to, severity, lastedMs, role, ready, verdict };
    const { first, following } = groupFindingsByCause(findings);
    if (kind === 'finding' && to !== LOGIN_FINDING && following.some(({ code }) => code === to)) {
      const level = severity === 'critical' ? 'warn' : 'info';
      log[level]({ ...fields, follows: first?.code }, `${SYMPTOMS_HEADING}: ${detail}`);
      return;
    }
    const text = describeTransition(transition);
    if (isWorse(transition, severity)) log.warn(fields, text);
    else log.info(fields, text);
  });
}

/** A server's status can state the size, so the sidecar gives its first requests this much time. */
const UNKNOWN_SIZE_DELAY_MS = 5_000;

/**
 * Logs one warning if the member stays unready only because the ensemble's size is unknown. The sidecar
 * starts in the same state, so no change of state would report it.
 */
export function warnIfSizeIsUnknown(
  agent: Pick<Agent, 'report' | 'onReport'>,
  log: Pick<Log, 'warn'>,
  schedule: (work: () => void, afterMs: number) => void,
): void {
  const needsSize = ({ ready, checks }: Report): boolean =>
    !ready && checks.some(({ reason }) => reason.includes(UNKNOWN_SIZE_REASON));
  let isPendingOrLogged = false;
  agent.onReport((report) => {
    if (isPendingOrLogged || !needsSize(report)) return;
    isPendingOrLogged = true;
    schedule(() => {
      const latest = agent.report();
      isPendingOrLogged = needsSize(latest);
      if (!isPendingOrLogged) return;
      // A size would make the member ready, but only the password lets the sidecar see a failed write.
      const login = latest.findings.find(({ code }) => code === LOGIN_FINDING);
      const first =
        login === undefined ? '' : `${login.summary} Correct that first. The member is `;
      log.warn({ role: latest.role }, `${first}not ready, because ${UNKNOWN_SIZE_REASON}`);
    }, UNKNOWN_SIZE_DELAY_MS);
  });
}

/** The kubelet's events show only the status code of a failed probe, so the log must name the setting. */
export function warnIfProbeWouldDeadlock(
  agent: Pick<Agent, 'onReport'>,
  log: Pick<Log, 'warn'>,
): void {
  const unsubscribe = agent.onReport(({ readiness }) => {
    if (readiness.reason !== COLD_START_REASON) return;
    log.warn({}, `not ready: ${COLD_START_REASON}`);
    unsubscribe();
  });
}

/** Readiness and the verdict share their reason, so their messages also name the new state. */
function describeTransition(transition: Transition): string {
  const { kind, detail } = transition;
  if (detail === '') return describeChange(transition);
  return kind === 'ready' || kind === 'verdict'
    ? `${describeChange(transition)} (${detail})`
    : detail;
}

function describeChange({ kind, from, to }: Transition): string {
  const now = formatTransitionValue(kind, to);
  if (kind === 'ready') return now;
  const note = to === 'learner' ? ' (fields and metrics call this role learner)' : '';
  return `${kind}: ${formatTransitionValue(kind, from)} to ${now}${note}`;
}

function isWorse({ kind, to }: Transition, severity: Finding['severity'] | undefined): boolean {
  switch (kind) {
    case 'ready':
      return to === 'not-ready';
    case 'verdict':
      return to === 'broken' || to === 'unknown';
    case 'finding':
      return to !== ABSENT_FINDING_CODE && (severity !== 'info' || to === LOGIN_FINDING);
    default:
      return false;
  }
}
