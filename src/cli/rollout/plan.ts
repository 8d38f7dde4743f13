/** Decides which pod to replace next. The decision depends only on the current state of the cluster. */

import { getVoterState } from '../../agent/quorum/ensemble/member-facts.ts';
import { mayHaveQuorum } from '../../agent/quorum/ensemble/quorum-model.ts';
import { blocksStop } from '../../common/model/stop-checks.ts';
import { isAccepted } from '../../common/problems/rollout-risks.ts';
import { assessStop } from '../../hold/checks/assess-stop.ts';
import { findAccessRefusal } from './access-refusal.ts';
import { describeLostRedundancy, findDataRefusal, planHandover } from './data-plan.ts';
import { applyRules, type Candidate, DATA_RULES, VOTER_RULES } from './eviction-rules.ts';
import { findLastCopyRefusal } from './last-copy.ts';
import { findUnreadStatus } from './missing-evidence.ts';
import {
  explainElectionRisk,
  explainUnreadStatus,
  explainUnsafeStop,
  findRefusal,
  type Refusal,
} from './refusals.ts';
import { findCreationBlocker, findUnprovenReplacement } from './revision-guard.ts';
import { offerRisks } from './risks.ts';
import {
  isLeftOut,
  isPodSelected,
  listPodsToReplace,
  type RolloutPodSelection,
} from './selection.ts';
import { findSlowElectionRefusal } from './slow-elections.ts';
import type { RolloutPod, RolloutState } from './state.ts';
import { actsOnPod, type Eviction, type RolloutStep, refuse, wait } from './step.ts';

export function chooseNextStep(state: RolloutState, selection: RolloutPodSelection): RolloutStep {
  if (!state.isObserved)
    return wait('the StatefulSet controller has not observed the latest spec yet');
  const pending = listPodsToReplace(state, selection);
  const refusal = findRefusal(state, selection, pending);
  if (refusal !== null) return refuse(refusal);
  const step = chooseStepForPods(state, selection, pending);
  const hopeless = step.kind === 'wait' ? findAccessRefusal(state, selection, pending[0]) : null;
  if (hopeless !== null) return refuse(hopeless);
  return (
    waitForLostSource(state, selection, step) ?? refuseHarmfulStep(state, selection, step) ?? step
  );
}

/** Refuses a step that has passed all other checks, so that a graver obstacle is named first. */
function refuseHarmfulStep(
  state: RolloutState,
  selection: RolloutPodSelection,
  step: RolloutStep,
): RolloutStep | null {
  if (!actsOnPod(step)) return null;
  const refusal =
    // The repair of a member without a vote has no checks, and relies on no other member's status.
    (step.checks && findUnreadStatus(state, selection)) ??
    findLastCopyRefusal(state, selection, step) ??
    findSlowElectionRefusal(state, selection);
  return refusal && refuse(refusal);
}

/** A member that is down has no vote to lose, so no earlier failure delays its replacement. */
function waitForLostSource(
  { standingObjections = [] }: RolloutState,
  selection: RolloutPodSelection,
  step: RolloutStep,
): RolloutStep | null {
  const pod = actsOnPod(step) ? step.pod : null;
  if (pod === null ? step.kind !== 'done' : pod.isAbsenceConfirmed) return null;
  const objection = standingObjections.find(
    ({ pod: name, risk, sourceRisks }) =>
      name === (pod?.name ?? null) &&
      !isAccepted(selection, risk) &&
      !sourceRisks.every((one) => isAccepted(selection, one)),
  );
  if (objection === undefined) return null;
  const { sources, reason, risk, sourceRisks } = objection;
  const lead = pod === null ? 'the rollout is not complete' : `${pod.name} cannot stop safely`;
  return wait(
    `${lead}: ${sources} cannot be read now, and the last reading showed that ${reason}; to continue anyway, ${offerRisks(...(risk === null ? sourceRisks : [risk]))}`,
  );
}

