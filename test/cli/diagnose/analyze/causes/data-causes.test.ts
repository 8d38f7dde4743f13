import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { listens, row } from '../../../../agent/connections/rows.ts';
import { serveRedis } from '../../../../agent/evidence/server/fake-servers.ts';
import { fileText } from '../../../../agent/sockets/kernel-text.ts';
import { writeProcFolder } from '../../../rollout/fake-rollout.ts';
import { ADDRESSES } from '../../../scan/captures.ts';
import {
  createTempFolder,
  diagnoseAsJson,
  loadCapturedCluster,
  pod,
  runDiagnose,
  withObjects,
  withPod,
} from '../../fake-cluster.ts';

const HEALTHY = loadCapturedCluster('none-basic', 'healthy', 'healthy');
const HOSTS = ADDRESSES.slice(0, 3);
const MASTER = 'role:master\r\nslave0:state=online,offset=14\r\n';
const REPLICA = 'role:slave\r\nmaster_link_status:up\r\n';
const CUT_OFF = 'role:slave\r\nmaster_link_status:down\r\n';

/** Creates three connected pods whose servers answer with `reply`. */
async function createPods(
  t: TestContext,
  peerPort: number,
  reply: (command: string, at: number) => string | string[][],
  log = '',
) {
  let cluster = HEALTHY;
  for (const [at, address] of HOSTS.entries()) {
    const port = await serveRedis(t, (command) =>
      command.startsWith('AUTH') ? '+OK' : reply(command, at),
    );
    const links = HOSTS.filter((peer) => peer !== address).flatMap((peer) => [
      row(`${address}:${peerPort}`, `${peer}:40000`),
      row(`${address}:40000`, `${peer}:${peerPort}`),
    ]);
    const folder = writeProcFolder(t, [
      fileText([listens('*:6379'), listens(`*:${peerPort}`), ...links]),
      fileText([]),
    ]);
    cluster = withPod(cluster, `zookeeper-${at}`, {
      reads: [folder, folder],
      forward: { 6379: { port }, [peerPort]: { port } },
      log,
    });
  }
  const spec = {
    containers: [
      { name: 'zookeeper', image: peerPort === 26379 ? 'redis-sentinel:7' : 'redis-cluster:7' },
    ],
  };
  return withObjects(cluster, {
    pods: HOSTS.map((address, at) => pod(`zookeeper-${at}`, address, { spec })),
  });
}

function createSentinels(t: TestContext, replication: string[], log = '') {
  return createPods(
    t,
    26379,
    (command, at) => {
      if (command === 'SENTINEL MASTERS')
        return ['name main port 6379 flags master num-other-sentinels 2 quorum 2'.split(' ')];
      return command.startsWith('INFO')
        ? `sentinel_tilt:0\r\n${replication[at]}`
        : '+OK 3 usable Sentinels.';
    },
    log,
  );
}

test('Sentinels with a quorum are healthy only while the replicas replicate', async (t) => {
  assert.equal(
    (await diagnoseAsJson(await createSentinels(t, [MASTER, REPLICA, REPLICA]))).health,
    'healthy',
  );
  for (const [replication, severity] of [
    [[MASTER, REPLICA, CUT_OFF], 'warning'],
    [['role:master\r\n', CUT_OFF, CUT_OFF], 'critical'],
  ] as const) {
    const {
      health,
      causes: [first],
    } = await diagnoseAsJson(await createSentinels(t, [...replication]));
    assert.deepEqual(
      [health, first?.code, first?.severity],
      ['not-healthy', 'replica-not-synced', severity],
    );
  }
});

test('two primaries among connected Sentinels may be a failover, and are only suspected', async (t) => {
  const { causes } = await diagnoseAsJson(
    await createSentinels(t, [MASTER, REPLICA, 'role:master\r\n']),
  );
  assert.deepEqual([causes[0]?.code, causes[0]?.certainty], ['split-brain', 'suspected']);
  assert.match(causes[0]?.remedy ?? '', /^Run diagnose again/);
  assert.ok(causes.every(({ code }) => code !== 'replica-not-synced'));
});

for (const [line, code, headline] of [
  ['Short read or OOM loading DB. Unrecoverable error', 'corrupt-snapshot', /snapshot is corrupt/],
  ['Module /x.so lacks an entry point', 'unrecognized-error', /exits with .*lacks an entry point/],
] as const) {
  test(`the exit of a data server beside a Sentinel is explained as ${code}`, async (t) => {
    const log = `1:M 29 Dec 2026 10:00:00.000 * Server initialized\n1:M 29 Dec 2026 10:00:00.001 # ${line}\n`;
    const cluster = await createSentinels(t, [MASTER, REPLICA, REPLICA], log);
    const spec = {
      containers: [
        { name: 'data', image: 'redis:7', ports: [{ containerPort: 6379 }] },
        { name: 'zookeeper', image: 'redis-sentinel:7' },
      ],
    };
    const status = {
      phase: 'Running',
      podIP: HOSTS[2],
      conditions: [{ type: 'Ready', status: 'False' }],
      containerStatuses: [
        {
          name: 'data',
          restartCount: 3,
          state: { waiting: { reason: 'CrashLoopBackOff' } },
          lastState: { terminated: { reason: 'Error', exitCode: 1 } },
        },
        { name: 'zookeeper', restartCount: 0, state: { running: {} } },
      ],
    };
    const pods = HOSTS.map((address, at) =>
      pod(`zookeeper-${at}`, address, at === 2 ? { spec, status } : { spec }),
    );
    const { codes, summary } = await diagnoseAsJson(withObjects(cluster, { pods }));
    assert.deepEqual(codes.slice(0, 2), [code, 'data-server-down']);
    assert.match(summary, headline);
    assert.doesNotMatch(summary, /can tolerate/);
  });
}

