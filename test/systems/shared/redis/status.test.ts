import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { parseReplies } from '../../../../src/systems/shared/redis/status/resp.ts';
import { queryStatus, serveRedis } from '../../../agent/evidence/server/fake-servers.ts';

test('replies are parsed only when they are complete', () => {
  const bytes = Buffer.from('*2\r\n$4\r\né\r\n\r\n$-1\r\n-NOAUTH secret\r\n:1\r\n');
  for (let length = 0; length < bytes.length; length += 1)
    assert.equal(parseReplies(bytes.subarray(0, length), 3), undefined);
  assert.deepEqual(parseReplies(bytes, 3), [['é\r\n', null], { error: 'NOAUTH' }, '1']);
});

for (const [authorization, login] of [
  [`Basic ${btoa('default:se:cret')}`, 'AUTH se:cret'],
  [`Basic ${btoa('probe:se:cret')}`, 'AUTH probe se:cret'],
  ['Bearer se:cret', 'AUTH se:cret'],
] as const) {
  test(`a rejected ${login} is unauthorized and does not reveal the password`, async (t) => {
    const commands: string[] = [];
    const port = await serveRedis(t, (command) => {
      commands.push(command);
      return `-NOAUTH ${login}`;
    });
    const status = await queryStatus('redis-cluster', port, {
      client: { tls: null, authorization },
    });
    assert.deepEqual(commands, [login, 'CLUSTER INFO', 'INFO replication', 'INFO persistence']);
    assert.equal(status.state, 'unauthorized');
    assert.doesNotMatch(JSON.stringify(status), /cret/);
  });
}

test('a node that is loading its data is not serving', async (t) => {
  assert.equal(
    (await queryStatus('redis-cluster', await serveRedis(t, () => '-LOADING'))).state,
    'not-serving',
  );
});

test('only masters that own slots vote, and a master with a failed replica must not stop', async (t) => {
  const nodes = [
    'a :6379@16379 myself,master - 0 0 1 connected 0-16383',
    'b fd00::2:6379@16379,redis-1.redis slave,fail a 0 0 1 disconnected',
    'c 192.0.2.3:6379@16379,,shard-id=c master - 0 0 0 connected [7-<-a]',
    'd 192.0.2.4:6379@16379 handshake - 0 0 0 connected',
    'e :0@0 master,noaddr - 0 0 0 disconnected',
  ];
  const port = await serveRedis(t, (command) =>
    command === 'CLUSTER INFO' ? 'cluster_state:ok\r\n' : nodes.join('\n'),
  );
  const { members, stopRisk } = await queryStatus('redis-cluster', port);
  assert.deepEqual(members, [
    { hosts: [], voter: true, self: true },
    { hosts: ['fd00::2', 'redis-1.redis'], voter: false, self: false },
    { hosts: ['192.0.2.3'], voter: false, self: false },
  ]);
  assert.notEqual(stopRisk, null);
});

test('a sentinel that can still fail over one of two masters is serving, with a warning', async (t) => {
  const port = await serveRedis(t, (command) => {
    if (command === 'SENTINEL MASTERS')
      return ['one', 'two'].map((name) => [
        'name',
        name,
        'port',
        '6379',
        'flags',
        'master',
        'num-other-sentinels',
        '2',
        'quorum',
        '2',
      ]);
    return command.endsWith('one') ? '+OK 3 usable Sentinels.' : '-NOQUORUM 1 usable Sentinels.';
  });
  const { state, warning } = await queryStatus('redis-sentinel', port);
  assert.equal(state, 'serving');
  assert.match(warning ?? '', /\btwo\b/);
});

test('a sentinel is unknown if a number of one of its masters is not understood', async (t) => {
  for (const others of ['', 'many']) {
    const port = await serveRedis(t, (command) =>
      command === 'SENTINEL MASTERS'
        ? ['2', others].map((count) => [
            'name',
            'one',
            'port',
            '6379',
            'flags',
            'master',
            'num-other-sentinels',
            count,
            'quorum',
            '2',
          ])
        : '+OK 3 usable Sentinels.',
    );
    assert.equal((await queryStatus('redis-sentinel', port)).state, 'unknown');
  }
});

