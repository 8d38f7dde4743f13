// These tests start from sockets and server responses, so they also cover how `rollout` reads them.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { listens, row } from '../../agent/connections/rows.ts';
import { buildResponse } from '../../agent/evidence/mesh/fake-admin.ts';
import {
  buildAdminResponses,
  formatProcTables,
  readIstioCaptures,
} from '../../agent/report/istio-captures.ts';
import { fileText } from '../../agent/sockets/kernel-text.ts';
import { CAPTURES } from '../../support/captures.ts';
import {
  startFakeZooKeeper,
  type ZooKeeperSettings,
} from '../../systems/zookeeper/status/fake-zookeeper.ts';
import { diagnoseAsJson } from '../diagnose/fake-cluster.ts';
import {
  buildCluster,
  type FakeMember,
  type RolloutScenario,
  runRollout,
  writeProcFolder,
} from './fake-rollout.ts';

const LEADER = '10.96.7.10';
const ADDRESSES = ['10.96.8.10', '10.96.6.11', LEADER];
const COMPLETE = { outcome: 'complete', evicted: ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'] };
const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';

function formatSrvr(mode: string): string {
  return `Zookeeper version: 3.9.3\nLatency min/avg/max: 0/0.0/0\nReceived: 2\nSent: 1\nConnections: 1\nOutstanding: 0\nZxid: 0x1\nMode: ${mode}\nNode count: 5\n`;
}

interface ServerSetup {
  readonly client?: number;
  readonly quorum?: number;
  /** Null if the server does not listen for elections. */
  readonly election?: number | null;
  /** The response to `srvr`. By default, the server reports its role. */
  readonly status?: string;
  readonly spec?: object;
  /** The addresses of all members. */
  readonly addresses?: readonly string[];
}

/** Creates three connected ZooKeeper members, of which zookeeper-2 is the leader. */
function createEnsemble(
  t: TestContext,
  getSetup: (name: string, replaced: readonly string[]) => ServerSetup = () => ({}),
): RolloutScenario {
  return {
    listMembers: (replaced) =>
      ADDRESSES.map((address, at) =>
        createMember(t, address, getSetup(`zookeeper-${at}`, replaced)),
      ),
  };
}

/** Creates a healthy ensemble in which `change` alters the given members until their pods are replaced. */
function createRepairableEnsemble(
  t: TestContext,
  ordinals: readonly number[],
  change: (member: FakeMember) => FakeMember,
): RolloutScenario {
  const healthy = createEnsemble(t);
  return {
    listMembers: (replaced) =>
      healthy
        .listMembers(replaced)
        .map((member, at) =>
          ordinals.includes(at) && !replaced.includes(`zookeeper-${at}`) ? change(member) : member,
        ),
  };
}

function createMember(
  t: TestContext,
  address: string,
  {
    client = 2181,
    quorum = 2888,
    election = 3888,
    status,
    spec,
    addresses = ADDRESSES,
  }: ServerSetup,
): FakeMember {
  const isLeader = address === LEADER;
  const followers = addresses.filter((other) => other !== LEADER);
  const quorumSockets = isLeader
    ? [
        listens(`${LEADER}:${quorum}`),
        ...followers.map((follower) => row(`${LEADER}:${quorum}`, `${follower}:40000`)),
      ]
    : [row(`${address}:40000`, `${LEADER}:${quorum}`)];
  const sockets = [
    listens(`*:${client}`),
    ...(election === null ? [] : [listens(`${address}:${election}`)]),
    ...quorumSockets,
  ];
  return {
    address,
    reads: [writeProcFolder(t, [fileText(sockets), fileText([])])],
    forward: { [client]: status ?? formatSrvr(isLeader ? 'leader' : 'follower') },
    ...(spec && { spec }),
  };
}

/** Creates an ensemble that runs on the default ports, although its ConfigMap has changed. */
function createReconfiguredEnsemble(t: TestContext, config: string): RolloutScenario {
  const spec = {
    containers: [{ name: 'zookeeper', image: 'zookeeper:3.9' }],
    volumes: [{ name: 'conf', configMap: { name: 'zookeeper' } }],
  };
  return {
    ...createEnsemble(t, () => ({ spec })),
    configMaps: [
      { kind: 'ConfigMap', metadata: { name: 'zookeeper' }, data: { 'zoo.cfg': config } },
    ],
  };
}

test('a healthy ZooKeeper ensemble is replaced with the leader last', async (t) => {
  assert.deepEqual(await runRollout(createEnsemble(t)), COMPLETE);
});

test('no stop relies on a member whose election port listens on an address that the peers do not dial', async (t) => {
  const [, address = ''] = ADDRESSES;
  const sockets = [
    listens('*:2181'),
    listens('10.97.0.5:3888'),
    row(`${address}:40000`, `${LEADER}:2888`),
    row(`${address}:40001`, `${LEADER}:3888`),
  ];
  const reads = [writeProcFolder(t, [fileText(sockets), fileText([])])];
  const scenario = createRepairableEnsemble(t, [1], (member) => ({ ...member, reads }));
  assert.deepEqual(await runRollout(scenario, ['--only', 'zookeeper-0']), {
    outcome: 'quorum-at-risk',
    evicted: [],
  });
  assert.deepEqual(await runRollout(scenario), {
    outcome: 'complete',
    evicted: ['zookeeper-1', 'zookeeper-0', 'zookeeper-2'],
  });
});

test('no pod is evicted after a ConfigMap has changed the peer ports', async (t) => {
  const servers = [0, 1, 2].map(
    (at) => `server.${at}=zookeeper-${at}.zookeeper-headless:2889:3889`,
  );
  const scenario = createReconfiguredEnsemble(t, servers.join('\n'));
  const { exitCode, codes } = await diagnoseAsJson(buildCluster(scenario));
  assert.deepEqual({ exitCode, codes }, { exitCode: 0, codes: ['peer-ports-changed'] });
  assert.deepEqual(await runRollout(scenario), { outcome: 'peer-ports-changed', evicted: [] });
});

test('a rollout finishes after a ConfigMap has changed the client port', async (t) => {
  const old = createReconfiguredEnsemble(t, 'clientPort=12181\n');
  const scenario: RolloutScenario = {
    ...old,
    listMembers: (replaced) =>
      old
        .listMembers(replaced)
        .map((member, at) =>
          replaced.includes(`zookeeper-${at}`)
            ? { ...member, ...createMember(t, member.address, { client: 12181 }) }
            : member,
        ),
  };
  const { exitCode, causes } = await diagnoseAsJson(buildCluster(scenario));
  assert.equal(exitCode, 0);
  assert.equal(causes.find(({ code }) => code === 'client-port-changed')?.severity, 'info');
  assert.deepEqual(await runRollout(scenario), COMPLETE);
});

function loadIstioEnsemble(t: TestContext, situation: string): RolloutScenario {
  const [moment] = readIstioCaptures(situation);
  assert.ok(moment !== undefined, `${situation} has a capture`);
  const containers = [
    { name: 'zookeeper', image: 'zookeeper:3.9' },
    { name: 'istio-proxy', image: 'istio/proxyv2:1.31' },
  ];
  const members = moment.members.map(
    (member): FakeMember => ({
      address: member.address,
      spec: { containers },
      reads: [writeProcFolder(t, formatProcTables(member))],
      forward: { 2181: formatSrvr(member.says) },
      admin: (path) =>
        JSON.stringify(
          buildResponse(new URL(path, 'http://127.0.0.1'), buildAdminResponses(member)),
        ),
    }),
  );
  return { listMembers: () => members };
}

for (const situation of [
  'latent-destinationrule-disable',
  'latent-loopback-delivery',
  'latent-ports-named-http',
]) {
  test(`no pod is evicted if an election would fail, as in the Istio capture ${situation}`, async (t) => {
    const scenario = loadIstioEnsemble(t, situation);
    const { codes } = await diagnoseAsJson(buildCluster(scenario));
    assert.ok(codes.includes('quorum-at-risk'), `diagnose found ${codes.join()}`);
    assert.deepEqual(await runRollout(scenario), { outcome: 'quorum-at-risk', evicted: [] });
  });
}

test('a rollout finishes in a healthy Istio mesh only if its slow elections are accepted', async (t) => {
  const scenario = loadIstioEnsemble(t, 'healthy-strict');
  assert.deepEqual(await runRollout(scenario), { outcome: 'slow-elections', evicted: [] });
  const { outcome, evicted } = await runRollout(scenario, ['--accept-risk=slow-elections']);
  assert.deepEqual({ outcome, evicted: evicted.toSorted() }, COMPLETE);
});

test('--accept-risk overrides only the refusal that it names', async (t) => {
  const scenario = loadIstioEnsemble(t, 'latent-ports-named-http');
  assert.deepEqual(await runRollout(scenario, ['--accept-risk=too-few-voters']), {
    outcome: 'quorum-at-risk',
    evicted: [],
  });
  const { evicted } = await runRollout(scenario, ['--accept-risk=quorum-at-risk,slow-elections']);
  assert.deepEqual(evicted.toSorted(), COMPLETE.evicted);
});

test('a revision that leaves the election port closed does not reach a second pod', async (t) => {
  const scenario = createEnsemble(t, (name, replaced) =>
    replaced.includes(name) ? { election: null } : {},
  );
  assert.deepEqual(await runRollout(scenario), {
    outcome: 'quorum-at-risk',
    evicted: ['zookeeper-0'],
  });
});

test('the leader is not restarted if the election port of its followers is closed', async (t) => {
  const scenario = createEnsemble(t, (name) => (name === 'zookeeper-2' ? {} : { election: null }));
  assert.deepEqual(await runRollout(scenario, ['--restart', '--only=zookeeper-2']), {
    outcome: 'quorum-at-risk',
    evicted: [],
  });
});

test('a rollout replaces the only member whose election port is closed', async (t) => {
  const scenario = createEnsemble(t, (name, replaced) =>
    name === 'zookeeper-0' && !replaced.includes(name) ? { election: null } : {},
  );
  assert.deepEqual(await runRollout(scenario), COMPLETE);
});

test('a rollout of a healthy Cassandra cluster without a status finishes if that risk is accepted', async () => {
  const members = ADDRESSES.map((address, at) => ({
    address,
    reads: [join(CAPTURES, 'others/cassandra/healthy', String(at))],
    spec: { containers: [{ name: 'cassandra', image: 'cassandra:5' }] },
  }));
  const scenario = { listMembers: () => members };
  assert.deepEqual(await runRollout(scenario), { outcome: 'status-unreadable', evicted: [] });
  assert.deepEqual(await runRollout(scenario, ['--accept-risk=status-unreadable']), COMPLETE);
});

test('a leader with leaderServes=no keeps its vote and is replaced last', async (t) => {
  const scenario = createEnsemble(t, (name) =>
    name === 'zookeeper-2' ? { status: NOT_SERVING } : {},
  );
  assert.equal((await diagnoseAsJson(buildCluster(scenario))).exitCode, 0);
  assert.deepEqual(await runRollout(scenario), COMPLETE);
});

for (const [ports, setup] of [
  ['client=12181', { client: 12181 }],
  ['client=12181,quorum=12888,election=13888', { client: 12181, quorum: 12888, election: 13888 }],
] as const) {
  test(`an ensemble on the undetected ports ${ports} is replaced only with --ports`, async (t) => {
    const scenario = createEnsemble(t, () => setup);
    assert.deepEqual(await runRollout(scenario), { outcome: 'unknown-ports', evicted: [] });
    assert.deepEqual(await runRollout(scenario, [`--ports=${ports}`]), COMPLETE);
  });
}

/** Creates a pod in which only one port is open, and no server answers on the default client port. */
function createLoneListener(
  t: TestContext,
  address: string,
  port: number,
  spec?: object,
): FakeMember {
  return {
    address,
    reads: [writeProcFolder(t, [fileText([listens(`*:${port}`)]), fileText([])])],
    forward: { [port]: formatSrvr('standalone') },
    ...(spec && { spec }),
  };
}

test('a server that runs standalone on an undetected client port is not evicted', async (t) => {
  const scenario: RolloutScenario = {
    listMembers: () => ADDRESSES.map((address) => createLoneListener(t, address, 12181)),
  };
  assert.deepEqual(await runRollout(scenario), { outcome: 'unknown-ports', evicted: [] });
  const { outcome, evicted } = await runRollout(scenario, ['--ports=client=12181']);
  assert.deepEqual([outcome.split(',')[0], evicted], ['ran-standalone', []]);
});

test("an exporter's port does not prevent the repair of servers that have not started", async (t) => {
  const containers = [
    { name: 'zookeeper', image: 'zookeeper:3.9' },
    { name: 'metrics', image: 'exporter:1', ports: [{ containerPort: 9141 }] },
  ];
  const scenario = createRepairableEnsemble(t, [0, 1, 2], ({ address }) =>
    createLoneListener(t, address, 9141, { containers }),
  );
  const { outcome, evicted } = await runRollout(scenario);
  assert.deepEqual({ outcome, evicted: evicted.toSorted() }, COMPLETE);
});

test('an undeclared port does not protect a stopped server if its peers confirm the client port', async (t) => {
  const scenario = createRepairableEnsemble(t, [0], ({ address }) =>
    createLoneListener(t, address, 9010),
  );
  assert.deepEqual(await runRollout(scenario), COMPLETE);
});

test('naming both client ports protects a standalone server whose port differs from that of its peers', async (t) => {
  const scenario = createRepairableEnsemble(t, [0], ({ address }) =>
    createLoneListener(t, address, 12181),
  );
  const { outcome, evicted } = await runRollout(scenario, ['--ports=client=2181+12181']);
  assert.deepEqual([outcome.split(',')[0], evicted], ['ran-standalone', []]);
});

test('diverged data is confirmed by two readings, and rollout refuses to restart any member', async (t) => {
  const status = formatSrvr('follower').replace('count: 5', 'count: 6');
  const scenario = createEnsemble(t, (name) => (name === 'zookeeper-1' ? { status } : {}));
  const [cause] = (await diagnoseAsJson(buildCluster(scenario))).causes;
  assert.deepEqual(
    [cause?.code, cause?.certainty, cause?.members],
    ['data-diverged', 'confirmed', ['zookeeper-1']],
  );
  assert.deepEqual(await runRollout(scenario), { outcome: 'data-diverged', evicted: [] });
});

for (const [situation, other, minority] of [
  ['the other follower agrees with the leader', {}, 'zookeeper-0'],
  ['the other follower does not allow hash', { allowList: ['srvr', 'mntr'] }, 'zookeeper-0'],
  ['the other follower hides its count', { allowList: ['srvr'] }, undefined],
  ['both followers differ from the leader', { isDiverged: true, mismatches: 3 }, undefined],
] satisfies [string, ZooKeeperSettings, string | undefined][]) {
  test(`a digest mismatch names ${minority ?? 'no member'} for the repair if ${situation}`, async (t) => {
    const servers = await Promise.all(
      [{ isDiverged: true, mismatches: 3 }, other, { mode: 'leader' }].map((settings) =>
        startFakeZooKeeper(t, settings),
      ),
    );
    const members = ADDRESSES.map((address, at) => ({
      ...createMember(t, address, {}),
      forward: { 2181: servers[at] ?? '' },
    }));
    const { causes } = await diagnoseAsJson(buildCluster({ listMembers: () => members }));
    const [cause, ...repetitions] = causes.filter(({ code }) => code === 'data-diverged');
    assert.deepEqual([cause?.certainty, repetitions], ['confirmed', []]);
    assert.equal(/in (\S+), move version-2/.exec(cause?.remedy ?? '')?.[1], minority);
  });
}

for (const [later, expected] of [
  ['', 'suspected'],
  ['INFO Reading configuration from: /conf/zoo.cfg', undefined],
] as const) {
  test(`a digest mismatch in the log of a serving member ${later ? 'is forgotten after a restart' : 'is reported'}`, async (t) => {
    const log = `ERROR [CommitProcessor:1:DataTree@1740] - First digest mismatch on txn: 0x1\n${later}\n`;
    const { listMembers } = createEnsemble(t);
    const cluster = buildCluster({
      listMembers: (replaced) =>
        listMembers(replaced).map((member, at) => (at === 0 ? { ...member, log } : member)),
    });
    const { causes } = await diagnoseAsJson(cluster);
    assert.equal(causes.find(({ code }) => code === 'data-diverged')?.certainty, expected);
  });
}

test('a replaced member whose election port opens late delays the rollout but does not stop it', async (t) => {
  const late = createEnsemble(t, (name, replaced) =>
    name === replaced.at(-1) ? { election: null } : {},
  );
  const settled = createEnsemble(t);
  assert.deepEqual(
    await runRollout({ ...late, listSettledMembers: settled.listMembers }),
    COMPLETE,
  );
});

test('a budget that also selects another StatefulSet blocks only if its status says so', async (t) => {
  const runWithBudget = (minAvailable: number) => {
    const budget = {
      kind: 'PodDisruptionBudget',
      metadata: { name: 'shared', generation: 1 },
      spec: { minAvailable, selector: {} },
      status: { observedGeneration: 1, expectedPods: 6, desiredHealthy: minAvailable },
    };
    return runRollout({ ...createEnsemble(t), budgets: [budget] });
  };
  assert.deepEqual(await runWithBudget(5), COMPLETE);
  assert.deepEqual(await runWithBudget(6), { outcome: 'budget-blocks-eviction', evicted: [] });
});

for (const [inspections, expected] of [
  [1, COMPLETE],
  [Number.POSITIVE_INFINITY, { outcome: 'data-diverged', evicted: [] }],
] as const) {
  test(`a rollout ends with "${expected.outcome}" if the last reading differs in ${inspections} inspections`, async (t) => {
    let readings = 0;
    function answer(request: string): string {
      if (!request.startsWith('srvr')) return '';
      readings += 1;
      const differs = readings % 2 === 0 && readings <= 2 * inspections;
      return formatSrvr('follower').replace('count: 5', differs ? 'count: 6' : 'count: 5');
    }
    const { listMembers } = createEnsemble(t);
    const result = await runRollout({
      listMembers: (replaced) =>
        listMembers(replaced).map((member, at) =>
          at === 1 ? { ...member, forward: { 2181: answer } } : member,
        ),
    });
    assert.deepEqual(result, expected);
  });
}

for (const [problem, change, fix] of [
  ['the image has no cat', { containers: [] }, 'Add --debug-image'],
  [
    'exec is forbidden',
    { exec: 'Error from server (Forbidden): pods is forbidden' },
    'Request the RBAC permission to create pods/exec',
  ],
] as const) {
  test(`a rollout names the fix at once if ${problem}`, async (t) => {
    const members = createEnsemble(t)
      .listMembers([])
      .map((member) => ({ ...member, ...change }));
    const { outcome, evicted } = await runRollout({ listMembers: () => members });
    assert.ok(outcome.startsWith(`refusing to replace pods: ${fix}`), outcome);
    assert.deepEqual(evicted, []);
  });
}

test('a restart with RollingUpdate leaves the spec alone, and says which new pods have the sidecar', async (t) => {
  const containers = [
    { name: 'zookeeper', image: 'zookeeper:3.9' },
    { name: 'quorum-probe', image: 'quorum-probe' },
  ];
  const ensemble = createEnsemble(t, (name, replaced) =>
    replaced.includes(name) && name !== 'zookeeper-1' ? { spec: { containers } } : {},
  );
  const rollingUpdate = { getUpdateRevision: () => 'old', annotations: {} };
  const lines: string[] = [];
  assert.deepEqual(
    await runRollout({ ...ensemble, rollingUpdate, print: (line) => lines.push(line) }, [
      '--restart',
    ]),
    COMPLETE,
  );
  assert.match(
    lines.join('\n'),
    /-0 has the sidecar.*-1 has no sidecar.*-2 has the sidecar.*but zookeeper-1 has no sidecar/s,
  );
  assert.deepEqual(Object.values(rollingUpdate.annotations), [null, null, null]);
});

test('a restart with RollingUpdate stops at a pod that does not join, and resumes later', async (t) => {
  const rollingUpdate = { getUpdateRevision: () => 'old', annotations: {} };
  const broken = createEnsemble(t, (name, replaced) =>
    replaced.includes(name) ? { status: NOT_SERVING } : {},
  );
  const { evicted: replaced } = await runRollout({ ...broken, rollingUpdate }, ['--restart']);
  assert.deepEqual(replaced, ['zookeeper-0']);
  assert.deepEqual(
    await runRollout({ ...createEnsemble(t), rollingUpdate, replaced }, ['--restart']),
    COMPLETE,
  );
});

test('a restart that adds a voter does not assume the old voter list for a pod that is starting', async (t) => {
  const addresses = [...ADDRESSES, '10.96.9.10'];
  async function startServer(voters: number, mode = 'follower') {
    const lines = addresses.map(
      (_, at) => `server.${at}=zookeeper-${at}.zookeeper-headless:2888:3888`,
    );
    const config = `${lines.slice(0, voters).join('\n')}\nversion=0`;
    return { 2181: await startFakeZooKeeper(t, { mode, config, allowList: ['srvr'] }) };
  }
  const ofFollower = { old: await startServer(3), new: await startServer(4) };
  const ofLeader = { old: await startServer(3, 'leader'), new: await startServer(4, 'leader') };
  const listMembers = (replaced: readonly string[], starting?: string) =>
    addresses.map((address, at) => {
      const name = `zookeeper-${at}`;
      const servers = address === LEADER ? ofLeader : ofFollower;
      const isNew = at === 3 || replaced.includes(name);
      return {
        ...createMember(t, address, { addresses }),
        forward: name === starting ? { 2181: NOT_SERVING } : servers[isNew ? 'new' : 'old'],
        creationTimestamp: isNew ? '2020-01-02T00:00:00Z' : '2020-01-01T00:00:00Z',
      };
    });
  const scenario: RolloutScenario = {
    listMembers: (replaced) => listMembers(replaced, replaced.at(-1)),
    listSettledMembers: listMembers,
    rollingUpdate: { getUpdateRevision: () => 'old', annotations: {} },
  };
  assert.deepEqual(await runRollout(scenario, ['--restart']), {
    outcome: 'complete',
    evicted: ['zookeeper-0', 'zookeeper-1', 'zookeeper-3', 'zookeeper-2'],
  });
});

test('a restart with RollingUpdate evicts nothing while the controller has an update to roll out', async (t) => {
  const restart = (getUpdateRevision: (replaced: readonly string[]) => string) =>
    runRollout({ ...createEnsemble(t), rollingUpdate: { getUpdateRevision, annotations: {} } }, [
      '--restart',
    ]);
  await assert.rejects(
    restart(() => 'new'),
    /let the pending update finish/,
  );
  const { outcome, evicted } = await restart(({ length }) => (length === 0 ? 'old' : 'new'));
  assert.match(outcome, /^the pod template has changed/);
  assert.deepEqual(evicted, ['zookeeper-0']);
});

test('a restart with RollingUpdate evicts nothing until the controller has recorded the end of an update', async (t) => {
  const rollingUpdate = {
    getUpdateRevision: () => 'old',
    currentRevision: 'older',
    annotations: {},
  };
  await assert.rejects(
    runRollout({ ...createEnsemble(t), rollingUpdate }, ['--restart']),
    /let the pending update finish/,
  );
});
