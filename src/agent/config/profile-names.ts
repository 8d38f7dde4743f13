import { formatTypoSuggestion, quote, UsageError } from '../../common/input/usage-error.ts';
import { createScalarOptionType } from '../../common/input/values.ts';
import type { Profile } from '../../common/model/profile.ts';
import { PROFILES } from '../../systems/index.ts';

/** The value of `--profile` that makes quorum-probe detect which clustered system is running. */
export const AUTO_DETECT_PROFILE = 'auto' as const;

/**
 * Returns a built-in profile. For an unknown name, throws a UsageError that suggests a similar one.
 */
export function getBuiltInProfile(name: string): Profile {
  const known = PROFILES.get(name);
  if (known !== undefined) return known;
  const names = [...PROFILES.keys()];
  const expansions = names.filter((candidate) => isAbbreviation(name.toLowerCase(), candidate));
  const fallback =
    expansions.length > 0
      ? `did you mean ${expansions.join(' or ')}?`
      : 'run "quorum-probe profiles" to list the profiles';
  throw new UsageError(
    `${quote(name)} is not a built-in profile; ${formatTypoSuggestion(name, names, fallback)}`,
  );
}

/** Whether `short` has the first letter of `name`, followed by some of its other letters in order. */
function isAbbreviation(short: string, name: string): boolean {
  let matched = 0;
  for (const letter of name) {
    if (letter === short[matched]) matched += 1;
  }
  return short[0] === name[0] && matched === short.length;
}

export const profileOrAutoOptionType = createScalarOptionType(
  (name) => (name === AUTO_DETECT_PROFILE ? AUTO_DETECT_PROFILE : getBuiltInProfile(name)),
  'NAME',
);
