import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { runInject } from './fixtures.ts';

const SET = `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: zk, namespace: prod}
spec:
  replicas: 3
  ordinals: {start: 1}
  updateStrategy:
    rollingUpdate: # as the API server writes it
      partition: 0
    type: RollingUpdate
  template:
    spec:
      containers: [{name: zk, image: zookeeper}]
`;
const ON_DELETE = { type: 'OnDelete', rollingUpdate: null };

test('--on-delete replaces a partition and prints the commands to run', () => {
  const { text, report } = runInject(SET, '--on-delete');
  assert.deepEqual(parse(text).spec.updateStrategy, ON_DELETE);
  assert.match(report.join('\n'), /quorum-probe rollout statefulset\/zk -n prod$/m);
  assert.match(report.join('\n'), /kubectl patch statefulset\/zk -n prod .*"OnDelete"/);
  assert.equal(runInject(text, '--remove').text, SET);
});

test('injecting again without --on-delete restores RollingUpdate and prints the patch command', () => {
  const { text, report } = runInject(runInject(SET, '--on-delete').text);
  assert.equal(text, runInject(SET).text);
  assert.match(report.join('\n'), /kubectl patch .*"RollingUpdate"/);
});

test('--remove --on-delete removes the sidecar without starting a rolling update', () => {
  const { text } = runInject(runInject(SET, '--gate').text, '--remove', '--on-delete');
  const original = parse(SET);
  assert.deepEqual(parse(text), {
    ...original,
    spec: { ...original.spec, updateStrategy: ON_DELETE },
  });
});

test('--remove restores the strategy after a conversion to JSON, with or without null fields', () => {
  const injected = parse(runInject(SET, '--on-delete').text);
  for (const json of [
    JSON.stringify(injected, null, 2),
    JSON.stringify(injected, (_, value) => value ?? undefined),
  ]) {
    assert.deepEqual(JSON.parse(runInject(json, '--remove').text), parse(SET));
  }
});

test('under Helm, gating a Parallel set requires an explicit --on-delete', () => {
  const parallel = `${SET}  podManagementPolicy: Parallel\n`;
  assert.throws(() => runInject(parallel, '--gate', '--helm'), /--on-delete/);
  const { text } = runInject(parallel, '--gate', '--helm', '--on-delete');
  assert.deepEqual(parse(text).spec.updateStrategy, ON_DELETE);
});

test('warns about a partition or maxUnavailable that stays in the manifest', () => {
  for (const setting of ['partition: 2', 'maxUnavailable: 2']) {
    const { report } = runInject(SET.replace('partition: 0', setting));
    assert.ok(
      report.some((line) => line.includes(setting)),
      setting,
    );
  }
});

const WITHOUT_BLOCK = SET.replace(/ +rollingUpdate:.*\n.*\n/, '');

test('the gate and the patch back to RollingUpdate set partition 0', () => {
  const { text } = runInject(WITHOUT_BLOCK, '--gate');
  assert.deepEqual(parse(text).spec.updateStrategy, parse(SET).spec.updateStrategy);
  assert.equal(runInject(text, '--remove').text, WITHOUT_BLOCK);
  assert.match(runInject(runInject(SET, '--on-delete').text).report.join(), /"partition":0/);
});

test('an unknown strategy needs --on-delete', () => {
  const recreate = WITHOUT_BLOCK.replace('RollingUpdate', 'Recreate');
  const { text } = runInject(recreate, '--on-delete');
  assert.throws(() => runInject(recreate), /Recreate.*--on-delete/);
  assert.throws(() => runInject(text, '--remove'), /Recreate.*--on-delete/);
});

test("the patch names Flux's field manager only if Flux manages the StatefulSet", () => {
  const managed = SET.replace('prod}', 'prod, labels: {kustomize.toolkit.fluxcd.io/name: a}}');
  assert.match(runInject(managed, '--on-delete').report.join(), /first push .*--field-manager/);
  assert.doesNotMatch(runInject(SET, '--on-delete').report.join(), /--field-manager/);
  assert.match(runInject(SET, '--on-delete').report.join(), /for Flux, see/);
});

test('--remove recommends kubectl replace for a live object', () => {
  const { text } = runInject(SET.replace('prod}', 'prod, resourceVersion: "7"}'));
  assert.match(runInject(text, '--remove').report.join(), /kubectl replace/);
});
