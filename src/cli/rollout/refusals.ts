/** Finds the situations in which waiting cannot help, so that `rollout` stops at once. */

import { formatRefusalRemedy } from '../../common/problems/refusal-remedies.ts';
import { isAccepted, type RolloutRisk } from '../../common/problems/rollout-risks.ts';
import { joinStepsWithCommands } from '../../common/problems/steps.ts';
import { joinWithAnd } from '../../common/util/pure/lists.ts';
import { quoteShellArgument } from '../../common/util/pure/shell.ts';
import type { DiagnosedProblem } from '../diagnose/analyze/schema.ts';
import { findCreationBlocker, lacksJoinEvidence } from './revision-guard.ts';
import { offerRisks } from './risks.ts';
import { isLeftOut, type RolloutPodSelection } from './selection.ts';
import type { RolloutPod, RolloutState } from './state.ts';

export interface Refusal {
  /** The code for `--accept-risk`. Null if the refusal cannot be overridden. */
  readonly risk: RolloutRisk | null;
  /** The cause and the way out, in whole sentences. */
  readonly text: string;
  /** The other risks that a person would have to accept too. */
  readonly furtherRisks?: readonly RolloutRisk[];
  /** Describes a fault that may be temporary. The rollout then refuses only if the fault lasts. */
  readonly condition?: string;
}

/** `pending` holds the pods that still need to be replaced, in eviction order. */
type RefusalCheck = (
  state: RolloutState,
  selection: RolloutPodSelection,
  pending: readonly RolloutPod[],
) => Refusal | null;

const CHECKS: readonly RefusalCheck[] = [
  checkStandalone,
  checkSplitBrain,
  checkDivergence,
  checkVoterRemoval,
  checkImagePull,
  checkUnknownPorts,
  checkPeerPorts,
  checkRejoinRisks,
  checkDns,
  checkSkippedPods,
  checkBudget,
  checkJoinEvidence,
];

/** Lists the refusals that the user has not overridden. */
export function listRefusals(...input: Parameters<RefusalCheck>): Refusal[] {
  const [, selection] = input;
  const refusals = CHECKS.flatMap((check) => check(...input) ?? []);
  return refusals.filter(({ risk }) => !isAccepted(selection, risk));
}

export function findRefusal(...input: Parameters<RefusalCheck>): Refusal | null {
  return listRefusals(...input)[0] ?? null;
}

export function formatRefusal(
  { risk, furtherRisks = [], text }: Refusal,
  lead = 'refusing to replace pods',
): string {
  return risk === null
    ? `${lead}: ${text}`
    : `${lead}: ${risk}: ${text} To continue anyway, ${offerRisks(risk, ...furtherRisks)}.`;
}

/** A new server can join before it has resolved its own name and opened its election port. */
const ELECTION_CONDITION = 'a member cannot take part in an election yet';

/** Explains a stop that the assessment refused, with the cause that `diagnose` found for it. */
export function explainUnsafeStop(
  state: RolloutState,
  pod: RolloutPod,
  { risk, reason }: { readonly risk: RolloutRisk; readonly reason: string },
): Refusal {
  return {
    risk,
    text: `${pod.name} cannot stop, because ${reason}. ${describeRisk(state, risk)}`,
    ...(risk === 'quorum-at-risk' && { condition: ELECTION_CONDITION }),
  };
}

export function explainElectionRisk(state: RolloutState, { name }: RolloutPod): Refusal {
  const risk = 'quorum-at-risk';
  return {
    risk,
    condition: ELECTION_CONDITION,
    text: `All pods are up to date, but ${name} cannot take part in an election. ${describeRisk(state, risk)}`,
  };
}

