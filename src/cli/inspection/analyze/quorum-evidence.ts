/** Decides whether the data collected from the pods proves that the ensemble has a quorum. */
import type { EnsembleStatusDocument } from '../../../model/ensemble.ts';
import type { ClusterQuorumState } from '../../../quorum/ensemble/quorum-model.ts';
import { MIN_SHARDS } from '../../../quorum/local/assumed-voters.ts';
import { computeMajorityThreshold } from '../../../quorum/members/resolve-members.ts';
import type { EvaluatedMember } from './evaluate-member.ts';

/**
 * If the voters are unknown, the connected members may be replicas, and every missing member may be a
 * voter. A quorum is then confirmed only if the smallest possible set of voters would still have a
 * majority, or if a sidecar that reads its server's status is in the quorum.
 */
export function isQuorumConfirmed(
  { verdict }: EnsembleStatusDocument,
  { hasAssumedVoters, size, workingVoters }: ClusterQuorumState,
  members: readonly EvaluatedMember[],
): boolean {
  if (verdict !== 'healthy' && verdict !== 'degraded') return false;
  if (!hasAssumedVoters) return true;
  const missingCount = (size ?? members.length) - workingVoters;
  return (
    MIN_SHARDS - missingCount >= computeMajorityThreshold(MIN_SHARDS) ||
    members.some(
      ({ probe, sidecarState }) =>
        probe?.inQuorum === true && !probe.votersAssumed && sidecarState?.serverState === 'serving',
    )
  );
}
