import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInject } from './fixtures.ts';
import { formatSet, injectSidecar } from './small-set.ts';

const VARIABLE = 'QUORUM_PROBE_POD_MANAGEMENT_POLICY';
const ORDERED = formatSet();
const PARALLEL = ORDERED.replace(
  'replicas: 3',
  '$&\n  podManagementPolicy: Parallel\n  updateStrategy: {type: OnDelete}\n  minReadySeconds: 20',
);
const SERVICE =
  'apiVersion: v1\nkind: Service\nmetadata: {name: zk}\nspec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: zk}}\n';
const GATE = ['--gate', '--image=probe:0.8.0'];

test('inject tells a gated sidecar that its StatefulSet is Parallel, in the last variable', () => {
  assert.deepEqual(Object.entries(injectSidecar(PARALLEL, ...GATE).env).at(-1), [
    VARIABLE,
    'Parallel',
  ]);
  assert.match(
    runInject(`${PARALLEL}---\n${SERVICE}`, ...GATE, '--policy').text,
    /POD_MANAGEMENT_POLICY",\s+value: "Parallel"/,
  );
});

test('an OrderedReady set and a sidecar that only monitors get no variable', () => {
  assert.equal(injectSidecar(ORDERED, ...GATE).env[VARIABLE], undefined);
  assert.equal(injectSidecar(PARALLEL, '--image=probe:0.8.0').env[VARIABLE], undefined);
});

test('inject removes the variable after a move to OrderedReady', () => {
  const moved = runInject(PARALLEL, ...GATE).text.replace(
    'Policy: Parallel',
    'Policy: OrderedReady',
  );
  assert.equal(injectSidecar(moved, ...GATE).env[VARIABLE], undefined);
});

test('a sidecar that was prepared for the move to OrderedReady does not change with it', () => {
  const args = [...GATE, '--set=settle=3s', '--set=pod-management-policy=OrderedReady'];
  assert.deepEqual(
    injectSidecar(PARALLEL, ...args).sidecar,
    injectSidecar(ORDERED, ...args).sidecar,
  );
});
