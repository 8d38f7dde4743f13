import { isOutage, type LogRules, type LogSignature } from '../model/log-schema.ts';
import { quoteUntrustedLine } from '../util/secrets.ts';
import {
  copyLineStart,
  EXCEPTION,
  EXIT_NOTICE,
  findLevel,
  isDebugLevel,
  isHealthCheckNoise,
  MAX_SEARCHED_CHARS,
  removeQuotePrefix,
} from './line-kinds.ts';
import {
  createLogScanner,
  type LogErrorMatch,
  type LogEvent,
  type LogScanResult,
} from './scanner.ts';
import { createLogTail, MAX_QUOTE_LENGTH, type NumberedLine, removeNumbers } from './tail.ts';

const ERROR_LEVEL = /^(?:e|err|error|severe)$/i;
const FATAL_LEVEL = /^(?:c|ftl|fatal|critical|panic)$/i;
const FATAL_TEXT =
  /\b(?:fatal|exiting|aborting|unrecoverable|boot failed|during startup|startup failed|fail(?:ed|ure) to (?:start|launch))\b/i;
const FATAL_WITHOUT_LEVEL =
  /^(?:Exception in thread "main"|Exception \(.{1,200}\) encountered during startup|Error occurred during initialization|\W{0,4}(?:(?:a )?fatal|boot failed))/i;
const STACK_FRAME = /^\s+(?:at |\.\.\. \d)/;
/** A line of a Bitnami image's start script, which ignores the server's log level. */
const START_SCRIPT_LINE = /^[\w-]{0,40} ?\d\d:\d\d:\d\d\.\d\d /;
/** The error of a shell or of a command such as `cp`, which starts with the program's name. */
const COMMAND_ERROR =
  /^(?:exec )?[a-z./][\w./-]{0,200}: .*(?:[Cc]annot|can't|couldn't|[Nn]o such file|denied|not found|not permitted|Read-only|unbound variable|error|failed|Killed|Segmentation fault)/;
const MAX_DISMISSED_ERRORS = 3;

export interface LogAnalysis extends LogScanResult {
  /** The last error that no signature explains, followed by its root exception if it has one. */
  readonly unrecognized?: readonly string[];
  /** Present if the unrecognized error made the server exit. */
  readonly isFatal?: boolean;
  /** The last fatal or known errors that are not reported because the server started or joined later. */
  readonly dismissed?: readonly string[];
  /** The last meaningful lines, with or without a log level. There are at most four, oldest first. */
  readonly tail?: readonly string[];
  /** Present if the server has joined or finished its start, and has not left or failed since. */
  readonly isUp?: boolean;
  /** Present if the server logged no line below the level ERROR. */
  readonly hasOnlyErrors?: boolean;
}

export interface LogAnalyzer {
  push(line: string, original?: string): void;
  getResult(): LogAnalysis;
}

/** A logged message with the exceptions that follow it. Its texts are not yet masked. */
interface LoggedMessage extends NumberedLine {
  isFatal: boolean;
  rootException: string | null;
}

/** An error that preceded a start or a join. */
interface EarlierError {
  readonly signature: LogSignature | null;
  readonly lines: readonly string[];
}

/** Returns whether a line has a log level or names an exception. */
export function isLogLine(line: string): boolean {
  const text = removeQuotePrefix(line);
  return findLevel(text) !== undefined || EXCEPTION.test(text);
}

/**
 * Creates an analyzer for one server's log. It adds to the search for known errors: it quotes the
 * root exception of a known error, and it finds the last error that no signature explains. Without
 * rules, it reads the log of any container, and still returns the last error and the tail.
 */
