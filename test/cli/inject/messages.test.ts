import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { formatMessages } from '../../../src/cli/inject/format-messages.ts';
import { runInject } from './fixtures.ts';
import { formatSet } from './small-set.ts';

function readCase(name: string): string {
  return readFileSync(
    join(import.meta.dirname, `../../fixtures/inject-reports/${name}.yaml`),
    'utf8',
  );
}

function getWarnings(text: string, ...args: string[]): string {
  const { messages } = runInject(text, ...args);
  return messages.flatMap((one) => (one.level === 'warning' ? [one.text] : [])).join('\n');
}

const SINGLE = readCase('rollout-cannot-replace-small-set');
const THREE = SINGLE.replace('replicas: 1', 'replicas: 3');
const WIDE = readCase('gate-with-too-wide-budget');
const OTHER = THREE.replaceAll('coord', 'web')
  .replace('zookeeper:3.9', 'nginx')
  .replace(/ +ports: .*\n/, '');
const UNINSTALL = ['--remove', '--on-delete'];

test('warns about one or two voters when installing and uninstalling', () => {
  const risk = /--accept-risk too-few-voters/;
  for (const text of [SINGLE, SINGLE.replace('replicas: 1', 'replicas: 2')]) {
    assert.match(getWarnings(text, '--on-delete'), risk);
    assert.match(getWarnings(text, ...UNINSTALL), risk);
    assert.match(getWarnings(runInject(text).text, ...UNINSTALL), risk);
  }
  assert.match(getWarnings(THREE, '--observers=coord-2'), /only two voters/);
  assert.doesNotMatch(getWarnings(THREE), risk);
  assert.doesNotMatch(getWarnings(SINGLE, '--members=coord-0,b,c'), risk);
  assert.doesNotMatch(getWarnings(SINGLE, '--profile=cassandra'), risk);
});

test('warns that an operator owns the set, and suggests --policy only if it is supported', () => {
  const owned = readCase('set-owned-by-operator');
  assert.match(getWarnings(owned, '--on-delete'), /RabbitmqCluster bus owns .*--policy/);
  const unsupported = getWarnings(owned.replace('rabbitmq.com/', 'example.com/'));
  assert.match(unsupported, /RabbitmqCluster bus owns /);
  assert.doesNotMatch(unsupported, /--policy/);
});

test('warns about a PodDisruptionBudget that is missing or too wide', () => {
  for (const limit of ['minAvailable: 1', 'maxUnavailable: 2', 'maxUnavailable: 34%']) {
    const text = WIDE.replace('minAvailable: 1', limit);
    assert.match(getWarnings(text), /PodDisruptionBudget coord .* allows 2 pods/);
    assert.throws(() => runInject(text, '--gate'), /PodDisruptionBudget coord .* allows 2 pods/);
  }
  for (const limit of ['minAvailable: 2', 'maxUnavailable: 1', 'minAvailable: 51%']) {
    assert.doesNotMatch(getWarnings(WIDE.replace('minAvailable: 1', limit)), /Budget/);
  }
  for (const text of [THREE, WIDE.replace(/app: coord}\n$/, 'app: other}\n')]) {
    assert.match(getWarnings(text), /no PodDisruptionBudget in the input/);
  }
});

test('--policy does not count ECK nodes with node.master: false', () => {
  for (const setting of ['node.master: false', 'node.master: "false"', 'node: {master: false}']) {
    const input = readCase('eck-node-master-false').replace('node.master: false', setting);
    const { text } = runInject(input, '--policy');
    assert.match(text, /finder-es-head-2/);
    assert.doesNotMatch(text, /finder-es-bulk/);
  }
});

test('--remove --on-delete sets OnDelete in a manifest that was never injected', () => {
  for (const input of [THREE, OTHER]) {
    const { text, report } = runInject(input, ...UNINSTALL);
    const { updateStrategy } = parse(text.split('---')[1] ?? '').spec;
    assert.deepEqual(updateStrategy, { type: 'OnDelete', rollingUpdate: null });
    assert.equal(text, runInject(runInject(input, '--profile=zookeeper').text, ...UNINSTALL).text);
    assert.match(report.join('\n'), /no quorum-probe sidecar, so inject only set updateStrategy/);
    assert.equal(runInject(text, ...UNINSTALL).text, text);
  }
});

