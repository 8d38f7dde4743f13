/** Replaces Redis pods with pods at other addresses, and runs the repair that the sidecar prints. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { getMember, type Member } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { HEADLESS_SERVICE } from '../harness/resolver.ts';
import { waitUntil } from '../harness/system.ts';
import { defineRedisCluster, redisSentinel, runCli } from '../systems/redis/redis.ts';
import {
  readEndpoint,
  startNamedPods,
  waitForResponse,
  waitUntilReady,
} from './shared/named-pods.ts';

const skip = (await checkRequirements(NEEDS.redis)) || (await checkRequirements(NEEDS.ensemble));

async function ask(member: Member, ...command: string[]): Promise<string> {
  return (await runCli(member, ['-c', ...command]))?.trim() ?? '';
}

/** Waits until `path` names the old address first, and returns the first Redis command of the remedy. */
async function readPrintedCommand(member: Member, path: string): Promise<string[]> {
  const expected =
    /^(?:\{"status":"\w+","reason":")?stale-peer-address: .*?Remedy: .*?\b([A-Z][A-Z-]+(?: [A-Z][A-Z-]+)+)/;
  const body = await waitForResponse(member, path, expected);
  return expected.exec(body)?.[1]?.split(' ') ?? [];
}

async function runPrinted(
  member: Member,
  command: readonly string[],
  values: Record<string, string>,
) {
  assert.match(await ask(member, ...command.map((word) => values[word] ?? word)), /^OK/);
}

test('a Redis Cluster whose pods have all moved is repaired as /readyz says', {
  skip,
}, async (t) => {
  const ensemble = await startNamedPods(t, { ...defineRedisCluster(0), label: 'redis-moved' });
  const first = getMember(ensemble, 0);
  await ensemble.move(ensemble.members);
  const command = await readPrintedCommand(first, '/readyz');
  for (const other of ensemble.members.slice(1))
    await runPrinted(first, command, { ADDRESS: ensemble.getPod(other).address, PORT: '6379' });
  await waitUntilReady(ensemble.members);
  for (const key of ['a', 'b', 'c']) assert.equal(await ask(first, 'SET', key, '1'), 'OK');
});

test("a replica in a Redis Cluster that dials its master's old address is repaired as /readyz says", {
  skip,
}, async (t) => {
  const ensemble = await startNamedPods(t, {
    ...defineRedisCluster(1),
    label: 'redis-moved-master',
  });
  const replica = getMember(ensemble, 3);
  const replication = await ask(replica, 'INFO', 'replication');
  const master =
    ensemble.members.find(({ pod }) => replication.includes(`master_host:${pod.address}\r`)) ??
    assert.fail(replication);
  const id = await ask(master, 'CLUSTER', 'MYID');
  // Redis 7.0 keeps the old replication target if it learns the new address from a third node.
  let heal = () => Promise.resolve();
  await ensemble.move([master], async () => {
    ({ heal } = await ensemble.fabric.blockPort(replica.pod, ensemble.getPod(master), 16379));
  });
  await waitUntil('the replica has heard of the new address', async () =>
    (await ask(replica, 'CLUSTER', 'NODES')).includes(`${id} ${ensemble.getPod(master).address}:`),
  );
  await heal();
  await runPrinted(replica, await readPrintedCommand(replica, '/readyz'), { 'MASTER-ID': id });
  await waitUntilReady(ensemble.members);
});

test('a replica beside a sentinel that dials an old address is repaired as /healthz says', {
  skip,
}, async (t) => {
  const ensemble = await startNamedPods(t, { ...redisSentinel, label: 'sentinel-moved-master' });
  const [master, replica] = [getMember(ensemble, 0), getMember(ensemble, 2)];
  assert.equal(await ask(master, 'SET', 'key', 'kept'), 'OK');
  // The sentinels correct every replica that they know, so this one must be new to them, as in a new pod.
  await ask(replica, 'REPLICAOF', '10.96.200.10', '6379');
  for (const member of ensemble.members)
    await runCli(member, ['-p', '26379', 'SENTINEL', 'RESET', 'lab']);
  const command = await readPrintedCommand(replica, '/healthz?format=json');
  await runPrinted(replica, command, { ADDRESS: master.pod.address, PORT: '6379' });
  await waitForResponse(replica, '/healthz?format=json', /"reason":null/);
  assert.equal(await ask(replica, 'GET', 'key'), 'kept');
});

test('the gate stays closed if a crashed master returns empty beside a scaled-down name', {
  skip,
}, async (t) => {
  const system = { ...defineRedisCluster(0), label: 'redis-empty-master' };
  const ensemble = await startNamedPods(t, system, { removedNames: [`zk-3.${HEADLESS_SERVICE}`] });
  const [first, crashed] = [getMember(ensemble, 0), getMember(ensemble, 2)];
  await ensemble.move([crashed], () => rm(join(crashed.directory, 'nodes.conf')));
  await waitUntil('the cluster is down', async () =>
    /CLUSTERDOWN/.test(await ask(first, 'SET', 'b', '1')),
  );
  for (const member of ensemble.members)
    await waitForResponse(member, '/readyz', /readyz check failed/);
  for (const untilMs = Date.now() + 20_000; Date.now() < untilMs;)
    for (const member of ensemble.members)
      assert.match(await readEndpoint(member, '/readyz'), /readyz check failed/);
});

test("a crashed node's sidecar reports no other member list after a peer has moved", {
  skip,
}, async (t) => {
  const ensemble = await startNamedPods(t, { ...defineRedisCluster(0), label: 'redis-crashed' });
  const [crashed, moved] = [getMember(ensemble, 0), getMember(ensemble, 2)];
  await crashed.server.stop('SIGKILL');
  await ensemble.move([moved]);
  // The last list of the crashed server has the old address, which now matches no name.
  await waitForResponse(crashed, '/api/v1/report', new RegExp(`"name":"${moved.pod.address}"`));
  for (const untilMs = Date.now() + 30_000; Date.now() < untilMs;)
    for (const member of ensemble.members)
      assert.doesNotMatch(
        await readEndpoint(member, '/api/v1/report'),
        /"code":"(?:member-list-mismatch|configured-voters-differ)"/,
      );
});
