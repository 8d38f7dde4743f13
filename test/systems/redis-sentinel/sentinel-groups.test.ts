/** Tests what the adapter learns about each group that a sentinel monitors. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { SERVER_REQUEST_LIMITS } from '../../../src/common/io/bounded.ts';
import { createSentinelAdapter } from '../../../src/systems/redis-sentinel/status/adapter.ts';
import { queryStatus, serveRedis } from '../../agent/evidence/server/fake-servers.ts';

type Fields = Readonly<Record<string, string>>;

const MASTER = {
  name: 'main',
  ip: '192.0.2.1',
  port: '6379',
  runid: 'own',
  flags: 'master',
  'role-reported': 'master',
  'num-other-sentinels': '2',
  'num-slaves': '1',
  quorum: '2',
};
const REPLICA = { ip: '192.0.2.2', port: '6379', flags: 'slave', 'master-link-status': 'ok' };
const UNREACHABLE = { flags: 's_down,slave' };
const TARGET = { ...SERVER_REQUEST_LIMITS, timeoutMs: 30_000, host: '127.0.0.1' };

function serveSentinel(
  t: TestContext,
  masters: readonly Fields[],
  replicas: readonly Fields[] | 'denied' | 'disconnected' = [{}],
  commands: string[] = [],
): Promise<number> {
  return serveRedis(t, (command) => {
    commands.push(command);
    if (command === 'SENTINEL MASTERS')
      return masters.map((one) => Object.entries({ ...MASTER, ...one }).flat());
    if (command === 'INFO sentinel') return 'sentinel_tilt:0\r\n';
    if (!command.startsWith('SENTINEL REPLICAS')) return '+OK 3 usable Sentinels.';
    if (replicas === 'denied') return '-NOPERM';
    if (replicas === 'disconnected') return null;
    return replicas.map((one) => Object.entries({ ...REPLICA, ...one }).flat());
  });
}

for (const [situation, master, replicas, expected] of [
  ['an unreachable replica', {}, [UNREACHABLE], /192.0.2.2:6379 is unreachable/],
  ['a replica that may not be promoted', {}, [{ 'slave-priority': '0' }], /replica-priority 0/],
  ['a replica without a link', {}, [{ 'master-link-status': 'err' }], /does not replicate/],
  ['no replica', { 'num-slaves': '0' }, [], /knows none/],
  ['one of two replicas restarting', { 'num-slaves': '2' }, [UNREACHABLE, {}], null],
  ['an unannounced replica', { 'num-slaves': '2' }, [UNREACHABLE], null],
  ['replicas that the user may not list', {}, 'denied', null],
  ['a running failover', { flags: 'master,failover_in_progress' }, [UNREACHABLE], null],
] as const) {
  test(`a master with ${situation} has ${expected ? 'an' : 'no'} obstacle to its failover`, async (t) => {
    const { failover } = await queryStatus(
      'redis-sentinel',
      await serveSentinel(t, [master], replicas),
    );
    assert.ok(failover);
    assert.match(failover.obstacles?.join() ?? '', expected ?? /^$/);
  });
}

const NEVER_SYNCED = { 'master-link-status': 'err', 'master-link-down-time': '-1000' };
const [PREFERRED, USUAL] = [{ 'slave-priority': '10' }, { 'slave-priority': '100' }];

for (const [situation, replicas, isRisk] of [
  ['is the only one', [NEVER_SYNCED], true],
  ['is the only reachable one', [NEVER_SYNCED, UNREACHABLE], true],
  ['is preferred to a synced one', [{ ...NEVER_SYNCED, ...PREFERRED }, USUAL], true],
  ['ranks with a synced one', [{ ...NEVER_SYNCED, ...USUAL }, USUAL], false],
  ['may not be promoted', [{ ...NEVER_SYNCED, 'slave-priority': '0' }, USUAL], false],
] as const) {
  test(`a replica that has never synced and ${situation} is ${isRisk ? 'a' : 'no'} risk to the data`, async (t) => {
    const port = await serveSentinel(t, [{ 'num-slaves': String(replicas.length) }], replicas);
    const { failover } = await queryStatus('redis-sentinel', port);
    assert.ok(failover);
    assert.equal(failover.obstacles, undefined);
    assert.match(failover.dataRisks?.join() ?? '', isRisk ? /not synced.*192.0.2.2:6379/ : /^$/);
  });
}

test('a sentinel is alone only if it has never heard of another one', async (t) => {
  for (const [others, isAlone] of [
    ['0', true],
    ['2', undefined],
  ] as const) {
    const port = await serveSentinel(t, [{ 'num-other-sentinels': others }]);
    assert.equal((await queryStatus('redis-sentinel', port)).isAlone, isAlone);
  }
});

test('the replicas of several masters are listed in turn, and not with every query', async (t) => {
  const commands: string[] = [];
  const port = await serveSentinel(t, [{}, { name: 'cache' }], [UNREACHABLE], commands);
  const adapter = createSentinelAdapter({ clock: () => 0 });
  t.after(() => adapter.close?.());
  for (const count of [1, 2, 2])
    assert.equal(
      (await adapter.query({ ...TARGET, port })).status.failover?.obstacles?.length,
      count,
    );
  assert.equal(commands.filter((command) => command.includes('REPLICAS')).length, 2);
});

test('a sentinel states how many voters it counts only if some are unreachable', async (t) => {
  for (const [others, known] of [
    ['2', undefined],
    ['4', 5],
  ] as const) {
    const port = await serveSentinel(t, [{ 'num-other-sentinels': others }]);
    assert.equal((await queryStatus('redis-sentinel', port)).failover?.knownVoters, known);
  }
});

for (const [situation, masters, watchedGroup, isNamedPrimary] of [
  ['the current master', [{}], undefined, true],
  ['a former master', [{ runid: 'new' }], undefined, false],
  [
    'a master that its sentinel cannot reach',
    [{ runid: 'old', flags: 's_down,master' }],
    undefined,
    undefined,
  ],
  ['the master of the second group', [{ name: 'cache', runid: 'other' }, {}], 'main', true],
  [
    'a former master by its port',
    [{ name: 'cache', runid: 'other', port: '6380' }, { runid: 'new' }],
    'main',
    false,
  ],
  [
    'a former master of an unknown group',
    [{ name: 'cache', runid: 'other' }, { runid: 'new' }],
    undefined,
    false,
  ],
] as const) {
  test(`a loading server is recognized as ${situation}`, async (t) => {
    const port = await serveRedis(
      t,
      () => 'role:master\r\nloading:1\r\nrun_id:own\r\ntcp_port:6379\r\n',
    );
    const { replication } = await queryStatus('redis-sentinel', await serveSentinel(t, masters), {
      dataServer: { host: TARGET.host, port },
    });
    assert.deepEqual(
      [replication?.watchedGroup, replication?.isNamedPrimary],
      [watchedGroup, isNamedPrimary],
    );
  });
}

test('a sentinel at maxclients refuses connections as one of several members', async (t) => {
  const target = {
    ...TARGET,
    port: await serveRedis(t, () => '-ERR max number of clients reached'),
  };
  const adapter = createSentinelAdapter();
  t.after(() => adapter.close?.());
  const refusal = await adapter.testNewConnection?.(target, await adapter.query(target));
  assert.equal(refusal?.code, 'member-refuses-connections');
});

const NO_PROMOTION = { 'slave-priority': '0' };
const [FIRST, SECOND, UNANNOUNCED] = ['192.0.2.1', '192.0.2.9', 'redis.example'];

function formatReplicaInfo(masterHost: string): string {
  return `role:slave\r\nmaster_host:${masterHost}\r\nmaster_port:6379\r\nmaster_link_status:up\r\nmin_slaves_good_slaves:0\r\n`;
}

/** Queries the sentinel on this port, beside a Redis server that answers every command with `info`. */
async function queryPod(t: TestContext, port: number, info: string) {
  const dataServer = { host: TARGET.host, port: await serveRedis(t, () => info) };
  return queryStatus('redis-sentinel', port, { dataServer });
}

