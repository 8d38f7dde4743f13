/** Plans around the data that replicates outside the quorum: its primaries and its copies. */
import type { Redundancy } from '../../common/model/server-status.ts';
import { blocksStop } from '../../common/model/stop-checks.ts';
import { REDUNDANCY_LEVELS } from '../../common/model/vocabulary.ts';
import { isAccepted } from '../../common/problems/rollout-risks.ts';
import { assessStop } from '../../hold/checks/assess-stop.ts';
import { REDUNDANCY_DESCRIPTIONS } from '../../hold/checks/data-checks.ts';
import type { Refusal } from './refusals.ts';
import { offerRisks } from './risks.ts';
import { isLeftOut, type RolloutPodSelection } from './selection.ts';
import type { RolloutPod, RolloutState } from './state.ts';
import type { Handover } from './step.ts';

/** Returns null if the pod runs no primary, or if no pod can carry out the handover now. */
export function planHandover(
  { pods, facts }: RolloutState,
  selection: RolloutPodSelection,
  primary: RolloutPod,
): Handover | null {
  const own = primary.status?.replication;
  if (own?.role !== 'primary' || own.problem !== null) return null;
  const isSyncedReplica = ({ status }: RolloutPod): boolean => {
    const { role, group, problem } = status?.replication ?? {};
    return role === 'replica' && group === own.group && problem === null;
  };
  const candidates =
    facts.requirements.dataCheck === 'data-server'
      ? [primary, ...pods]
      : // An outdated replica would have to give up the role again.
        pods
          .filter(isSyncedReplica)
          .toSorted((a, b) => Number(a.isOutdated) - Number(b.isOutdated));
  const partner = candidates.find(
    (pod) => pod.serving && pod.vote === 'confirmed' && !isLeftOut(pod, selection),
  );
  if (partner === undefined) return null;
  const included = pods.filter((pod) => !isLeftOut(pod, selection));
  const replicas = included.filter(({ status }) => status?.replication?.role === 'replica');
  const voters = included.filter(({ serving, isVoter }) => serving && isVoter);
  return { primary, partner, replicas, voters };
}

/** Returns true if the pod may not stop until its role has moved. */
export function isHandoverRequired(
  { facts }: RolloutState,
  selection: RolloutPodSelection,
  pod: RolloutPod,
): boolean {
  return assessStop(facts, pod.name).some(
    (check) => check.name === 'handover' && blocksStop(check) && !isAccepted(selection, check.risk),
  );
}

/** Finds a pending pod whose stop costs writes however long the rollout waits, so that it refuses before the first eviction. */
export function findDataRefusal(
  { pods, record, revision }: RolloutState,
  selection: RolloutPodSelection,
  pending: readonly RolloutPod[],
): Refusal | null {
  // The servers can take a while to count a replica that is starting or has just been replaced.
  if (
    record?.revision === revision ||
    pods.some(({ serving, status }) => !serving || status?.replication?.problem)
  )
    return null;
  const refusals = pending.flatMap(({ name, status }): Refusal[] => {
    const { role, isPersistent, writeRisk } = status?.replication ?? {};
    if (writeRisk !== undefined)
      return [{ risk: 'data-copy-missing', text: `${name} cannot stop, because ${writeRisk}.` }];
    if (role !== 'primary' || isPersistent || status?.redundancy !== 'unreplicated') return [];
    const text = `Add a replica for ${name}, or let it save its data to a persistent volume. It is not known to keep its data, and no other server has a copy.`;
    return [{ risk: 'primary-not-moved', text }];
  });
  return refusals.find(({ risk }) => !isAccepted(selection, risk)) ?? null;
}

/** Returns the worst redundancy that any server reports. */
function findRedundancy({ pods }: RolloutState): Redundancy | undefined {
  return REDUNDANCY_LEVELS.findLast((level) =>
    pods.some(({ status }) => status?.redundancy === level),
  );
}

/** Returns the best redundancy before any eviction, so that the repair of a failed member does not lower the standard. */
export function findRedundancyToRestore(state: RolloutState): Redundancy | undefined {
  const { record, revision } = state;
  const seen = [findRedundancy(state), record?.revision === revision && record.redundancy];
  return REDUNDANCY_LEVELS.find((level) => seen.includes(level));
}

/** Explains that copies are missing which existed earlier in the rollout. Returns null if none are. */
export function describeLostRedundancy(
  state: RolloutState,
  selection: RolloutPodSelection,
): string | null {
  const now = findRedundancy(state);
  // Data without replicas is a choice of its owner, and no effect of the rollout.
  if (now === undefined || now === 'unreplicated') return null;
  if (now === findRedundancyToRestore(state) || isAccepted(selection, 'data-copy-missing'))
    return null;
  return `${REDUNDANCY_DESCRIPTIONS[now]}, which was not the case earlier in this rollout; to continue anyway, ${offerRisks('data-copy-missing')}`;
}
