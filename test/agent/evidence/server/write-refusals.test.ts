/** Tests the refusals that an adapter finds only over several queries, and the states of a sentinel's master. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, createServer as createTcpServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { loadStatusAdapter } from '../../../../src/agent/evidence/server/query.ts';
import { SERVER_REQUEST_LIMITS } from '../../../../src/common/io/bounded.ts';
import type { Profile } from '../../../../src/common/model/profile.ts';
import { createServerStatus, findRefusal } from '../../../../src/common/model/server-status.ts';
import { etcd } from '../../../../src/systems/etcd/profile.ts';
import { redisCluster } from '../../../../src/systems/redis-cluster/profile.ts';
import { addNewConnectionTest } from '../../../../src/systems/shared/status/new-connections.ts';
import { createSrvrAdapter } from '../../../../src/systems/zookeeper/status/adapter.ts';
import { eventually } from '../../../support/eventually.ts';
import { queryStatus, serveHttp, serveRedis, serveTcp } from './fake-servers.ts';

/** Returns a function that advances the clock and then queries the server, as the sidecar does. */
async function startPolling(t: TestContext, { status }: Profile, port: number) {
  assert.ok(status);
  let nowMs = 0;
  const options = { clock: () => nowMs, srvrOnly: false, isOneShot: false };
  const adapter = await loadStatusAdapter(status, options);
  t.after(() => adapter.close?.());
  const target = { ...SERVER_REQUEST_LIMITS, timeoutMs: 30_000, host: '127.0.0.1', port };
  return async (afterMs: number) => {
    nowMs += afterMs;
    return (await adapter.query(target)).status;
  };
}

const MASTER: Readonly<Record<string, string>> = {
  'CLUSTER INFO': 'cluster_state:ok\r\n',
  'CLUSTER NODES': 'a 192.0.2.1:6379@16379 myself,master - 0 0 1 connected 0-16383\n',
  'INFO persistence': 'loading:0\r\n',
  'INFO replication': 'role:master\r\n',
};

test('a master just below maxmemory rejects writes only while its OOM errors grow', async (t) => {
  let errors = 3;
  const port = await serveRedis(t, (command) => {
    if (command === 'INFO errorstats') return `# Errorstats\r\nerrorstat_OOM:count=${errors}\r\n`;
    if (command !== 'INFO memory') return MASTER[command] ?? '-ERR';
    return 'used_memory:994\r\nmaxmemory:1000\r\nmaxmemory_policy:noeviction\r\n';
  });
  const poll = await startPolling(t, redisCluster, port);
  assert.equal((await poll(0)).refusal, undefined);
  assert.equal((await poll(2_000)).refusal, undefined);
  errors += 1;
  assert.equal((await poll(2_000)).refusal, 'memory-full');
  assert.equal((await poll(29_000)).refusal, 'memory-full');
  assert.equal((await poll(2_000)).refusal, undefined);
});

async function awaitRefusal(poll: Awaited<ReturnType<typeof startPolling>>, code?: string) {
  await eventually({
    what: `the connection refusal is ${code}`,
    withinMs: 60_000,
    async check() {
      const { state, connectionRefusal } = await poll(10_000);
      assert.equal(state, 'serving');
      return connectionRefusal?.code === code || null;
    },
  });
}

test('a Redis server at maxclients is noticed although the lasting connection works', async (t) => {
  let isFull = true;
  let previous = '';
  const port = await serveRedis(t, (command) => {
    // The lasting connection sends this command only as the second of a pipeline.
    const isNewConnection = command === 'INFO replication' && previous !== 'CLUSTER INFO';
    previous = command;
    if (isNewConnection && isFull) return '-ERR max number of clients reached';
    return MASTER[command] ?? '-ERR';
  });
  const poll = await startPolling(t, redisCluster, port);
  await awaitRefusal(poll, 'primary-refuses-connections');
  isFull = false;
  await awaitRefusal(poll);
});

test('an etcd member that drops new connections is noticed although the lasting one works', async (t) => {
  const server = createServer({ keepAliveTimeout: 0 });
  const port = await serveHttp(t, (_, response) => response.end('{"health":"true"}'), server);
  const poll = await startPolling(t, etcd, port);
  await poll(0);
  server.maxConnections = 1;
  await awaitRefusal(poll, 'member-refuses-connections');
  server.maxConnections = 100;
  await awaitRefusal(poll);
});

test('one failed connection is no refusal, but two in a row are', async () => {
  const refusal = { code: 'member-refuses-connections', reason: 'it is full' } as const;
  const results = [refusal, null, refusal, refusal, null];
  let nowMs = 0;
  const adapter = addNewConnectionTest(
    {
      query: async () => ({ status: createServerStatus('serving'), srvr: null }),
      testNewConnection: async () => results.shift() ?? null,
    },
    () => nowMs,
  );
  const reported: boolean[] = [];
  for (; reported.length < 6; nowMs += 10_000) {
    const { status } = await adapter.query({
      ...SERVER_REQUEST_LIMITS,
      host: '127.0.0.1',
      port: 0,
    });
    reported.push(status.connectionRefusal !== undefined);
  }
  assert.deepEqual(reported, [false, false, false, false, true, false]);
});

