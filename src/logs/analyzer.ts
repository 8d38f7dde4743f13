import type { LogRules } from '../model/log-schema.ts';
import { quoteUntrustedLine } from '../util/secrets.ts';
import { EXCEPTION, EXIT_NOTICE, findLevel, MAX_SEARCHED_CHARS } from './line-kinds.ts';
import { copyText } from './lines.ts';
import { createLogScanner, type LogScanner, type LogScanResult } from './scanner.ts';
import { createLogTail, MAX_QUOTE_LENGTH, type NumberedLine } from './tail.ts';

const ERROR_LEVEL = /^(?:e|err|error|severe)$/i;
const FATAL_LEVEL = /^(?:c|ftl|fatal|critical|panic)$/i;
const FATAL_TEXT =
  /\b(?:fatal|exiting|aborting|unrecoverable|boot failed|during startup|startup failed|fail(?:ed|ure) to (?:start|launch))\b/i;
const FATAL_WITHOUT_LEVEL = /^(?:Exception in thread "main"|\W{0,4}(?:fatal|boot failed))/i;
const STACK_FRAME = /^\s+(?:at |\.\.\. \d)/;
/** A line of a Bitnami image's start script, which ignores the server's log level. */
const START_SCRIPT_LINE = /^[\w-]{0,40} ?\d\d:\d\d:\d\d\.\d\d /;

export interface LogAnalysis extends LogScanResult {
  /** The last error that no signature explains, followed by its root exception if it has one. */
  readonly unrecognized?: readonly string[];
  /** The last meaningful lines, with or without a log level. There are at most four, oldest first. */
  readonly tail?: readonly string[];
  /** Present if the server logged no line below the level ERROR. */
  readonly hasOnlyErrors?: boolean;
}

export interface LogAnalyzer {
  push(line: string, original?: string): void;
  getResult(): LogAnalysis;
}

/** A logged error with the exceptions that follow it. */
interface LoggedError {
  readonly lineNumber: number;
  readonly quote: string;
  isFatal: boolean;
  rootException: string | null;
}

/** Returns whether a line has a log level or names an exception. */
export function isLogLine(line: string): boolean {
  return findLevel(line) !== undefined || EXCEPTION.test(line);
}

/**
 * Creates an analyzer for one server's log. It adds to the search for known errors: it quotes the
 * root exception of a known error, and it finds the last error that no signature explains. Without
 * rules, it reads the log of any container, and still returns the last error and the tail.
 */