for (const [state, mayStop] of [
  ['send_bulk', false],
  ['online,offset=0,lag=3', false],
  ['online,offset=14,lag=0', true],
  ['online', true],
] as const) {
  test(`a master whose only replica is in state ${state} ${mayStop ? 'may' : 'must not'} stop`, async (t) => {
    const replies: Record<string, string> = {
      'CLUSTER INFO': 'cluster_state:ok\r\n',
      'CLUSTER NODES':
        'a :6379@16379 myself,master - 0 0 1 connected 0-16383\nb 192.0.2.2:6379@16379 slave a 0 0 1 connected\n',
      'INFO replication': `role:master\r\nslave0:ip=192.0.2.2,port=6379,state=${state}\r\n`,
    };
    const { stopRisk } = await queryStatus(
      'redis-cluster',
      await serveRedis(t, (command) => replies[command] ?? '-ERR'),
    );
    assert.equal(stopRisk === null, mayStop);
  });
}

/** The node `a` is queried, `b` differs between the cases, and `c` is the master of another shard. */
for (const [situation, other, replica, mayStop] of [
  ['the old master has failed', 'master,fail - 0 0 1 disconnected', null, false],
  ['the old master is suspected to have failed', 'master,fail? - 0 0 1 connected', null, false],
  ['the old master is still copying its data', 'slave a 0 0 2 connected', 'wait_bgsave', false],
  ['the old master has become its replica', 'slave a 0 0 2 connected', 'online', true],
  ['the other node is a new master without slots', 'master - 0 0 0 connected', null, true],
  ['the other node is the master of another shard', 'master - 0 0 1 connected 16383', null, true],
] as const) {
  test(`a master ${mayStop ? 'may' : 'must not'} stop if ${situation}`, async (t) => {
    const replicaLine =
      replica === null ? '' : `slave0:ip=192.0.2.2,port=6379,state=${replica}\r\n`;
    const replies: Record<string, string> = {
      'CLUSTER INFO': 'cluster_state:ok\r\n',
      'CLUSTER NODES': `a :6379@16379 myself,master - 0 0 2 connected 0-16381\nb 192.0.2.2:6379@16379 ${other}\nc 192.0.2.3:6379@16379 master - 0 0 3 connected 16382\n`,
      'INFO replication': `role:master\r\n${replicaLine}`,
    };
    const port = await serveRedis(t, (command) => replies[command] ?? '-ERR');
    const { state, stopRisk } = await queryStatus('redis-cluster', port);
    assert.equal(state, 'serving');
    assert.equal(stopRisk === null, mayStop);
  });
}

for (const [persistence, replication, state] of [
  ['loading:1\r\nasync_loading:0', 'role:master', 'not-serving'],
  ['loading:0', 'role:slave\r\nmaster_sync_in_progress:1', 'not-serving'],
  ['loading:0\r\nasync_loading:0', 'role:slave\r\nmaster_sync_in_progress:0', 'serving'],
] as const) {
  test(`a node with cluster_state:ok and ${JSON.stringify([persistence, replication])} is ${state}`, async (t) => {
    const replies: Record<string, string> = {
      'CLUSTER INFO': 'cluster_state:ok\r\n',
      'INFO persistence': `${persistence}\r\n`,
      'INFO replication': `${replication}\r\n`,
    };
    const port = await serveRedis(t, (command) => replies[command] ?? '-ERR');
    assert.equal((await queryStatus('redis-cluster', port)).state, state);
  });
}

for (const [clusterState, expected] of [
  ['fail', 'not-serving'],
  ['ok', 'serving'],
] as const) {
  test(`an oversized node list does not hide cluster_state:${clusterState}`, async (t) => {
    const replies: Record<string, string> = {
      'CLUSTER INFO': `cluster_state:${clusterState}\r\n`,
      'CLUSTER NODES': 'a :6379@16379 myself,master - 0 0 1 connected 0\n'.repeat(100),
    };
    const port = await serveRedis(t, (command) => replies[command] ?? '-ERR');
    const { state, members, unreadStopRisk } = await queryStatus('redis-cluster', port, {
      maxBytes: 1_000,
    });
    assert.deepEqual([state, members], [expected, null]);
    assert.notEqual(unreadStopRisk, undefined);
  });
}

const MASTER_LINE = 'a :6379@16379 myself,master - 0 0 1 connected 0-16383\n';

/** Queries a master with one synced replica, after replacing some of its replies. */
async function queryMaster(t: TestContext, changes: Record<string, string>) {
  const replies: Record<string, string> = {
    'CLUSTER INFO': 'cluster_state:ok\r\n',
    'CLUSTER NODES': `${MASTER_LINE}b 192.0.2.2:6379@16379 slave a 0 0 1 connected\n`,
    'INFO persistence': 'loading:0\r\n',
    'INFO replication': 'role:master\r\nslave0:state=online,offset=14\r\n',
    ...changes,
  };
  return queryStatus('redis-cluster', await serveRedis(t, (command) => replies[command] ?? '-ERR'));
}

