// Only a failed test connection turns a closed port into a confirmed cause and a refusal.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { NETWORK_POLICY_RESOURCE } from '../../../src/cli/kubernetes/network-policies.ts';
import {
  createService,
  createTempFolder,
  diagnoseAsJson,
  loadCapturedCluster,
  type RecordedPod,
  runDiagnose,
  withObjects,
  withPod,
} from '../inspection/fake-cluster.ts';
import { admit, listPlainMembers, PLAIN, run } from './fake-admission.ts';
import { buildCluster, type RolloutScenario, runRollout } from './fake-rollout.ts';
import { serveSentinels } from './handover/fake-sentinels.ts';

type Connect = NonNullable<RecordedPod['connect']>;

const [PEERS, CLIENTS, UNCHECKED] = [
  'policy-blocks-peers',
  'policy-blocks-clients',
  'policies-not-checked',
] as const;
const TIMEOUT = 'command terminated with exit code 124';
const NO_PROGRAM = 'command terminated with exit code 127';
const drop: Connect = () => TIMEOUT;
const reject: Connect = () =>
  'bash: connect: Connection refused\ncommand terminated with exit code 1';
const accept: Connect = () => null;

const SERVER = {
  name: 'zookeeper',
  image: 'zookeeper:3.9',
  ports: [{ name: 'election', containerPort: 3888 }],
};

function createPolicy(spec: object): object {
  return { kind: 'NetworkPolicy', metadata: { name: 'ports', namespace: 'zk' }, spec };
}

function allow(...ports: (number | string)[]): object {
  return createPolicy({ ingress: [{ ports: ports.map((port) => ({ port })) }] });
}

function isolate(
  policies: object[] | string,
  connect: Connect,
  ...sidecars: string[]
): RolloutScenario {
  const spec = { containers: [SERVER, ...sidecars.map((name) => ({ name }))] };
  return {
    listMembers: () => listPlainMembers().map((member) => ({ ...member, spec, connect })),
    objects: {
      [NETWORK_POLICY_RESOURCE]: policies,
      services: [createService({ ports: [{ port: 2181 }] })],
    },
  };
}

const BY_ADDRESS = createPolicy({ ingress: [{ from: [{ ipBlock: { cidr: '0.0.0.0/0' } }] }] });
const FOR_NEW_PODS = createPolicy({
  podSelector: { matchLabels: { 'controller-revision-hash': 'new' } },
});

/** Each case lists the causes that refuse, and then those that are only mentioned. */
const CASES: readonly (readonly [string, RolloutScenario, string[], string[]])[] = [
  ["only the sidecar's port", isolate([allow(4888)], drop), [PEERS, CLIENTS], []],
  ['a plugin that rejects connections', isolate([allow(2181)], reject), [PEERS], []],
  ["only the leader's port is closed", isolate([allow(2181, 3888)], reject), [PEERS], []],
  ['closed egress', isolate([createPolicy({ policyTypes: ['Egress'] })], drop), [PEERS], []],
  ['a closed client port', isolate([allow(2888, 3888)], drop), [CLIENTS], []],
  ['nothing enforces the policy', isolate([allow(4888)], accept), [], [PEERS, CLIENTS]],
  [
    'a policy of another kind admits the members',
    isolate([allow(4888)], ({ port }) => (port === 2181 ? TIMEOUT : null)),
    [],
    [CLIENTS, PEERS],
  ],
  ['no program for a test', isolate([allow(2181)], () => NO_PROGRAM), [], [PEERS]],
  [
    'kubectl cannot connect',
    isolate([allow(2181)], () => 'error: dial tcp: connection refused'),
    [],
    [PEERS],
  ],
  [
    'two policies add up, with a named port',
    isolate([allow(2181, 2888), allow('election')], drop),
    [],
    [],
  ],
  [
    'a policy for other pods',
    isolate([createPolicy({ podSelector: { matchLabels: { app: 'web' } } })], drop),
    [],
    [],
  ],
  ['an ipBlock that covers the pods', isolate([BY_ADDRESS], accept), [], []],
  ['an ipBlock that the plugin does not apply to pods', isolate([BY_ADDRESS], drop), [PEERS], []],
  ['an ipBlock without a test', isolate([BY_ADDRESS], () => NO_PROGRAM), [], [UNCHECKED]],
  ['no permission', isolate('Error from server (Forbidden): forbidden', drop), [], [UNCHECKED]],
  [
    'only the sidecar can make the test',
    isolate(
      [allow(2181)],
      ({ program }) => (program.endsWith('/node') ? TIMEOUT : NO_PROGRAM),
      'quorum-probe',
    ),
    [PEERS],
    [],
  ],
  [
    'a mesh proxy accepts every connection',
    isolate(
      [allow(2181)],
      ({ container }) => (container === 'istio-proxy' ? TIMEOUT : null),
      'istio-proxy',
    ),
    [PEERS],
    [],
  ],
];

