// The plan, the handover and the printed script must each name an obstacle without pausing any write.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import {
  type RedisEnsemble,
  startCluster,
  startSentinels,
} from '../systems/redis/with-password.ts';
import { runCommand } from './shared/redis-commands.ts';
import { handOver, METHODS, startWriters } from './shared/redis-handover.ts';

const skip = await checkRequirements(NEEDS.sentinel);

async function assertNoHandover(
  t: TestContext,
  ensemble: RedisEnsemble,
  cause: RegExp,
): Promise<void> {
  for (const method of METHODS)
    assert.match((await handOver(t, ensemble, method)) ?? 'moved', cause, method);
  const info = await ensemble.members[0].redis('INFO all');
  assert.match(info, /role:master/);
  assert.doesNotMatch(info, /client\|pause/);
}

/** `runCommand` rejects if the command evicts a pod. */
async function assertObstacle(
  t: TestContext,
  ensemble: RedisEnsemble,
  cause: RegExp,
  mode = '--yes',
): Promise<void> {
  assert.match(
    await runCommand(t, ensemble, 'rollout', ensemble.loginArgument, '--failover', mode),
    cause,
  );
  await assertNoHandover(t, ensemble, cause);
}

test('a Sentinel failover does not start without CONFIG', { skip }, async (t) => {
  const ensemble = await startSentinels(t, { settings: Array(3).fill('rename-command CONFIG ""') });
  const writers = await startWriters(t, ensemble);
  await assertObstacle(t, ensemble, /CONFIG is disabled/);
  await writers.assertNoLoss();
});

test('a Sentinel failover does not start without a replica that can take over', {
  skip,
}, async (t) => {
  const ensemble = await startSentinels(t, { settings: ['', '', 'replica-priority 0'] });
  const [, { redis }, { sentinel }] = ensemble.members;
  const writers = await startWriters(t, ensemble);
  await sentinel('SENTINEL SET lab down-after-milliseconds 4000');
  await assertNoHandover(t, ensemble, /set down-after-milliseconds/);
  await sentinel('SENTINEL SET lab down-after-milliseconds 30000');
  await redis('ACL SETUSER default -client|kill');
  await assertNoHandover(t, ensemble, /may not run CLIENT KILL/);
  await redis('ACL SETUSER default +@all');
  await redis('CONFIG SET maxmemory 1');
  await assertNoHandover(t, ensemble, /maxmemory/);
  await redis('CONFIG SET maxmemory 0');
  await redis('CLIENT PAUSE 60000 WRITE');
  await assertNoHandover(t, ensemble, /lags/);
  await redis('CLIENT UNPAUSE');
  await writers.assertNoLoss();
});

test('a Sentinel failover does not start without a priority', { skip }, async (t) => {
  const ensemble = await startSentinels(t, { settings: Array(3).fill('replica-priority 0') });
  const writers = await startWriters(t, ensemble);
  await assertObstacle(t, ensemble, /replica-priority/);
  await writers.assertNoLoss();
});

test('a Cluster failover waits for open slots and lag, and needs neither CONFIG nor CLIENT', {
  skip,
}, async (t) => {
  const settings = Array(6).fill('rename-command CONFIG ""\nrename-command CLIENT HIDDEN');
  const ensemble = await startCluster(t, 6, { settings });
  const [first, second, , replica] = ensemble.members;
  assert.ok(replica);
  const writers = await startWriters(t, ensemble);
  for (const [slot, source, target] of [
    [3168, first, second],
    [6000, second, first],
  ] as const) {
    const cause = new RegExp(`slot ${slot} is migrating.*--cluster fix`);
    await target.redis(`CLUSTER SETSLOT ${slot} IMPORTING ${await source.redis('CLUSTER MYID')}`);
    await assertNoHandover(t, ensemble, cause);
    await source.redis(`CLUSTER SETSLOT ${slot} MIGRATING ${await target.redis('CLUSTER MYID')}`);
    await assertObstacle(t, ensemble, cause);
    for (const { redis } of [source, target]) await redis(`CLUSTER SETSLOT ${slot} STABLE`);
  }
  await replica.redis('HIDDEN PAUSE 120000 WRITE');
  await assertObstacle(t, ensemble, /lags/, '--dry-run');
  await replica.redis('HIDDEN UNPAUSE');
  // The eviction shows that the role has moved, because the master has no persistence.
  await assert.rejects(
    runCommand(
      t,
      ensemble,
      'rollout',
      ensemble.loginArgument,
      '--failover',
      '--yes',
      '--only=redis-cluster-0',
    ),
    /was evicted/,
  );
  await writers.assertNoLoss();
});

test('rollout evicts a hung Cluster master only after its replica has taken over', {
  skip,
}, async (t) => {
  const settings = Array(6).fill('cluster-node-timeout 600000');
  const ensemble = await startCluster(t, 6, { settings });
  const [master, ...others] = ensemble.members;
  const options = [ensemble.loginArgument, '--failover', '--yes', '--only=redis-cluster-0'];
  master.server.signal('SIGSTOP');
  assert.match(
    await runCommand(t, ensemble, 'rollout', ...options, '--timeout=40s'),
    /timed out.*unknown whether it runs a primary/,
  );
  for (const { redis } of others) await redis('CONFIG SET cluster-node-timeout 10000');
  await assert.rejects(runCommand(t, ensemble, 'rollout', ...options), /was evicted/);
  assert.match((await ensemble.members[3]?.redis('ROLE')) ?? '', /^master/);
});
