import { getStopRequirements } from '../../agent/evidence/server/stop-requirements.ts';
import { PROFILES } from '../../systems/index.ts';

/** Returns ` --failover` for a printed `rollout` command if the rollout would otherwise wait at a primary. */
export function formatFailoverFlag(profileName: string): string {
  const profile = PROFILES.get(profileName);
  return profile !== undefined && getStopRequirements(profile).handover !== 'never'
    ? ' --failover'
    : '';
}