test('--remove --on-delete leaves unrelated StatefulSets alone, and fails if it cannot choose', () => {
  const both = `${THREE}---\n${OTHER}`;
  assert.ok(runInject(both, ...UNINSTALL).text.endsWith(OTHER));
  assert.match(getWarnings(both, ...UNINSTALL), /--statefulset=web/);
  assert.ok(runInject(both, ...UNINSTALL, '--statefulset=web').text.startsWith(THREE));
  assert.doesNotMatch(getWarnings(both, ...UNINSTALL, '--statefulset=coord'), /StatefulSet web/);
  const second = THREE.replaceAll('coord', 'second');
  assert.ok(
    runInject(`${runInject(THREE).text}---\n${second}`, ...UNINSTALL).text.endsWith(second),
  );
  const unknown = `${OTHER}---\n${OTHER.replaceAll('web', 'shop')}`;
  assert.throws(() => runInject(unknown, ...UNINSTALL), /--statefulset=NAME/);
});

test('--remove leaves a manifest that was never injected unchanged', () => {
  assert.equal(runInject(THREE, '--remove').text, THREE);
});

test('warns about input that is not a manifest, but not about a chart without a StatefulSet', () => {
  assert.match(getWarnings('tickTime=2000\nclientPort=2181\n'), /no Kubernetes object/);
  assert.equal(getWarnings('apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n'), '');
  assert.equal(getWarnings('', '--helm'), '');
});

test('refuses CR line endings, also if a comment hides the whole manifest from the parser', () => {
  for (const start of ['', '# ZooKeeper\n', '---\n# ZooKeeper\n\n'])
    assert.throws(() => runInject(`${start}${THREE}`.replaceAll('\n', '\r')), /carriage return/);
});

test('warns about a misspelled kind, but not about the other kinds of its API group', () => {
  const withKind = (kind: string) => getWarnings(`apiVersion: apps/v1\nkind: ${kind}\n`);
  for (const kind of ['Statefulset', 'STATEFULSET', 'StatefullSet', 'Stateful Set'])
    assert.match(withKind(kind), /did you mean StatefulSet/);
  for (const kind of ['Deployment', 'DaemonSet', 'ReplicaSet']) assert.equal(withKind(kind), '');
});

test('wraps text, marks warnings, keeps commands whole and prints the next command last', () => {
  const { messages } = runInject(`${SINGLE}---\n${OTHER}`, '--on-delete');
  for (let width = 50; width <= 100; width++) {
    const output = formatMessages(messages, width);
    const lines = output.trimEnd().split('\n');
    assert.equal(lines.at(-1), '    quorum-probe rollout statefulset/coord');
    assert.deepEqual(
      lines.filter((line) => line.length > width && !line.startsWith('    ')),
      [],
    );
    assert.match(output, /^ {4}kubectl patch .*"OnDelete".*'$/m);
    assert.match(output, /^quorum-probe: warning: StatefulSet coord:/m);
    assert.match(output, /`--accept-risk too-few-voters`/);
    assert.match(output, /`quorum-probe explain inject`/);
  }
});

test("the Bitnami values open the sidecar's port in the chart's NetworkPolicy", () => {
  for (const name of ['zookeeper-values.yaml', 'zookeeper-gate-values.yaml']) {
    const values = parse(
      readFileSync(join(import.meta.dirname, '../../../deploy/helm', name), 'utf8'),
    );
    assert.deepEqual(values.networkPolicy.extraIngress, [{ ports: [{ port: 4888 }] }]);
  }
});

test('says what the sidecar cannot see only if the Sentinels have no Redis in their pods', () => {
  const sentinel = {
    name: 'sentinel',
    image: 'redis:7',
    command: ['redis-sentinel'],
    ports: [{ containerPort: 26_379 }],
  };
  for (const [isBlind, ...containers] of [
    [true, sentinel],
    [true, sentinel, { name: 'metrics', image: 'oliver006/redis_exporter' }],
    [false, sentinel, { name: 'redis', image: 'redis:7' }],
    [false, { ...sentinel, ports: [{ containerPort: 26_379 }, { containerPort: 6379 }] }],
    [false, { name: 'zookeeper', image: 'zookeeper' }],
  ] as const) {
    const { report } = runInject(formatSet({}, { containers }));
    assert.equal(/primary in another pod/.test(report.join()), isBlind, JSON.stringify(containers));
  }
});