for (const [state, codes] of [
  ['not-serving', ['BUSY', 'MASTERDOWN', 'CLUSTERDOWN']],
  ['unauthorized', ['NOAUTH', 'NOPERM', 'WRONGPASS', 'DENIED']],
  ['unknown', ['ERR', 'OOM', 'MOVED', 'UNLISTED']],
] as const) {
  test(`the errors ${codes.join(', ')} mean ${state}`, async (t) => {
    for (const code of codes)
      assert.equal((await queryMaster(t, { 'CLUSTER INFO': `-${code}` })).state, state, code);
  });
}

for (const command of ['INFO replication', 'INFO persistence', 'CLUSTER NODES']) {
  test(`the risk of a stop is unknown if ${command} is denied or not understood`, async (t) => {
    for (const reply of ['-NOPERM', '-ERR unknown command', 'other text', '']) {
      const { state, unreadStopRisk, deniedRequest } = await queryMaster(t, { [command]: reply });
      assert.equal(state, 'serving');
      assert.ok(unreadStopRisk?.includes(command), reply);
      assert.equal(deniedRequest, reply === '-NOPERM' ? command : undefined);
    }
  });

  test(`a node that rejects ${command} with BUSY is not serving and must not stop`, async (t) => {
    const { state, stopRisk } = await queryMaster(t, { [command]: '-BUSY' });
    assert.equal(state, 'not-serving');
    assert.notEqual(stopRisk, null);
  });
}

for (const [replicas, synced, mayStop] of [
  [['slave,nofailover'], 1, false],
  [['slave,nofailover', 'slave'], 1, false],
  [['slave,nofailover', 'slave,fail'], 2, false],
  [['slave,nofailover', 'slave'], 2, true],
  [['slave,fail,nofailover', 'slave'], 1, true],
] as const) {
  test(`a master with ${synced} synced of the replicas ${replicas.join(' and ')} ${mayStop ? 'may stop' : 'needs a failover'}`, async (t) => {
    const lines = replicas.map(
      (flags, index) => `r${index} 192.0.2.${index + 2}:6379@16379 ${flags} a 0 0 1 connected\n`,
    );
    const { stopRisk, unreadStopRisk, replication } = await queryMaster(t, {
      'CLUSTER NODES': MASTER_LINE + lines.join(''),
      'INFO replication': `role:master\r\n${'slave0:state=online,offset=14\r\n'.repeat(synced)}`,
    });
    assert.equal(unreadStopRisk, undefined);
    assert.equal(stopRisk, null);
    assert.equal(replication?.needsManualFailover ?? false, !mayStop);
  });
}

const FAILED_SAVE = 'loading:0\r\naof_enabled:1\r\nrdb_last_bgsave_status:err\r\n';
const FULL = 'used_memory:2000\r\nmaxmemory:1000\r\nmaxmemory_policy:';

for (const [state, replies, code] of [
  ['has failed to save', { 'INFO persistence': FAILED_SAVE, PING: '-MISCONF' }, 'MISCONF'],
  ['ignores a failed save', { 'INFO persistence': FAILED_SAVE, PING: '+PONG' }, undefined],
  ['is full', { 'INFO memory': `${FULL}noeviction\r\n` }, 'OOM'],
  ['evicts keys', { 'INFO memory': `${FULL}allkeys-lru\r\n` }, undefined],
  [
    'has no key with an expiry',
    {
      'INFO memory': `${FULL}volatile-lru\r\n`,
      'INFO keyspace': '# Keyspace\r\ndb0:keys=9,expires=0,avg_ttl=0\r\n',
    },
    'OOM',
  ],
  [
    'evicts keys with an expiry',
    {
      'INFO memory': `${FULL}volatile-lru\r\n`,
      'INFO keyspace': '# Keyspace\r\ndb0:keys=9,expires=0\r\ndb1:keys=9,expires=4\r\n',
    },
    undefined,
  ],
  [
    'has evicted every key',
    { 'INFO memory': `${FULL}allkeys-lru\r\n`, 'INFO keyspace': '# Keyspace\r\n' },
    'OOM',
  ],
  [
    'lacks replicas',
    { 'INFO replication': 'role:master\r\nmin_slaves_good_slaves:0\r\n' },
    'NOREPLICAS',
  ],
] as const) {
  test(`a master that ${state} serves with the warning ${code ?? 'none'}`, async (t) => {
    const status = await queryMaster(t, replies);
    assert.deepEqual([status.state, status.warning?.split(' ').at(-1)], ['serving', code]);
    assert.equal(status.refusal !== undefined, code !== undefined);
    assert.notEqual(status.replication?.isPersistent, true);
  });
}
