import { maskUrlPasswords } from '../../../common/util/url-passwords.ts';
import { HEALTH_CHECK_NOISE, TEST_CONNECTION_ERROR } from '../../../systems/shared/logs/common.ts';
import { copyText } from './copy-text.ts';

/** The level and the name of an exception are near the start of a line. */
export const MAX_SEARCHED_CHARS = 1_000;

/** The first level in a line. The alternatives cover words, brackets, JSON, logfmt, single letters and Istio's columns. */
const LEVEL =
  /\b(TRACE|DEBUG|INFO|NOTICE|WARN|WARNING|ERROR|SEVERE|FATAL|CRITICAL|PANIC)\b|(?:^|\[|<|level=|"level":")([Tt]race|[Dd]ebug|[Ii]nfo|Information|Note|notice|[Ww]arn|[Ww]arning|[Ee]rror|[Ff]atal|critical|panic|DBG|INF|WRN|ERR|FTL)[\]>:" ]|\d (?:([DINWEC]) \||([*#])) |:\d\d\.\d{3} (\.) |(?:^|\dZ)\s{0,8}(trace|debug|info|warn|error)\t/;
const DEBUG_LEVEL = /^(?:d|dbg|debug|trace|\.)$/i;
const ROUTINE_LEVEL = /^(?:[in*]|inf|info|information|note|notice)$/i;

/** A line that reports only the exit, and must not replace the error that caused it. */
export const EXIT_NOTICE =
  /Exiting JVM with code|did not exit normally|exited unexpectedly|died while starting|\] Aborting$|^Invalid config, exiting|BOOT FAILED|Could not create the Java Virtual Machine|A fatal exception has occurred\. Program will exit/;
export const EXCEPTION =
  /^\s*(?:Caused by: |Exception in thread "[^"]{0,200}" )?(?:[a-z]\w{0,60}\.){1,12}[A-Z][\w$]{0,120}(?:Exception|Error)(?::|\s*$)/;

export const FATAL_WITHOUT_LEVEL =
  /^(?:Exception in thread "main"|Exception \(.{1,200}\) encountered during startup|\W{0,4}(?:(?:a )?fatal|boot failed))/i;
/** A line that the JVM prints itself, whatever the server's log level is. */
export const JVM_LINE = /^(?:Error[: ]|WARNING: |Exception in thread "main")/;

/**
 * A shell starts its errors with its own name or the script's, and with the line: `run.sh: line 3:` in bash
 * and BusyBox, `run.sh: 3:` in dash, `run.sh[3]:` in ksh, and `run.sh:3:` in zsh.
 */
export const SHELL_ERROR =
  /^(?:-?[\w./-]{1,200}: (?:(?:eval|-c): )?line \d{1,6}|(?:[\w./-]{0,200}(?:\/[\w.-]{1,100}|\.sh)|(?:da)?sh)(?:: \d{1,6}|\[\d{1,6}\])|[\w./-]{1,200}\.z?sh:\d{1,6}): \S/;

/** Returns the log level as the line spells it, or undefined if the line has none. */
export function findLevel(line: string): string | undefined {
  // The rest of such a line is the script's own message, which can contain any word.
  if (SHELL_ERROR.test(line)) return undefined;
  return LEVEL.exec(line.slice(0, MAX_SEARCHED_CHARS))?.slice(1).find(Boolean);
}

export function isDebugLevel(level: string | undefined): boolean {
  return level !== undefined && DEBUG_LEVEL.test(level);
}

/** Returns whether a level is below WARN. A line without a level may be anything. */
export function isRoutineLevel(level: string | undefined): boolean {
  return isDebugLevel(level) || ROUTINE_LEVEL.test(level ?? '');
}

/** Returns whether a server logs this line because a health check connected to it. */
export function isHealthCheckNoise(line: string): boolean {
  return HEALTH_CHECK_NOISE.test(line.slice(0, MAX_SEARCHED_CHARS));
}

/** Returns whether an exception and the message before it show only the end of a test connection. */
export function isTestConnectionError(message: string, exception: string): boolean {
  return (
    TEST_CONNECTION_ERROR.message.test(message) && TEST_CONNECTION_ERROR.exception.test(exception)
  );
}

/** Removes the `> ` with which an e-mail or a bug report quotes a line. */
export function removeQuotePrefix(line: string): string {
  return line.startsWith('>') ? line.replace(/^(?:>(?!>) ?)+/, '') : line;
}

/** Copies the start of a line, so that it can be quoted later. The copy may still contain secrets. */
export function copyLineStart(line: string): string {
  if (line.length <= MAX_SEARCHED_CHARS) return copyText(line);
  // A URL whose end is cut off is no longer recognizable, so it is masked first.
  return copyText(maskUrlPasswords(line).slice(0, MAX_SEARCHED_CHARS));
}
