/** Refuses the gate where it would deadlock the ensemble, allow several stops, or hide a working server. */
import { UsageError } from '../../common/input/usage-error.ts';
import { resolvePodCount } from '../kubectl/disruption-budget.ts';
import { usesOnDeleteStrategy } from '../kubectl/stateful-set.ts';
import { explainServiceWithoutMajority, findTiebreakerSetting } from '../shared/from-settings.ts';
import {
  countMembers,
  countVoters,
  describeLooseBudgets,
  listProtectingBudgets,
} from './availability.ts';
import { listServerSettings } from './declared-config.ts';
import type { Manifests } from './grouped-manifests.ts';
import { formatObjectName, type StatefulSet } from './manifest.ts';
import type { SidecarPlan } from './sidecar-plan.ts';
import { findScriptWaitingForPeers } from './start-scripts.ts';

/** Throws a UsageError that names every obstacle. `set` has the update strategy that the gated pods will have. */
export function assertGateIsSafe(set: StatefulSet, plan: SidecarPlan, manifests: Manifests): void {
  if (!plan.gate) return;
  const obstacles = [
    explainHiddenServer(set, plan, manifests),
    explainDeadlock(set, plan, manifests),
    explainParallelStops(set),
    ...describeLooseBudgets(set, plan, manifests),
    ...explainUnreadyEvictions(set, plan, manifests),
  ].filter((obstacle) => obstacle !== null);
  if (obstacles.length > 0)
    throw new UsageError(`${formatObjectName(set)}: --gate: ${obstacles.join('. Also, ')}`);
}

/** The sidecar cannot confirm a server that works without a majority, so the gate would make it unready. */
function explainHiddenServer(
  set: StatefulSet,
  plan: SidecarPlan,
  manifests: Manifests,
): string | null {
  if (countMembers(set, plan) <= 1) return null;
  const settings = listServerSettings(set, plan.profile, manifests);
  const reason = explainServiceWithoutMajority(plan.profile, settings);
  if (reason !== null)
    return `${reason}, but the gate would remove such a server from its Services; omit --gate`;
  const tiebreaker = findTiebreakerSetting(plan.profile, settings);
  // With any other number of voters, the server ignores the tiebreaker.
  if (tiebreaker === null || countVoters(set, plan) !== 2) return null;
  return `${tiebreaker} lets one of two voters keep serving after the other has failed, but the sidecar cannot confirm that quorum and would remove the last working server from its Services; omit --gate, or run three voters`;
}

/** The patterns that find the wait are no shell parser, so the user can overrule them. */
function explainDeadlock(set: StatefulSet, plan: SidecarPlan, manifests: Manifests): string | null {
  if (plan.acceptedRisks?.includes('waits-for-peers')) return null;
  const script = findScriptWaitingForPeers(set, manifests);
  if (script === undefined) return null;
  return `${script.title} appears to wait for the other pods before the server starts. A gated pod is unready until its server listens, and an OrderedReady StatefulSet creates the next pod only after that. The StatefulSet would therefore deadlock at its first start, and whenever several pods must be recreated. Remove the wait, omit --gate, or create the StatefulSet with podManagementPolicy: Parallel. If the script does not wait for them, add --accept-risk waits-for-peers`;
}

function explainParallelStops(set: StatefulSet): string | null {
  const limit = set.spec.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1;
  const replicas = set.spec.replicas ?? 1;
  const stops = Math.min(resolvePodCount(limit, replicas, Math.floor), replicas);
  if (usesOnDeleteStrategy(set) || !(stops > 1)) return null;
  return `rollingUpdate.maxUnavailable: ${limit} lets a rolling update stop ${stops} members at once, even with the gate. Set it to 1, or use updateStrategy: OnDelete`;
}

function explainUnreadyEvictions(
  set: StatefulSet,
  plan: SidecarPlan,
  manifests: Manifests,
): string[] {
  return (listProtectingBudgets(set, plan, manifests) ?? [])
    .filter(({ spec }) => spec['unhealthyPodEvictionPolicy'] === 'AlwaysAllow')
    .map(
      ({ metadata }) =>
        `PodDisruptionBudget ${metadata.name} has unhealthyPodEvictionPolicy: AlwaysAllow. An election makes all gated pods unready, so a drain could then evict several members at once. Remove that field from the budget, or omit --gate`,
    );
}
