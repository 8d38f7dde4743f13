/** Tracks the errors that a start script prints, and relates them to the failure that follows. */
import { FATAL_WITHOUT_LEVEL, findLevel, JVM_LINE } from './line-kinds.ts';
import type { LogEvent } from './scanner.ts';
import {
  isAboutSameFile,
  isCommandError,
  isRejectedSetting,
  isSeriousCommandError,
  isSetupScriptLine,
  PROGRESS,
} from './start-errors.ts';
import type { NumberedLine } from './tail.ts';

/** The number of lines in which a script may explain why it has rejected a setting. */
const MAX_EXPLANATION_LINES = 5;
const MAX_COMMAND_ERRORS = 8;
/** The number of plain lines that may follow the error that ended a script, such as a viewer's footer or a prompt. */
const MAX_TRAILING_LINES = 3;

/** A logged message with the exceptions that follow it. Its texts are not yet masked. */
export interface LoggedMessage extends NumberedLine {
  isFatal: boolean;
  rootException: string | null;
}

interface ScriptErrorTracker {
  /** Returns the error of the start script or of one of its commands, if the log ends with it. */
  getLastError(): LoggedMessage | null;
  setLastError(error: LoggedMessage | null): void;
  trackPlainLine(line: NumberedLine, isServerUp: boolean): void;
  /** Returns true if the line rejects a setting, or explains that rejection. */
  trackRejectedSetting(line: NumberedLine, level: string | undefined): boolean;
  /** Attributes the errors so far to the start of the server. */
  trackLaunch(): void;
  trackServerMessage(): void;
  trackEvent(event: LogEvent): void;
  /** Returns the earlier error about the file that `failure` names, or else the first error. */
  findOrigin(failure: readonly string[], hasServerFailed: boolean): string | null;
}

export function createScriptErrorTracker(): ScriptErrorTracker {
  let lastError: LoggedMessage | null = null;
  // The serious errors of commands since the server's own last message, or else the last error.
  let commandErrors: readonly string[] = [];
  // Those errors at the server's last start, until the server shows that it has started normally.
  let errorsBeforeStart: readonly string[] = [];
  let hasStarted = false;

  return {
    getLastError: () => lastError,
    setLastError(error) {
      lastError = error;
    },
    trackPlainLine(line, isServerUp) {
      const isTrailing =
        lastError?.isFatal === true &&
        (isSeriousCommandError(lastError.text) || isSetupScriptLine(lastError.text)) &&
        line.lineNumber - lastError.lineNumber <= MAX_TRAILING_LINES &&
        !isCommandError(line.text) &&
        !PROGRESS.test(line.text);
      if (isTrailing) return;
      // A running server can print such a line too, for example from a library.
      lastError = isCommandError(line.text)
        ? { ...line, isFatal: !isServerUp, rootException: null }
        : null;
      if (lastError === null || commandErrors.length >= MAX_COMMAND_ERRORS) return;
      const serious = [...commandErrors, line.text].filter(isSeriousCommandError);
      commandErrors = serious.length > 0 ? serious : [line.text];
    },
    trackRejectedSetting(line, level) {
      if (isSetupScriptLine(line.text)) return false;
      const isExplanation =
        lastError !== null &&
        isRejectedSetting(lastError.text) &&
        line.lineNumber - lastError.lineNumber <= MAX_EXPLANATION_LINES &&
        (level === undefined || level === findLevel(lastError.text)) &&
        !isCommandError(line.text) &&
        !JVM_LINE.test(line.text) &&
        !FATAL_WITHOUT_LEVEL.test(line.text);
      if (isExplanation) return true;
      if (!isRejectedSetting(line.text)) return false;
      lastError = { ...line, isFatal: true, rootException: null };
      return true;
    },
    trackLaunch() {
      errorsBeforeStart = commandErrors;
    },
    trackServerMessage() {
      commandErrors = [];
    },
    trackEvent(event) {
      if (event !== 'started') commandErrors = [];
      // A server may log other lines before the one that shows its start.
      const isSameLaunch = event === 'started' && !hasStarted && commandErrors.length === 0;
      if (!isSameLaunch) errorsBeforeStart = commandErrors;
      hasStarted = true;
    },
    findOrigin(failure, hasServerFailed) {
      if (!hasServerFailed && !lastError?.isFatal) return null;
      const errors = hasServerFailed ? errorsBeforeStart : commandErrors;
      const related = errors.find(
        (error) => error !== lastError?.text && isAboutSameFile(error, failure),
      );
      return related ?? errors[0] ?? null;
    },
  };
}
