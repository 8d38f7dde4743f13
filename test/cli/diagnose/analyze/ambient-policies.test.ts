import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parsePods, parseStatefulSetObjects } from '../../../../src/cli/kubectl/objects.ts';
import { readRolloutArguments } from '../../../../src/cli/rollout/arguments.ts';
import { createRolloutClusterClient } from '../../../../src/cli/rollout/cluster.ts';
import { chooseNextStep } from '../../../../src/cli/rollout/plan.ts';
import { selectPods } from '../../../../src/cli/rollout/selection.ts';
import { findSlowElectionRefusal } from '../../../../src/cli/rollout/slow-elections.ts';
import { listPlanWarnings } from '../../../../src/cli/rollout/warnings.ts';
import { isAccepted } from '../../../../src/common/problems/rollout-risks.ts';
import { CAPTURES } from '../../../support/captures.ts';
import { serveSentinels } from '../../../systems/redis-sentinel/fake-sentinels.ts';
import { buildCluster } from '../../rollout/fake-rollout.ts';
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
] as const;

const [EARLIER, POD_CREATED, LATER] = ['01', '02', '03'].map((day) => `2026-06-${day}T00:00:00Z`);

function loadCluster(state: string, objects: FakeCluster['objects'] = {}, extra = ''): FakeCluster {
  const folder = join(CAPTURES, 'ambient', state);
  const { members } = JSON.parse(readFileSync(join(folder, 'truth.json'), 'utf8'));
  const ids = [0, 1, 2];
  const pods = parsePods(ids.map((id) => pod(`zookeeper-${id}`, members[`zk-${id}`].address)));
  for (const { metadata, spec } of pods) {
    metadata.uid = metadata.name;
    metadata.creationTimestamp = POD_CREATED;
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

/** Allows only a port of the servers, as the policies of most charts do. */
function omitTunnel(metadata: object, podSelector: object = {}) {
  const spec = { podSelector, policyTypes: ['Ingress'], ingress: [{ ports: [{ port: 2888 }] }] };
  const policy = {
    kind: 'NetworkPolicy',
    metadata: { name: 'members', namespace: 'zk', ...metadata },
    spec,
  };
  return { [NETWORK]: [policy] };
}

function changeTemplate(labels: object, serviceAccountName = 'default') {
  const [set] = parseStatefulSetObjects([createStatefulSet(3)]);
  const containers = [{ name: 'zookeeper', image: 'zookeeper:3.9' }];
  const template = { metadata: { labels }, spec: { serviceAccountName, containers } };
  return { statefulset: [{ ...set, spec: { ...set?.spec, template } }] };
}

const to = (operation: object) => ({ rules: [{ to: [{ operation }] }] });
const from = (source: object) => ({ rules: [{ from: [{ source }] }] });
const MESH_CONFIG = {
  kind: 'ConfigMap',
  metadata: { name: 'istio' },
  data: { mesh: 'rootNamespace: mesh' },
};

const APP = { app: 'zookeeper' };
const FORBIDDEN = 'Error from server (Forbidden): forbidden';

function combine(...lists: ReturnType<typeof authorize>[]) {
  return { [AUTHORIZATION]: lists.flatMap((list) => list[AUTHORIZATION]) };
}

/** A question mark follows the code of a cause that may only warn. */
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
  [
    'DENY with only a path',
    authorize({ action: 'DENY', ...to({ paths: ['/admin*'] }) }),
    UNCHECKED,
  ],
  [
    'DENY without a token',
    authorize({ action: 'DENY', ...from({ notRequestPrincipals: ['*'] }) }),
    UNCHECKED,
  ],
  [
    'DENY by a header',
    authorize({
      action: 'DENY',
      rules: [{ when: [{ key: 'request.headers[a]', values: ['b'] }] }],
    }),
    UNCHECKED,
  ],
  [
    'a forgotten port beside an unreadable NetworkPolicy',
    { ...authorize(to({ ports: ['3888'] })), [NETWORK]: FORBIDDEN },
    DENIED,
    UNCHECKED,
  ],
  [
    'an ALLOW policy in a possible root namespace',
    combine(authorize({}), authorize({ rules: [{}] }, { namespace: 'mesh' })),
    `${DENIED}?`,
    UNCHECKED,
  ],
  [
    'an unrelated policy in a possible root namespace',
    combine(authorize({}), authorize(to({ ports: ['80'] }), { namespace: 'mesh' })),
    DENIED,
    UNCHECKED,
  ],
  [
    'another principal behind a waypoint',
    {
      ...authorize(from({ principals: ['*/sa/waypoint'] })),
      namespaces: [
        {
          kind: 'Namespace',
          metadata: { name: 'zk', labels: { 'istio.io/use-waypoint': 'waypoint' } },
        },
      ],
    },
    `${DENIED}?`,
  ],
  [
    'a template with the allowed service account',
    { ...authorize(from({ principals: ['*/sa/default'] })), ...changeTemplate(APP) },
  ],
  [
    'a template with another service account',
    { ...authorize(from({ principals: ['*/sa/default'] })), ...changeTemplate(APP, 'other') },
    DENIED,
  ],
  [
    'a template with another label',
    { ...admit({ podSelector: { matchLabels: APP } }), ...changeTemplate({ app: 'other' }) },
    BLOCKED,
  ],
  [
    'a template without a label',
    { ...admit({ podSelector: { matchLabels: APP } }), ...changeTemplate({}) },
    UNCHECKED,
  ],
  [
    'pods that have joined without a tunnel',
    omitTunnel({ creationTimestamp: EARLIER }),
    `${BLOCKED}?`,
  ],
  ['a policy that is newer than the pods', omitTunnel({ creationTimestamp: LATER }), BLOCKED],
  [
    'a policy that was edited after the pods had joined',
    omitTunnel({ creationTimestamp: EARLIER, generation: 2, managedFields: [{ time: LATER }] }),
    BLOCKED,
  ],
  [
    'a policy that was edited at an unknown time',
    omitTunnel({ creationTimestamp: EARLIER, generation: 2 }),
    BLOCKED,
  ],
  [
    'a policy of which only the labels have changed',
    omitTunnel({ creationTimestamp: EARLIER, generation: 1, managedFields: [{ time: LATER }] }),
    `${BLOCKED}?`,
  ],
  [
    'an old policy that lets the only isolated pod call the others',
    omitTunnel({ creationTimestamp: EARLIER }, { matchLabels: { name: 'zookeeper-0' } }),
    BLOCKED,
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
  ['no RBAC permission', { [AUTHORIZATION]: FORBIDDEN }, UNCHECKED],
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

async function planRollout(cluster: FakeCluster, acceptedRisks: readonly string[] = []) {
  const settings = await readRolloutArguments([
    'statefulset/zookeeper',
    '--restart',
    '--only=zookeeper-0',
    `--accept-risk=${['status-unreadable', ...acceptedRisks].join()}`,
  ]);
  const state = await createRolloutClusterClient(
    settings,
    createFakeDependencies(cluster, [], []),
  ).readState();
  const step = chooseNextStep(state, selectPods(state, settings));
  return {
    outcome: step.kind === 'refuse' ? step.risk : step.kind,
    warnings: listPlanWarnings(state, state.pods, 0).join(),
    slowElections: findSlowElectionRefusal(
      state,
      selectPods(state, { ...settings, restart: true, only: null, acceptedRisks: [] }),
    ),
  };
}

async function assertPolicyCauses(cluster: FakeCluster, expected: readonly string[]) {
  const removeMark = (code: string) => code.replace('?', '');
  const { causes, health } = await diagnoseAsJson(cluster);
  assert.deepEqual(
    causes.map(({ code }) => code).filter((code) => code.startsWith('polic')),
    expected.map(removeMark),
  );
  assert.equal(health, expected.includes(DENIED) ? 'not-healthy' : 'healthy');
  const refusal = expected.find((code) => code === DENIED || code === BLOCKED);
  const { outcome, warnings, slowElections } = await planRollout(cluster);
  assert.equal(outcome, refusal ?? 'evict');
  assert.deepEqual(warnings.match(/(?<=\()polic[a-z-]+(?=\))/g) ?? [], expected.map(removeMark));
  assert.match(slowElections?.text ?? '', /sslQuorum=true/);
}

for (const [title, objects, ...expected] of CASES) {
  test(`the policies of a working ambient ensemble are checked: ${title}`, () =>
    assertPolicyCauses(loadCluster('healthy', objects), expected));
}

test('with a Role for one namespace, only a DENY policy is certain', async () => {
  const check = (spec: object, code: string) =>
    assertPolicyCauses({ ...loadCluster('healthy', authorize(spec)), isNamespaced: true }, [
      code,
      UNCHECKED,
    ]);
  await check(to({ ports: ['2181'] }), `${DENIED}?`);
  await check({ action: 'DENY', ...to({ ports: ['2888'] }) }, DENIED);
});

test('each policy risk accepts only itself, and quorum-at-risk accepts neither', async () => {
  const cluster = loadCluster('healthy', { ...authorize({}), ...omitTunnel({}) });
  for (const [accepted, expected] of [
    [[DENIED], BLOCKED],
    [[BLOCKED], DENIED],
    [[DENIED, BLOCKED], 'evict'],
    [['quorum-at-risk'], DENIED],
  ] as const)
    assert.equal((await planRollout(cluster, accepted)).outcome, expected);
  assert.equal(isAccepted({ acceptedRisks: [DENIED, BLOCKED] }, 'quorum-at-risk'), false);
});

test("the policies must also allow the port on which Redis' replicas connect", async (t) => {
  const members = (await serveSentinels(t)).createMembers().map((member) => ({
    ...member,
    annotations: { 'ambient.istio.io/redirection': 'enabled' },
  }));
  for (const [ports, isDenied] of [
    [['26379', '6379'], false],
    [['26379'], true],
  ] as const) {
    const objects = authorize(to({ ports }));
    const { causes } = await diagnoseAsJson(buildCluster({ listMembers: () => members, objects }));
    assert.equal(
      causes.some(({ code, headline }) => code === DENIED && headline.endsWith('port 6379')),
      isDenied,
    );
  }
});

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
