import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  computeEvictionAllowance,
  countEvictablePods,
  findBudgetsOfPod,
  formatBudgetLimit,
  resolvePodCount,
} from '../../../src/cli/kubectl/disruption-budget.ts';
import {
  type DisruptionBudgetObject,
  parseDisruptionBudgets,
  parsePods,
} from '../../../src/cli/kubectl/objects.ts';
import { pod } from '../diagnose/fake-cluster.ts';

function createBudget(spec: object, name = 'budget'): DisruptionBudgetObject {
  const [budget] = parseDisruptionBudgets([
    { kind: 'PodDisruptionBudget', metadata: { name }, spec },
  ]);
  return budget ?? assert.fail('the budget is invalid');
}

for (const [field, value, podCount, evictable] of [
  ['maxUnavailable', 1, 3, 1],
  ['maxUnavailable', 0, 3, 0],
  ['maxUnavailable', '0%', 3, 0],
  ['maxUnavailable', '10%', 3, 1],
  ['maxUnavailable', '34%', 3, 2],
  ['minAvailable', 0, 3, 3],
  ['minAvailable', 2, 3, 1],
  ['minAvailable', 3, 3, 0],
  ['minAvailable', '51%', 5, 2],
  ['minAvailable', '67%', 3, 0],
] as const) {
  test(`${field}: ${value} allows the eviction of ${evictable} of ${podCount} pods`, () => {
    const budget = createBudget({ [field]: value });
    assert.equal(countEvictablePods(budget, podCount), evictable);
    assert.equal(formatBudgetLimit(budget), `${field}: ${value}`);
  });
}

test('a budget that requires more pods than exist allows no eviction', () => {
  assert.ok(countEvictablePods(createBudget({ minAvailable: 5 }), 3) <= 0);
});

const NAMES = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];

/** Computes the allowance for a set of three members, of which `existing` have a pod. */
function computeAllowance(limit: object, status?: object, existing = NAMES.length) {
  const spec = { ...limit, selector: { matchLabels: { app: 'zookeeper' } } };
  const [budget] = parseDisruptionBudgets([
    { kind: 'PodDisruptionBudget', metadata: { name: 'budget', generation: 2 }, spec, status },
  ]);
  assert.ok(budget);
  const pods = parsePods(NAMES.slice(0, existing).map((name) => pod(name, '192.0.2.1')));
  return computeEvictionAllowance(budget, { pods, names: NAMES });
}

for (const [title, limit, expectedPods, desiredHealthy, existing, evictable] of [
  ['two sets', { minAvailable: 5 }, 6, 5, 3, 1],
  ['two sets that must stay complete', { minAvailable: 6 }, 6, 6, 3, 0],
  ['two sets and a percentage', { minAvailable: '75%' }, 6, 5, 3, 1],
  ['two sets and a missing pod', { minAvailable: 5 }, 5, 5, 2, 1],
  ['a missing pod that the status includes', { maxUnavailable: 1 }, 6, 5, 2, 1],
  ['a new pod that the status lacks', { minAvailable: 2 }, 2, 2, 3, 1],
] as const) {
  test(`the status gives the allowance of a budget with ${title}`, () => {
    const status = { observedGeneration: 2, expectedPods, desiredHealthy };
    const { min, max } = computeAllowance(limit, status, existing);
    assert.deepEqual([min, max], [evictable, evictable]);
  });
}

for (const [title, status] of [
  ['is missing', undefined],
  ['describes an earlier spec', { observedGeneration: 1, expectedPods: 3, desiredHealthy: 3 }],
  ['counts no pods yet', { observedGeneration: 2, expectedPods: 0, desiredHealthy: 5 }],
  ['is malformed', { observedGeneration: 2, expectedPods: 'six' }],
] as const) {
  test(`if the status ${title}, a budget blocks only if it does so for any number of pods`, () => {
    for (const limit of [{ minAvailable: 5 }, { minAvailable: '75%' }])
      assert.ok(computeAllowance(limit, status).max > 0, JSON.stringify(limit));
    for (const limit of [{ maxUnavailable: 0 }, { maxUnavailable: '0%' }, { minAvailable: '100%' }])
      assert.equal(computeAllowance(limit, status).max, 0, JSON.stringify(limit));
    assert.equal(computeAllowance({ minAvailable: 1 }, status).min, 2);
  });
}

test('an empty selector selects every pod, and a missing selector selects none', () => {
  const budgets = Object.entries({
    matching: { matchLabels: { app: 'zookeeper' } },
    other: { matchLabels: { app: 'kafka' } },
    expression: { matchExpressions: [{ key: 'app', operator: 'In', values: ['zookeeper'] }] },
    empty: {},
    missing: undefined,
  }).map(([name, selector]) => createBudget({ maxUnavailable: 1, selector }, name));
  const [member] = parsePods([pod('zookeeper-0', '192.0.2.1')]);
  assert.deepEqual(
    findBudgetsOfPod(budgets, member).map(({ metadata }) => metadata.name),
    ['matching', 'expression', 'empty'],
  );
});

test('the caller chooses how a percentage is rounded', () => {
  assert.equal(resolvePodCount('50%', 3, Math.ceil), 2);
  assert.equal(resolvePodCount('50%', 3, Math.floor), 1);
});
