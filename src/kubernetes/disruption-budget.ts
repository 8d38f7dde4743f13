import { matchesLabelSelector } from './label-selector.ts';
import type { DisruptionBudgetObject, PodObject } from './objects.ts';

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
