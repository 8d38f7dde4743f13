/** Recognizes a sharded cluster that may be down, although the member reaches a majority. */
import { holdsShards } from '../../../common/model/profile.ts';
import { isReadable } from '../../../common/model/server-status.ts';
import { countConnectedPeers, type QuorumRuleInput } from '../connections/peer-table.ts';
import { countObservers } from '../members/resolve-members.ts';
import type { QuorumStatus } from './quorum-status.ts';
import { getFreshServerStatus } from './server-faults.ts';

export const UNREAD_SHARDS_REASON =
  'a member is missing, and only the server knows whether every shard is still served: let the sidecar read its status, with a login if it needs one';

/**
 * Returns true if a missing member may have held the only copy of a shard. Readiness ignores this doubt,
 * because it would otherwise take every member out of service whenever a replica restarts.
 */
export function mayHaveLostShard(
  evaluation: QuorumRuleInput & { readonly quorumStatus: QuorumStatus },
): boolean {
  const { settings, observation, quorumStatus, peerTable, size } = evaluation;
  return (
    holdsShards(settings.profile.quorum) &&
    !settings.isJudgedWithPeers &&
    quorumStatus.inQuorum.kind === 'in' &&
    !isReadable(getFreshServerStatus(observation)?.status) &&
    1 + countConnectedPeers(peerTable) < (size ?? 0) + countObservers(settings.ensemble)
  );
}
