/** Decides which pod to replace next. The decision depends only on the current state of the cluster. */
import type { RolloutRisk } from '../model/rollout-risks.ts';
import { blocksStop, joinReasons, type StopCheck } from '../model/stop-checks.ts';
import { getVoterState } from '../quorum/ensemble/member-facts.ts';
import { mayHaveQuorum } from '../quorum/ensemble/quorum-model.ts';
import { assessStop } from '../quorum/stop/assess-stop.ts';
import { describePartitions, describeUnconfirmedMembers } from '../quorum/stop/vote-checks.ts';
import {
  ACCEPT_UNREAD_STATUS,
  explainElectionRisk,
  explainUnreadStatus,
  explainUnsafeStop,
  explainUnseenVoters,
  findRefusal,
  listPodsWithUnreadStatus,
  type Refusal,
} from './refusals.ts';
import { findCreationBlocker, findUnprovenReplacement } from './revision-guard.ts';
import {
  isLeftOut,
  isPodSelected,
  listPodsToReplace,
  type RolloutPodSelection,
} from './selection.ts';
import type { RolloutPod, RolloutState } from './state.ts';

export type RolloutStep =
  | { readonly kind: 'done' }
  | { readonly kind: 'wait'; readonly reason: string }
  | ({ readonly kind: 'refuse' } & Refusal)
  | Eviction;

export interface Eviction {
  readonly kind: 'evict';
  readonly pod: RolloutPod;
  /**
   * Describes a possibly transient condition on which the eviction depends, such as "db-0 is
   * not in a quorum". The rollout evicts the pod only if the condition persists. `null` means
   * that the pod can be evicted immediately.
   */
  readonly precondition: string | null;
  /** The checks of the stop. Null for the repair of a member without a vote, which needs none. */
  readonly checks: readonly StopCheck[] | null;
}

/** The rollout waits instead of refusing with these risks, because a sync or a failover ends them. */
const DATA_RISKS: readonly RolloutRisk[] = ['data-copy-missing', 'primary-not-moved'];

