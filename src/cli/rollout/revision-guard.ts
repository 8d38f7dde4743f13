/**
 * Keeps a revision that cannot join the quorum from reaching a second pod. A member that is out for a
 * moment would return by itself, but not after it has been replaced with such a revision.
 */

import { mayHaveQuorum } from '../../agent/quorum/ensemble/quorum-model.ts';
import { isQuorum } from '../../agent/quorum/ensemble/voter-list.ts';
import { holdsShards } from '../../common/model/profile.ts';
import { isAccepted } from '../../common/problems/rollout-risks.ts';
import type { RolloutRecord } from './record.ts';
import { isLeftOut, isPodSelected, type RolloutPodSelection } from './selection.ts';
import type { RolloutPod, RolloutState } from './state.ts';

/**
 * Returns true if the ensemble has had no quorum since before the first eviction. No replaced pod can
 * then join until enough others have been replaced too.
 */
export function isRepairing(state: RolloutState): boolean {
  const { facts, record, revision, pods } = state;
  if (record?.revision === revision)
    return record.isRepair && !facts.members.some(({ vote }) => vote === 'confirmed');
  const hasReplacedPod = pods.some((pod) => pod.isOutdated && listNewerPods(pods, pod).length > 0);
  return !mayHaveQuorum(facts) && !hasReplacedPod;
}

/**
 * Returns the record that the rollout must save before it continues, null if it must remove the
 * record, or undefined if the record is up to date. A repair is recorded before its first eviction,
 * because a lost pod that is recreated in the meantime looks like a revision that has failed to join.
 */
export function reviseRecord(state: RolloutState): RolloutRecord | null | undefined {
  const { record, revision } = state;
  if (record?.revision !== revision)
    return isRepairing(state) ? { revision, evicting: '', isRepair: true } : undefined;
  if (!record.isRepair || isRepairing(state)) return undefined;
  // A later outage must not count as part of the repair.
  return record.evicting === '' ? null : { ...record, isRepair: false };
}

/**
 * Returns a replaced pod that must join, or at least start, before the failed member `candidate` may
 * be replaced. Returns undefined if there is none.
 */
export function findUnprovenReplacement(
  state: RolloutState,
  selection: RolloutPodSelection,
  candidate: RolloutPod,
): RolloutPod | undefined {
  if (isAccepted(selection, 'revision-not-joined')) return undefined;
  const replaced = listReplacements(state, selection, candidate);
  // A pod outside `--only` proves nothing, because it may have started with an earlier ConfigMap.
  if (replaced.some((pod) => hasJoined(state, pod) && isPodSelected(pod, selection)))
    return undefined;
  const unjoined = replaced.filter(({ serving }) => !serving);
  const missing = state.pods.filter(
    (pod) => pod.lifecycle === 'missing' && !isLeftOut(pod, selection),
  );
  const isRepair = isRepairing(state);
  // A missing pod will get the untried revision too. Only a repair does not wait for a pod that the
  // candidate keeps from being created, because it has no quorum to lose.
  const awaited = missing.filter(
    (pod) => !isRepair || findCreationBlocker(state, pod) !== candidate,
  );
  const { voterList } = state.facts;
  const names = new Set(unjoined.map(({ name }) => name));
  const needsMorePods = isRepair && !(voterList && isQuorum(voterList, { names, unnamed: 0 }));
  return unjoined.find(({ running }) => !needsMorePods || !running) ?? awaited[0];
}

/** Without permanent connections, only its status shows whether a server with open ports has joined. */
export function lacksJoinEvidence({ facts, pods }: RolloutState): boolean {
  return (
    facts.rule.kind === 'none' &&
    facts.requirements.needsStatus &&
    pods.some(({ confirmation }) => confirmation === 'not-asked')
  );
}

/** A member that holds shards serves only if all shards do, so in a repair its connections must suffice. */
function hasJoined(state: RolloutState, { serving, vote }: RolloutPod): boolean {
  const isConnected = serving === false && vote === 'guessed';
  return serving === true || (isConnected && holdsShards(state.facts.rule) && isRepairing(state));
}

/**
 * Returns the first pod that keeps the controller from creating `pod`. An OrderedReady StatefulSet
 * creates a pod only while all pods with lower ordinals are ready.
 */
export function findCreationBlocker(
  { pods, isOrdered }: RolloutState,
  pod: RolloutPod,
): RolloutPod | undefined {
  return isOrdered ? pods.slice(0, pods.indexOf(pod)).find(({ isReady }) => !isReady) : undefined;
}

/** Lists the existing pods that already run what would replace `candidate`. */
function listReplacements(
  { pods }: RolloutState,
  selection: RolloutPodSelection,
  candidate: RolloutPod,
): RolloutPod[] {
  if (candidate.isOutdated)
    return listNewerPods(pods, candidate).filter((pod) => !isLeftOut(pod, selection));
  // A restart of single pods leaves the revision unchanged, so only their UIDs identify the new ones.
  const { only, restartUids } = selection;
  return pods.filter(
    ({ name, uid, lifecycle }) =>
      only?.includes(name) && lifecycle === 'present' && !restartUids.has(uid),
  );
}

/**
 * Lists the up-to-date pods that were created after the outdated `pod`. After a template has been
 * reverted, the pods that were never replaced are up to date too, but they are older.
 */
export function listNewerPods(
  pods: readonly RolloutPod[],
  { createdMs }: RolloutPod,
): RolloutPod[] {
  return pods.filter(
    (other) => other.lifecycle !== 'missing' && !other.isOutdated && other.createdMs >= createdMs,
  );
}
