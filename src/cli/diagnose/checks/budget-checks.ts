import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import {
  computeEvictionAllowance,
  countToleratedFailures,
  findBudgetsOfPod,
  formatBudgetLimit,
} from '../../kubectl/disruption-budget.ts';
import type { DisruptionBudgetObject } from '../../kubectl/objects.ts';
import type { ClusterResources } from '../collect/cluster-resources.ts';
import type { KubernetesResourceProblem } from '../collect/collection.ts';
import { listCauseSteps } from '../problems/cause-remedies.ts';
import { createResourceFinding } from './resource-finding.ts';

export function checkDisruptionBudget({
  set,
  pods,
  names,
  voters,
  budgets,
}: ClusterResources): KubernetesResourceProblem | null {
  if (budgets === null || pods.length === 0) return null;
  const overlapping = pods
    .map((pod) => findBudgetsOfPod(budgets, pod))
    .find(({ length }) => length > 1);
  if (overlapping !== undefined) return describeOverlap(overlapping);
  const [budget] = findBudgetsOfPod(budgets, pods[0]);
  if (budget === undefined) {
    return createResourceFinding({
      code: 'no-disruption-budget',
      headline: `no PodDisruptionBudget selects the pods of ${set === null ? 'this ensemble' : `statefulset/${set.metadata.name}`}`,
      evidence: [],
      cause: 'Draining a node may evict several members at once.',
      steps: listCauseSteps('no-disruption-budget'),
    });
  }
  const { metadata } = budget;
  const toleratedFailures = voters === null ? Infinity : countToleratedFailures(voters);
  const { min, max, podCount } = computeEvictionAllowance(budget, { pods, names });
  const evidence = [
    describeBudget(budget),
    ...(podCount === null ? [] : [`pods that the budget counts: ${podCount}`]),
  ];
  // An ensemble that tolerates no failure is right to block every eviction.
  if (max <= 0 && toleratedFailures > 0) {
    return createResourceFinding({
      code: 'disruption-budget-blocks-evictions',
      headline: `the PodDisruptionBudget ${metadata.name} allows no eviction, even if all members are ready`,
      evidence,
      cause: 'Node drains and quorum-probe rollout wait for this budget until they time out.',
      steps: listCauseSteps('disruption-budget-blocks-evictions'),
    });
  }
  if (min <= toleratedFailures) return null;
  return createResourceFinding({
    code: 'disruption-budget-too-wide',
    headline: `the PodDisruptionBudget ${metadata.name} allows ${min < max ? 'at least ' : ''}${min} members to be evicted, but the quorum tolerates the loss of only ${toleratedFailures}`,
    evidence,
    cause: 'Draining a node can cause a quorum loss.',
    steps: listCauseSteps('disruption-budget-too-wide'),
  });
}

function describeOverlap(budgets: readonly DisruptionBudgetObject[]): KubernetesResourceProblem {
  return createResourceFinding({
    code: 'disruption-budgets-overlap',
    headline: `the PodDisruptionBudgets ${joinWithAnd(budgets.map(({ metadata }) => metadata.name))} select the same pod`,
    evidence: budgets.map(describeBudget),
    cause:
      'The API server refuses to evict a pod that has several budgets, so node drains and quorum-probe rollout fail.',
    steps: listCauseSteps('disruption-budgets-overlap'),
  });
}

function describeBudget(budget: DisruptionBudgetObject): string {
  return `poddisruptionbudget/${budget.metadata.name}: ${formatBudgetLimit(budget)}`;
}
