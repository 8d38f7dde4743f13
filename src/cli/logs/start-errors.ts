/** Recognizes the errors that a start script or the JVM prints before the server runs. */
import { EXCEPTION, findLevel } from './line-kinds.ts';

/** The error of a shell or of a command such as `cp`, which starts with the program's name. */
const COMMAND_ERROR =
  /^(?:exec )?[a-z./][\w./-]{0,200}: .*(?:[Cc]annot|[Cc]an't|couldn't|[Nn]o such file|denied|not found|not permitted|Read-only|unbound variable|parameter not set|[Bb]ad substitution|(?:unknown|invalid|[Ii]llegal|unrecognized) option|unterminated|unexpected|(?:Is|Not) a directory|error|failed|Killed|Segmentation fault)/;

/** Many images print these errors at every start, for example if they do not run as root. */
const COMMONLY_IGNORED_ERROR =
  /\b(?:chown|chgrp|chmod|ulimit|sysctl|id|whoami|groups|tput|rm|warning): |File exists|lost\+found|terminal process group/i;

/** A shell reports the end of the previous run with these words. */
const KILLED_PROCESS = /Killed|Segmentation fault/;

/** The messages with which the Java launcher gives up. They do not depend on the log level. */
const LAUNCHER_ERROR =
  /^Error(?: occurred during initialization|: (?:Could not find or load main class|Unable to (?:access jarfile|initialize main class)|Invalid or corrupt jarfile|LinkageError|A JNI error|Main method not found))/;

export function isCommandError(line: string): boolean {
  return COMMAND_ERROR.test(line) && findLevel(line) === undefined && !EXCEPTION.test(line);
}

export function isLauncherError(line: string): boolean {
  return LAUNCHER_ERROR.test(line);
}

/** Returns whether a command's error can explain a later failure, although the script continued. */
export function isSeriousCommandError(line: string): boolean {
  return isCommandError(line) && !COMMONLY_IGNORED_ERROR.test(line) && !KILLED_PROCESS.test(line);
}
