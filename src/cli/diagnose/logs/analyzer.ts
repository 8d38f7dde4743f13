import { isOutage, type LogRules, type LogSignature } from '../../../common/model/log-schema.ts';
import { quoteUntrustedLine } from '../../../common/util/secrets.ts';
import {
  copyLineStart,
  EXCEPTION,
  EXIT_NOTICE,
  FATAL_WITHOUT_LEVEL,
  findLevel,
  isDebugLevel,
  isHealthCheckNoise,
  isTestConnectionError,
  JVM_LINE,
  MAX_SEARCHED_CHARS,
  removeQuotePrefix,
} from './line-kinds.ts';
import { createNotableMessages } from './notable-messages.ts';
import {
  createLogScanner,
  type LogErrorMatch,
  type LogEvent,
  type LogScanResult,
} from './scanner.ts';
import { createScriptErrorTracker, type LoggedMessage } from './script-errors.ts';
import { isAboutSameFile, isLauncherError, isSetupScriptLine } from './start-errors.ts';
import { createLogTail, MAX_QUOTE_LENGTH, type NumberedLine, removeNumbers } from './tail.ts';

const WARNING_LEVEL = /^(?:w|wrn|warn|warning|#)$/i;
const ERROR_LEVEL = /^(?:e|err|error|severe)$/i;
const FATAL_LEVEL = /^(?:c|ftl|fatal|critical|panic)$/i;
const FATAL_TEXT =
  /\b(?:fatal|exiting|aborting|unrecoverable|boot failed|during startup|startup failed|fail(?:ed|ure) to (?:start|launch))\b/i;
const STACK_FRAME = /^\s+(?:at |\.\.\. \d)/;
const MAX_DISMISSED_ERRORS = 3;

export interface LogAnalysis extends LogScanResult {
  /**
   * The last error that no signature explains, followed by its root exception if it has one. If the
   * server failed during its start, an earlier error of the start script comes first, as in `match`.
   */
  readonly unrecognized?: readonly string[];
  /** The most notable warning or survived error. It is present only if no other error is reported. */
  readonly notable?: readonly string[];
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
  const script = createScriptErrorTracker();
  const tail = createLogTail();
  const notableMessages = createNotableMessages<LoggedMessage>();
  let scanned = scanner.getResult();
  let lineNumber = 0;
  let hasServerLines = false;
  let hasLowerLevels = false;
  // The JVM prints an exception without a level by itself, whatever the server's log level is.
  let hasLevels = false;
  let isUp: boolean = false;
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
    script.setLastError(null);
    if (isNoise) {
      if (last === current && !last?.isFatal) last = null;
      if (current !== null) notableMessages.remove(current);
    } else if (current !== null) {
      current.rootException = line.text;
    } else {
      current = { ...line, isFatal: false, rootException: null };
      hasServerLines = true;
      notableMessages.add(current, false);
      recordError(current, false);
    }
  }

  function trackPlainLine(line: NumberedLine): void {
    // The launcher gives its reason on the next line.
    if (current?.lineNumber === line.lineNumber - 1 && current.text.startsWith('Error occurred')) {
      current.rootException = line.text;
    }
    script.trackPlainLine(line, isUp);
  }

  function trackMessage(line: NumberedLine, level: string | undefined, isNoise: boolean): void {
    const { text } = line;
    if (!hasServerLines && !isUp && script.trackRejectedSetting(line, level)) return;
    const hasErrorLevel = ERROR_LEVEL.test(level ?? '');
    // Some servers mark both warnings and fatal errors with `#`.
    const isFatal =
      isLauncherError(text) ||
      (level === undefined
        ? FATAL_WITHOUT_LEVEL.test(text)
        : FATAL_LEVEL.test(level) || ((hasErrorLevel || level === '#') && FATAL_TEXT.test(text)));
    const isError = isFatal || hasErrorLevel || text.startsWith('Exception in thread');
    if (level === undefined && !isError) {
      trackPlainLine(line);
      return;
    }
    const isFromScript = isSetupScriptLine(text);
    const isFromServer = !isFromScript && !JVM_LINE.test(text);
    // Without a pattern for the join, a normal start would never dismiss the script's error.
    if (!hasServerLines && (isFatal || rules.joined !== undefined)) script.trackLaunch();
    if (isFromServer) script.trackServerMessage();
    hasServerLines ||= isFromServer;
    hasLowerLevels ||= isFromServer && !isError;
    current = { ...line, isFatal, rootException: null };
    script.setLastError(isFromScript && isError ? { ...current, isFatal: !isUp } : null);
    if (isNoise) return;
    if (isError) recordError(current, EXIT_NOTICE.test(text));
    if (isFromServer && !isFatal && (isError || WARNING_LEVEL.test(level ?? ''))) {
      notableMessages.add(current, isError);
    }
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

  /** The second argument is the result from before the line that shows the event. */
  function trackEvent(event: LogEvent, { state, match }: LogScanResult): void {
    script.trackEvent(event);
    if (event === 'reachedLeader') {
      if (match?.signature.symptom) notableMessages.clear();
      return;
    }
    // Routine lines, such as a new session, also show that a server is up, but they resolve nothing.
    const wasDown = !isUp && (state === 'out' || match !== null);
    isUp = event === 'joined' || event === 'running';
    if (event === 'left') return;
    if (event === 'started' || wasDown) notableMessages.clear();
    rememberErrors(match);
    if (!isUp) return;
    last = null;
    tail.forgetException();
  }

  function findUnrecognized(match: LogErrorMatch | null): LoggedMessage | null {
    // A script reports the exit of its server, whose own fatal error says more.
    const error = last?.isFatal ? last : (script.getLastError() ?? last);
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

  /** Puts the start script's error before the lines of the failure that followed it. */
  function prependOrigin(lines: readonly string[]): readonly string[] {
    const origin = script.findOrigin(lines, last?.isFatal === true);
    return origin === null ? lines : [...new Set([quoteLine(origin), ...lines])];
  }

  /** Completes a known error. A known error of the start script about the same file replaces it. */
  function traceMatch(match: LogErrorMatch, hasEndedServer: boolean): LogErrorMatch {
    const lines = completeLines(match);
    const origin = hasEndedServer ? script.findOrigin(lines, true) : null;
    // A fault such as a full disk makes both the script and the server fail, so neither is the origin.
    if (origin === null || findSignature([match.signature], origin)) return { ...match, lines };
    const causes = rules.signatures.filter(({ symptom, notice }) => !symptom && !notice);
    const signature = isAboutSameFile(origin, lines) ? findSignature(causes, origin) : undefined;
    return signature === undefined
      ? { ...match, lines: prependOrigin(lines) }
      : { signature, lines: [quoteLine(origin)] };
  }

  function listDismissed(match: LogErrorMatch | null, reported: readonly string[]): string[] {
    const shown = new Set(reported.map(removeNumbers));
    // A crash-looping server logs the same error in each run.
    const isReported = ({ signature, lines }: EarlierError): boolean =>
      signature === match?.signature ||
      signature === scanned.match?.signature ||
      lines.every((line) => shown.has(removeNumbers(line)));
    const errors = [...earlier.values()].filter((error) => !isReported(error));
    return [...new Set(errors.flatMap(({ lines }) => lines))];
  }

  return {
    push(line, original = '') {
      const unquoted = removeQuotePrefix(line);
      const text = STACK_FRAME.test(unquoted) ? '' : unquoted;
      const isFromTest = isTestConnectionError(current?.text ?? '', text) && EXCEPTION.test(text);
      const event = isFromTest ? null : scanner.push(text, original);
      if (event !== null) trackEvent(event, scanned);
      scanned = scanner.getResult();
      if (text === '') return;
      lineNumber += 1;
      const start = { lineNumber, text: copyLineStart(text) };
      const level = findLevel(text);
      hasLevels ||= level !== undefined;
      const isNoise = isFromTest || isHealthCheckNoise(text);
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
      const { state, outage, advisory, recurring } = scanned;
      const scriptError = script.getLastError();
      const error = findUnrecognized(scanned.match);
      const match =
        scanned.match && traceMatch(scanned.match, error === null && last?.isFatal === true);
      const unrecognized = error === null ? [] : prependOrigin(quoteMessage(error));
      const isExplained = match !== null && !isOutage(match.signature) && !match.signature.notice;
      const message = error !== null || isExplained ? null : notableMessages.findMostNotable();
      const notable = match !== null && message === matched?.error ? null : message;
      const dismissed = listDismissed(match, [...(match?.lines ?? []), ...unrecognized]);
      const lastLines = tail.getLines(last === null ? [] : listNumberedLines(last));
      const hasFailedBeforeServer =
        scriptError !== null ||
        (!hasServerLines && last?.isFatal) ||
        (!hasLevels && EXCEPTION.test(last?.text ?? ''));
      const mayHideCause = lineNumber > 0 && !hasLowerLevels && !hasFailedBeforeServer;
      return {
        state,
        match,
        ...(outage && { outage }),
        ...(advisory && { advisory }),
        ...(recurring && { recurring }),
        ...(notable && { notable: quoteMessage(notable) }),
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

function findSignature(
  signatures: readonly LogSignature[],
  line: string,
): LogSignature | undefined {
  const scanner = createLogScanner({ signatures });
  scanner.push(line);
  return scanner.getResult().match?.signature;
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
