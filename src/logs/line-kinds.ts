import { HEALTH_CHECK_NOISE } from '../profiles/logs/common.ts';

/** The level and the name of an exception are near the start of a line. */
export const MAX_SEARCHED_CHARS = 1_000;

/** The first level in a line. The alternatives cover words, brackets, JSON, logfmt and single letters. */
const LEVEL =
  /\b(TRACE|DEBUG|INFO|NOTICE|WARN|WARNING|ERROR|SEVERE|FATAL|CRITICAL|PANIC)\b|(?:^|\[|<|level=|"level":")([Tt]race|[Dd]ebug|[Ii]nfo|Information|Note|notice|[Ww]arn|[Ww]arning|[Ee]rror|[Ff]atal|critical|panic|DBG|INF|WRN|ERR|FTL)[\]>:" ]|\d (?:([DINWEC]) \||([*#])) |:\d\d\.\d{3} (\.) /;
const DEBUG_LEVEL = /^(?:d|dbg|debug|trace|\.)$/i;

/** A line that reports only the exit, and must not replace the error that caused it. */
export const EXIT_NOTICE =
  /Exiting JVM with code|did not exit normally|exited unexpectedly|died while starting|\] Aborting$|^Invalid config, exiting|BOOT FAILED|Could not create the Java Virtual Machine|A fatal exception has occurred\. Program will exit/;
export const EXCEPTION =
  /^\s*(?:Caused by: |Exception in thread "[^"]{0,200}" )?(?:[a-z]\w{0,60}\.){1,12}[A-Z][\w$]{0,120}(?:Exception|Error)(?::|\s*$)/;

/** Returns the log level as the line spells it, or undefined if the line has none. */
export function findLevel(line: string): string | undefined {
  return LEVEL.exec(line.slice(0, MAX_SEARCHED_CHARS))?.slice(1).find(Boolean);
}

export function isDebugLevel(level: string | undefined): boolean {
  return level !== undefined && DEBUG_LEVEL.test(level);
}

/** Returns whether a server logs this line because a health check connected to it. */
export function isHealthCheckNoise(line: string): boolean {
  return HEALTH_CHECK_NOISE.test(line.slice(0, MAX_SEARCHED_CHARS));
}
