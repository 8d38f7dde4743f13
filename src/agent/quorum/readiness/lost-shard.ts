/**
 * Decides whether a missing pod explains a lost shard. A lost shard makes all members unready, so the
 * StatefulSet controller would never create that shard's pod. Any other missing pod, such as one that a
 * scale-down removed, is no reason to report a member of the stopped cluster as ready.
 */
import { holdsShards } from '../../../common/model/profile.ts';
import { isStoppedByLostShard } from '../../../common/model/server-status.ts';
import type { QuorumRuleInput } from '../connections/peer-table.ts';
import { getPeerReport } from '../local/peer-report.ts';
import { getFreshServerStatus } from '../local/server-faults.ts';
import type { Member } from '../members/resolve-members.ts';

/** Returns undefined if the cluster is not known to have lost a shard. `pods` are the configured members. */
export function doesLostShardNeedPod(
  input: QuorumRuleInput,
  pods: readonly Member[],
): boolean | undefined {
  if (isStoppedByLostShard(getFreshServerStatus(input.observation)?.status))
    return lacksPodOfPrimary(input.members, pods);
  return holdsShards(input.settings.profile.quorum) && isAnyPeerStopped(input, pods)
    ? false
    : undefined;
}

/**
 * The voters in the server's list are the shards' primaries. A primary that the server knows only by an
 * address may have returned without its data, in a pod that the server does not list.
 */
function lacksPodOfPrimary(listed: readonly Member[], pods: readonly Member[]): boolean {
  const isPublished = ({ answer }: Member): boolean => answer?.kind === 'published';
  const listedNames = new Set(listed.map(({ name }) => name));
  const unlistedPods = pods.filter((pod) => isPublished(pod) && !listedNames.has(pod.name));
  const unmatched = listed.filter((one) => !one.observer && !one.self && !isPublished(one));
  return (
    unmatched.some(({ answer }) => answer?.kind === 'unpublished') ||
    unmatched.length > unlistedPods.length
  );
}

/**
 * A server that has returned without its data cannot tell a stopped cluster from a first start. A peer
 * that reports the lost shard can, and it would be ready if the cluster needed a missing pod.
 */
function isAnyPeerStopped({ observation }: QuorumRuleInput, pods: readonly Member[]): boolean {
  return pods.some(({ name }) => {
    const report = getPeerReport(observation, name);
    return (
      report?.writesBlockedBy === 'shard-unavailable' &&
      report.fault === 'not-serving' &&
      report.ready === false
    );
  });
}
