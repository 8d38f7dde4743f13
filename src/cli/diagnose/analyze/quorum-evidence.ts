/** Decides whether the data collected from the pods proves that the ensemble has a quorum. */

import type { ClusterQuorumState } from '../../../agent/quorum/ensemble/quorum-model.ts';
import type { EnsembleStatusDocument } from '../../../common/model/ensemble.ts';
import type { EvaluatedMember } from './evaluate-member.ts';

/** A sidecar may have a login that this command lacks, so it can confirm a quorum of unknown voters. */
export function isQuorumConfirmed(
  { verdict }: EnsembleStatusDocument,
  { hasAssumedVoters }: ClusterQuorumState,
  members: readonly EvaluatedMember[],
): boolean {
  if (verdict !== 'unknown') return verdict !== 'broken';
  return (
    hasAssumedVoters &&
    members.some(
      ({ probe, sidecarState }) =>
        probe?.inQuorum === true && !probe.votersAssumed && sidecarState?.serverState === 'serving',
    )
  );
}
