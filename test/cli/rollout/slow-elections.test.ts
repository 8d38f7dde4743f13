import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRolloutArguments } from '../../../src/cli/rollout/arguments.ts';
import { createRolloutClusterClient } from '../../../src/cli/rollout/cluster.ts';
import { selectPods } from '../../../src/cli/rollout/selection.ts';
import { findSlowElectionRefusal } from '../../../src/cli/rollout/slow-elections.ts';
import { readEnvoyFixture } from '../../agent/evidence/mesh/fixture.ts';
import { createFakeDependencies, loadCapturedCluster, pod } from '../diagnose/fake-cluster.ts';
import { ADDRESSES } from '../scan/captures.ts';

const FIXTURES = Object.entries({
  '/server_info': 'server_info',
  '/clusters': 'cluster-statuses',
  dynamic_listeners: 'listeners',
  dynamic_active_clusters: 'clusters-passthrough',
});

function answerAdminRequest(request: string): string {
  const body = readEnvoyFixture(FIXTURES.find(([path]) => request.includes(path))?.[1] ?? '');
  return `HTTP/1.1 200 OK\r\nContent-Length: ${Buffer.byteLength(body)}\r\nConnection: close\r\n\r\n${body}`;
}

async function refusesLeader(env: readonly object[]): Promise<boolean> {
  const { objects, pods } = loadCapturedCluster('none-basic', 'healthy', 'healthy');
  const containers = [
    { name: 'zookeeper', image: 'zookeeper:3.9', env },
    { name: 'istio-proxy', image: 'istio/proxyv2:1.31' },
  ];
  const inMesh = {
    objects: {
      ...objects,
      pods: Object.keys(pods).map((name, at) =>
        pod(name, ADDRESSES[at] ?? '', { spec: { containers } }),
      ),
    },
    pods: Object.fromEntries(
      Object.entries(pods).map(([name, one]) => [
        name,
        { ...one, forward: { ...one.forward, 15000: answerAdminRequest } },
      ]),
    ),
  };
  const settings = await readRolloutArguments(['sts/zookeeper']);
  const state = await createRolloutClusterClient(
    settings,
    createFakeDependencies(inMesh, [], []),
  ).readState();
  return findSlowElectionRefusal(state, selectPods(state, { ...settings, restart: true })) !== null;
}

test('with default options, rollout refuses because of slow elections in pods that have no sidecar', async () => {
  assert.equal(await refusesLeader([]), true);
});

test('rollout expects no slow elections behind Envoy if the members use quorum TLS', async () => {
  assert.equal(await refusesLeader([{ name: 'ZOO_CFG_EXTRA', value: 'sslQuorum=true' }]), false);
});
