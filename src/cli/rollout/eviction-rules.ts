/** Lists the rules by which `rollout` acts on the checks of a stop. They are stricter than those of the hold. */
import {
  blocksStop,
  isAboutData,
  joinReasons,
  type StopCheck,
} from '../../common/model/stop-checks.ts';
import { isAccepted } from '../../common/problems/rollout-risks.ts';
import { describePartitions, describeUnconfirmedMembers } from '../../hold/checks/vote-checks.ts';
import { describeLostRedundancy, planHandover } from './data-plan.ts';
import { findUncheckedData } from './missing-evidence.ts';
import {
  ACCEPT_UNREAD_STATUS,
  explainUnreadStatus,
  explainUnsafeStop,
  explainUnseenVoters,
  listPodsWithUnreadStatus,
} from './refusals.ts';
import { offerRisks } from './risks.ts';
import { isLeftOut, type RolloutPodSelection } from './selection.ts';
import type { RolloutPod, RolloutState } from './state.ts';
import { type RolloutStep, refuse, wait } from './step.ts';

/** A pod that the rollout would evict next, with the checks of its stop. */
export interface Candidate {
  readonly state: RolloutState;
  readonly selection: RolloutPodSelection;
  readonly pod: RolloutPod;
  readonly checks: readonly StopCheck[];
}

/** Returns the step to take instead of the eviction, or null if the rule allows the eviction. */
type EvictionRule = (candidate: Candidate) => RolloutStep | null;

/** A pod's data server can work although its voter does not, so a repair must pass these rules too. */
export const DATA_RULES: readonly EvictionRule[] = [
  waitForDataCopy,
  waitForHandover,
  refuseUncheckedData,
];

export const VOTER_RULES: readonly EvictionRule[] = [
  refuseLastingFault,
  waitForChecks,
  waitForOtherMembers,
  refuseUnseenVoters,
  waitForRedundancy,
  ...DATA_RULES,
];

/** Returns the step of the first rule that objects. */
export function applyRules(
  rules: readonly EvictionRule[],
  candidate: Candidate,
): RolloutStep | null {
  return rules.reduce<RolloutStep | null>((step, rule) => step ?? rule(candidate), null);
}

function refuseLastingFault(candidate: Candidate): RolloutStep | null {
  const fault = listBlockingChecks(candidate).find(
    ({ kind, risk }) => kind === 'failed' && risk !== null,
  );
  return fault?.risk
    ? refuse(explainUnsafeStop(candidate.state, candidate.pod, { ...fault, risk: fault.risk }))
    : null;
}

function waitForChecks(candidate: Candidate): RolloutStep | null {
  const { state, pod } = candidate;
  const blocking = listBlockingChecks(candidate);
  return blocking.length === 0
    ? null
    : wait(`${pod.name} cannot stop safely: ${explainBlockingChecks(state, blocking)}`);
}

function waitForOtherMembers({ state, selection, pod }: Candidate): RolloutStep | null {
  const faults = pod.serving === false ? [] : describeFaultsOfOthers(state, selection, pod);
  return faults.length === 0
    ? null
    : wait(`${pod.name} stops only while all other members work; ${faults.join('; ')}`);
}

function refuseUnseenVoters({ state, selection, pod, checks }: Candidate): RolloutStep | null {
  if (isAccepted(selection, 'unseen-voters')) return null;
  const { voterList, unnamedVotes } = state.facts;
  // The connections of outside voters count only where connections stand in for every status.
  const hasUnseenVoters = (voterList?.unnamed ?? 0) > (state.hasServerStatus ? 0 : unnamedVotes);
  const needsAllVoters = pod.serving !== false || checks.some(reliesOnConnections);
  return checks.some(isAboutOutsiders) || (hasUnseenVoters && needsAllVoters)
    ? refuse(explainUnseenVoters(pod))
    : null;
}

function waitForRedundancy({ state, selection, pod }: Candidate): RolloutStep | null {
  const loss = pod.serving === false ? null : describeLostRedundancy(state, selection);
  return loss === null ? null : wait(`${pod.name} cannot stop safely: ${loss}`);
}

function waitForDataCopy(candidate: Candidate): RolloutStep | null {
  const check = findBlockingDataCheck(candidate, 'data-copy');
  return check === undefined
    ? null
    : wait(
        `${candidate.pod.name} cannot stop safely: ${check.reason}; to continue anyway, ${offerRisks('data-copy-missing')}`,
      );
}

function waitForHandover(candidate: Candidate): RolloutStep | null {
  const { state, selection, pod } = candidate;
  const check = findBlockingDataCheck(candidate, 'handover');
  const handover = planHandover(state, selection, pod);
  if (check === undefined || (handover !== null && selection.failover)) return null;
  const explain = (fix: string): string =>
    `${pod.name} cannot stop safely: ${check.reason}${fix}; to continue anyway, ${offerRisks('primary-not-moved')}`;
  if (handover !== null)
    return {
      kind: 'wait',
      reason: explain(', so move that role first, as rollout --failover does'),
      handover,
    };
  const isPrimary = pod.status?.replication?.role === 'primary';
  return wait(explain(isPrimary ? ', and no pod of this StatefulSet can take over that role' : ''));
}

function refuseUncheckedData({ state, selection, pod }: Candidate): RolloutStep | null {
  const refusal = findUncheckedData(state, selection, pod);
  return refusal && refuse(refusal);
}

function findBlockingDataCheck(
  { checks, selection }: Candidate,
  name: StopCheck['name'],
): StopCheck | undefined {
  return checks.find(
    (check) =>
      check.name === name &&
      isAboutData(check) &&
      blocksStop(check) &&
      !isAccepted(selection, check.risk),
  );
}

/** Lists the checks that block the stop, except those that have a rule of their own. */
function listBlockingChecks({ state, selection, pod, checks }: Candidate): StopCheck[] {
  // Accepting `unseen-voters` excuses only the members outside this StatefulSet.
  const doOthersServe = state.pods.every(
    (other) => other === pod || other.serving || selection.skip.includes(other.name),
  );
  const isExcused = (check: StopCheck): boolean =>
    isAboutOutsiders(check) ? doOthersServe : isAccepted(selection, check.risk);
  return checks.filter((check) => blocksStop(check) && !isAboutData(check) && !isExcused(check));
}

function isAboutOutsiders({ risk }: StopCheck): boolean {
  return risk === 'unseen-voters';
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
