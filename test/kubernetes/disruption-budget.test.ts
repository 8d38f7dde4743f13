import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  countEvictablePods,
  findBudgetsOfPod,
  formatBudgetLimit,
  resolvePodCount,
} from '../../src/kubernetes/disruption-budget.ts';
import {
  type DisruptionBudgetObject,
  parseDisruptionBudgets,
  parsePods,
} from '../../src/kubernetes/objects.ts';
import { pod } from '../inspection/fake-cluster.ts';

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