// The first master has one replica, and the second has the listed ones.
for (const [situation, host, replicas, isNeeded, isLastCandidate] of [
  ['is the only replica of its master', FIRST, [{}, {}], true, undefined],
  ['has another replica beside it', SECOND, [{}, {}], false, undefined],
  ['has only a dead replica beside it', SECOND, [{}, UNREACHABLE], true, undefined],
  ['has only a replica with priority 0 beside it', SECOND, [{}, NO_PROMOTION], false, true],
  ['shares no master with a replica of priority 0', FIRST, [{}, NO_PROMOTION], true, undefined],
  ['dials an address that no master announces', UNANNOUNCED, [{}, NO_PROMOTION], true, true],
] as const) {
  test(`among several masters, the stop risks are known for a replica that ${situation}`, async (t) => {
    const masters = [{}, { name: 'other', ip: SECOND, 'num-slaves': '2' }];
    const port = await serveSentinel(t, masters, replicas);
    const { replication } = await queryPod(t, port, formatReplicaInfo(host));
    assert.equal(replication?.role, 'replica');
    assert.deepEqual(
      [replication.writeRisk !== undefined, replication.isLastCandidate],
      [isNeeded, isLastCandidate],
    );
  });
}

const [TWO, MANY] = [{ 'num-slaves': '2' }, { 'num-slaves': '65' }];
const IDLE = { name: 'idle', ip: SECOND, 'num-slaves': '0' };

for (const [situation, masters, replicas, expected, isPermissionMissing] of [
  ['may not list them', [TWO], 'denied', /SENTINEL REPLICAS with NOPERM/, true],
  ['may not list those of several masters', [IDLE, TWO], 'denied', /NOPERM/, true],
  ['remembers too many', [MANY], [{}, {}], /more than 64 replicas/, undefined],
  ['disconnects during the count', [IDLE, TWO], 'disconnected', /has not answered/, undefined],
  ['lists them', [TWO], [{}, {}], null, undefined],
  ['may not list the only one', [{}], 'denied', null, undefined],
  ['remembers too many for another master', [{ ...IDLE, ...MANY }, TWO], [{}, {}], null, undefined],
] as const) {
  test(`the other replicas are ${expected ? 'unknown' : 'known'} if the sentinel ${situation}`, async (t) => {
    const port = await serveSentinel(t, masters, replicas);
    const status = await queryPod(t, port, formatReplicaInfo(FIRST));
    assert.match(status.unreadStopRisk ?? '', expected ?? /^$/);
    assert.deepEqual(
      [status.state, status.replication?.role, status.isPermissionMissing],
      ['serving', 'replica', isPermissionMissing],
    );
  });
}

test('the stop of a master does not depend on the list of its replicas', async (t) => {
  const port = await serveSentinel(t, [TWO], 'denied');
  const { replication, unreadStopRisk } = await queryPod(t, port, 'role:master\r\n');
  assert.deepEqual([replication?.role, unreadStopRisk], ['primary', undefined]);
});