export function chooseNextStep(state: RolloutState, selection: RolloutPodSelection): RolloutStep {
  if (!state.isObserved)
    return wait('the StatefulSet controller has not observed the latest spec yet');
  const pending = listPodsToReplace(state, selection);
  const refusal = findRefusal(state, selection, pending);
  if (refusal !== null) return { kind: 'refuse', ...refusal };
  const terminating = state.pods.find(
    ({ name, lifecycle }) => lifecycle === 'terminating' && !selection.skip.includes(name),
  );
  if (terminating !== undefined) return wait(`${terminating.name} is terminating`);

  // If the next pod does not serve, the rollout does not wait for the other pods to be healthy,
  // because replacing this pod may be what repairs the ensemble.
  const next = choosePod(state, pending);
  if (next?.serving === false) return replaceFailedMember(state, selection, next);

  const unfinished = state.pods
    .filter((pod) => !pending.includes(pod) && !isLeftOut(pod, selection))
    .flatMap((pod) => describeBlockingPod(pod) ?? []);
  if (unfinished.length > 0) return wait(unfinished.join('; '));
  if (next === undefined) return finishRollout(state, selection);
  const indispensable = findIndispensablePod(state, selection, pending);
  if (indispensable !== null) return { kind: 'refuse', ...indispensable };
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

/** Finds a pending voter that can never stop, so that the rollout refuses before it replaces the others. */
function findIndispensablePod(
  state: RolloutState,
  { acceptedRisks }: RolloutPodSelection,
  pending: readonly RolloutPod[],
): Refusal | null {
  const risk = 'too-few-voters';
  for (const pod of acceptedRisks.includes(risk) ? [] : pending) {
    const check = assessStop(state.facts, pod.name).find((one) => one.risk === risk);
    if (check !== undefined) return explainUnsafeStop(state, pod, { ...check, risk });
  }
  return null;
}

/** A rollout that has replaced pods is complete only if they have their data and can take part in the next election. */
function finishRollout(state: RolloutState, selection: RolloutPodSelection): RolloutStep {
  const hasEvicted = state.record?.revision === state.revision;
  const unsynced = state.pods.find(
    (pod) => pod.status?.replication?.problem && isPodSelected(pod, selection),
  );
  if (
    hasEvicted &&
    unsynced !== undefined &&
    !selection.acceptedRisks.includes('data-copy-missing')
  )
    return wait(`the data server of ${unsynced.name} ${unsynced.status?.replication?.problem}`);
  const unable = state.pods.find((pod) => pod.canElect === false && isPodSelected(pod, selection));
  return unable === undefined || !hasEvicted || selection.acceptedRisks.includes('quorum-at-risk')
    ? { kind: 'done' }
    : { kind: 'refuse', ...explainElectionRisk(state, unable) };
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

function wait(reason: string): RolloutStep {
  return { kind: 'wait', reason };
}

function evict(
  { pods, record }: RolloutState,
  pod: RolloutPod,
  condition: string | null,
  checks: Eviction['checks'],
): RolloutStep {
  // The other rollout may have been killed before its eviction, so its claim delays but does not block.
  const claimed = pods.find((other) => other !== pod && other.uid === record?.evicting);
  const rival = claimed && `another rollout has announced that it will evict ${claimed.name}`;
  const precondition = [condition ?? [], rival ?? []].flat().join('; ') || null;
  return { kind: 'evict', pod, precondition, checks };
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
  if (state === 'working' && pod.confirmation === 'unanswered') return explainUnreadStatus([pod]);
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
  return (
    waitForData(pod, checks, selection) ??
    evict(state, pod, isHarmless ? null : `${pod.name} is not in a quorum`, null)
  );
}

function replaceVotingMember(
  state: RolloutState,
  selection: RolloutPodSelection,
  pod: RolloutPod,
  precondition: string | null,
): RolloutStep {
  const { acceptedRisks, skip } = selection;
  const checks = assessStop(state.facts, pod.name);
  // Accepting `unseen-voters` excuses only the members outside this StatefulSet.
  const doOthersServe = state.pods.every(
    (other) => other === pod || other.serving || skip.includes(other.name),
  );
  const isAboutOutsiders = ({ risk }: StopCheck): boolean => risk === 'unseen-voters';
  const blocking = checks
    .filter((check) => blocksStop(check) && !isAboutData(check))
    .filter((check) =>
      isAboutOutsiders(check) ? !doOthersServe : !acceptedRisks.some((risk) => risk === check.risk),
    );
  const { risk = null, reason = '' } =
    blocking.find((check) => check.kind === 'failed' && check.risk !== null) ?? {};
  if (risk !== null) return { kind: 'refuse', ...explainUnsafeStop(state, pod, { risk, reason }) };
  if (blocking.length > 0)
    return wait(`${pod.name} cannot stop safely: ${explainBlockingChecks(state, blocking)}`);
  const faults = pod.serving === false ? [] : describeFaultsOfOthers(state, selection, pod);
  if (faults.length > 0)
    return wait(`${pod.name} stops only while all other members work; ${faults.join('; ')}`);
  const { voterList, unnamedVotes } = state.facts;
  // The connections of outside voters count only where connections stand in for every status.
  const seenOutsiders = state.hasServerStatus ? 0 : unnamedVotes;
  const hasUnseenVoters =
    checks.some(isAboutOutsiders) ||
    ((voterList?.unnamed ?? 0) > seenOutsiders &&
      (pod.serving !== false || checks.some(reliesOnConnections)));
  if (hasUnseenVoters && !acceptedRisks.includes('unseen-voters'))
    return { kind: 'refuse', ...explainUnseenVoters(pod) };
  const dataWait = waitForData(pod, checks, selection);
  if (dataWait !== null) return dataWait;
  if (pod.serving === null) return evict(state, pod, `the state of ${pod.name} is unknown`, checks);
  const unverified = state.hasServerStatus ? null : 'the members are connected';
  return evict(state, pod, precondition ?? unverified, checks);
}

function isAboutData({ risk }: StopCheck): boolean {
  return risk !== null && DATA_RISKS.includes(risk);
}

/** A pod's data server can work although its voter does not, so a repair waits for these checks too. */
function waitForData(
  { name }: RolloutPod,
  checks: readonly StopCheck[],
  { acceptedRisks }: RolloutPodSelection,
): RolloutStep | null {
  const check = checks.find(
    (one) =>
      isAboutData(one) && blocksStop(one) && !acceptedRisks.some((risk) => risk === one.risk),
  );
  return check === undefined
    ? null
    : wait(
        `${name} cannot stop safely: ${check.reason} (to continue anyway, add --accept-risk=${check.risk})`,
      );
}

function reliesOnConnections({ name, kind }: StopCheck): boolean {
  return name === 'confirmed-votes' && kind !== 'passed';
}

function explainBlockingChecks({ pods }: RolloutState, blocking: readonly StopCheck[]): string {
  const unread = listPodsWithUnreadStatus(pods);
  const isAboutStatus = ({ risk }: StopCheck): boolean => risk === 'status-unreadable';
  if (unread.length === 0)
    return `${joinReasons(blocking)}${blocking.some(isAboutStatus) ? `; ${ACCEPT_UNREAD_STATUS}` : ''}`;
  const others = blocking.filter((check) => !isAboutStatus(check));
  return [joinReasons(others) || [], explainUnreadStatus(unread)].flat().join('; ');
}

/**
 * Describes the other members that are not confirmed or cannot reach each other. A spare vote would
 * allow the stop, but it is then gone if one of the confirmed members has a fault that nobody sees.
 */
function describeFaultsOfOthers(
  { facts, pods }: RolloutState,
  selection: RolloutPodSelection,
  pod: RolloutPod,
): string[] {
  const awaited = facts.members.filter((member) => !isLeftOut(member, selection));
  const unconfirmed = awaited.filter(({ name, vote }) => name !== pod.name && vote !== 'confirmed');
  const unread = pods.filter(
    (other) => other !== pod && !isLeftOut(other, selection) && other.confirmation === 'unanswered',
  );
  return [
    ...describeUnconfirmedMembers(facts, unconfirmed),
    ...describePartitions(facts, awaited),
    ...(unread.length > 0 ? [explainUnreadStatus(unread)] : []),
  ];
}
