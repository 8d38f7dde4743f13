import type { Profile } from '../../../common/model/profile.ts';
import { PROFILES_WITH_LOGS } from '../../../systems/logs.ts';
import { CLIENT_LIBRARY_LINE } from '../../../systems/zookeeper/log-writers.ts';
import { MAX_SEARCHED_CHARS, removeQuotePrefix } from './line-kinds.ts';
import { LOG_DETECTION_RULES, type LogDetectionRule } from './log-detection.ts';
import { createLogScanner } from './scanner.ts';

/** The detector stops after this many matches, because further lines would only cost time. */
const MAX_MATCHES = 200;

interface DetectedSystem {
  /** The name of the profile, or null if a program without a profile wrote the log. */
  readonly profile: string | null;
  readonly matchingLines: number;
  /** Whether a line shows that the product runs in the mode that the profile describes. */
  readonly showsMode: boolean;
  readonly hasClientLines: boolean;
}

export interface SystemDetector {
  push(line: string): void;
  /** Returns null if no line identifies a program. */
  getResult(): DetectedSystem | null;
}

/** Creates a detector that finds out which system wrote the log of one container. */
export function createSystemDetector(): SystemDetector {
  const counts = new Map<LogDetectionRule, number>();
  const shownModes = new Set<LogDetectionRule>();
  let matches = 0;
  let clientLines = 0;
  return {
    push(line) {
      if (matches >= MAX_MATCHES) return;
      const start = removeQuotePrefix(line).slice(0, MAX_SEARCHED_CHARS);
      if (CLIENT_LIBRARY_LINE.test(start)) {
        clientLines += 1;
        return;
      }
      for (const rule of LOG_DETECTION_RULES) {
        if (rule.mode?.pattern.test(start)) shownModes.add(rule);
        if (!rule.pattern.test(start)) continue;
        counts.set(rule, (counts.get(rule) ?? 0) + 1);
        matches += 1;
      }
    },
    getResult() {
      const superseded = [...counts.keys()].flatMap(({ supersedes = [] }) => supersedes);
      const [best] = [...counts]
        .filter(([{ profile }]) => profile === null || !superseded.includes(profile))
        .sort(([, a], [, b]) => b - a);
      const hasClientLines = clientLines > 0;
      if (best === undefined && !hasClientLines) return null;
      const [rule, matchingLines = clientLines] = best ?? [];
      const showsMode = rule !== undefined && shownModes.has(rule);
      return { profile: rule?.profile ?? null, matchingLines, showsMode, hasClientLines };
    },
  };
}

/**
 * Returns the profile whose signatures explain lines that identify no system, such as a message that
 * was pasted without its timestamp and logger. A cause outranks a symptom, and then the longer
 * match wins. `fallback` wins a tie, because systems share signatures such as that of a full disk.
 */
export function guessProfile(lines: readonly string[], fallback: Profile): Profile {
  const matches = [...new Set([fallback, ...PROFILES_WITH_LOGS.values()])].flatMap((profile) => {
    if (profile.logs === undefined) return [];
    const scanner = createLogScanner(profile.logs);
    for (const line of lines) scanner.push(removeQuotePrefix(line));
    const { match, advisory, recurring } = scanner.getResult();
    const found = match ?? advisory ?? recurring;
    if (found === undefined) return [];
    const { pattern, symptom = false } = found.signature;
    const length = new RegExp(pattern).exec(found.lines.at(-1) ?? '')?.[0].length ?? 0;
    return { profile, symptom, length };
  });
  const [best] = matches.sort(
    (a, b) => Number(a.symptom) - Number(b.symptom) || b.length - a.length,
  );
  return best?.profile ?? fallback;
}

/** Returns the name of a profile's product, without a mode that a log may not show. */
export function getProductName({ name, title }: Profile): string {
  return LOG_DETECTION_RULES.find((rule) => rule.profile === name)?.mode?.product ?? title;
}

/** Returns the advice for a log that contains no line below the level ERROR. */
export function describeLogLevel(profile: string): string {
  const setting = LOG_DETECTION_RULES.find((rule) => rule.profile === profile)?.levelSetting;
  const example = setting === undefined ? '' : ` (${setting})`;
  return `the server logged no INFO or WARN lines, so its log level may hide the cause; set the log level to INFO${example}`;
}
