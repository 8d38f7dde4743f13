import { findHandoverProcedure } from '../../collectors/server/handover.ts';
import { PROFILES } from '../../profiles/index.ts';

/** Returns ` --failover` for a printed `rollout` command if the rollout would otherwise wait at a primary. */
export function formatFailoverFlag(profileName: string): string {
  const profile = PROFILES.get(profileName);
  return profile !== undefined && findHandoverProcedure(profile, false) !== null
    ? ' --failover'
    : '';
}
