import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parsePods } from '../../../../src/cli/kubernetes/objects.ts';
import { createRolloutClusterClient } from '../../../../src/cli/rollout/cluster.ts';
import { chooseNextStep } from '../../../../src/cli/rollout/plan.ts';
import { selectPods } from '../../../../src/cli/rollout/selection.ts';
import { listPlanWarnings } from '../../../../src/cli/rollout/warnings.ts';
import { readRolloutArguments } from '../../../../src/commands/rollout/arguments.ts';
import { CAPTURES } from '../../../support/captures.ts';
import {
  createFakeDependencies,
  createStatefulSet,
  diagnoseAsJson,
  type FakeCluster,
  pod,
} from '../fake-cluster.ts';

const AUTHORIZATION = 'authorizationpolicies.security.istio.io';
const NETWORK = 'networkpolicies.networking.k8s.io';
const [DENIED, BLOCKED, UNCHECKED] = [
  'policy-denies-peers',
  'policy-blocks-tunnel',
  'policies-not-checked',
];

function loadCluster(state: string, objects: FakeCluster['objects'] = {}, extra = ''): FakeCluster {
  const folder = join(CAPTURES, 'ambient', state);
  const { members } = JSON.parse(readFileSync(join(folder, 'truth.json'), 'utf8'));
  const ids = [0, 1, 2];
  const pods = parsePods(ids.map((id) => pod(`zookeeper-${id}`, members[`zk-${id}`].address)));
  for (const { metadata, spec } of pods) {
    metadata.uid = metadata.name;
    metadata.labels = { ...metadata.labels, name: metadata.name };
    metadata.annotations = { 'ambient.istio.io/redirection': 'enabled' };
    for (const container of spec.containers)
      container.env = [{ name: 'ZOO_CFG_EXTRA', value: extra }];
  }
  return {
    objects: { statefulset: [createStatefulSet(3)], pods, ...objects },
    pods: Object.fromEntries(
      ids.map((id) => [`zookeeper-${id}`, { reads: [join(folder, `zk-${id}`)] }]),
    ),
  };
}

function authorize(spec: object, metadata: object = {}) {
  return {
    [AUTHORIZATION]: [
      {
        kind: 'AuthorizationPolicy',
        metadata: { name: 'ports', namespace: 'zk', ...metadata },
        spec,
      },
    ],
  };
}

function admit(peer: object) {
  const spec = { policyTypes: ['Ingress'], ingress: [{ from: [peer], ports: [{ port: 15_008 }] }] };
  return {
    [NETWORK]: [{ kind: 'NetworkPolicy', metadata: { name: 'members', namespace: 'zk' }, spec }],
  };
}

const to = (operation: object) => ({ rules: [{ to: [{ operation }] }] });
const from = (source: object) => ({ rules: [{ from: [{ source }] }] });
const MESH_CONFIG = {
  kind: 'ConfigMap',
  metadata: { name: 'istio' },
  data: { mesh: 'rootNamespace: mesh' },
};

