import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRolloutArguments } from '../../../src/cli/rollout/arguments.ts';
import { createRolloutClusterClient } from '../../../src/cli/rollout/cluster.ts';
import { RolloutStoppedError } from '../../../src/cli/rollout/engine.ts';
import { checkIfPodMayStop } from '../../../src/cli/rollout/may-stop.ts';
import { parseSidecarChecks } from '../../../src/cli/rollout/sidecar-veto.ts';
import { UsageError } from '../../../src/common/input/usage-error.ts';
import {
  createFakeDependencies,
  type FakeCluster,
  loadCapturedCluster,
  pod,
  withObjects,
  withPod,
} from '../diagnose/fake-cluster.ts';
import { ADDRESSES } from '../scan/captures.ts';

const loadHealthyCluster = () => loadCapturedCluster('none-basic', 'healthy', 'healthy');

/** Returns the output if the pod may stop, and the error message otherwise. The fake kubectl can change nothing. */
async function ask(fake: FakeCluster, ...args: string[]) {
  const dependencies = createFakeDependencies(fake, [], []);
  const settings = await readRolloutArguments(['sts/zookeeper', '--may-stop=zookeeper-1', ...args]);
  const lines: string[] = [];
  try {
    await checkIfPodMayStop('zookeeper-1', settings, {
      ...dependencies,
      cluster: createRolloutClusterClient(settings, dependencies),
      print: (line) => lines.push(line),
      confirm: () => assert.fail('the check asks no question'),
    });
    return { mayStop: true, text: lines.join('\n') };
  } catch (error) {
    if (!(error instanceof RolloutStoppedError)) throw error;
    return { mayStop: false, text: error.message };
  }
}

test('a member of a healthy ensemble may stop with any update strategy', async () => {
  const { mayStop, text } = await ask(loadHealthyCluster());
  assert.ok(mayStop, text);
  assert.match(text, /Not checked: .*election port/);
});

test('no member may stop while another one is partitioned', async () => {
  assert.equal(
    (await ask(loadCapturedCluster('none-cut-follower', 'cut-8', 'cut-late'))).mayStop,
    false,
  );
});

function loadClusterWithHostNames(spec: object = {}): FakeCluster {
  const addresses = ADDRESSES.slice(0, 3);
  const value = addresses
    .map((_, at) => `server.${at}=zookeeper-${at}.zookeeper-headless:2888:3888`)
    .join(' ');
  const container = {
    name: 'zookeeper',
    image: 'zookeeper:3.9',
    env: [{ name: 'ZOO_SERVERS', value }],
  };
  const pods = addresses.map((address, at) =>
    pod(`zookeeper-${at}`, address, { spec: { containers: [container], ...spec } }),
  );
  return withObjects(loadHealthyCluster(), { pods });
}

test('no member may stop if it could not rejoin', async () => {
  const { mayStop, text } = await ask(withObjects(loadClusterWithHostNames(), { services: [] }));
  assert.equal(mayStop, false);
  assert.match(text, /rejoin-at-risk/);
});

function withClusterDns(cluster: FakeCluster, ...readiness: boolean[]): FakeCluster {
  const slice = {
    kind: 'EndpointSlice',
    metadata: { name: 'kube-dns-a', namespace: 'kube-system', labels: { 'k8s-app': 'kube-dns' } },
    endpoints: readiness.map((ready) => ({ addresses: ['192.0.2.53'], conditions: { ready } })),
  };
  return withObjects(cluster, { endpointslices: [slice] });
}

test("no member may stop while only a cache can answer for the cluster's DNS", async () => {
  for (const readiness of [[], [false, false]]) {
    const cluster = withClusterDns(loadClusterWithHostNames(), ...readiness);
    const { mayStop, text } = await ask(cluster);
    assert.equal(mayStop, false);
    assert.match(text, /rejoin-at-risk: .*DNS Service has no ready pod/);
    assert.ok((await ask(cluster, '--accept-risk=rejoin-at-risk')).mayStop);
  }
});

test("a member may stop if the cluster's DNS has a ready pod, or if the members use another resolver", async () => {
  for (const cluster of [
    withClusterDns(loadClusterWithHostNames(), false, true),
    withClusterDns(loadClusterWithHostNames({ dnsPolicy: 'None' })),
  ]) {
    const { mayStop, text } = await ask(cluster);
    assert.ok(mayStop, text);
    assert.doesNotMatch(text, /cluster's DNS/);
  }
});

test("the answer says if the cluster's DNS could not be checked", async () => {
  const { mayStop, text } = await ask(loadClusterWithHostNames());
  assert.ok(mayStop, text);
  assert.match(text, /Not checked: whether the cluster's DNS works/);
});

test('connections stand in for a status only if that risk is accepted', async () => {
  const blind = [0, 1, 2].reduce(
    (cluster, ordinal) => withPod(cluster, `zookeeper-${ordinal}`, { forward: undefined }),
    loadHealthyCluster(),
  );
  const { mayStop, text } = await ask(blind);
  assert.equal(mayStop, false);
  assert.match(text, /pods\/portforward.*--accept-risk=status-unreadable/);
  assert.ok((await ask(blind, '--accept-risk=status-unreadable')).mayStop);
});

test("no member may stop against its sidecar's objection", async () => {
  const dependencies = createFakeDependencies(loadHealthyCluster(), [], []);
  const settings = await readRolloutArguments(['sts/zookeeper', '--may-stop=zookeeper-1']);
  const answer = {
    checks: parseSidecarChecks(
      JSON.stringify({
        result: 'held',
        reason: '',
        checks: [{ name: 'election', result: 'failed', reason: 'a port is blocked' }],
      }),
    ),
    hasAnswered: true,
    arePeersAlike: true,
    hasCredentials: false,
  };
  await assert.rejects(
    checkIfPodMayStop('zookeeper-1', settings, {
      ...dependencies,
      cluster: {
        ...createRolloutClusterClient(settings, dependencies),
        askSidecar: () => Promise.resolve(answer),
      },
      print: assert.fail,
      confirm: assert.fail,
    }),
    /objects, because a port is blocked/,
  );
});

test('--may-stop cannot be combined with a restart', async () => {
  await assert.rejects(
    readRolloutArguments(['sts/zk', '--may-stop=zk-0', '--restart']),
    UsageError,
  );
});

test('an answer without checks never counts as passed', () => {
  for (const [body, kind] of [
    ['{"result":"given-up","safe":false,"release":null,"reason":"exiting","checks":[]}', 'failed'],
    ['{"result":"allowed","safe":true,"release":null,"reason":"ok"}', 'pending'],
    ['allowed: ok\n', 'pending'],
    ['<html>', 'pending'],
  ] as const) {
    const checks = parseSidecarChecks(body).map((check) => check.kind);
    assert.deepEqual(checks, [kind], body);
  }
});