function describeRisk({ causes, pods }: RolloutState, risk: RolloutRisk): string {
  if (risk === 'too-few-voters') return formatRefusalRemedy('too-few-voters');
  const unable = pods.filter(({ canElect }) => canElect === false && risk === 'quorum-at-risk');
  // Skip `voter-lists-differ`: it is normal during a resize, and its remedy says to run `rollout`.
  const faults = causes.filter(
    ({ code, severity }) => severity !== 'info' && code !== 'voter-lists-differ',
  );
  const cause =
    causes.find(({ code }) => code === risk) ??
    faults.find(({ members }) => unable.some(({ name }) => members.includes(name)));
  if (cause !== undefined) return describeCause(cause);
  return risk === 'data-diverged'
    ? 'Two inspections have found different numbers of entries after the same transaction. Run quorum-probe explain data-diverged for the remedy.'
    : 'Run diagnose to find the cause.';
}

export function explainUnseenVoters(pod: RolloutPod): Refusal {
  return {
    risk: 'unseen-voters',
    text: `${pod.name} may stop only while all other members work, but some voters run outside this StatefulSet, and these pods do not show whether those members work. ${formatRefusalRemedy('unseen-voters')}`,
  };
}

export function listPodsWithUnreadStatus(pods: readonly RolloutPod[]): RolloutPod[] {
  return pods.filter(({ statusGap, running }) => statusGap !== null && running !== false);
}

/** Says whose status is missing, how to grant it, and which risk a person can accept instead. */
export function explainUnreadStatus(pods: readonly RolloutPod[]): string {
  return `${describeUnreadStatus(pods)}; ${ACCEPT_UNREAD_STATUS}`;
}

export function describeUnreadStatus(pods: readonly RolloutPod[]): string {
  const gaps = new Set(
    pods.map(({ statusGap }) => statusGap ?? 'the server gave no usable answer'),
  );
  return `the status of ${joinWithAnd(pods.map(({ name }) => name))} cannot be read (${[...gaps].join('; ')})`;
}

export const ACCEPT_UNREAD_STATUS = `to continue without it, ${offerRisks('status-unreadable')}`;

export function explainBlockedRepair({ name }: RolloutPod): Refusal {
  return {
    risk: 'budget-blocks-repair',
    text: `${name} has no vote, but its disruption budget allows no eviction while so many pods are unready. ${formatRefusalRemedy('budget-blocks-repair')}`,
  };
}

function describeCause({ summary, cause, steps }: DiagnosedProblem): string {
  return `${summary} ${cause} ${joinStepsWithCommands(steps)}`;
}

function checkStandalone(
  { pods, discardData }: RolloutState,
  selection: RolloutPodSelection,
  [next]: readonly RolloutPod[],
): Refusal | null {
  const pod = pods
    .filter((each) => each.lifecycle === 'present' && !isLeftOut(each, selection))
    .find(
      ({ standalone, name }) => standalone === 'confirmed' || (standalone && name === next?.name),
    );
  if (pod === undefined) return null;
  const { name, standalone } = pod;
  const finding =
    standalone === 'confirmed'
      ? `${name} runs standalone, so it accepts writes that the other members never see.`
      : `${name} may run standalone, because it listens for clients but not for the other members. Its log shows whether it does.`;
  return {
    risk: 'ran-standalone',
    text: `${finding} If it rejoined with that data, it would silently differ from them. ${formatRefusalRemedy('ran-standalone', { POD: quoteShellArgument(name), NOTE: 'quorum-probe explain ran-standalone shows how', DISCARD_DATA: discardData })}`,
  };
}

function checkSplitBrain({ splitBrain }: RolloutState): Refusal | null {
  if (splitBrain === null) return null;
  const risk = splitBrain.code === 'split-brain' ? 'split-brain' : 'split-brain-risk';
  return { risk, text: describeCause(splitBrain) };
}

/** A restart can make the diverged member the leader, which then copies its data to the others. */
function checkDivergence(
  state: RolloutState,
  _: RolloutPodSelection,
  pending: readonly RolloutPod[],
): Refusal | null {
  const { data } = state.facts;
  if (data.kind !== 'diverged') return null;
  const isRepair = pending.length > 0 && pending.every(({ name }) => data.minority.includes(name));
  return isRepair ? null : { risk: 'data-diverged', text: describeRisk(state, 'data-diverged') };
}

/**
 * Refuses a rollout that removes a voting member if a replaced pod would be unable to rejoin. That
 * happens if the removed member is the leader, or if it would be restarted with a voter list that
 * excludes it.
 */
