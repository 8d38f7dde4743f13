import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import type { ServerStatus } from '../../../../src/common/model/server-status.ts';
import { queryStatus, serveRedis, serveResponses } from './fake-servers.ts';

interface Recording {
  readonly serves: boolean;
  readonly responses: Readonly<Record<string, string>>;
}

function readRecordings(system: string): Readonly<Record<string, Recording>> {
  return JSON.parse(
    readFileSync(
      new URL(`../../../fixtures/server-status/${system}.json`, import.meta.url),
      'utf8',
    ),
  );
}

async function replay(t: TestContext, system: string, name: string): Promise<ServerStatus> {
  const { responses } =
    readRecordings(system)[name] ?? assert.fail(`there is no recording ${name}`);
  const get = (request: string) => responses[request] ?? '';
  // Two recorded requests differ from those that quorum-probe sends, but their responses contain
  // the same fields.
  const port = system.startsWith('redis')
    ? await serveRedis(t, (command) =>
        command === 'SENTINEL MASTERS' ? [get('SENTINEL MASTER main').split(' ')] : get(command),
      )
    : await serveResponses(t, {
        ...responses,
        '/_cluster/state/master_node': get('/_cluster/state/master_node,metadata'),
      });
  return await queryStatus(system, port);
}

function listVoters({ members }: ServerStatus): string[] | undefined {
  return members?.flatMap(({ hosts, voter }) => (voter ? hosts : [])).sort();
}

const toAddress = (index: number) => `10.77.${index}.10`;

for (const system of [
  'etcd',
  'consul',
  'vault',
  'elasticsearch',
  'redis-cluster',
  'redis-sentinel',
]) {
  test(`${system} is serving exactly if the recorded write committed`, async (t) => {
    for (const [name, { serves }] of Object.entries(readRecordings(system))) {
      assert.equal((await replay(t, system, name)).state, serves ? 'serving' : 'not-serving', name);
    }
  });
}

for (const [system, name, role, leader] of [
  ['etcd', 'healthy/m0', 'leader', 0],
  ['etcd', 'healthy/m1', 'follower', 0],
  ['vault', 'healthy/m0', 'leader', 0],
  ['vault', 'healthy/m1', 'follower', 0],
  ['consul', 'healthy/m1', null, 0],
] as const) {
  test(`${system} ${name} reports its role, the leader and three voters`, async (t) => {
    const status = await replay(t, system, name);
    assert.deepEqual([status.role, status.leader], [role, toAddress(leader)]);
    assert.deepEqual(listVoters(status), [0, 1, 2].map(toAddress));
  });
}

test('an etcd learner is a member without a vote', async (t) => {
  const status = await replay(t, 'etcd', 'learner/m0');
  assert.equal(status.members?.length, 4);
  assert.deepEqual(listVoters(status), [0, 1, 2].map(toAddress));
  assert.deepEqual(status.members.find(({ self }) => self)?.hosts, [toAddress(0)]);
  assert.equal((await replay(t, 'etcd', 'learner/m3')).role, 'observer');
});

test('after two Redis failovers, the promoted replicas vote and the failed masters do not', async (t) => {
  assert.deepEqual(
    listVoters(await replay(t, 'redis-cluster', 'second-failover/m2')),
    [2, 3, 4].map(toAddress),
  );
});

for (const [name, node, mayStop] of [
  ['healthy/m0', 'a master with a replica', true],
  ['second-failover/m3', 'the first replica that took over', false],
  ['second-failover/m4', 'the second replica that took over', false],
  ['second-failover/m2', 'a master whose shard had no failover', true],
  ['second-failover/m5', 'a replica whose shard had no failover', true],
] as const) {
  test(`in redis-cluster ${name}, ${node} ${mayStop ? 'may' : 'must not'} stop`, async (t) => {
    assert.equal((await replay(t, 'redis-cluster', name)).stopRisk === null, mayStop);
  });
}

test('a sentinel reports a stop risk if a failover needs every reachable sentinel', async (t) => {
  assert.equal((await replay(t, 'redis-sentinel', 'healthy/m0')).stopRisk, null);
  assert.notEqual((await replay(t, 'redis-sentinel', 'cut/m0')).stopRisk, null);
});

test("a Vault standby serves although redact_addresses hides the leader's address, but not without a leader", async (t) => {
  const health =
    '429 {"sealed":false,"standby":true,"removed_from_cluster":false,"ha_connection_healthy":true}';
  const leader = '200 {"ha_enabled":true,"leader_address":"","leader_cluster_address":""}';
  const query = async (answer: string) => {
    const port = await serveResponses(t, {
      '/v1/sys/health': answer,
      '/v1/sys/leader': leader,
    });
    return (await queryStatus('vault', port)).state;
  };
  assert.equal(await query(health), 'serving');
  assert.equal(await query('429 {"sealed":false,"standby":true}'), 'not-serving');
});