for (const [server, behave, code] of [
  ['is at maxCnxns', (socket: Socket) => socket.destroy(), 'member-refuses-connections'],
  ['expects TLS', (socket: Socket) => socket.on('data', () => socket.destroy()), undefined],
  [
    "limits only the sidecar's address",
    (socket: Socket) => socket.remoteAddress === '127.0.0.1' && socket.destroy(),
    undefined,
  ],
] as const) {
  test(`a ZooKeeper that ${server} ${code ? 'locks' : 'does not lock'} its clients out`, async (t) => {
    const target = {
      ...SERVER_REQUEST_LIMITS,
      timeoutMs: 30_000,
      host: '127.0.0.1',
      port: await serveTcp(t, behave),
    };
    const adapter = createSrvrAdapter();
    const response = await adapter.query(target);
    assert.equal(response.status.state, 'unknown');
    assert.equal((await adapter.testNewConnection?.(target, response))?.code, code);
  });
}

test("a limit for the pod's own address locks no client out of a ZooKeeper that is bound to it", async (t) => {
  const host = '127.0.0.2';
  const server = createTcpServer((socket) => {
    socket.on('error', () => {});
    if (socket.remoteAddress !== '127.0.0.88') socket.destroy();
  });
  await once(server.listen(0, host), 'listening');
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const target = { ...SERVER_REQUEST_LIMITS, timeoutMs: 30_000, host, port };
  const adapter = createSrvrAdapter();
  const response = await adapter.query(target);
  assert.equal(response.status.state, 'unknown');
  assert.equal(await adapter.testNewConnection?.(target, response), null);
});

test('a nearly full master that has stopped counting its errors rejects writes', async (t) => {
  const replies: typeof MASTER = {
    ...MASTER,
    'INFO errorstats': '# Errorstats\r\nerrorstat_ERRORSTATS_DISABLED:count=1\r\n',
    'INFO memory': 'used_memory:994\r\nmaxmemory:1000\r\nmaxmemory_policy:noeviction\r\n',
  };
  const port = await serveRedis(t, (command) => replies[command] ?? '-ERR');
  assert.equal((await queryStatus('redis-cluster', port)).refusal, 'memory-full');
});

test('a failed cluster names the lost shard only while most masters work', async (t) => {
  for (const [flags, refusal] of [
    ['master', 'shard-unavailable'],
    ['master,fail?', undefined],
  ]) {
    const replies: typeof MASTER = {
      ...MASTER,
      'CLUSTER INFO': 'cluster_state:fail\r\ncluster_slots_fail:1\r\n',
      'CLUSTER NODES': ['myself,master', 'master,fail', flags]
        .map((one, at) => `n${at} 192.0.2.${at + 1}:6379@16379 ${one} - 0 0 1 connected ${at}\n`)
        .join(''),
    };
    const port = await serveRedis(t, (command) => replies[command] ?? '-ERR');
    assert.equal((await queryStatus('redis-cluster', port)).refusal, refusal);
  }
});

const DOWN = { flags: 's_down,o_down,master', 's-down-time': '20000' };

for (const [situation, fields, state, refusal] of [
  ['works', {}, 'working', undefined],
  ['has just failed', { flags: 's_down,master', 's-down-time': '900' }, 'unsettled', undefined],
  ['only it regards as down', { ...DOWN, flags: 's_down,master' }, 'lost', undefined],
  ['all sentinels regard as down', DOWN, 'lost', 'primary-down'],
  [
    'it has already replaced',
    { ...DOWN, 'failover-state': 'reconf_slaves' },
    'unsettled',
    undefined,
  ],
  ['has become a replica', { 'role-reported': 'slave' }, 'unsettled', undefined],
  ['has never answered', { runid: '' }, 'unsettled', undefined],
] as const) {
  test(`a sentinel calls a master that ${situation} ${state}`, async (t) => {
    const master = {
      name: 'main',
      ip: '192.0.2.1',
      port: '6379',
      runid: 'abc',
      flags: 'master',
      'role-reported': 'master',
      'num-other-sentinels': '2',
      quorum: '2',
      ...fields,
    };
    const port = await serveRedis(t, (command) =>
      command === 'SENTINEL MASTERS' ? [Object.entries(master).flat()] : '+OK 3 usable Sentinels.',
    );
    const status = await queryStatus('redis-sentinel', port);
    assert.deepEqual(status.failover?.primaries, [
      { group: 'main', id: master.runid, address: '192.0.2.1:6379', state },
    ]);
    assert.equal(findRefusal(status)?.code, refusal);
  });
}
