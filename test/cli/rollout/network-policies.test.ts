// Only a failed test connection turns a closed port into a confirmed cause and a refusal.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { NETWORK_POLICY_RESOURCE } from '../../../src/cli/kubectl/network-policies.ts';
import { serveSentinels } from '../../systems/redis-sentinel/fake-sentinels.ts';
import {
  createService,
  createTempFolder,
  diagnoseAsJson,
  loadCapturedCluster,
  type RecordedPod,
  runDiagnose,
  withObjects,
  withPod,
} from '../diagnose/fake-cluster.ts';
import { admit, listPlainMembers, PLAIN, run } from './fake-admission.ts';
import { buildCluster, type FakeMember, type RolloutScenario, runRollout } from './fake-rollout.ts';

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
  [
    'bash has no timeout program',
    isolate([allow(2181)], ({ program }) => (program === 'bash' ? TIMEOUT : NO_PROGRAM)),
    [PEERS],
    [],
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

function editMembers(
  scenario: RolloutScenario,
  edit: (isReplaced: boolean, ordinal: number) => Partial<FakeMember>,
): RolloutScenario {
  return {
    ...scenario,
    listMembers: (replaced) =>
      scenario
        .listMembers(replaced)
        .map((member, at) => ({ ...member, ...edit(replaced.includes(`zookeeper-${at}`), at) })),
  };
}

function nameClientPort(name: string) {
  return { containers: [{ ...SERVER, ports: [{ name, containerPort: 2181 }] }] };
}

/** The template gives the client port the name `next`, and the running pods call it `current`. */
function renameClientPort(
  scenario: RolloutScenario,
  current: string,
  next: string,
): RolloutScenario {
  return {
    ...editMembers(scenario, (isReplaced) => ({
      spec: nameClientPort(isReplaced ? next : current),
    })),
    setSpec: { template: { spec: nameClientPort(next) } },
  };
}

const PEER_PORTS = allow(2888, 3888);
const FROM_APPLICATION = createPolicy({
  ingress: [
    { from: [{ podSelector: { matchLabels: { app: 'web' } } }], ports: [{ port: 'client' }] },
  ],
});

function allowClientsTo(matchLabels: object): object {
  return createPolicy({ podSelector: { matchLabels }, ingress: [{ ports: [{ port: 2181 }] }] });
}

const RENAMED = renameClientPort(
  isolate([PEER_PORTS, allow('client')], drop),
  'client',
  'tcp-client',
);
const LABEL_DROPPED = editMembers(
  isolate([PEER_PORTS, allowClientsTo({ tier: 'open' })], drop),
  (isReplaced) => (isReplaced ? {} : { labels: { tier: 'open' } }),
);

for (const [title, scenario] of [
  ['a renamed port', RENAMED],
  [
    'a renamed port that only the application may reach',
    renameClientPort(isolate([PEER_PORTS, FROM_APPLICATION], reject), 'client', 'tcp-client'),
  ],
  [
    'a renamed port that no Service declares',
    { ...RENAMED, objects: { ...RENAMED.objects, services: [createService({ ports: [] })] } },
  ],
  ['a label that the new pods lack', LABEL_DROPPED],
] as const) {
  test(`${title} stops the rollout after one pod, and a second run evicts no other`, async () => {
    const { outcome, evicted, text } = await run(admit(PLAIN), scenario);
    assert.deepEqual([outcome, evicted.length], [CLIENTS, 1], text);
    assert.ok(text.includes(`port 2181 from any client on the replaced ${evicted[0]}`), text);
    const { objects } = buildCluster(scenario, evicted);
    const again = await run(admit(PLAIN), {
      ...scenario,
      listMembers: () => scenario.listMembers(evicted),
      objects,
    });
    assert.deepEqual([again.outcome, again.evicted], [CLIENTS, []], again.text);
  });
}

test('the plan warns about a renamed client port before the first eviction', async () => {
  const { text } = await run(admit(PLAIN), RENAMED);
  assert.match(
    text,
    /^Warning: .*port 2181.*current template.*\(policy-blocks-clients\).*Evicted/ms,
  );
});

test('a closed replacement that cannot be tested is named before the next eviction', async () => {
  const untestable = editMembers(RENAMED, () => ({ connect: () => NO_PROGRAM }));
  const { text } = await run(admit(PLAIN), untestable);
  assert.match(
    text,
    /1 of 3.*Warning: [^\n]*on the replaced .*no new connection was tested.*2 of 3/s,
  );
});

test('a restart stops at a pod that has lost a label, although the template is unchanged', async () => {
  const rollingUpdate = { getUpdateRevision: () => 'old', annotations: {} };
  const { outcome, evicted } = await runRollout({ ...LABEL_DROPPED, rollingUpdate }, ['--restart']);
  assert.deepEqual([outcome, evicted.length], [CLIENTS, 1]);
});

for (const [title, scenario] of [
  [
    'only the application may reach the client port',
    renameClientPort(isolate([PEER_PORTS, FROM_APPLICATION], drop), 'client', 'client'),
  ],
  [
    'the policy allows a renamed port by its number',
    renameClientPort(isolate([PEER_PORTS, allow(2181)], drop), 'client', 'tcp-client'),
  ],
  [
    'nothing enforces the policy for a renamed port',
    renameClientPort(isolate([PEER_PORTS, allow('client')], accept), 'client', 'tcp-client'),
  ],
  [
    'the template restores the name that the policy allows',
    renameClientPort(isolate([PEER_PORTS, allow('client')], drop), 'tcp-client', 'client'),
  ],
  [
    'a controller labels the one member that clients may reach',
    editMembers(isolate([PEER_PORTS, allowClientsTo({ role: 'leader' })], drop), (_, at) => ({
      labels: { role: at === 1 ? 'leader' : 'follower' },
    })),
  ],
] as const) {
  test(`a rollout finishes if ${title}`, async () => {
    const { outcome, evicted, text } = await run(admit(PLAIN), scenario);
    assert.deepEqual([outcome, evicted.length], ['complete', 3], text);
  });
}

test('a failed member stays behind closed peer ports, unless the current template opens them', async () => {
  const { pods } = loadCapturedCluster('none-basic', 'follower-down-3s', 'follower-down-3s');
  const replaceFailedMember = (policy: object) =>
    run(
      admit(PLAIN),
      editMembers(isolate([policy], drop), (isReplaced, at) => ({
        ...(!isReplaced && pods[`zookeeper-${at}`]),
      })),
      '--only=zookeeper-0',
    );
  const closed = await replaceFailedMember(allow(2181));
  assert.deepEqual([closed.outcome, closed.evicted], [PEERS, []], closed.text);
  const forOldPods = createPolicy({
    podSelector: { matchLabels: { 'controller-revision-hash': 'old' } },
  });
  const repaired = await replaceFailedMember(forOldPods);
  assert.deepEqual(repaired.evicted, ['zookeeper-0'], repaired.text);
});

const MEMBER_NAMES = [0, 1, 2].map(
  (at) => `server.${at}=zookeeper-${at}.zookeeper-headless:2888:3888`,
);
const TO_MEMBERS = { to: [{ podSelector: {} }] };
const TO_DNS = { to: [{ namespaceSelector: {} }], ports: [{ port: 53, protocol: 'UDP' }] };
const [RESOLVED, UNRESOLVED, NO_GETENT] = [0, 2, 127];

/** The policies admit all ingress, and only the given egress. */
function restrictEgress(egress: object[], getentExitCode: number, servers = MEMBER_NAMES) {
  const policy = createPolicy({ policyTypes: ['Egress'], egress });
  const spec = {
    containers: [{ ...SERVER, env: [{ name: 'ZOO_SERVERS', value: servers.join(' ') }] }],
  };
  return editMembers(isolate([policy], drop), () => ({ spec, getentExitCode }));
}

const MEMBER_ADDRESSES = listPlainMembers().map(
  ({ address }, at) => `server.${at}=${address}:2888:3888`,
);

for (const [title, scenario, outcome, mention] of [
  ['no rule allows DNS', restrictEgress([TO_MEMBERS], UNRESOLVED), PEERS, PEERS],
  [
    'a rule allows only TCP port 53',
    restrictEgress([TO_MEMBERS, { ports: [{ port: 53 }] }], UNRESOLVED),
    PEERS,
    PEERS,
  ],
  [
    'the rule for DNS misses the resolver',
    restrictEgress([TO_MEMBERS, TO_DNS], UNRESOLVED),
    PEERS,
    PEERS,
  ],
  ['no lookup is possible', restrictEgress([TO_MEMBERS], NO_GETENT), 'complete', PEERS],
  [
    'the members use addresses',
    restrictEgress([TO_MEMBERS], UNRESOLVED, MEMBER_ADDRESSES),
    'complete',
    PEERS,
  ],
  [
    'the rule for DNS cannot be tested',
    restrictEgress([TO_MEMBERS, TO_DNS], NO_GETENT),
    'complete',
    UNCHECKED,
  ],
  ['the rule for DNS works', restrictEgress([TO_MEMBERS, TO_DNS], RESOLVED), 'complete', null],
  ['a policy of another kind allows DNS', restrictEgress([TO_MEMBERS], RESOLVED), 'complete', null],
  [
    'DNS is allowed to any address',
    restrictEgress([TO_MEMBERS, { ports: TO_DNS.ports }], NO_GETENT),
    'complete',
    null,
  ],
] as const) {
  test(`egress is isolated, and ${title}`, async () => {
    const { causes, health } = await diagnoseAsJson(buildCluster(scenario));
    const found = causes.filter(({ code }) => code.startsWith('polic'));
    assert.deepEqual(
      found.map(({ code }) => code),
      mention === null ? [] : [mention],
    );
    for (const { remedy } of found) assert.match(remedy, /UDP and TCP port 53/);
    assert.equal(health, outcome === 'complete' ? 'healthy' : 'not-healthy');
    const result = await run(admit(PLAIN), scenario);
    assert.deepEqual(
      [result.outcome, result.evicted.length],
      [outcome, outcome === 'complete' ? 3 : 0],
    );
  });
}

test("a failed lookup is not blamed on a policy while the cluster's DNS is down", async () => {
  const slice = {
    kind: 'EndpointSlice',
    metadata: { name: 'kube-dns', namespace: 'kube-system', labels: { 'k8s-app': 'kube-dns' } },
    endpoints: [],
  };
  const cluster = buildCluster(restrictEgress([TO_MEMBERS, TO_DNS], UNRESOLVED));
  const { causes } = await diagnoseAsJson(withObjects(cluster, { endpointslices: [slice] }));
  const found = causes.filter(({ code }) => code.startsWith('polic'));
  assert.deepEqual(
    found.map(({ code }) => code),
    [UNCHECKED],
  );
  assert.match(found[0]?.headline ?? '', /DNS has no ready pod/);
});

test('the remedy for closed peer ports includes DNS only if egress is isolated', async () => {
  const readRemedy = async (scenario: RolloutScenario) => {
    const { causes } = await diagnoseAsJson(buildCluster(scenario));
    return causes
      .filter(({ code }) => code === PEERS)
      .map(({ remedy }) => remedy)
      .join('\n');
  };
  assert.match(
    await readRemedy(restrictEgress([], UNRESOLVED)),
    /^[^\n]*2888, 3888.*UDP and TCP port 53.*were not checked\.$/,
  );
  assert.doesNotMatch(await readRemedy(isolate([allow(2181)], drop)), /DNS/);
});

for (const ports of [[2181, 2888, 3888], [4143]]) {
  test(`behind Linkerd, a policy for the ports ${ports.join(', ')} is not checked`, async () => {
    const scenario = isolate([allow(...ports)], drop, 'linkerd-proxy');
    const { causes, health } = await diagnoseAsJson(buildCluster(scenario));
    const found = causes.filter(({ code }) => code.startsWith('polic'));
    assert.deepEqual([health, found.map(({ code }) => code)], ['healthy', [UNCHECKED]]);
    assert.doesNotMatch(JSON.stringify(found), /\d{4}|peer ports/);
    const { outcome, text } = await run(admit(PLAIN), scenario);
    assert.equal(outcome, 'complete');
    assert.match(text, /^Warning: some policies were not checked: .*linkerd-proxy/m);
  });
}

async function listPolicyCodes(scenario: RolloutScenario, ...args: string[]): Promise<string[]> {
  const { causes } = await diagnoseAsJson(buildCluster(scenario), args);
  return causes.map(({ code }) => code).filter((code) => code.startsWith('polic'));
}

test('behind Linkerd, a policy for other pods is not mentioned', async () => {
  const policy = createPolicy({ podSelector: { matchLabels: { app: 'web' } } });
  assert.deepEqual(await listPolicyCodes(isolate([policy], drop, 'linkerd-proxy')), []);
});

test('unreadable sockets are no sign of a mesh proxy, but --mesh is', async () => {
  const scenario = isolate([allow(2181)], drop);
  const unread = editMembers(scenario, () => ({ exec: 'Error from server (Forbidden): exec' }));
  assert.deepEqual(await listPolicyCodes(unread), [PEERS]);
  assert.deepEqual(await listPolicyCodes(scenario, '--mesh=linkerd'), [UNCHECKED]);
});
