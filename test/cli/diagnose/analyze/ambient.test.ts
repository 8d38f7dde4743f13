import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parsePods } from '../../../../src/cli/kubectl/objects.ts';
import { ADDRESSES } from '../../scan/captures.ts';
import {
  diagnoseAsJson,
  loadCapturedCluster,
  pod,
  runDiagnose,
  withObjects,
  withPod,
} from '../fake-cluster.ts';

const MODE = 'istio.io/dataplane-mode';
const AMBIENT = { [MODE]: 'ambient' };

function createPolicy(ports: object[], direction = 'Ingress', app = 'zookeeper') {
  return {
    kind: 'NetworkPolicy',
    metadata: { name: 'members', namespace: 'zk' },
    spec: {
      podSelector: { matchLabels: { app } },
      policyTypes: [direction],
      [direction.toLowerCase()]: [{ ports }],
    },
  };
}

function diagnoseOutage(policies: object[], { labels = {}, annotations = {}, namespace = {} }) {
  const cluster = withPod(loadCapturedCluster('loopback-podip', '6s', '16s'), 'zookeeper-0', {
    log: 'WARN Cannot open channel to 2\njava.net.SocketTimeoutException: connect timed out\n',
  });
  const pods = parsePods(
    Object.keys(cluster.pods).map((name, index) => pod(name, ADDRESSES[index] ?? '')),
  );
  return diagnoseAsJson(
    withObjects(cluster, {
      pods: pods.map((one) => ({
        ...one,
        metadata: { ...one.metadata, labels: { ...one.metadata.labels, ...labels }, annotations },
      })),
      namespaces: [{ kind: 'Namespace', metadata: { name: 'zk', labels: namespace } }],
      'networkpolicies.networking.k8s.io': policies,
    }),
  );
}

for (const [marks, isAmbient] of [
  [{}, false],
  [{ labels: AMBIENT }, true],
  [{ namespace: AMBIENT }, true],
  [{ annotations: { 'ambient.istio.io/redirection': 'enabled' } }, true],
  [{ namespace: AMBIENT, labels: { [MODE]: 'none' } }, false],
  [{ namespace: AMBIENT, annotations: { 'sidecar.istio.io/status': '{}' } }, false],
] as const) {
  test(`the advice follows the data plane mode: ${JSON.stringify(marks)}`, async () => {
    const { codes, causes } = await diagnoseOutage([createPolicy([{ port: 3888 }])], marks);
    assert.equal(codes.includes('policy-blocks-tunnel'), isAmbient);
    assert.equal(
      causes.find(({ code }) => code === 'peer-unreachable')?.remedy.includes('15008'),
      isAmbient,
    );
  });
}

test('the tunnel is blocked only if no policy of an isolated direction allows it', async () => {
  for (const [isBlocked, ...policies] of [
    [false, createPolicy([])],
    [false, createPolicy([{ port: 15_000, endPort: 15_010 }])],
    [false, createPolicy([{ port: 3888 }]), createPolicy([{ port: 15_008 }])],
    [false, createPolicy([{ port: 3888 }], 'Ingress', 'other')],
    [true, createPolicy([{ port: 15_008, protocol: 'UDP' }])],
    [true, createPolicy([{ port: 15_008 }]), createPolicy([{ port: 3888 }], 'Egress')],
  ] as const) {
    const { codes } = await diagnoseOutage(policies, { labels: AMBIENT });
    assert.equal(codes.includes('policy-blocks-tunnel'), isBlocked, JSON.stringify(policies));
  }
});

test('a step that names NetworkPolicies says so if none exists', async () => {
  const { causes } = await diagnoseOutage([], { labels: AMBIENT });
  const naming = causes
    .flatMap(({ steps }) => steps)
    .filter(({ text }) => /network ?polic/i.test(text));
  assert.ok(naming.length > 0);
  for (const { text } of naming)
    assert.match(text, /No NetworkPolicy applies.*CNI-specific.*15008/);
});

test('an inspection in ambient mode lists the NetworkPolicies once', async () => {
  const cluster = withObjects(loadCapturedCluster('none-basic', 'healthy', 'healthy'), {
    pods: parsePods(ADDRESSES.map((address, at) => pod(`zookeeper-${at}`, address))).map((one) => ({
      ...one,
      metadata: { ...one.metadata, labels: { ...one.metadata.labels, ...AMBIENT } },
    })),
    'networkpolicies.networking.k8s.io': [createPolicy([{ port: 3888 }])],
  });
  const { calls, out } = await runDiagnose(cluster, ['statefulset/zookeeper']);
  assert.match(out, /policy-blocks-tunnel/);
  assert.equal(calls.filter((call) => call.includes('networkpolicies')).length, 1);
});