export function createLogAnalyzer(rules: LogRules = { signatures: [] }): LogAnalyzer {
  const scanner = createLogScanner(rules);
  const tail = createLogTail();
  let lineNumber = 0;
  let hasLowerLevels = false;
  // The error to which the next exception belongs.
  let current: LoggedError | null = null;
  let last: LoggedError | null = null;
  // This scanner reads the lines after `last`, because a later join shows that the error is resolved.
  let sinceLast: LogScanner | null = null;
  let matched: { quote: string; lineNumber: number; error: LoggedError | null } | null = null;

  function recordError(error: LoggedError, isExitNotice: boolean): void {
    // A server that is in the cluster logs errors of its clients, which do not make it fail.
    if (!error.isFatal && scanner.getResult().state === 'joined') return;
    // A server may announce its exit first, and give the reason after a separator.
    if (last?.isFatal && EXIT_NOTICE.test(last.quote) && !/[=>]$/.test(error.quote)) {
      error.isFatal = true;
    }
    if (!error.isFatal && last?.isFatal) return;
    if (isExitNotice && last !== null) last.isFatal = true;
    else last = error;
    sinceLast = createLogScanner({ ...rules, signatures: [] });
  }

  function trackErrors(line: string, level: string | undefined): void {
    if (EXCEPTION.test(line) && !line.startsWith('Exception in thread')) {
      if (current !== null) current.rootException = quoteLine(line);
      else {
        current = { lineNumber, quote: quoteLine(line), isFatal: false, rootException: null };
        recordError(current, false);
      }
      return;
    }
    const hasErrorLevel = ERROR_LEVEL.test(level ?? '');
    // Some servers mark both warnings and fatal errors with `#`.
    const isFatal =
      level === undefined
        ? FATAL_WITHOUT_LEVEL.test(line)
        : FATAL_LEVEL.test(level) || ((hasErrorLevel || level === '#') && FATAL_TEXT.test(line));
    const isError = isFatal || hasErrorLevel || line.startsWith('Exception in thread');
    if (level === undefined && !isError) return;
    hasLowerLevels ||= !isError && !START_SCRIPT_LINE.test(line);
    current = { lineNumber, quote: isError ? quoteLine(line) : '', isFatal, rootException: null };
    if (isError) recordError(current, EXIT_NOTICE.test(line));
  }

  function trackMatch(line: string): void {
    const quote = scanner.getResult().match?.lines.at(-1);
    if (quote === undefined) return;
    const core = quote.replace(/^…|…$/g, '');
    // A crash-looping server repeats the matched line, and the root exception may then differ.
    const isCandidate = quote !== matched?.quote || line.includes(core);
    if (isCandidate && quoteUntrustedLine(line, MAX_SEARCHED_CHARS).includes(core)) {
      matched = { quote, lineNumber, error: current };
    }
  }

  function findUnrecognized({ match }: LogScanResult): LoggedError | null {
    if (last === null || match === null) return last;
    if (!last.isFatal) return null;
    if (match.signature.notice) return last;
    // An exit notice adds nothing to the known error that the server gives as its reason.
    if (matched?.error === last && EXIT_NOTICE.test(last.quote)) return null;
    const isLater = matched?.error === last || last.lineNumber > (matched?.lineNumber ?? 0);
    return match.signature.symptom && isLater ? last : null;
  }

  return {
    push(line, original = '') {
      const text = STACK_FRAME.test(line) ? '' : line;
      const wasJoined = scanner.getResult().state === 'joined';
      scanner.push(text, original);
      if (!wasJoined && scanner.getResult().state === 'joined') tail.forgetException();
      sinceLast?.push(text, original);
      if (sinceLast?.getResult().state === 'joined') [last, sinceLast] = [null, null];
      if (text === '') return;
      lineNumber += 1;
      const level = findLevel(text);
      tail.push({ lineNumber, text }, level);
      trackErrors(text, level);
      trackMatch(text);
      if (original !== '' && original !== text) trackMatch(original);
    },
    getResult() {
      const result = scanner.getResult();
      const { state, match } = result;
      const root = matched?.quote === match?.lines.at(-1) ? matched?.error?.rootException : null;
      const error = findUnrecognized(result);
      const lastLines = tail.getLines(last === null ? [] : listErrorLines(last));
      return {
        state,
        match: match && { ...match, lines: appendRoot(match.lines, root ?? null) },
        ...(error && { unrecognized: appendRoot([error.quote], error.rootException) }),
        ...(lastLines.length > 0 && { tail: lastLines }),
        ...(lineNumber > 0 && !hasLowerLevels && state !== 'joined' && { hasOnlyErrors: true }),
      };
    },
  };
}

function listErrorLines({ lineNumber, quote, rootException }: LoggedError): NumberedLine[] {
  return appendRoot([quote], rootException).map((text) => ({ lineNumber, text }));
}

function appendRoot(lines: readonly string[], root: string | null): readonly string[] {
  if (root === null) return lines;
  // The quote of a long line is an excerpt, so only its start is compared.
  const isQuoted = lines.some((line) => root.includes(line.replace(/^…/, '').slice(0, 100)));
  return isQuoted ? lines : [...lines, root];
}

function quoteLine(line: string): string {
  return copyText(quoteUntrustedLine(line, MAX_QUOTE_LENGTH));
}
