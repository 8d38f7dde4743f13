import { getVoterState } from '../../agent/quorum/ensemble/member-facts.ts';
import { isHandoverRequired, planHandover } from './data-plan.ts';
import { omitRiskOffers } from './risks.ts';
import { listPodsToReplace, type RolloutPodSelection } from './selection.ts';
import type { RolloutPod, RolloutState } from './state.ts';
import { actsOnPod, type RolloutStep } from './step.ts';

/** Describes a member's role or state in a few words. */
export function describeMemberRoleOrState(pod: RolloutPod): string {
  const { isLeader, isVoter, vote } = pod;
  const state = getVoterState(pod);
  if (state === 'out') return vote === 'none' ? 'not in the quorum' : 'not serving';
  if (state === 'syncing') return 'syncing';
  if (state === 'unknown') return 'state unknown';
  const dataRole = pod.status?.replication?.role ?? 'unknown';
  if (dataRole !== 'unknown') return dataRole;
  if (isLeader) return 'leader';
  return isVoter ? 'voter' : 'non-voter';
}

/** A GitOps tool applies a commit only at its next sync, and the user may take this success for the installation. */
const NO_SIDECAR_NOTE =
  'No pod has the quorum-probe sidecar. If you are installing it, the cluster does not have the new pod template yet, so keep OnDelete and run rollout again after the sync.';

export function formatPlan(
  state: RolloutState,
  selection: RolloutPodSelection,
  firstStep: RolloutStep,
): string[] {
  const pending = listPodsToReplace(state, selection);
  const heading =
    pending.length === 0
      ? 'No pod needs to be replaced.'
      : 'These pods will be evicted one at a time, with a quorum check before each:';
  return [
    heading,
    ...(pending.length === 0 && state.pods.every(({ sidecar }) => sidecar === null)
      ? [NO_SIDECAR_NOTE]
      : []),
    ...pending.map(
      (pod, index) =>
        `  ${index + 1}. ${pod.name} (${describeMemberRoleOrState(pod)})${describePlannedHandover(state, selection, pod)}`,
    ),
    ...(firstStep.kind === 'wait'
      ? [`The rollout cannot proceed yet: ${omitRiskOffers(firstStep.reason)}`]
      : []),
    ...(actsOnPod(firstStep) && firstStep.precondition !== null
      ? [`The rollout first waits to see whether this condition lasts: ${firstStep.precondition}`]
      : []),
  ];
}

function describePlannedHandover(
  state: RolloutState,
  selection: RolloutPodSelection,
  pod: RolloutPod,
): string {
  const handover = planHandover(state, selection, pod);
  if (handover === null) return '';
  const successor =
    state.facts.requirements.dataCheck === 'data-server' ? 'a replica' : handover.partner.name;
  if (selection.failover) return `, after a failover to ${successor}`;
  return isHandoverRequired(state, selection, pod)
    ? `, after you have moved its role to ${successor}; --failover would do that for you`
    : '';
}

/** Formats an elapsed time as minutes and seconds, such as `1:05`. */
export function formatElapsed(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}