export function createLogAnalyzer(rules: LogRules = { signatures: [] }): LogAnalyzer {
  const scanner = createLogScanner(rules);
  const tail = createLogTail();
  let scanned = scanner.getResult();
  let lineNumber = 0;
  let hasLowerLevels = false;
  let isUp = false;
  // The last line, if it is an error of the start script or of one of its commands.
  let scriptError: LoggedMessage | null = null;
  // The first error of a command since the server's own last message.
  let commandError: string | null = null;
  // That error at the server's last start. It may be the origin of the server's own error.
  let errorBeforeStart: string | null = null;
  // The message to which the next exception belongs.
  let current: LoggedMessage | null = null;
  // The last error since the server joined or finished its start.
  let last: LoggedMessage | null = null;
  // The latest occurrence of each error that preceded a start or a join, oldest first.
  const earlier = new Map<string, EarlierError>();
  // The fatal error that is already in `earlier`. It stays in `last` until the server is up.
  let remembered: LoggedMessage | null = null;
  let matched: { quote: string; lineNumber: number; error: LoggedMessage | null } | null = null;

  function recordError(error: LoggedMessage, isExitNotice: boolean): void {
    // A server that is in the cluster logs errors of its clients, which do not make it fail.
    if (!error.isFatal && scanned.state === 'joined') return;
    // A server may announce its exit first, and give the reason after a separator.
    if (last?.isFatal && EXIT_NOTICE.test(last.text) && !/[=>]\s*$/.test(error.text)) {
      error.isFatal = true;
    }
    if (!error.isFatal && last?.isFatal) return;
    if (isExitNotice && last !== null) last.isFatal = true;
    else last = error;
    if (last.isFatal) isUp = false;
  }

  function trackException(line: NumberedLine, isNoise: boolean): void {
    scriptError = null;
    if (isNoise) {
      if (last === current && !last?.isFatal) last = null;
    } else if (current !== null) {
      current.rootException = line.text;
    } else {
      current = { ...line, isFatal: false, rootException: null };
      recordError(current, false);
    }
  }

  function trackMessage(line: NumberedLine, level: string | undefined, isNoise: boolean): void {
    const { text } = line;
    const hasErrorLevel = ERROR_LEVEL.test(level ?? '');
    // Some servers mark both warnings and fatal errors with `#`.
    const isFatal =
      level === undefined
        ? FATAL_WITHOUT_LEVEL.test(text)
        : FATAL_LEVEL.test(level) || ((hasErrorLevel || level === '#') && FATAL_TEXT.test(text));
    const isError = isFatal || hasErrorLevel || text.startsWith('Exception in thread');
    if (level === undefined && !isError) {
      // A running server can print such a line too, for example from a library.
      scriptError = COMMAND_ERROR.test(text)
        ? { ...line, isFatal: !isUp, rootException: null }
        : null;
      commandError ??= scriptError?.text ?? null;
      return;
    }
    const isFromScript = START_SCRIPT_LINE.test(text);
    if (!isFromScript) commandError = null;
    hasLowerLevels ||= !isError && !isFromScript;
    current = { ...line, isFatal, rootException: null };
    scriptError = isFromScript && isError ? { ...current, isFatal: !isUp } : null;
    if (isError && !isNoise) recordError(current, EXIT_NOTICE.test(text));
  }

  function trackMatch(line: string): void {
    const quote = scanned.match?.lines.at(-1);
    if (quote === undefined) return;
    const core = quote.replace(/^…|…$/g, '');
    // A crash-looping server repeats the matched line, and the root exception may then differ.
    const isCandidate = quote !== matched?.quote || line.includes(core);
    if (isCandidate && quoteUntrustedLine(line, MAX_SEARCHED_CHARS).includes(core)) {
      matched = { quote, lineNumber, error: current };
    }
  }

  function rememberErrors(match: LogErrorMatch | null): void {
    const known = match?.signature.symptom || match?.signature.notice ? null : match;
    const fatal = last?.isFatal && last !== remembered ? last : null;
    if (known === null && fatal === null) return;
    remembered = fatal ?? remembered;
    const lines = [...(fatal === null ? [] : quoteMessage(fatal)), ...(known?.lines ?? [])];
    const key = known?.signature.code ?? removeNumbers(lines.join());
    // The start and the join of one run both see the error, but only the start sees all of its lines.
    if (fatal === null && earlier.has(key)) return;
    earlier.delete(key);
    earlier.set(key, { signature: known?.signature ?? null, lines });
    if (earlier.size > MAX_DISMISSED_ERRORS) earlier.delete(earlier.keys().next().value ?? '');
  }

  /** `match` is the known error from before the line that shows the event. */
  function trackEvent(event: LogEvent, match: LogErrorMatch | null): void {
    if (event === 'reachedLeader') return;
    isUp = event === 'joined' || event === 'running';
    if (event === 'left') return;
    errorBeforeStart = isUp ? null : commandError;
    rememberErrors(match);
    if (!isUp) return;
    last = null;
    tail.forgetException();
  }

  function findUnrecognized(match: LogErrorMatch | null): LoggedMessage | null {
    // A script reports the exit of its server, whose own fatal error says more.
    const error = last?.isFatal ? last : (scriptError ?? last);
    if (error === null || match === null) return error;
    const isMatched = matched?.error === error;
    // An outage has no reason of its own, so any other error may be that reason.
    if (isOutage(match.signature)) return isMatched && !error.isFatal ? null : error;
    if (!error.isFatal) return null;
    if (match.signature.notice) return error;
    // An exit notice adds nothing to the known error that the server gives as its reason.
    if (isMatched && EXIT_NOTICE.test(error.text)) return null;
    const isLater = isMatched || error.lineNumber > (matched?.lineNumber ?? 0);
    return match.signature.symptom && isLater ? error : null;
  }

  /** Returns the lines of a known error together with the other lines of the same message. */
  function completeLines({ signature, lines }: LogErrorMatch): readonly string[] {
    const message = matched?.quote === lines.at(-1) ? (matched?.error ?? null) : null;
    if (message === null) return lines;
    // The exception of a failed connection does not name the peer, but the message before it does.
    const needsMessage =
      signature.symptom && message.lineNumber + 1 === matched?.lineNumber && lines.length === 1;
    const start =
      needsMessage && EXCEPTION.test(matched?.quote ?? '') ? [quoteLine(message.text)] : [];
    return appendRoot([...start, ...lines], message.rootException);
  }

  function listDismissed(match: LogErrorMatch | null, reported: readonly string[]): string[] {
    const shown = new Set(reported.map(removeNumbers));
    // A crash-looping server logs the same error in each run.
    const isReported = ({ signature, lines }: EarlierError): boolean =>
      signature === match?.signature || lines.every((line) => shown.has(removeNumbers(line)));
    const errors = [...earlier.values()].filter((error) => !isReported(error));
    return [...new Set(errors.flatMap(({ lines }) => lines))];
  }

  return {
    push(line, original = '') {
      const unquoted = removeQuotePrefix(line);
      const text = STACK_FRAME.test(unquoted) ? '' : unquoted;
      const event = scanner.push(text, original);
      if (event !== null) trackEvent(event, scanned.match);
      scanned = scanner.getResult();
      if (text === '') return;
      lineNumber += 1;
      const start = { lineNumber, text: copyLineStart(text) };
      const level = findLevel(text);
      const isNoise = isHealthCheckNoise(text);
      if (!isNoise && !isDebugLevel(level)) tail.push(start);
      if (EXCEPTION.test(text) && !text.startsWith('Exception in thread')) {
        trackException(start, isNoise);
      } else {
        trackMessage(start, level, isNoise);
      }
      trackMatch(text);
      if (original !== '' && original !== text) trackMatch(original);
    },
    getResult() {
      const { state, match, outage } = scanned;
      const origin = errorBeforeStart === null ? [] : [quoteLine(errorBeforeStart)];
      const lines = match === null ? [] : [...new Set([...origin, ...completeLines(match)])];
      const error = findUnrecognized(match);
      const unrecognized = error === null ? [] : quoteMessage(error);
      const dismissed = listDismissed(match, [...lines, ...unrecognized]);
      const lastLines = tail.getLines(last === null ? [] : listNumberedLines(last));
      const mayHideCause = lineNumber > 0 && !hasLowerLevels && scriptError === null;
      return {
        state,
        match: match && { ...match, lines },
        ...(outage && { outage }),
        ...(error && { unrecognized }),
        ...(error?.isFatal && { isFatal: true }),
        ...(dismissed.length > 0 && { dismissed }),
        ...(lastLines.length > 0 && { tail: lastLines }),
        ...(isUp && scriptError === null && outage === undefined && { isUp }),
        ...(mayHideCause && state !== 'joined' && { hasOnlyErrors: true }),
      };
    },
  };
}

function listNumberedLines({ lineNumber, text, rootException }: LoggedMessage): NumberedLine[] {
  const texts = rootException === null ? [text] : [text, rootException];
  return texts.map((line) => ({ lineNumber, text: line }));
}

function quoteMessage({ text, rootException }: LoggedMessage): readonly string[] {
  return appendRoot([quoteLine(text)], rootException);
}

function appendRoot(lines: readonly string[], rootException: string | null): readonly string[] {
  if (rootException === null) return lines;
  const root = quoteLine(rootException);
  // The quote of a long line is an excerpt, so only its start is compared.
  const isQuoted = lines.some((line) => root.includes(line.replace(/^…/, '').slice(0, 100)));
  return isQuoted ? lines : [...lines, root];
}

function quoteLine(line: string): string {
  return quoteUntrustedLine(line, MAX_QUOTE_LENGTH);
}
