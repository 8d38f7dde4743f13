/** The warnings that `rollout` prints. None of them affects which pod is evicted, or when. */

import { type CheckOutcome, joinReasons } from '../../common/model/stop-checks.ts';
import { joinStepsWithCommands } from '../../common/problems/steps.ts';
import { formatDuration } from '../../common/util/pure/duration.ts';
import { joinWithAnd } from '../../common/util/pure/lists.ts';
import { isWarningOrCritical } from '../diagnose/analyze/ranking.ts';
import { joinSummary } from '../diagnose/analyze/summary.ts';
import { lacksJoinEvidence } from './revision-guard.ts';
import type { RolloutPod, RolloutState } from './state.ts';

const NO_BUDGET_WARNING =
  'Warning: no PodDisruptionBudget covers these pods, so a node drain can evict a second member during the rollout. Create one with maxUnavailable: 1.';
const UNKNOWN_DNS_NOTE =
  "Not checked: whether the cluster's DNS works, because no EndpointSlice of kube-dns can be read in kube-system.";
const UNKNOWN_OUTCOME_WARNING =
  'Warning: the pods have been replaced and have opened their ports, but nothing shows whether they have joined the cluster. Check that yourself.';

/** `stableMs` is how long the members must stay connected if their status is unknown. */
export function listPlanWarnings(
  state: RolloutState,
  pending: readonly RolloutPod[],
  stableMs: number,
): string[] {
  if (pending.length === 0) return [];
  const { withoutStatus, uncheckedData } = state.advice;
  const gaps = new Set(state.pods.flatMap(({ statusGap }) => statusGap ?? []));
  const cause = [...gaps].join('; ') || 'the profile has no status request';
  const noStatusWarning = `Warning: the status of the servers is not available (${cause}), so the rollout cannot detect members that are still syncing data. The members must stay connected for ${formatDuration(stableMs)} before each eviction. Set minReadySeconds if they need longer to sync.`;
  return [
    ...(state.hasServerStatus ? [] : [[noStatusWarning, withoutStatus ?? []].flat().join(' ')]),
    ...(uncheckedData === null ? [] : [`Warning: ${uncheckedData}`]),
    ...(state.untestedSystem === null
      ? []
      : [`Warning: rollout has not been tested with ${state.untestedSystem} while clients write.`]),
    ...(state.budgets?.length === 0 ? [NO_BUDGET_WARNING] : []),
    ...warnAboutRejoining(state),
    ...(state.facts.clientData === 'absent' ? [] : describeDataLosses(pending)),
  ];
}

/** People delete claims on purpose to move to new volumes, so the loss is no obstacle while another copy exists. */
function describeDataLosses(pending: readonly RolloutPod[]): string[] {
  return [...Map.groupBy(pending, ({ dataLoss }) => dataLoss)].flatMap(([loss, pods]) =>
    loss === null
      ? []
      : `Warning: ${joinWithAnd(pods.map(({ name }) => name))} may return without data, because ${loss}.`,
  );
}

/** Names what could keep a restarted member from rejoining, but has not caused a refusal. */
export function warnAboutRejoining(state: RolloutState): string[] {
  const { causes, rejoinRisks, unreadKinds, clusterDns, pods } = state;
  const warnings = [
    ...rejoinRisks.map(({ cause }) => cause),
    ...causes.filter(({ code }) => code === 'policies-not-checked'),
  ].map(
    ({ code, headline, steps }) =>
      `Warning: ${headline} (${code}). ${joinStepsWithCommands(steps)}`,
  );
  // A sidecar tests DNS itself before each stop.
  if (clusterDns === 'unknown' && pods.some(({ sidecar }) => sidecar === null))
    warnings.push(UNKNOWN_DNS_NOTE);
  return unreadKinds === undefined
    ? warnings
    : [
        ...warnings,
        `Not checked: whether a restarted member could rejoin, because ${joinWithAnd(unreadKinds)} cannot be listed.`,
      ];
}

/** An admission policy fails open, so only a new pod itself shows whether it has got the sidecar. */
export function describeSidecarsOfNewPods(first: RolloutState, { pods }: RolloutState): string[] {
  return pods
    .filter(
      ({ uid, lifecycle }) => lifecycle === 'present' && !first.pods.some((old) => old.uid === uid),
    )
    .map(({ name, sidecar }) => `The new ${name} has ${sidecar === null ? 'no' : 'the'} sidecar`);
}

/** The rollout keeps waiting, because an autoscaler may add a node. */
export function adviseOnPendingPods({ causes }: RolloutState): string[] {
  return causes
    .filter(({ code }) => code === 'pod-unschedulable')
    .map(({ members, cause, steps }) =>
      [
        `No node has accepted ${joinWithAnd(members)} yet. ${cause}`,
        ...steps.flatMap(({ text, commands = [] }) => [text, ...commands]),
      ].join('\n  '),
    );
}

export function warnAboutUncheckedStop(unchecked: readonly CheckOutcome[]): string | null {
  return unchecked.length === 0 ? null : `Not checked: ${joinReasons(unchecked)}.`;
}

/**
 * Describes the end of a rollout. The summary of a diagnosis ends with its main problems, which
 * would contradict "complete" in the same sentence, so they become separate warnings.
 */
export function describeCompletion(state: RolloutState): string[] {
  const { summaryParts, causes } = state;
  const headlines = causes
    .filter(isWarningOrCritical)
    .filter(
      ({ code, headline }) =>
        code === 'reported-broken' || summaryParts.headlines.includes(headline),
    )
    .map(({ headline }) => headline);
  const quorum = joinSummary({ ...summaryParts, headlines: [] });
  return [
    lacksJoinEvidence(state) ? UNKNOWN_OUTCOME_WARNING : `The rollout is complete: ${quorum}`,
    ...headlines.map(
      (headline) => `Warning: ${headline.replace(/\.$/, '')}. Run diagnose for the details.`,
    ),
  ];
}
