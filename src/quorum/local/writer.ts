/** Decides whether the local server is the one that takes the clients' writes. */
import { holdsShards } from '../../model/profile.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import type { QuorumStatus } from './quorum-status.ts';
import { getFreshServerStatus, isLeaderByServerStatus } from './server-faults.ts';

/** A member that is cut off does not speak for the ensemble, because the others may have replaced it. */
export function isCutOff({ inQuorumByLinks, isolation }: QuorumStatus): boolean {
  return inQuorumByLinks.kind === 'out' || isolation.kind === 'isolated';
}

/** Returns true if no other member takes the writes of this member's ensemble or shard. */
export function isOnlyWriter(input: QuorumEvaluationInput, { role }: QuorumStatus): boolean {
  const status = getFreshServerStatus(input.observation)?.status;
  const dataRole = status?.replication?.role ?? 'unknown';
  if (dataRole !== 'unknown') return dataRole === 'primary';
  // The last known member list outlives a server that no longer states its role.
  if (holdsShards(input.settings.profile.quorum))
    return status?.members?.some(({ self, voter }) => self && voter) === true;
  if (status?.replication !== undefined) return areAllPeersReplicas(input);
  return role === 'leader' || role === 'standalone' || isLeaderByServerStatus(input) === true;
}

function areAllPeersReplicas({ observation }: QuorumEvaluationInput): boolean {
  const responses = [...(observation.asked.peers?.answer.answers.values() ?? [])];
  return (
    responses.length > 0 &&
    responses.every((one) => one.kind === 'answered' && one.report.dataServer?.role === 'replica')
  );
}

/**
 * Returns true if the server accepts writes as the primary of the whole ensemble, so that a second
 * such member means a split brain. A system with shards has several writers by design.
 */
export function isEnsemblePrimary(
  input: QuorumEvaluationInput,
  quorumStatus: QuorumStatus,
): boolean {
  const { quorum } = input.settings.profile;
  if (quorum.kind === 'none' || holdsShards(quorum)) return false;
  const { role, replication, failover, refusal } =
    getFreshServerStatus(input.observation)?.status ?? {};
  if (replication !== undefined) {
    const isFenced = refusal === 'replicas-missing' && isCutOff(quorumStatus);
    return replication.role === 'primary' && (failover?.primaries?.length ?? 0) <= 1 && !isFenced;
  }
  // A standalone server accepts writes even if the configuration expects it to be one of several voters.
  if (role === 'standalone') return true;
  return quorumStatus.inQuorum.kind === 'in' && isOnlyWriter(input, quorumStatus);
}
