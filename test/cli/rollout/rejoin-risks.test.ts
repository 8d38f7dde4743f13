// Each fault in the Kubernetes objects has a case that is certain and refuses, and one that only warns.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { POD_NAME_LABEL } from '../../../src/cli/kubernetes/stateful-set.ts';
import { createService, diagnoseAsJson } from '../inspection/fake-cluster.ts';
import { admit, listPlainMembers, PLAIN, run } from './fake-admission.ts';
import { buildCluster, type RolloutScenario } from './fake-rollout.ts';

const MAY_STOP = '--may-stop=zookeeper-1';
const STARTED = '2026-06-01T00:00:00Z';
const SPEC = {
  containers: [{ name: 'zookeeper', image: 'zookeeper:3.9' }],
  volumes: [{ name: 'conf', configMap: { name: 'zookeeper' } }],
};

function formatServers(formatHost: (ordinal: number) => string, ports = '2888:3888'): string {
  return [0, 1, 2].map((at) => `server.${at}=${formatHost(at)}:${ports}\n`).join('');
}

const formatPodName = (ordinal: number) => `zookeeper-${ordinal}.zookeeper-headless`;

function configure(config: string, writtenAt = STARTED): Partial<RolloutScenario> {
  const managedFields = [{ time: writtenAt, fieldsV1: { 'f:data': {} } }];
  return {
    listMembers: () =>
      listPlainMembers().map((member) => ({ ...member, spec: SPEC, creationTimestamp: STARTED })),
    setSpec: { template: { spec: SPEC } },
    configMaps: [
      {
        kind: 'ConfigMap',
        metadata: { name: 'zookeeper', managedFields },
        data: { 'zoo.cfg': config },
      },
    ],
  };
}

async function assertOnlyWarns(
  code: string,
  scenario: Partial<RolloutScenario>,
  ...args: string[]
) {
  const { outcome, text } = await run(admit(PLAIN), scenario, ...args);
  assert.equal(outcome, 'complete', text);
  assert.match(text, new RegExp(`^Warning: .*\\(${code}\\)`, 'm'));
}

test('a missing Service keeps a member from stopping only if the member list may use it', async () => {
  const needed = { ...configure(formatServers(formatPodName)), objects: { services: [] } };
  assert.equal((await run(admit(PLAIN), needed, MAY_STOP)).outcome, 'rejoin-at-risk');
  for (const risk of ['rejoin-at-risk', 'quorum-at-risk']) {
    const { outcome } = await run(admit(PLAIN), needed, MAY_STOP, `--accept-risk=${risk}`);
    assert.equal(outcome, 'complete');
  }
  const services = [0, 1, 2].map((at) => ({
    ...createService(),
    metadata: { name: `member-${at}`, namespace: 'zk' },
  }));
  const unused = { ...configure(formatServers((at) => `member-${at}`)), objects: { services } };
  await assertOnlyWarns('service-missing', unused, MAY_STOP);
});

test('a wrong host name keeps a member from stopping only if it is in the member list', async () => {
  const wrong = configure(formatServers((at) => `zookeeper-${at}.other`));
  assert.equal((await run(admit(PLAIN), wrong, MAY_STOP)).outcome, 'rejoin-at-risk');
  const stray = configure(`${formatServers(formatPodName)}# formerly zookeeper-0.other:2888\n`);
  await assertOnlyWarns('names-of-no-pod', stray, MAY_STOP);
});

test('strict mutual TLS only warns if the member without a proxy is in the quorum', async () => {
  const containers = [...SPEC.containers, { name: 'istio-proxy', image: 'proxyv2' }];
  const listMembers = () =>
    listPlainMembers().map((member, at) =>
      at === 0 ? { ...member, spec: { containers } } : member,
    );
  const peerauthentications = [
    {
      kind: 'PeerAuthentication',
      metadata: { name: 'default' },
      spec: { mtls: { mode: 'STRICT' } },
    },
  ];
  const scenario = { listMembers, objects: { peerauthentications } };
  await assertOnlyWarns('strict-mtls-without-sidecar', scenario, MAY_STOP);
});

test('other peer ports in a ConfigMap only warn if the servers have started with that ConfigMap', async () => {
  const config = formatServers(formatPodName, '2889:3889');
  const edited = configure(config, '2026-06-02T00:00:00Z');
  assert.equal((await run(admit(PLAIN), edited)).outcome, 'peer-ports-changed');
  const ignored = configure(config, '2026-05-01T00:00:00Z');
  await assertOnlyWarns('peer-ports-changed', ignored);
  const containers = SPEC.containers.map((one) => ({ ...one, args: ['/conf/zoo.cfg'] }));
  const adopted = { ...ignored, setSpec: { template: { spec: { ...SPEC, containers } } } };
  assert.equal((await run(admit(PLAIN), adopted)).outcome, 'peer-ports-changed');
});

test('a budget blocks only the pods that it selects', async () => {
  const selector = { matchLabels: { [POD_NAME_LABEL]: 'zookeeper-0' } };
  const budgets = [
    {
      kind: 'PodDisruptionBudget',
      metadata: { name: 'first' },
      spec: { maxUnavailable: 0, selector },
    },
  ];
  const replace = async (name: string) =>
    (await run(admit(PLAIN), { budgets }, `--only=${name}`)).outcome;
  assert.equal(await replace('zookeeper-0'), 'budget-blocks-eviction');
  assert.equal(await replace('zookeeper-1'), 'complete');
});

test('a Parallel StatefulSet is unhealthy only if the probe of its sidecar can depend on the quorum', async () => {
  for (const [readinessProbe, expected] of [
    [{ httpGet: { path: '/readyz' } }, 1],
    [{ httpGet: { path: '/livez' } }, 0],
    [{ tcpSocket: { port: 4888 } }, 0],
  ] as const) {
    const containers = [...SPEC.containers, { name: 'quorum-probe', readinessProbe }];
    const cluster = buildCluster({
      listMembers: () => listPlainMembers().map((member) => ({ ...member, spec: { containers } })),
      setSpec: { podManagementPolicy: 'Parallel' },
      rollingUpdate: { getUpdateRevision: () => 'old', annotations: {} },
    });
    const raw = { '/version': '{"minor": "37"}' };
    assert.equal((await diagnoseAsJson({ ...cluster, raw })).exitCode, expected);
  }
});
