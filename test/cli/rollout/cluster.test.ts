import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Kubectl, parseKubectlError } from '../../../src/cli/kubectl/kubectl.ts';
import { readRolloutArguments } from '../../../src/cli/rollout/arguments.ts';
import { createRolloutClusterClient } from '../../../src/cli/rollout/cluster.ts';
import { UsageError } from '../../../src/common/input/usage-error.ts';
import { blocksStop } from '../../../src/common/model/stop-checks.ts';
import { assessStop } from '../../../src/hold/checks/assess-stop.ts';
import {
  createFakeDependencies,
  type FakeCluster,
  loadCapturedCluster,
  withPod,
} from '../diagnose/fake-cluster.ts';

const loadHealthyCluster = () => loadCapturedCluster('none-basic', 'healthy', 'healthy');

/** Connects to a fake cluster that records evictions and deletions, and optionally rejects them with an error. */
async function connect(fake: FakeCluster, findError = (_args: readonly string[]) => '') {
  const dependencies = createFakeDependencies(fake, [], []);
  const evictions: (readonly string[])[] = [];
  const patches: (readonly string[])[] = [];
  const run: Kubectl['run'] = (args, limits) => {
    if (args[0] === 'patch') {
      patches.push(args);
      return Promise.resolve({ kind: 'ok', out: Buffer.alloc(0) });
    }
    if (args[0] !== 'create' && args[0] !== 'delete') return dependencies.kubectl.run(args, limits);
    evictions.push(args);
    const out = Buffer.alloc(0);
    const evictionError = findError(args);
    return Promise.resolve(
      evictionError === '' ? { kind: 'ok', out } : parseKubectlError(evictionError, 1, out),
    );
  };
  const settings = await readRolloutArguments(['sts/zookeeper']);
  const cluster = createRolloutClusterClient(settings, {
    ...dependencies,
    kubectl: { ...dependencies.kubectl, run },
  });
  const state = await cluster.readState();
  const [first] = state.pods;
  assert.ok(first !== undefined, 'the StatefulSet has a pod');
  return { cluster, state, first, evictions, patches };
}

test('any member of a healthy ensemble can stop', async () => {
  const {
    state: { pods, facts },
  } = await connect(loadHealthyCluster());
  assert.deepEqual(
    pods.map((pod) => [pod.vote, pod.confirmation, assessStop(facts, pod.name).filter(blocksStop)]),
    Array(3).fill(['confirmed', 'own', []]),
  );
  assert.equal(pods.filter(({ isLeader }) => isLeader).length, 1);
});

const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';
const FAULTS: Readonly<Record<string, () => FakeCluster>> = {
  'is partitioned': () => loadCapturedCluster('none-cut-follower', 'cut-8', 'cut-late'),
  'has just been partitioned': () => loadCapturedCluster('none-cut-follower', 'cut-8', 'cut-10'),
  'is hung': () => loadCapturedCluster('none-hung', 'stopped-1', 'stopped-3'),
  'is syncing': () =>
    withPod(loadHealthyCluster(), 'zookeeper-0', { forward: { 2181: NOT_SERVING } }),
  'returns no status': () => withPod(loadHealthyCluster(), 'zookeeper-0', { forward: {} }),
};

for (const [fault, load] of Object.entries(FAULTS)) {
  test(`no other member can stop while zookeeper-0 ${fault}`, async () => {
    const { state, first } = await connect(load());
    assert.ok(first.vote !== 'confirmed' || first.confirmation !== 'own');
    for (const pod of state.pods.slice(1)) {
      assert.ok(assessStop(state.facts, pod.name).some(blocksStop));
      assert.notEqual(pod.vote, 'none');
    }
  });
}

test('a pod is evicted only if the pods have not changed since they were checked', async () => {
  const { cluster, state, first, evictions } = await connect(loadHealthyCluster());
  assert.notEqual(await cluster.evict(first, { ...state, fingerprint: 'stale' }), null);
  assert.equal(await cluster.evict(first, state), null);
  assert.deepEqual(evictions, [
    ['create', '--raw', '/api/v1/namespaces/zk/pods/zookeeper-0/eviction', '-f', '-'],
  ]);
});

const DELETION = ['delete', '--raw', '/api/v1/namespaces/zk/pods/zookeeper-0', '-f', '-'];

for (const [kubectl, findError] of [
  [
    'whose preferences make deletions interactive',
    (hasFlag: boolean) => (hasFlag ? '' : 'error: --interactive can not be used with --raw'),
  ],
  [
    'that lacks the flag --interactive',
    (hasFlag: boolean) =>
      hasFlag ? "error: unknown flag: --interactive\nSee 'kubectl delete --help' for usage." : '',
  ],
] as const) {
  test(`a pod is deleted with a kubectl ${kubectl}`, async () => {
    const { cluster, state, first, evictions } = await connect(loadHealthyCluster(), (args) =>
      findError(args.includes('--interactive=false')),
    );
    assert.equal(await cluster.evict(first, state, true), null);
    assert.deepEqual(evictions.at(-1)?.slice(0, DELETION.length), DELETION);
  });
}

test('a deletion that the API server rejects is not repeated', async () => {
  const { cluster, state, first, evictions } = await connect(
    loadHealthyCluster(),
    () => 'Error from server (Conflict): the UID in the precondition does not match',
  );
  assert.notEqual(await cluster.evict(first, state, true), null);
  assert.equal(evictions.length, 1);
});

test('every patch uses the field manager whose fields Flux keeps', async () => {
  const { cluster, state, first, patches } = await connect(loadHealthyCluster());
  await cluster.markRestart({ ...state, isOnDelete: true });
  await cluster.evict(first, state);
  await cluster.saveRecord(null);
  assert.deepEqual(
    patches.map((args) => args.includes('--field-manager=flux-client-side-apply')),
    [true, true, true],
  );
});

test('a missing RBAC permission for evictions is a usage error', async () => {
  const { cluster, state, first } = await connect(
    loadHealthyCluster(),
    () => 'Error from server (Forbidden): pods "zookeeper-0" is forbidden',
  );
  await assert.rejects(cluster.evict(first, state), UsageError);
});
