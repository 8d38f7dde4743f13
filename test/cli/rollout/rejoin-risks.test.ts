// Each fault in the Kubernetes objects has a case that is certain and refuses, and one that only warns.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { POD_NAME_LABEL } from '../../../src/cli/kubectl/stateful-set.ts';
import { SENTINEL_CONTAINER, serveSentinels } from '../../systems/redis-sentinel/fake-sentinels.ts';
import { createService, diagnoseAsJson } from '../diagnose/fake-cluster.ts';
import { admit, listPlainMembers, PLAIN, run } from './fake-admission.ts';
import { buildCluster, type RolloutScenario, runRollout } from './fake-rollout.ts';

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
  for (const [risk, expected] of [
    ['rejoin-at-risk', 'complete'],
    ['quorum-at-risk', 'rejoin-at-risk'],
  ]) {
    const { outcome } = await run(admit(PLAIN), needed, MAY_STOP, `--accept-risk=${risk}`);
    assert.equal(outcome, expected);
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

async function assertBothCommands(expected: string, scenario: Partial<RolloutScenario>) {
  for (const args of [[], [MAY_STOP]]) {
    const { outcome, evicted, text } = await run(admit(PLAIN), scenario, ...args);
    assert.equal(outcome, expected, text);
    if (expected !== 'complete') assert.deepEqual(evicted, []);
  }
}

test('rollout evicts nothing without the headless Service, and says if it cannot list Services', async () => {
  await assertBothCommands('rejoin-at-risk', {
    ...configure(formatServers(formatPodName)),
    objects: { services: [] },
  });
  const { outcome, text } = await run(admit(PLAIN), {
    objects: { services: 'Error from server (Forbidden): forbidden' },
  });
  assert.equal(outcome, 'complete');
  assert.match(text, /Not checked: .*services cannot be listed/);
});

test("a Service with a pod's name makes that name valid", async () => {
  const own = [0, 1, 2].map((at) => ({
    ...createService(),
    metadata: { name: `zookeeper-${at}` },
  }));
  await assertBothCommands('complete', {
    ...configure(formatServers((at) => `zookeeper-${at}`)),
    objects: { services: [createService(), ...own] },
  });
});

const MESHED = { containers: [...SPEC.containers, { name: 'istio-proxy', image: 'proxyv2' }] };
const MEMBERS = { matchLabels: { app: 'zookeeper' } };
const PERMISSIVE = { mode: 'PERMISSIVE' };

function authenticate(namespace: string, spec: object = { mtls: { mode: 'STRICT' } }) {
  return { kind: 'PeerAuthentication', metadata: { name: 'default', namespace }, spec };
}

for (const [title, expected, peerauthentications, excluded] of [
  ['of the namespace', 'rejoin-at-risk', [authenticate('zk')], ''],
  ['of the mesh', 'rejoin-at-risk', [authenticate('istio-system')], ''],
  ['of another namespace', 'complete', [authenticate('other')], ''],
  [
    'that the namespace overrides',
    'complete',
    [authenticate('istio-system'), authenticate('zk', { mtls: PERMISSIVE })],
    '',
  ],
  [
    'with an exception for the peer ports',
    'complete',
    [
      authenticate('zk'),
      authenticate('zk', {
        selector: MEMBERS,
        portLevelMtls: { 2888: PERMISSIVE, 3888: PERMISSIVE },
      }),
    ],
    '',
  ],
  [
    'with an exception for the client port',
    'rejoin-at-risk',
    [
      authenticate('zk'),
      authenticate('zk', { selector: MEMBERS, portLevelMtls: { 2181: PERMISSIVE } }),
    ],
    '',
  ],
  ['beside excluded peer ports', 'complete', [authenticate('zk')], '2888, 3888'],
] as const) {
  test(`a member has no proxy under a STRICT policy ${title}`, () => {
    const annotations = { 'traffic.sidecar.istio.io/excludeInboundPorts': excluded };
    const listMembers = () =>
      listPlainMembers().map((member, at) =>
        at === 0 ? { ...member, spec: MESHED, annotations } : member,
      );
    return assertBothCommands(expected, { listMembers, objects: { peerauthentications } });
  });
}

test('a rollout that moves the members into a STRICT mesh finishes', async () => {
  const listMembers = (replaced: readonly string[]) =>
    listPlainMembers().map((member, at) =>
      replaced.includes(`zookeeper-${at}`) ? { ...member, spec: MESHED } : member,
    );
  await assertBothCommands('complete', {
    listMembers,
    objects: { peerauthentications: [authenticate('zk')] },
  });
});

test('a template that opts out of a STRICT mesh only warns, because ambient mode may take over', () =>
  assertOnlyWarns(
    'strict-mtls-without-sidecar',
    {
      listMembers: () => listPlainMembers().map((member) => ({ ...member, spec: MESHED })),
      setSpec: {
        template: { metadata: { labels: { 'sidecar.istio.io/inject': 'false' } }, spec: SPEC },
      },
      objects: { peerauthentications: [authenticate('zk')] },
    },
    MAY_STOP,
  ));

const LISTS = {
  old: formatServers(formatPodName),
  same: formatServers(formatPodName),
  both: formatServers(formatPodName, '2889:3889'),
  quorum: formatServers(formatPodName, '2889:3888'),
};

function buildSpec(container: object, configMap?: object): object {
  return {
    containers: SPEC.containers.map((one) => ({ ...one, ...container })),
    volumes: configMap && [{ name: 'conf', configMap }],
  };
}

function changeTemplate(spec: object, next: object): Partial<RolloutScenario> {
  const managedFields = [{ time: '2026-05-01T00:00:00Z' }];
  const createConfigMap = (name: string, data: object) => ({
    kind: 'ConfigMap',
    metadata: { name, managedFields },
    data,
  });
  return {
    listMembers: () =>
      listPlainMembers().map((member) => ({ ...member, spec, creationTimestamp: STARTED })),
    setSpec: { template: { spec: next } },
    configMaps: [
      createConfigMap('all', LISTS),
      ...Object.entries(LISTS).map(([name, list]) =>
        createConfigMap(name, Object.fromEntries([['ZOO_SERVERS', list]])),
      ),
    ],
  };
}

const PORT_SOURCES: Readonly<Record<string, (key: keyof typeof LISTS) => object>> = {
  'a variable': (key) => buildSpec({ env: [{ name: 'ZOO_SERVERS', value: LISTS[key] }] }),
  'the key of a reference': (key) =>
    buildSpec({
      env: [{ name: 'ZOO_SERVERS', valueFrom: { configMapKeyRef: { name: 'all', key } } }],
    }),
  envFrom: (name) => buildSpec({ envFrom: [{ configMapRef: { name } }] }),
  'another ConfigMap': (name) => buildSpec({}, { name }),
  'the items of a volume': (key) =>
    buildSpec({}, { name: 'all', items: [{ key, path: 'zoo.cfg' }] }),
  'a subPath': (subPath) =>
    buildSpec({ volumeMounts: [{ name: 'conf', subPath }] }, { name: 'all' }),
};

for (const [source, select] of Object.entries(PORT_SOURCES)) {
  test(`a template that changes the peer ports through ${source} evicts nothing`, async () => {
    for (const [key, expected] of [
      ['both', 'peer-ports-changed'],
      ['quorum', 'peer-ports-changed'],
      ['same', 'complete'],
    ] as const)
      await assertBothCommands(expected, changeTemplate(select('old'), select(key)));
  });
}

test('a template that corrects the mount of a ConfigMap with other peer ports evicts nothing', () => {
  const mount = (mountPath: string) =>
    buildSpec({ volumeMounts: [{ name: 'conf', mountPath }] }, { name: 'both' });
  return assertBothCommands('peer-ports-changed', changeTemplate(mount('/unused'), mount('/conf')));
});

test('a template that corrects wrong host names is rolled out', () => {
  const list = (value: string) => buildSpec({ env: [{ name: 'ZOO_SERVERS', value }] });
  return assertBothCommands(
    'complete',
    changeTemplate(list(formatServers((at) => `zookeeper-${at}.other`)), list(LISTS.old)),
  );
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

test('a missing Service only warns if the member list is unknown', () =>
  assertOnlyWarns('service-missing', { objects: { services: [] } }));

const SERVICE = 'zookeeper-headless';

for (const [script, expected] of [
  ['echo "sentinel monitor main 10.0.0.1 6379 2"', 'complete'],
  [`MASTER_GROUP=${SERVICE} start --config ${SERVICE}.conf`, 'complete'],
  [`# formerly zookeeper-0.${SERVICE}\nstart`, 'complete'],
  [`echo "sentinel monitor main zookeeper-0.${SERVICE} 6379 2"`, 'rejoin-at-risk'],
  [`start --replica-announce-ip $HOSTNAME.${SERVICE}`, 'rejoin-at-risk'],
  [`redis-cli -h ${SERVICE}.zk.svc ping`, 'rejoin-at-risk'],
  [`SEED_HOSTS=${SERVICE}:26379 start`, 'rejoin-at-risk'],
] as const) {
  test(`Sentinels without a headless Service start with ${JSON.stringify(script)}`, async (t) => {
    const spec = { containers: [{ ...SENTINEL_CONTAINER, command: ['sh', '-c', script] }] };
    const members = (await serveSentinels(t)).createMembers().map((one) => ({ ...one, spec }));
    const { outcome, evicted } = await runRollout(
      { listMembers: () => members, objects: { services: [] } },
      ['--only=zookeeper-1,zookeeper-2'],
    );
    assert.deepEqual([outcome, evicted.length], [expected, expected === 'complete' ? 2 : 0]);
  });
}
