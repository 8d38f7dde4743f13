import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { readManifestCase, runInject, runInjectAsGiven } from './fixtures.ts';
import { formatSet } from './small-set.ts';

const DATA = { name: 'data', mountPath: '/data' };
const SCRATCH = { name: 'scratch', mountPath: '/tmp' };
const VOLUMES = [
  { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
  { name: 'scratch', emptyDir: {} },
];
const formatPersistentSet = (server: object = {}) =>
  formatSet({ volumeMounts: [DATA, SCRATCH], ...server }, { volumes: VOLUMES });
const withReplicas = (text: string, count: number) =>
  text.replace('replicas: 3', `replicas: ${count}`);

const SET = formatPersistentSet();
const EPHEMERAL = readManifestCase('data-on-an-emptydir');
const SPLIT = readManifestCase('several-sets-restart-together');
const REDIS = { image: 'bitnami/redis-cluster:7.0' };
const LOSS = /no persistent volume/;

for (const [name, text, args, reason] of [
  ['an addition', SET, [], /without checking the other members/],
  ['a Helm release', SET, ['--helm'], /without checking/],
  ['the gate', SET, ['--gate'], /unless the running pods already have the gate/],
  ['gated voters on an emptyDir', EPHEMERAL, ['--gate'], LOSS],
  ['one gated set of an ensemble', SPLIT, ['--gate', '--statefulset=vote-b'], /without checking/],
  ['the hold', SET, ['--hold'], /without checking/],
  ['a system without a majority', SET, ['--profile=cassandra'], /without checking/],
  ['a removal', runInject(SET, '--gate').text, ['--remove'], /without checking/],
  ['a removal by the original manifest', SET, ['--remove'], /without checking/],
  ['the end of OnDelete', runInject(SET, '--on-delete').text, [], /without checking/],
  ['the gated sets of one ensemble', SPLIT, ['--gate'], /at the same time/],
  ['one set of an ensemble', SPLIT, ['--statefulset=vote-b'], /without checking/],
  ['data on an emptyDir', EPHEMERAL, [], /no persistent volume, but only .* emptyDir/],
  ['the only copy of the data', withReplicas(formatSet(), 1), [], LOSS],
  ['gated shards without persistence', formatSet(REDIS), ['--gate'], LOSS],
] as const) {
  test(`inject refuses the rolling update of ${name} until the user has chosen`, () => {
    assert.throws(() => runInjectAsGiven(text, ...args), reason);
    assert.throws(() => runInjectAsGiven(text, ...args), /--on-delete.*rollout.*--rolling-update/);
    assert.match(runInjectAsGiven(text, ...args, '--on-delete').text, /OnDelete/);
    assert.doesNotMatch(runInjectAsGiven(text, ...args, '--rolling-update').text, /OnDelete/);
  });
}

for (const [name, text, ...args] of [
  ["the manifest's own OnDelete", `${SET}  updateStrategy: {type: OnDelete}\n`],
  ['a partition that holds all pods', `${SET}  updateStrategy: {rollingUpdate: {partition: 3}}\n`],
  ['a single server that keeps its data', withReplicas(SET, 1)],
  ['a set without pods', withReplicas(formatSet(), 0)],
  ['a policy', SET, '--policy'],
] as const) {
  test(`inject needs no choice for ${name}`, () => {
    assert.match(runInjectAsGiven(text, ...args).text, /quorum-probe/);
  });
}

test("--rolling-update keeps the manifest's own strategy, but never allows Recreate", () => {
  const withStrategy = (type: string) => `${SET}  updateStrategy: {type: ${type}}\n`;
  const { text } = runInjectAsGiven(withStrategy('OnDelete'), '--rolling-update');
  assert.equal(parse(text).spec.updateStrategy.type, 'OnDelete');
  assert.throws(() => runInjectAsGiven(withStrategy('Recreate'), '--rolling-update'), /Recreate/);
});

test('--rolling-update excludes --on-delete and --policy', () => {
  assert.throws(() => runInjectAsGiven(SET, '--rolling-update', '--on-delete'), /exclusive/);
  assert.throws(() => runInjectAsGiven(SET, '--rolling-update', '--policy'), /no effect/);
});

function listWarnings(text: string, ...args: string[]): string {
  const { messages } = runInject(text, ...args);
  return messages.flatMap((one) => (one.level === 'warning' ? one.text : [])).join('\n');
}

test('every way to replace the pods names the data that is on no persistent volume', () => {
  for (const args of [[], ['--on-delete'], ['--policy'], ['--remove', '--on-delete']])
    assert.match(listWarnings(EPHEMERAL, ...args), LOSS);
});

test('a data folder on an emptyDir is named although the pod has a persistent volume', () => {
  const withFolder = (value: string) =>
    formatPersistentSet({ env: [{ name: 'ZOO_DATA_DIR', value }] });
  assert.match(listWarnings(withFolder('/tmp/zk')), /\/tmp\/zk .* emptyDir volume scratch/);
  assert.doesNotMatch(listWarnings(withFolder('/data/zk')), LOSS);
});

test('scratch space, claim templates, volumes from an overlay and pods without data get no warning', () => {
  for (const text of [
    SET,
    `${EPHEMERAL}  volumeClaimTemplates: [{metadata: {name: data}}]\n`,
    formatSet({ volumeMounts: [DATA] }),
    formatSet({ image: 'bitnami/redis-sentinel:7.0' }),
  ])
    assert.doesNotMatch(listWarnings(text), LOSS);
});
