import type { Profile } from '../../../common/model/profile.ts';
import { PROFILES } from '../../../systems/index.ts';

function listStatusPatterns({ status }: Profile): readonly (string | undefined)[] {
  if (status?.protocol !== 'http') return [];
  const conditions = [...status.rules, ...status.requests].map(({ when }) => when);
  return [
    ...[...conditions, status.members?.nonVoterWhen].flatMap((when) => Object.values(when ?? {})),
    status.login?.deniedText,
  ];
}

const STATUS_PATTERNS = new Set([...PROFILES.values()].flatMap(listStatusPatterns));

/** Returns true if a built-in profile applies this pattern to a server's status response. */
export function isBuiltInStatusPattern(source: string): boolean {
  return STATUS_PATTERNS.has(source);
}
