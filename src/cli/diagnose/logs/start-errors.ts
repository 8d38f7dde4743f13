/** Recognizes the errors that a start script or the JVM prints before the server runs. */
import { posix } from 'node:path';
import { EXCEPTION, findLevel, SHELL_ERROR } from './line-kinds.ts';

/** The error of a shell or of a command such as `cp`, which starts with the program's name. */
const COMMAND_ERROR =
  /^(?:exec )?[a-z./][\w./-]{0,200}: .*(?:[Cc]annot|[Cc]an't|couldn't|[Nn]o such file|No space left|denied|not found|not permitted|Read-only|unbound variable|parameter not set|[Bb]ad substitution|(?:unknown|invalid|[Ii]llegal|unrecognized) option|unterminated|unexpected|(?:Is|Not) a directory|error|failed|Killed|Segmentation fault)/;

/** Many images print these errors at every start, for example if they do not run as root. */
const COMMONLY_IGNORED_ERROR =
  /\b(?:chown|chgrp|chmod|ulimit|sysctl|id|whoami|groups|tput|rm|warning): |File exists|lost\+found|terminal process group/i;

/** A shell reports the end of the previous run with these words. */
const KILLED_PROCESS = /Killed|Segmentation fault/;

/** The messages with which the Java launcher gives up. They do not depend on the log level. */
const LAUNCHER_ERROR =
  /^Error(?: occurred during initialization|: (?:Could not find or load main class|Unable to (?:access jarfile|initialize main class)|Invalid or corrupt jarfile|LinkageError|A JNI error|Main method not found))/;

/** A line of a Bitnami image's start script, which ignores the server's log level. */
const BITNAMI_SCRIPT_LINE = /^[\w-]{0,40} ?\d\d:\d\d:\d\d\.\d\d /;

/** A line of the entrypoint script of the official database images, such as MariaDB's. */
const ENTRYPOINT_LINE = /^.{0,60}\[Entrypoint\]: /;

/** The name of an environment variable, such as `CLUSTER_ID`. */
const VARIABLE = /\b[A-Z][A-Z\d]{1,30}(?:_[A-Z\d]{1,30}){1,12}\b/;

/** The words with which a script rejects a value, or asks for one. */
const REJECTION =
  /\b(?:must|should|needs? to|requires?d?|invalid|not (?:a )?(?:valid|set|defined|specified|supported|allowed)|unsupported|missing|empty|allowed values|mutually exclusive|is set but|syntax)\b|\bensure\b.{0,200} FAILED/i;

/** The servers' own lines start with a date, a time, a level in brackets or a JSON object. */
const SERVER_LINE_START = /^\W{0,2}\d|^[[{\s]/;

const PATH = /[\w.-]{0,100}(?:\/[\w.-]{0,100}\w)+/g;

export function isSetupScriptLine(line: string): boolean {
  return BITNAMI_SCRIPT_LINE.test(line) || ENTRYPOINT_LINE.test(line);
}

/**
 * Returns whether an image's setup script rejects a setting in this line. A script without a log format
 * of its own is recognized by the environment variable that it names.
 */
export function isRejectedSetting(line: string): boolean {
  if (!REJECTION.test(line)) return false;
  const level = findLevel(line);
  const isError = /^error$/i.test(level ?? '');
  if (isSetupScriptLine(line)) return isError;
  const isPlain =
    level === undefined ? !/^\W{0,4}warn/i.test(line) : isError && /^error: /i.test(line);
  return isPlain && VARIABLE.test(line) && !SERVER_LINE_START.test(line) && !EXCEPTION.test(line);
}

export function isCommandError(line: string): boolean {
  if (SHELL_ERROR.test(line)) return true;
  return COMMAND_ERROR.test(line) && findLevel(line) === undefined && !EXCEPTION.test(line);
}

export function isLauncherError(line: string): boolean {
  return LAUNCHER_ERROR.test(line);
}

/** Returns whether a command's error can explain a later failure, although the script continued. */
export function isSeriousCommandError(line: string): boolean {
  return isCommandError(line) && !COMMONLY_IGNORED_ERROR.test(line) && !KILLED_PROCESS.test(line);
}

/**
 * Returns whether a command failed on the file that a later failure names, or on its directory. Only
 * the failure's last line counts, because an outer exception names the file that was being processed.
 */
export function isAboutSameFile(commandError: string, failure: readonly string[]): boolean {
  if (!isSeriousCommandError(commandError)) return false;
  const reason = failure.at(-1) ?? '';
  const namedPaths = reason.match(PATH) ?? [];
  // The text before the first colon is the name of the command or the script.
  const failedPaths = commandError.slice(commandError.indexOf(': ')).match(PATH) ?? [];
  return failedPaths.some(
    (path) =>
      namedPaths.some((named) => named === path || posix.dirname(named) === path) ||
      reason.includes(` ${posix.basename(path)} file`),
  );
}

/** The words with which a script shows that it has continued after an error. */
export const PROGRESS =
  /\b(?:start(?:ing|ed)|launching|running|using|enabled|listening|waiting|continuing|skipping|ignoring|done)\b/i;

/** The words with which a script gives up. */
const GIVING_UP =
  /\b(?:exiting|aborting|giving up|quitting|failed|unable to|cannot|could not|not found|does not exist|timed out)\b/i;

/** Returns the line with which a script has probably ended, if one of the last two lines gives up and has no level. */
export function findScriptExit(tail: readonly string[]): string | undefined {
  const lines = tail.slice(-2);
  const last = lines.at(-1) ?? '';
  const hasContinued = PROGRESS.test(last) && !GIVING_UP.test(last);
  if (findLevel(last) !== undefined || hasContinued) return undefined;
  return lines.find(
    (line) =>
      GIVING_UP.test(line) && findLevel(line) === undefined && !COMMONLY_IGNORED_ERROR.test(line),
  );
}
