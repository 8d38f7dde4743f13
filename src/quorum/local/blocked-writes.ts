import type { Observation } from '../../model/observation.ts';
import type { QuorumStatus } from './quorum-status.ts';
import { getFreshServerStatus } from './server-faults.ts';

/**
 * Returns true if the local server shows that the writes of the ensemble or of a shard fail although a
 * quorum exists. A member that is cut off does not speak for the ensemble, because the others may
 * have replaced it.
 */
export function areWritesBlocked(
  observation: Observation,
  { role, fault, inQuorumByLinks, isolation }: QuorumStatus,
): boolean {
  if (inQuorumByLinks.kind === 'out' || isolation.kind === 'isolated') return false;
  // Followers without clients of their own do not notice that the leader commits nothing.
  if (role === 'leader' && fault === 'commits-stalled') return true;
  const status = getFreshServerStatus(observation)?.status;
  return status?.blocksWrites === true || status?.failover?.isPrimaryDown === true;
}