function checkVoterRemoval(
  { pods }: RolloutState,
  { departing, only }: RolloutPodSelection,
  pending: readonly RolloutPod[],
): Refusal | null {
  const leader = pods.find(({ name, isLeader }) => name === departing && isLeader);
  if (pending.length > 0 && leader !== undefined) {
    const text = `the departing member ${leader.name} is the leader, and members with the new voter list cannot follow it. Apply the previous manifest, run rollout with --restart --only ${quoteShellArgument(leader.name)}, and then apply the new manifest again`;
    return { risk: null, text };
  }
  // An edited ConfigMap makes no pod outdated, so only the newest pod shows the new voter list.
  const newVoters = pods
    .toSorted((a, b) => b.createdMs - a.createdMs)
    .find(({ isOutdated, voters }) => !isOutdated && voters !== null)?.voters;
  const removed = pending.find(
    ({ name, voters }) => voters?.includes(name) === true && newVoters?.includes(name) === false,
  );
  if (removed === undefined || only !== null) return null;
  const text = `${removed.name} is not a voter in the new configuration. Add --departing ${quoteShellArgument(removed.name)} to keep it running until the other members have the new voter list`;
  return { risk: null, text };
}

function checkImagePull(
  { pods }: RolloutState,
  selection: RolloutPodSelection,
  pending: readonly RolloutPod[],
): Refusal | null {
  const pod = pods.find(
    (each) =>
      each.imageError !== null &&
      !each.isOutdated &&
      !pending.includes(each) &&
      !isLeftOut(each, selection),
  );
  if (pod === undefined) return null;
  return {
    risk: 'image-pull-failed',
    text: `${pod.name} cannot pull an image of the new revision (${pod.imageError}). Correct the image or its pull secret in the template, or in the admission policy that adds the container, and run rollout again.`,
  };
}

function checkUnknownPorts(
  { pods }: RolloutState,
  _: RolloutPodSelection,
  pending: readonly RolloutPod[],
): Refusal | null {
  const names = pods.filter((pod) => pod.usesUnknownPorts).map(({ name }) => name);
  if (pending.length === 0 || names.length === 0 || pods.some(({ serving }) => serving))
    return null;
  const finding =
    names.length === 1
      ? `The server in ${joinWithAnd(names)} does not listen on the expected ports, but may work on other ports.`
      : `The servers in ${joinWithAnd(names)} do not listen on the expected ports, but may work on other ports.`;
  return {
    risk: 'unknown-ports',
    text: `${finding} ${formatRefusalRemedy('unknown-ports')}`,
    // A server that is starting can connect to its peers before it opens its client port.
    condition: `the expected ports of ${joinWithAnd(names)} are not open yet`,
  };
}

function checkPeerPorts(
  { rejoinRisks }: RolloutState,
  _: RolloutPodSelection,
  [next]: readonly RolloutPod[],
): Refusal | null {
  const found = rejoinRisks.find(
    ({ risk, isCertain }) => isCertain && risk === 'peer-ports-changed',
  );
  return found === undefined || !next?.hasOtherPeerPorts || next.vote === 'none'
    ? null
    : { risk: found.risk, text: describeCause(found.cause) };
}

/** The evidence against these risks can come from the member that is being replaced. No working member stops meanwhile. */
const NEED_ALL_MEMBERS: readonly RolloutRisk[] = ['policy-blocks-tunnel', 'rejoin-at-risk'];

/** A member without a vote may still be replaced, because its new labels or identity may be the repair. */
function checkRejoinRisks(
  { rejoinRisks, pods, record, revision }: RolloutState,
  selection: RolloutPodSelection,
  [next]: readonly RolloutPod[],
): Refusal | null {
  if (next === undefined) return null;
  const isOut = next.vote === 'none' && !next.serving;
  const awaitsReplacement =
    record?.revision === revision && pods.some((pod) => !pod.serving && !isLeftOut(pod, selection));
  const found = rejoinRisks
    .filter(
      ({ risk, isCertain }) =>
        isCertain && risk !== 'peer-ports-changed' && !isAccepted(selection, risk),
    )
    .filter(({ risk }) => !(awaitsReplacement && NEED_ALL_MEMBERS.includes(risk)))
    .find(({ mayBeRepaired }) => !(isOut && mayBeRepaired));
  if (found === undefined) return null;
  // A Service's endpoints and a network plugin's rules can lag behind a new pod.
  return { risk: found.risk, text: describeCause(found.cause), condition: found.cause.headline };
}

