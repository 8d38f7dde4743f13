import type { Profile } from '../../../common/model/profile.ts';
import { PROFILES_WITH_LOGS } from '../../../systems/logs.ts';

function listLogPatterns({ logs }: Profile): readonly (string | undefined)[] {
  if (logs === undefined) return [];
  const { signatures, ...events } = logs;
  return [
    ...Object.values(events),
    ...signatures.flatMap(({ pattern, context, after, unless, until, subject }) => [
      pattern,
      context,
      after,
      unless,
      until,
      subject,
    ]),
  ];
}

// The status patterns are not included, because a pattern that is fast on a whole value, such as
// `.*x.*`, can take quadratic time in a search.
const LOG_PATTERNS = new Set([...PROFILES_WITH_LOGS.values()].flatMap(listLogPatterns));

/** Returns true if a built-in profile applies this pattern to a server's log. */
export function isBuiltInLogPattern(source: string): boolean {
  return LOG_PATTERNS.has(source);
}

/** Returns true if the profile has a log pattern that no built-in profile has. */
export function hasCustomLogPatterns(profile: Profile): boolean {
  return listLogPatterns(profile).some(
    (source) => source !== undefined && !LOG_PATTERNS.has(source),
  );
}
