import { matchesLabelSelector } from './label-selector.ts';
import type { DisruptionBudgetObject, PodObject } from './objects.ts';
import { type EnsemblePods, listMembersWithoutPod } from './stateful-set.ts';

export function findBudgetsOfPod(
  budgets: readonly DisruptionBudgetObject[],
  pod: PodObject | undefined,
): DisruptionBudgetObject[] {
  return budgets.filter(
    ({ spec }) => spec.selector && matchesLabelSelector(spec.selector, pod?.metadata.labels ?? {}),
  );
}

/** Returns how many pods the budget allows to be evicted if all `podCount` pods are ready. */
export function countEvictablePods({ spec }: DisruptionBudgetObject, podCount: number): number {
  const { maxUnavailable = null, minAvailable } = spec;
  return maxUnavailable === null
    ? podCount - resolvePodCount(minAvailable ?? podCount, podCount, Math.ceil)
    : resolvePodCount(maxUnavailable, podCount, Math.ceil);
}

/** The bounds of how many pods a budget allows to be evicted if all pods that it selects are ready. */
interface EvictionAllowance {
  readonly min: number;
  readonly max: number;
  /** How many pods the budget counts. Null if the budget has no current status. */
  readonly podCount: number | null;
}

/** Kubernetes supports no larger cluster (https://kubernetes.io/docs/setup/best-practices/cluster-large/). */
const MAX_CLUSTER_PODS = 150_000;

/**
 * Computes the allowance of a budget in a live cluster. A budget can also select the pods of other
 * workloads, and only its status shows how many there are. Without a current status, the result
 * covers every possible number of such pods, because further pods never lower the allowance.
 */
export function computeEvictionAllowance(
  budget: DisruptionBudgetObject,
  ensemble: EnsemblePods,
): EvictionAllowance {
  const missing = listMembersWithoutPod(ensemble);
  const selected = ensemble.pods.filter((pod) => findBudgetsOfPod([budget], pod).length > 0);
  const knownPodCount = selected.length + missing.length;
  const status = readCurrentStatus(budget);
  if (status === null) {
    return {
      min: countEvictablePods(budget, knownPodCount),
      max: countEvictablePods(budget, MAX_CLUSTER_PODS),
      podCount: null,
    };
  }
  // For an integer minAvailable, the disruption controller counts the pods that exist. For every
  // other limit, it adds up the replicas of their controllers, which include the missing pods.
  const podCount =
    typeof budget.spec.minAvailable === 'number'
      ? Math.max(status.expectedPods + missing.length, knownPodCount)
      : status.expectedPods;
  const evictable = podCount - status.desiredHealthy;
  return { min: evictable, max: evictable, podCount };
}

/** Returns null if the disruption controller has not counted any pods for the latest spec. */
function readCurrentStatus({ metadata, status }: DisruptionBudgetObject) {
  const { observedGeneration, expectedPods, desiredHealthy } = status ?? {};
  const isCurrent = (observedGeneration ?? 0) >= (metadata.generation ?? 1);
  return isCurrent && expectedPods && typeof desiredHealthy === 'number'
    ? { expectedPods, desiredHealthy }
    : null;
}

/** Returns how many voters a budget may allow to be evicted without costing them their majority. */
export function countToleratedFailures(voters: number): number {
  return Math.floor((voters - 1) / 2);
}

export function formatBudgetLimit({ spec }: DisruptionBudgetObject): string {
  const { maxUnavailable = null, minAvailable } = spec;
  return maxUnavailable === null
    ? `minAvailable: ${minAvailable}`
    : `maxUnavailable: ${maxUnavailable}`;
}

/**
 * Converts a number of pods or a percentage such as `50%` to a number of pods. The disruption
 * controller rounds percentages up, and the StatefulSet controller rounds them down.
 */
export function resolvePodCount(
  value: number | string,
  total: number,
  round: (count: number) => number,
): number {
  return typeof value === 'number' ? value : round((Number.parseInt(value, 10) * total) / 100);
}
