/** Keeps an eviction from destroying the last copy of the data, if that data does not outlive its pod. */
import { holdsShards } from '../../common/model/profile.ts';
import { blocksStop } from '../../common/model/stop-checks.ts';
import { isAccepted } from '../../common/problems/rollout-risks.ts';
import { assessStop } from '../../hold/checks/assess-stop.ts';
import type { Refusal } from './refusals.ts';
import { listNewerPods } from './revision-guard.ts';
import { listPodsToReplace, type RolloutPodSelection } from './selection.ts';
import type { RolloutPod, RolloutState } from './state.ts';
import type { Eviction, HandoverStep } from './step.ts';

const RISK = 'data-copy-missing';

/** While all members work, the later pods are checked too, so that the rollout refuses before it has replaced any. */
export function findLastCopyRefusal(
  state: RolloutState,
  selection: RolloutPodSelection,
  step: Eviction | HandoverStep,
): Refusal | null {
  const { facts, pods, record, revision } = state;
  const isStart = record?.revision !== revision && pods.every(({ serving }) => serving);
  const later = (isStart ? listPodsToReplace(state, selection) : []).filter(
    ({ name }) => !assessStop(facts, name).some(blocksStop),
  );
  const candidates = step.kind === 'evict' ? [step.pod, ...later] : later;
  return candidates.flatMap((pod) => checkPod(state, selection, pod) ?? [])[0] ?? null;
}

function checkPod(
  state: RolloutState,
  selection: RolloutPodSelection,
  pod: RolloutPod,
): Refusal | null {
  const { name, dataLoss, status } = pod;
  if (dataLoss === null || isAccepted(selection, RISK) || hasOtherCopy(state, pod)) return null;
  // That risk already includes the loss of all of a primary's data.
  if (status?.replication?.role === 'primary' && isAccepted(selection, 'primary-not-moved'))
    return null;
  const isOutage = !state.pods.some(({ serving }) => serving);
  const [gap, remedy] = isOutage
    ? [
        'no working quorum holds a copy',
        'Restore the quorum without replacing a pod: diagnose names the cause of the outage. If only a new pod can repair it, first back up the data of every member.',
      ]
    : [
        'nothing shows that a working member holds a copy',
        'Give all of that data a replica on another working member, or back it up.',
      ];
  return {
    risk: RISK,
    text: `Evicting ${name} may destroy the last copy of its data, because ${dataLoss}, and ${gap}. ${remedy}`,
    // An election or a sync may end the danger by itself.
    ...(state.pods.some(({ serving }) => !serving) && {
      condition: `${name} loses its data if it is evicted, and ${gap}`,
    }),
  };
}

function hasOtherCopy(state: RolloutState, pod: RolloutPod): boolean {
  const { facts } = state;
  const { dataCheck } = facts.requirements;
  const hasPassedCheck = (): boolean =>
    assessStop(facts, pod.name).some(({ name, kind }) => name === 'data-copy' && kind === 'passed');
  const { role, problem } = pod.status?.replication ?? {};
  if (role === 'unassigned' || (role === 'replica' && problem === null)) return true;
  // Such a voter stores nothing that its peers do not tell it again.
  if (dataCheck === 'data-server') return facts.clientData === 'absent' || hasPassedCheck();
  const holders = listWorkingHolders(state, pod);
  if (dataCheck === 'vote' || facts.clientData === 'absent') {
    const votesWithOutsiders = facts.unnamedVotes > 0 || facts.unlistedVoters.length > 0;
    return holders.length > 0 || (pod.serving === true && votesWithOutsiders);
  }
  if (dataCheck === 'none') return false;
  if (pod.serving !== false) return hasPassedCheck();
  // A member that holds shards serves only while every shard has a working primary.
  if (holdsShards(facts.rule)) return holders.length > 0;
  return holders.some(
    ({ status }) => status?.redundancy === 'replicated' || status?.redundancy === 'degraded',
  );
}

/**
 * Lists the other members of a working quorum. Pods that were replaced without the checks of a rollout have
 * started empty, and may have formed their quorum without ever getting the data of a member that is out.
 */
function listWorkingHolders(
  { pods, record, revision }: RolloutState,
  pod: RolloutPod,
): RolloutPod[] {
  const wereChecked = record?.revision === revision && !record.isRepair;
  const unchecked = pod.serving || !pod.isOutdated || wereChecked ? [] : listNewerPods(pods, pod);
  return pods.filter(
    (other) =>
      other !== pod &&
      other.serving === true &&
      other.standalone === null &&
      (other.dataLoss === null || !unchecked.includes(other)),
  );
}
