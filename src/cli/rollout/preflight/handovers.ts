/** Finds what would keep the role of a primary data server from moving. */
import { detectProfileFromPods } from '../../diagnose/collect/detect-profile.ts';
import type { PodObject } from '../../kubectl/objects.ts';
import { isHandoverRequired, planHandover } from '../data-plan.ts';
import type { Refusal } from '../refusals.ts';
import { listPodsToReplace, type RolloutPodSelection } from '../selection.ts';
import type { RolloutState } from '../state.ts';
import type { Handover } from '../step.ts';

/** Lists the handovers that the rollout would carry out or ask for. */
export function listPlannedHandovers(
  state: RolloutState,
  selection: RolloutPodSelection,
): Handover[] {
  return listPodsToReplace(state, selection)
    .filter((pod) => selection.failover || isHandoverRequired(state, selection, pod))
    .flatMap((pod) => planHandover(state, selection, pod) ?? []);
}

/** The specs tell pods without a voter from pods whose voters have all crashed, which a rollout can repair. */
export function findSeparateDataServers(
  { facts, pods }: RolloutState,
  objects: readonly PodObject[],
): Refusal | null {
  const hasOnlyDataServers =
    facts.requirements.dataCheck === 'data-server' &&
    facts.clientData === 'present' &&
    pods.every(({ running }) => running !== true) &&
    detectProfileFromPods({ pods: objects, configMaps: [] }).kind === 'unknown';
  if (!hasOnlyDataServers) return null;
  return {
    risk: null,
    text: 'These pods run data servers, but none runs a voter that could promote a replica. rollout does not support data servers in a StatefulSet of their own. Restart them with their operator, or replace the replicas one at a time and move the primary role before you replace the last pod.',
  };
}

/** A person can move such a role while the rollout waits, so this is no reason to refuse. */
export function warnAboutOutsideReplicas(
  state: RolloutState,
  selection: RolloutPodSelection,
): string[] {
  const groups = state.pods.map(({ status }) => status?.replication?.group);
  return listPodsToReplace(state, selection).flatMap((pod) => {
    const { role, group } = pod.status?.replication ?? {};
    const isAlone = groups.filter((other) => other === group || other === undefined).length === 1;
    if (role !== 'primary' || pod.status?.redundancy !== 'replicated' || !isAlone) return [];
    const lead = `Warning: the replicas of ${pod.name} run outside this StatefulSet, so the rollout`;
    if (isHandoverRequired(state, selection, pod))
      return `${lead} will wait until you have moved its role.`;
    return selection.failover ? `${lead} will restart it without a failover.` : [];
  });
}