function chooseStepForPods(
  state: RolloutState,
  selection: RolloutPodSelection,
  pending: readonly RolloutPod[],
): RolloutStep {
  const terminating = state.pods.find(
    ({ name, lifecycle }) => lifecycle === 'terminating' && !selection.skip.includes(name),
  );
  if (terminating !== undefined) return wait(`${terminating.name} is terminating`);

  // If the next pod does not serve, the rollout does not wait for the other pods to be healthy,
  // because replacing this pod may be what repairs the ensemble.
  const next = choosePod(state, pending);
  if (next?.serving === false) return replaceFailedMember(state, selection, next);

  const unfinished = state.pods
    .filter((pod) => (!pending.includes(pod) || pod.awaitsVote) && !isLeftOut(pod, selection))
    .flatMap((pod) => describeBlockingPod(pod) ?? []);
  if (unfinished.length > 0) return wait(unfinished.join('; '));
  if (next === undefined) return finishRollout(state, selection);
  const indispensable =
    findIndispensablePod(state, selection, pending) ?? findDataRefusal(state, selection, pending);
  if (indispensable !== null) return refuse(indispensable);
  if (!state.areReadyPodsAvailable) return wait('a pod has not been ready for minReadySeconds yet');
  const blocker = findCreationBlocker(state, next);
  if (blocker !== undefined)
    return wait(`${blocker.name} is not ready, so the controller would not recreate ${next.name}`);
  const precondition =
    next === pending[0]
      ? null
      : `${next.name} is not ready, so the controller would not recreate ${pending[0]?.name}`;
  return replaceVotingMember(state, selection, next, precondition);
}

/**
 * Lists the refusals that the pending pods would meet if it were their turn now. They do not stop the
 * rollout yet, because the earlier replacements may remove their causes.
 */
export function listLaterRefusals(state: RolloutState, selection: RolloutPodSelection): Refusal[] {
  const pending = listPodsToReplace(state, selection);
  return [
    ...pending.map((pod) =>
      findRefusal(state, selection, [pod, ...pending.filter((other) => other !== pod)]),
    ),
    findIndispensablePod(state, selection, pending),
    findDataRefusal(state, selection, pending),
  ].flatMap((refusal) => refusal ?? []);
}

/** Finds a pending voter that can never stop, so that the rollout refuses before it replaces the others. */
function findIndispensablePod(
  state: RolloutState,
  selection: RolloutPodSelection,
  pending: readonly RolloutPod[],
): Refusal | null {
  const risk = 'too-few-voters';
  for (const pod of isAccepted(selection, risk) ? [] : pending) {
    const check = assessStop(state.facts, pod.name).find((one) => one.risk === risk);
    if (check !== undefined) return explainUnsafeStop(state, pod, { ...check, risk });
  }
  return null;
}

/** A rollout that has replaced pods is complete only if they have their data and can take part in the next election. */
function finishRollout(state: RolloutState, selection: RolloutPodSelection): RolloutStep {
  const hasEvicted = state.record?.revision === state.revision;
  const unsynced = state.pods.find(
    (pod) =>
      pod.status?.replication?.problem &&
      pod.confirmation !== 'not-asked' &&
      isPodSelected(pod, selection),
  );
  if (hasEvicted && unsynced !== undefined && !isAccepted(selection, 'data-copy-missing'))
    return wait(`the data server of ${unsynced.name} ${unsynced.status?.replication?.problem}`);
  const loss = describeLostRedundancy(state, selection);
  if (loss !== null) return wait(loss);
  const unable = state.pods.find((pod) => pod.canElect === false && isPodSelected(pod, selection));
  return unable === undefined || !hasEvicted || isAccepted(selection, 'quorum-at-risk')
    ? { kind: 'done' }
    : refuse(explainElectionRisk(state, unable));
}

