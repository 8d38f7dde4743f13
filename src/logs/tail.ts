import { quoteUntrustedLine } from '../util/secrets.ts';
import { maskUrlPasswords } from '../util/url-passwords.ts';
import {
  EXCEPTION,
  EXIT_NOTICE,
  isDebugLevel,
  isHealthCheckNoise,
  MAX_SEARCHED_CHARS,
} from './line-kinds.ts';
import { copyText } from './lines.ts';

export const MAX_QUOTE_LENGTH = 280;
const MAX_TAIL_LINES = 4;
/** The number of different lines from which the tail is chosen. */
const MAX_CANDIDATES = 16;
/** An error that is followed by more lines than a shutdown produces did not end the process. */
const MAX_LINES_AFTER_ERROR = 300;

/** The lines of a stack trace of Go, Python or Node.js. The analyzer removes those of Java. */
const STACK_TRACE_LINE =
  /^(?:goroutine \d+ \[|created by \S+|Traceback \(most recent call last\)|\s+File ".*", line \d|\s+\S+\.(?:go|s):\d+|[\w./-]+\.(?:\(\*?\w+\)\.)?\w+\(.*\)$)/;
const SHUTDOWN_MESSAGE =
  /\b(?:shut(?:ting)? ?down|stopp(?:ed|ing)|clos(?:ed|ing)|exit(?:ed|ing)|terminat(?:ed|ing)|bye bye)\b/i;
const REASON = /\b(?:because|due to|cannot|unable|fail|error|denied|invalid|signal|SIG[A-Z]{3})/i;
const NUMBER = /0x[\da-f]+|\b[\da-f]{8,}\b|\d+/g;

export interface NumberedLine {
  readonly lineNumber: number;
  readonly text: string;
}

export interface LogTail {
  push(line: NumberedLine, level: string | undefined): void;
  /** Stops preferring the last exception, because the server has recovered from it. */
  forgetException(): void;
  /**
   * Returns the last meaningful lines, masked and oldest first. `errorLines` are an unresolved error
   * and its root exception, which later routine lines must not displace.
   */
  getLines(errorLines: readonly NumberedLine[]): string[];
}

/** Creates a collector for the last meaningful lines of a log. Its memory use is constant. */
export function createLogTail(): LogTail {
  // The latest occurrence of each message, oldest first.
  const candidates = new Map<string, NumberedLine>();
  let exception: NumberedLine | null = null;
  // A library may log DEBUG lines and health checks long after an error, so they are not counted.
  let linesSinceException = 0;
  let lastLineNumber = 0;

  return {
    push({ lineNumber, text }, level) {
      if (isDebugLevel(level)) return;
      // A URL whose end is cut off is no longer recognizable, so it is masked first.
      const start =
        text.length > MAX_SEARCHED_CHARS
          ? maskUrlPasswords(text).slice(0, MAX_SEARCHED_CHARS)
          : text;
      if (!/[\p{L}\d]/u.test(start) || isHealthCheckNoise(start)) return;
      if (level === undefined && STACK_TRACE_LINE.test(start)) return;
      const line = { lineNumber, text: copyText(start) };
      const key = removeNumbers(line.text);
      candidates.delete(key);
      candidates.set(key, line);
      if (candidates.size > MAX_CANDIDATES) candidates.delete(candidates.keys().next().value ?? '');
      lastLineNumber = lineNumber;
      linesSinceException += 1;
      if (EXCEPTION.test(start)) [exception, linesSinceException] = [line, 0];
      else if (linesSinceException > MAX_LINES_AFTER_ERROR) exception = null;
    },
    forgetException() {
      exception = null;
    },
    getLines(errorLines) {
      const errors = errorLines.filter(
        ({ lineNumber, text }) =>
          lastLineNumber - lineNumber <= MAX_LINES_AFTER_ERROR && !isExitMessage(text),
      );
      const hasRoot = errors.some(({ text }) => EXCEPTION.test(text));
      const newestFirst = [...candidates.values()].reverse();
      const byPreference = [
        ...errors,
        ...(exception === null || hasRoot ? [] : [exception]),
        // The last line is always shown, because it tells how the log ends.
        ...newestFirst.slice(0, 1),
        ...newestFirst.filter(({ text }) => !isExitMessage(text)),
        ...newestFirst,
      ];
      const chosen = new Map<string, NumberedLine>();
      for (const { lineNumber, text } of byPreference) {
        if (chosen.size === MAX_TAIL_LINES) break;
        const quote = quoteUntrustedLine(text, MAX_QUOTE_LENGTH);
        const key = removeNumbers(quote);
        if (!chosen.has(key)) chosen.set(key, { lineNumber, text: quote });
      }
      return [...chosen.values()]
        .sort((a, b) => a.lineNumber - b.lineNumber)
        .map(({ text }) => text);
    },
  };
}

function removeNumbers(text: string): string {
  return text.replace(NUMBER, '0');
}

/** Returns whether a line reports an exit or a step of a shutdown without giving a reason. */
function isExitMessage(text: string): boolean {
  if (EXCEPTION.test(text)) return false;
  return EXIT_NOTICE.test(text) || (SHUTDOWN_MESSAGE.test(text) && !REASON.test(text));
}
