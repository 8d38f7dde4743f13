/** The three-valued logic with which policies are evaluated. */

/** Whether a rule matches. Null means that the result depends on something unknown. */
export type Match = boolean | null;

export function matchAny(matches: readonly Match[]): Match {
  if (matches.includes(true)) return true;
  return matches.includes(null) ? null : false;
}

export function matchAll(matches: readonly Match[]): Match {
  return negate(matchAny(matches.map(negate)));
}

export function negate(match: Match): Match {
  return match === null ? null : !match;
}