const CASES: readonly (readonly [string, FakeCluster['objects'], ...string[]])[] = [
  ['all peer ports', authorize(to({ ports: ['2888', '3888'] }))],
  ['a forgotten port', authorize(to({ ports: ['3888'] })), DENIED],
  [
    'one selected follower',
    authorize({ selector: { matchLabels: { name: 'zookeeper-0' } } }),
    DENIED,
  ],
  ['another workload', authorize({ selector: { matchLabels: { app: 'other' } } })],
  ['the root namespace', authorize({}, { namespace: 'istio-system' }), DENIED],
  ['a possible root namespace', authorize({}, { namespace: 'mesh' }), UNCHECKED],
  [
    'a custom root namespace',
    { ...authorize({}, { namespace: 'mesh' }), configmaps: [MESH_CONFIG] },
    DENIED,
  ],
  ['a dry run', authorize({}, { annotations: { 'istio.io/dry-run': 'true' } })],
  ['AUDIT', authorize({ action: 'AUDIT' })],
  ['a waypoint', authorize({ targetRefs: [{ kind: 'Service' }] }), UNCHECKED],
  ['ALLOW with an L7 field', authorize(to({ notMethods: ['PUT'] })), DENIED],
  [
    'DENY with an L7 field',
    authorize({ action: 'DENY', ...to({ ports: ['2888'], paths: ['/'] }) }),
    DENIED,
  ],
  ['DENY of other namespaces', authorize({ action: 'DENY', ...from({ notNamespaces: ['z*'] }) })],
  [
    'a condition',
    authorize({ rules: [{ when: [{ key: 'destination.port', notValues: ['2888'] }] }] }),
    DENIED,
  ],
  ['the own principal', authorize(from({ principals: ['cluster.local/ns/zk/sa/default'] }))],
  ['another principal', authorize(from({ principals: ['*/sa/client'] })), DENIED],
  ['another trust domain', authorize(from({ principals: ['example.org/ns/zk/*'] })), UNCHECKED],
  ['the pod network', authorize(from({ ipBlocks: ['10.0.0.0/8'] }))],
  ['a malformed rule', authorize({ rules: 1 }), UNCHECKED],
  [
    'no RBAC permission',
    { [AUTHORIZATION]: 'Error from server (Forbidden): forbidden' },
    UNCHECKED,
  ],
  ['a tunnel for the members', admit({ podSelector: { matchLabels: { app: 'zookeeper' } } })],
  [
    'a tunnel for clients only',
    admit({ podSelector: { matchLabels: { app: 'client' } } }),
    BLOCKED,
  ],
  [
    'unread namespace labels',
    admit({ namespaceSelector: { matchLabels: { team: 'a' } } }),
    UNCHECKED,
  ],
];

for (const [title, objects, ...expected] of CASES) {
  test(`the policies of a working ambient ensemble are checked: ${title}`, async () => {
    const cluster = loadCluster('healthy', objects);
    const { causes, health } = await diagnoseAsJson(cluster);
    assert.deepEqual(
      causes.map(({ code }) => code).filter((code) => code.startsWith('polic')),
      expected,
    );
    assert.equal(health, expected.includes(DENIED) ? 'not-healthy' : 'healthy');

    const settings = await readRolloutArguments([
      'statefulset/zookeeper',
      '--restart',
      '--only=zookeeper-0',
      '--accept-risk=status-unreadable',
    ]);
    const state = await createRolloutClusterClient(
      settings,
      createFakeDependencies(cluster, [], []),
    ).readState();
    const step = chooseNextStep(state, selectPods(state, settings));
    assert.equal(
      step.kind,
      expected.includes(DENIED) || expected.includes(BLOCKED) ? 'refuse' : 'evict',
    );
    const warnings = listPlanWarnings(state, state.pods, 0).join();
    assert.equal(warnings.includes('policies were not checked'), expected.includes(UNCHECKED));
    assert.match(warnings, /sslQuorum=true/);
  });
}

test('diagnose names slow elections unless the manifests enable quorum TLS', async () => {
  for (const hasTls of [true, false]) {
    const { causes } = await diagnoseAsJson(loadCluster('healthy', {}, `sslQuorum=${hasTls}`));
    assert.equal(
      causes.some(({ code }) => code === 'slow-elections'),
      !hasTls,
    );
  }
});

for (const [state, certainty] of [
  ['killed', 'confirmed'],
  ['frozen', 'suspected'],
]) {
  test(`a ${state} ztunnel is the first cause without a sidecar`, async () => {
    const { causes, codes } = await diagnoseAsJson(loadCluster(`follower-ztunnel-${state}`));
    assert.equal(codes.lastIndexOf('ztunnel-down'), 0);
    assert.deepEqual([causes[0]?.members, causes[0]?.certainty], [['zookeeper-0'], certainty]);
  });
}
