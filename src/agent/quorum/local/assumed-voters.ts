/** Recognizes a voter list that is only an assumption, because only the servers know which members vote. */
import { holdsShards } from '../../../common/model/profile.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { countObservers } from '../members/resolve-members.ts';

/**
 * The tools that create a sharded cluster require three voters, each with its own shard. Any further
 * member may be a replica, and fewer members cannot serve all shards.
 */
export const MIN_SHARDS = 3;

export function areVotersAssumed({ settings, voterSource, size }: QuorumEvaluationInput): boolean {
  return (
    holdsShards(settings.profile.quorum) &&
    voterSource !== 'server' &&
    (size ?? 0) > MIN_SHARDS &&
    countObservers(settings.ensemble) === 0
  );
}
