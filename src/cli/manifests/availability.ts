/** Checks whether a restart, a node drain or the gate can cost an ensemble its quorum. */
import { UsageError } from '../../config/usage-error.ts';
import { getBuiltInProfile } from '../../config/values.ts';
import { needsMajority } from '../../model/profile.ts';
import {
  countEvictablePods,
  countToleratedFailures,
  findBudgetsOfPod,
  formatBudgetLimit,
} from '../kubernetes/disruption-budget.ts';
import { type DisruptionBudgetObject, parsePods } from '../kubernetes/objects.ts';
import { findTiebreakerSetting } from '../profiles/from-settings.ts';
import { findNonVotingRoleSetting, listServerSettings } from './declared-config.ts';
import type { Manifests } from './grouped-manifests.ts';
import {
  formatObjectName,
  getInjectedPodLabels,
  isSameNamespace,
  type StatefulSet,
} from './manifest.ts';
import type { Advice } from './messages.ts';
import type { EnvOverrides } from './sidecar.ts';

/** The system that a StatefulSet runs, and the sidecar variables that name its members. */
export interface Ensemble {
  readonly profile: string;
  readonly overrides: EnvOverrides;
}

export function hasMajority(profile: string): boolean {
  return needsMajority(getBuiltInProfile(profile).quorum);
}

function countNames(list: string | undefined): number {
  return new Set(list?.match(/[^,\s]+/g)).size;
}

export function countMembers(set: StatefulSet, { overrides }: Ensemble): number {
  return countNames(overrides.QUORUM_PROBE_MEMBERS) || (set.spec.replicas ?? 1);
}

function countVoters(set: StatefulSet, ensemble: Ensemble): number {
  return countMembers(set, ensemble) - countNames(ensemble.overrides.QUORUM_PROBE_OBSERVERS);
}

/** Returns the size of the ensemble, or `null` if stopping this set's pods cannot cost a quorum. */
function measureQuorum(set: StatefulSet, ensemble: Ensemble, manifests: Manifests) {
  const { profile } = ensemble;
  const voters = countVoters(set, ensemble);
  if (voters < 1 || !hasMajority(profile)) return null;
  if (findNonVotingRoleSetting(set, profile, manifests) !== null) return null;
  return { voters, toleratedFailures: countToleratedFailures(voters) };
}

export function warnAboutTooFewVoters(
  set: StatefulSet,
  ensemble: Ensemble,
  manifests: Manifests,
): Advice {
  const quorum = measureQuorum(set, ensemble, manifests);
  return (
    quorum?.toleratedFailures === 0 &&
    `the ensemble has only ${quorum.voters === 1 ? 'one voter' : 'two voters'}, so it is unavailable while any voter restarts. \`quorum-probe rollout\` replaces a working voter of such an ensemble only if you add \`--accept-risk too-few-voters\`. To avoid the downtime, run at least three voters`
  );
}

/**
 * Refuses the gate if an external tiebreaker can let one of two voters serve alone. The sidecar cannot read
 * that decision, so it would make the server unready. With any other number of voters, the server ignores the tiebreaker.
 */
export function assertGateKeepsLastServer(
  set: StatefulSet,
  ensemble: Ensemble,
  manifests: Manifests,
): void {
  const { profile } = ensemble;
  const setting = findTiebreakerSetting(profile, listServerSettings(set, profile, manifests));
  if (setting === null || countVoters(set, ensemble) !== 2) return;
  throw new UsageError(
    `${formatObjectName(set)}: --gate: ${setting} lets one of two voters keep serving after the other has failed, but the sidecar cannot confirm that quorum and would remove the last working server from its Services; omit --gate, or run three voters`,
  );
}

/** Warns if no PodDisruptionBudget in the input keeps a node drain from evicting a majority. */
export function warnAboutDisruptionBudgets(
  set: StatefulSet,
  ensemble: Ensemble,
  manifests: Manifests,
): readonly Advice[] {
  const quorum = measureQuorum(set, ensemble, manifests);
  // If the ensemble tolerates no failure, only a budget that blocks every drain would protect it.
  if (quorum === null || quorum.toleratedFailures === 0) return [];
  const budgets = findBudgetsOfSet(manifests.budgets, set);
  if (budgets.length === 0) {
    return [
      'no PodDisruptionBudget in the input selects the pods, so a node drain may evict several members at once. If the cluster has no such budget either, create one with maxUnavailable: 1',
    ];
  }
  return budgets.map((budget) => {
    // A budget counts all pods that it selects, including those of other StatefulSets.
    const otherSets = manifests.sets.filter(
      (other) =>
        other.metadata.name !== set.metadata.name && findBudgetsOfSet([budget], other).length > 0,
    );
    const podCount = [set, ...otherSets].reduce((sum, { spec }) => sum + (spec.replicas ?? 1), 0);
    const evictable = Math.min(countEvictablePods(budget, podCount), podCount);
    return (
      evictable > quorum.toleratedFailures &&
      `PodDisruptionBudget ${budget.metadata.name} (${formatBudgetLimit(budget)}) allows ${evictable} pods to be evicted at once, but the quorum of ${quorum.voters} voters tolerates the loss of only ${quorum.toleratedFailures}. Set maxUnavailable: 1 in the budget, and remove any minAvailable`
    );
  });
}

function findBudgetsOfSet(
  budgets: readonly DisruptionBudgetObject[],
  set: StatefulSet,
): DisruptionBudgetObject[] {
  const metadata = { name: set.metadata.name, labels: getInjectedPodLabels(set) };
  const [pod] = parsePods([{ kind: 'Pod', metadata, spec: set.spec.template.spec, status: {} }]);
  return findBudgetsOfPod(budgets, pod).filter((budget) => isSameNamespace(budget, set));
}
