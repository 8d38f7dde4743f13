import { quoteUntrustedLine } from '../../../common/util/secrets.ts';
import { EXCEPTION, EXIT_NOTICE } from './line-kinds.ts';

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

interface LogTail {
  /** The caller omits debug lines and health checks, and limits the length of the text. */
  push(line: NumberedLine): void;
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
  let lastLineNumber = 0;

  return {
    push(line) {
      const { lineNumber, text } = line;
      if (!/[\p{L}\d]/u.test(text) || STACK_TRACE_LINE.test(text)) return;
      const key = removeNumbers(text);
      candidates.delete(key);
      candidates.set(key, line);
      if (candidates.size > MAX_CANDIDATES) candidates.delete(candidates.keys().next().value ?? '');
      lastLineNumber = lineNumber;
      if (EXCEPTION.test(text)) exception = line;
    },
    forgetException() {
      exception = null;
    },
    getLines(errorLines) {
      const hasRoot = errorLines.some(({ text }) => EXCEPTION.test(text));
      const errors = [...errorLines, ...(exception === null || hasRoot ? [] : [exception])].filter(
        ({ lineNumber, text }) =>
          lastLineNumber - lineNumber <= MAX_LINES_AFTER_ERROR && !isExitMessage(text),
      );
      const newestFirst = [...candidates.values()].reverse();
      const byPreference = [
        ...errors,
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

/** Replaces timestamps, counters and IDs, so that the repeats of a message are equal. */
export function removeNumbers(text: string): string {
  return text.replace(NUMBER, '0');
}

/** Returns whether a line reports an exit or a step of a shutdown without giving a reason. */
export function isExitMessage(text: string): boolean {
  if (EXCEPTION.test(text)) return false;
  return EXIT_NOTICE.test(text) || (SHUTDOWN_MESSAGE.test(text) && !REASON.test(text));
}