/**
 * A cache can answer from expired entries for as long as the cluster's DNS is down, so a lookup proves
 * nothing. The peers would then never learn the address of a replaced pod.
 */
function checkDns(
  { clusterDns }: RolloutState,
  _: RolloutPodSelection,
  [next]: readonly RolloutPod[],
): Refusal | null {
  if (clusterDns !== 'failed' || next === undefined || (next.vote === 'none' && !next.serving))
    return null;
  const condition = "the cluster's DNS Service has no ready pod";
  return {
    risk: 'rejoin-at-risk',
    condition,
    text: `The members could not find a replaced pod, because ${condition}. A DNS cache may still answer, but only with the old addresses. Restore the pods that \`kubectl get pods -n kube-system -l k8s-app=kube-dns\` lists. Accept the risk only if another resolver serves the cluster's names.`,
  };
}

function checkSkippedPods(
  state: RolloutState,
  { skip }: RolloutPodSelection,
  [next]: readonly RolloutPod[],
): Refusal | null {
  const blocker = next && findCreationBlocker(state, next);
  if (blocker === undefined || !skip.includes(blocker.name)) return null;
  return {
    risk: null,
    text: `the controller would not recreate ${next?.name}, because the StatefulSet is OrderedReady and the skipped pod ${blocker.name} is not ready. Repair ${blocker.name} first, or use --only for the pods with lower ordinals`,
  };
}

function checkBudget(
  { pods, budgets }: RolloutState,
  { skip, failover }: RolloutPodSelection,
  [next]: readonly RolloutPod[],
): Refusal | null {
  if (!next?.isReady) return null;
  // A budget can select the primary by a label that follows its role.
  const losesRole = failover && next.status?.replication?.role === 'primary';
  const [budget, second] = (budgets ?? []).filter(
    (one) => one.pods.includes(next.name) && (!losesRole || one.pods.length === pods.length),
  );
  if (budget === undefined) return null;
  const risk = 'budget-blocks-eviction';
  if (second !== undefined) {
    return {
      risk,
      text: `The disruption budgets ${budget.name} and ${second.name} both select these pods, and Kubernetes evicts no pod that has two. Delete one of them.`,
    };
  }
  const skipped = pods.filter(
    ({ name, isReady, lifecycle }) =>
      skip.includes(name) && !isReady && (lifecycle === 'missing' || budget.pods.includes(name)),
  ).length;
  if (budget.evictable > skipped) return null;
  const condition =
    skipped === 0 ? 'even if all pods are ready' : 'while the skipped pods are unready';
  return {
    risk,
    text: `The disruption budget ${budget.name} (${budget.limit}) allows no eviction ${condition}. ${formatRefusalRemedy('budget-blocks-eviction', { EVICTIONS: String(skipped + 1) })}`,
  };
}

function checkJoinEvidence(state: RolloutState, selection: RolloutPodSelection): Refusal | null {
  if (!lacksJoinEvidence(state)) return null;
  const serving = state.pods.filter((pod) => pod.serving && !isLeftOut(pod, selection));
  const unread = serving.filter(({ confirmation }) => confirmation === 'not-asked');
  if (unread.length === 0) return null;
  const finding = describeUnreadStatus(unread);
  return {
    risk: 'status-unreadable',
    text: `A revision that cannot join would go unnoticed, because these servers have no permanent connections, and ${finding}. Make the status readable. Otherwise, accept the risk for one pod with --only, and check that it has joined before you replace the others.`,
    // If other servers answer, this one may still be starting.
    ...(unread.length < serving.length && { condition: finding }),
  };
}