test('the one node that belongs to no cluster is named', async (t) => {
  const { causes } = await diagnoseAsJson(
    await createPods(t, 16379, (command, at) => {
      if (command !== 'CLUSTER NODES')
        return `cluster_state:${at === 2 ? 'fail' : 'ok'}\r\nloading:0\r\n${MASTER}`;
      if (at === 2) return `id2 ${HOSTS[2]}:6379@16379 myself,master - 0 0 0 connected\n`;
      return HOSTS.slice(0, 2)
        .map(
          (host, id) =>
            `id${id} ${host}:6379@16379 ${id === at ? 'myself,' : ''}master - 0 0 1 connected ${id}\n`,
        )
        .join('');
    }),
  );
  assert.deepEqual([causes[0]?.code, causes[0]?.members], ['member-not-added', ['zookeeper-2']]);
});

const AUTH_FAILURE = '1:S 29 Dec 2026 10:00:00.000 # Unable to AUTH to MASTER:';

test("the replica's log says why it does not replicate", async (t) => {
  const { codes } = await diagnoseAsJson(
    await createSentinels(t, [MASTER, REPLICA, CUT_OFF], `${AUTH_FAILURE} -WRONGPASS\n`),
  );
  assert.deepEqual(codes.slice(0, 2), ['replication-auth-failed', 'replica-not-synced']);
});

for (const password of ['zebra', 'zebra7 $x.(y', 'zebra"7\\x']) {
  test(`the known password ${password} is neither printed nor saved`, async (t) => {
    const folder = createTempFolder(t);
    const [config, saved] = [join(folder, 'login.yaml'), join(folder, 'saved')];
    writeFileSync(config, JSON.stringify({ basic_auth: { username: 'default', password } }));
    const log = `${AUTH_FAILURE} >>> 'master-auth ${JSON.stringify(password)}' ${password}\n`;
    const cluster = await createSentinels(t, [MASTER, REPLICA, CUT_OFF], log);
    const status = { phase: 'Running', podIP: HOSTS[0], reason: 'Odd', message: `got ${password}` };
    const pods = HOSTS.map((address, at) =>
      pod(`zookeeper-${at}`, address, at === 0 ? { status } : {}),
    );
    const { out } = await runDiagnose(withObjects(cluster, { pods }), [
      'sts/zookeeper',
      '--profile=redis-sentinel',
      '--server-client-config',
      config,
      '--save',
      saved,
    ]);
    const text = out + readFileSync(join(saved, 'collection.json'), 'utf8');
    assert.match(text, /master-auth "\*\*\*".*got \*\*\*/s);
    assert.doesNotMatch(text, /zebra/);
  });
}

test('an open slot is named, even if only one master knows of it', async (t) => {
  const listNodes = (self: number) =>
    HOSTS.map(
      (host, at) =>
        `id${at} ${host}:6379@16379 ${at === self ? 'myself,' : ''}master - 0 0 1 connected ${at}${at + self === 0 ? ' [3168->-id1]' : ''}\n`,
    ).join('');
  const {
    health,
    causes: [first],
  } = await diagnoseAsJson(
    await createPods(t, 16379, (command, at) =>
      command === 'CLUSTER NODES' ? listNodes(at) : `cluster_state:ok\r\nloading:0\r\n${MASTER}`,
    ),
  );
  assert.deepEqual(
    [health, first?.code, first?.members],
    ['not-healthy', 'slot-migration-open', ['zookeeper-0']],
  );
  assert.match(first?.headline ?? '', /3168/);
});

test("the first line warns of a member's claim that is being deleted", async () => {
  const spec = {
    containers: [{ name: 'zookeeper', image: 'zookeeper:3.9' }],
    volumes: [{ persistentVolumeClaim: { claimName: 'data-0' } }],
  };
  const { summary } = await diagnoseAsJson(
    withObjects(HEALTHY, {
      pods: HOSTS.map((address, at) => pod(`zookeeper-${at}`, address, at === 0 ? { spec } : {})),
      persistentvolumeclaims: ['data-0', 'other'].map((name) => ({
        metadata: { name, deletionTimestamp: '2026-11-25T00:00:00Z' },
      })),
    }),
  );
  assert.match(summary, /warning: .* deletion of data-0 is pending/);
});

test('a missing budget becomes a cause if several pods terminate at once', async () => {
  for (const [count, severity] of [
    [1, 'info'],
    [2, 'warning'],
  ] as const) {
    const pods = HOSTS.map((address, at) => {
      const name = `zookeeper-${at}`;
      const ownerReferences = [{ kind: 'StatefulSet', name: 'zookeeper', controller: true }];
      const metadata = {
        name,
        ownerReferences,
        labels: { app: 'zookeeper' },
        deletionTimestamp: '2026-11-25T00:00:00Z',
      };
      return pod(name, address, at >= 3 - count ? { metadata } : {});
    });
    const { causes } = await diagnoseAsJson(
      withObjects(loadCapturedCluster('none-basic', 'two-down-12', 'two-down-12'), {
        pods,
        poddisruptionbudgets: [],
      }),
    );
    assert.equal(causes.find(({ code }) => code === 'no-disruption-budget')?.severity, severity);
  }
});