/** Returns the first pending pod, or a pending pod that keeps the controller from creating pods. */
function choosePod(state: RolloutState, pending: readonly RolloutPod[]): RolloutPod | undefined {
  const [first] = pending;
  // Without a quorum, a member that is unready now may become ready as soon as a pod is missing.
  const awaited =
    state.pods.find(({ lifecycle }) => lifecycle === 'missing') ??
    (mayHaveQuorum(state.facts) ? first : undefined);
  const blocker = awaited && findCreationBlocker(state, awaited);
  return blocker !== undefined && pending.includes(blocker) ? blocker : first;
}

function evict(
  { state, selection, pod }: Candidate,
  condition: string | null,
  checks: Eviction['checks'],
): RolloutStep {
  const { pods, record } = state;
  // The other rollout may have been killed before its eviction, so its claim delays but does not block.
  const claimed = pods.find((other) => other !== pod && other.uid === record?.evicting);
  const rival = claimed && `another rollout has announced that it will evict ${claimed.name}`;
  const precondition = [condition ?? [], rival ?? []].flat().join('; ') || null;
  const handover = selection.failover ? planHandover(state, selection, pod) : null;
  return handover === null
    ? { kind: 'evict', pod, precondition, checks }
    : { kind: 'handover', pod, precondition, checks, handover };
}

/**
 * Explains why a pod that needs no replacement still blocks the rollout, for example because it is
 * not ready or is still syncing. Returns `null` if the pod is healthy.
 */
function describeBlockingPod(pod: RolloutPod): string | null {
  const { name, problem } = pod;
  const state = getVoterState(pod);
  if (pod.isSurplus) return `${name} is being removed by a scale-down`;
  if (pod.creationError !== null) return `${name} cannot be created (${pod.creationError})`;
  if (pod.lifecycle === 'missing') return `${name} has not been created yet`;
  if (state === 'working' && pod.isReady && pod.confirmation === 'unanswered')
    return explainUnreadStatus([pod]);
  if (state === 'working' && pod.awaitsVote) return `${name} has rejoined, but has no vote yet`;
  if (state === 'working' && pod.isReady) return null;
  const descriptions = {
    working: `${name} is not ready`,
    syncing: `${name} is syncing`,
    out: pod.vote === 'none' ? `${name} is not in the quorum` : `${name} does not serve clients`,
    unknown: `the state of ${name} is unknown`,
  };
  return problem === null || state === 'syncing'
    ? descriptions[state]
    : `${descriptions[state]} (${problem})`;
}

function replaceFailedMember(
  state: RolloutState,
  selection: RolloutPodSelection,
  pod: RolloutPod,
): RolloutStep {
  const unproven = findUnprovenReplacement(state, selection, pod);
  if (unproven !== undefined) {
    return wait(
      `${describeBlockingPod(unproven)}; ${pod.name} keeps its revision until the new one has joined (revision-not-joined)`,
    );
  }
  // Only a member that itself shows that it has no vote is replaced without a quorum check.
  if (!pod.isAbsenceConfirmed || pod.status?.stopRisk)
    return replaceVotingMember(state, selection, pod, null);
  const mayBeStarting = selection.isResuming && !pod.isOutdated;
  const checks = assessStop(state.facts, pod.name);
  // If only connections show that the replaced pods have joined, those pods may still be syncing.
  const mayBeUnproven = !state.hasServerStatus && state.record?.revision === state.revision;
  const isHarmless = !mayBeStarting && !mayBeUnproven && !checks.some(blocksStop);
  const candidate = { state, selection, pod, checks };
  return (
    applyRules(DATA_RULES, candidate) ??
    evict(candidate, isHarmless ? null : `${pod.name} is not in a quorum`, null)
  );
}

function replaceVotingMember(
  state: RolloutState,
  selection: RolloutPodSelection,
  pod: RolloutPod,
  precondition: string | null,
): RolloutStep {
  const checks = assessStop(state.facts, pod.name);
  const candidate = { state, selection, pod, checks };
  const unverified = state.hasServerStatus ? null : 'the members are connected';
  const condition =
    pod.serving === null ? `the state of ${pod.name} is unknown` : (precondition ?? unverified);
  return applyRules(VOTER_RULES, candidate) ?? evict(candidate, condition, checks);
}