for (const [title, scenario, refusals, mentions] of CASES) {
  test(`diagnose, rollout and --may-stop agree about NetworkPolicies: ${title}`, async () => {
    const { causes, health, summary } = await diagnoseAsJson(buildCluster(scenario));
    const codes = causes.map(({ code }) => code).filter((code) => code.startsWith('polic'));
    assert.deepEqual(codes.sort(), [...refusals, ...mentions].sort());
    assert.equal(health, refusals.length > 0 ? 'not-healthy' : 'healthy');
    if (refusals.length > 0) assert.match(summary, /NetworkPolicy zk\/ports/);
    for (const args of [[], ['--may-stop=zookeeper-1']]) {
      const { outcome, evicted, text } = await run(admit(PLAIN), scenario, ...args);
      assert.equal(outcome, refusals[0] ?? 'complete', text);
      assert.equal(evicted.length, refusals.length + args.length > 0 ? 0 : 3);
      for (const code of mentions) assert.ok(text.includes(`(${code})`), text);
    }
  });
}

test('the risk of a closed port can be accepted', async () => {
  const { outcome } = await run(
    admit(PLAIN),
    isolate([allow(2181)], drop),
    `--accept-risk=${PEERS}`,
  );
  assert.equal(outcome, 'complete');
});

test('each eviction needs a test connection of its own', async () => {
  const listMembers = (replaced: readonly string[]) =>
    isolate([], replaced.length === 0 ? accept : drop).listMembers(replaced);
  const { outcome, evicted } = await run(admit(PLAIN), {
    ...isolate([allow(2181)], accept),
    listMembers,
  });
  assert.deepEqual([outcome, evicted.length], [PEERS, 1]);
});

test('a policy for the new pods is named in the plan, and stops the rollout after one pod', async () => {
  const { outcome, evicted, text } = await run(admit(PLAIN), isolate([FOR_NEW_PODS], drop));
  assert.match(text, /^Warning: .*current template.*\(policy-blocks-peers\)/m);
  assert.deepEqual([outcome, evicted.length], [PEERS, 1]);
});

test("a policy must allow the port on which Redis' replicas connect", async (t) => {
  const members = (await serveSentinels(t))
    .createMembers()
    .map((member) => ({ ...member, connect: drop }));
  const objects = { [NETWORK_POLICY_RESOURCE]: [allow(26_379)] };
  assert.deepEqual(await runRollout({ listMembers: () => members, objects }, ['--failover']), {
    outcome: PEERS,
    evicted: [],
  });
});

test('a saved folder keeps the result of the test', async (t) => {
  const folder = join(createTempFolder(t), 'saved');
  const cluster = buildCluster(isolate([allow(4888)], drop));
  await runDiagnose(cluster, ['statefulset/zookeeper', '--save', folder]);
  assert.match((await runDiagnose(cluster, ['--from', folder])).first, /NOT HEALTHY.*zk\/ports/);
});

test('an unenforced policy is not blamed for a member that a partition has cut off', async () => {
  const captured = loadCapturedCluster('none-cut-follower', 'cut-8', 'cut-late');
  const cutOff = (await diagnoseAsJson(captured)).members.find(({ report }) => !report?.inQuorum);
  assert.ok(cutOff);
  const cluster = Object.keys(captured.pods).reduce(
    (all, name) =>
      withPod(all, name, {
        connect: ({ address }) =>
          name === cutOff.name || cutOff.addresses.includes(address) ? TIMEOUT : null,
      }),
    withObjects(captured, { [NETWORK_POLICY_RESOURCE]: [allow(2181)] }),
  );
  const { causes } = await diagnoseAsJson(cluster);
  assert.equal(causes.find(({ code }) => code === PEERS)?.severity, 'info');
});
