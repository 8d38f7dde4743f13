/** Checks whether a restart or a node drain can cost an ensemble its quorum. */
import { getBuiltInProfile } from '../../agent/config/profile-names.ts';
import { needsMajority } from '../../common/model/profile.ts';
import { memoizeByObject } from '../../common/util/pure/collections.ts';
import {
  countEvictablePods,
  countToleratedFailures,
  findBudgetsOfPod,
  formatBudgetLimit,
} from '../kubectl/disruption-budget.ts';
import { type DisruptionBudgetObject, parsePods } from '../kubectl/objects.ts';
import { findNonVotingRoleSetting } from './declared-config.ts';
import type { Manifests } from './grouped-manifests.ts';
import { getInjectedPodLabels, isSameNamespace, type StatefulSet } from './manifest.ts';
import type { Advice } from './messages.ts';
import type { EnvOverrides } from './sidecar-plan.ts';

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

export function countVoters(set: StatefulSet, ensemble: Ensemble): number {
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

/** Lists the budgets that select the pods, or returns `null` if no budget could protect a quorum. */
export function listProtectingBudgets(
  set: StatefulSet,
  ensemble: Ensemble,
  manifests: Manifests,
): DisruptionBudgetObject[] | null {
  // If the ensemble tolerates no failure, only a budget that blocks every drain would protect it.
  if (!measureQuorum(set, ensemble, manifests)?.toleratedFailures) return null;
  return findBudgetsOfSet(manifests.budgets, set);
}

/** Warns if no PodDisruptionBudget in the input keeps a node drain from evicting a majority. */
export function warnAboutDisruptionBudgets(
  set: StatefulSet,
  ensemble: Ensemble,
  manifests: Manifests,
): readonly Advice[] {
  if (listProtectingBudgets(set, ensemble, manifests)?.length !== 0)
    return describeLooseBudgets(set, ensemble, manifests);
  return [
    'no PodDisruptionBudget in the input selects the pods, so a node drain may evict several members at once. If the cluster has no such budget either, create one with maxUnavailable: 1',
  ];
}

/** Describes each budget that allows more evictions than the quorum tolerates. */
export function describeLooseBudgets(
  set: StatefulSet,
  ensemble: Ensemble,
  manifests: Manifests,
): string[] {
  const voters = countVoters(set, ensemble);
  const toleratedFailures = countToleratedFailures(voters);
  return (listProtectingBudgets(set, ensemble, manifests) ?? []).flatMap((budget) => {
    // A budget counts all pods that it selects, including those of other StatefulSets.
    const otherSets = manifests.sets.filter(
      (other) =>
        other.metadata.name !== set.metadata.name && findBudgetsOfSet([budget], other).length > 0,
    );
    const podCount = [set, ...otherSets].reduce((sum, { spec }) => sum + (spec.replicas ?? 1), 0);
    const evictable = Math.min(countEvictablePods(budget, podCount), podCount);
    return evictable > toleratedFailures
      ? `PodDisruptionBudget ${budget.metadata.name} (${formatBudgetLimit(budget)}) allows ${evictable} pods to be evicted at once, but the quorum of ${voters} voters tolerates the loss of only ${toleratedFailures}. Set maxUnavailable: 1 in the budget, and remove any minAvailable`
      : [];
  });
}

const listTemplatePods = memoizeByObject((set: StatefulSet) => {
  const metadata = { name: set.metadata.name, labels: getInjectedPodLabels(set) };
  return parsePods([{ kind: 'Pod', metadata, spec: set.spec.template.spec, status: {} }]);
});

function findBudgetsOfSet(
  budgets: readonly DisruptionBudgetObject[],
  set: StatefulSet,
): DisruptionBudgetObject[] {
  const [pod] = listTemplatePods(set);
  return findBudgetsOfPod(budgets, pod).filter((budget) => isSameNamespace(budget, set));
}
