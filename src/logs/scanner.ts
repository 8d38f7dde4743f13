import type { LogRules, LogSignature } from '../model/log-schema.ts';
import { sanitizeLine } from '../util/terminal.ts';

/** Whether the member was in the cluster at the end of its log. */
export const LOGGED_MEMBERSHIP_STATES = ['joined', 'out', 'unknown'] as const;

export interface LogErrorMatch {
  readonly signature: LogSignature;
  /**
   * The log line that shows the error, sanitized and shortened. If the error spans two lines, both
   * lines are included.
   */
  readonly lines: readonly string[];
}

export interface LogScanResult {
  readonly state: (typeof LOGGED_MEMBERSHIP_STATES)[number];
  /**
   * The most specific known error that was logged after the member last joined the cluster, or null
   * if there is none.
   */
  readonly match: LogErrorMatch | null;
}

export interface LogScanner {
  push(line: string): void;
  getResult(): LogScanResult;
}

interface RankedMatch extends LogErrorMatch {
  /**
   * The position of the matched pattern in the system's list of known log errors. A lower rank is
   * more specific and takes precedence.
   */
  readonly rank: number;
}

/**
 * The maximum number of symptom errors, such as connection timeouts, that the scanner remembers.
 * The scanner keeps only the latest symptoms, because symptoms change while peers start.
 */
const MAX_RECENT_SYMPTOMS = 4;

const MAX_QUOTE_LENGTH = 280;
const STACK_FRAME = /^\s+at /;

/**
 * Creates a scanner that searches one server's log for known errors, line by line. The scanner's
 * memory use does not depend on the length of the log.
 */
export function createLogScanner(rules: LogRules): LogScanner {
  const [started, joined, left, reachedLeader] = [
    rules.started,
    rules.joined,
    rules.left,
    rules.reachedLeader,
  ].map(compile);
  const matchers = rules.signatures.map((signature, rank) => ({
    signature,
    rank,
    pattern: new RegExp(signature.pattern),
    context: compile(signature.context),
  }));
  let state: LogScanResult['state'] = 'unknown';
  let previousLine = '';
  let cause: RankedMatch | null = null;
  let symptoms: RankedMatch[] = [];
  // The error that was logged before the server last restarted. It is kept as a fallback because a
  // crash-looping server may not have logged the error again yet.
  let previousRunCause: RankedMatch | null = null;

  function findMatch(line: string): RankedMatch | null {
    for (const { signature, rank, pattern, context } of matchers) {
      if (signature.onlyWhileOut && state === 'joined') continue;
      if (!pattern.test(line)) continue;
      const quoted = quoteLine(line, pattern);
      if (context === null || context.test(line)) return { signature, rank, lines: [quoted] };
      if (context.test(previousLine))
        return { signature, rank, lines: [quoteLine(previousLine, context), quoted] };
    }
    return null;
  }

  function updateState(line: string): void {
    const hasJoined = joined?.test(line);
    if (hasJoined || started?.test(line)) {
      state = hasJoined ? 'joined' : 'out';
      previousRunCause = hasJoined ? null : (cause ?? previousRunCause);
      cause = null;
      symptoms = [];
    } else if (left?.test(line)) {
      state = 'out';
    } else if (reachedLeader?.test(line)) {
      symptoms = [];
    }
  }

  return {
    push(line) {
      if (line === '' || STACK_FRAME.test(line)) return;
      updateState(line);
      const match = findMatch(line);
      previousLine = line;
      if (match === null) return;
      if (match.signature.symptom) symptoms = [match, ...symptoms].slice(0, MAX_RECENT_SYMPTOMS);
      else if (cause === null || match.rank < cause.rank) cause = match;
    },
    getResult() {
      const [symptom] = symptoms.toSorted((a, b) => a.rank - b.rank);
      const best = cause ?? symptom ?? previousRunCause;
      return { state, match: best && { signature: best.signature, lines: best.lines } };
    },
  };
}

/** Creates a scanner for the first line since the server's start that reports diverged data. */
export function createDivergenceScanner(rules: LogRules): {
  push(line: string): void;
  getLine(): string | null;
} {
  const [started, diverged] = [rules.started, rules.diverged].map(compile);
  let found: string | null = null;
  return {
    push(line) {
      if (started?.test(line)) found = null;
      else if (diverged?.test(line)) found ??= quoteLine(line, diverged);
    },
    getLine: () => found,
  };
}

function compile(source: string | undefined): RegExp | null {
  return source === undefined ? null : new RegExp(source);
}

/** Shortens a long log line to an excerpt that includes the text that matches `pattern`. */
function quoteLine(line: string, pattern: RegExp): string {
  const start = Math.min(
    line.search(pattern) - MAX_QUOTE_LENGTH / 4,
    line.length - MAX_QUOTE_LENGTH,
  );
  return sanitizeLine(start > 0 ? `…${line.slice(start + 1)}` : line, MAX_QUOTE_LENGTH);
}
