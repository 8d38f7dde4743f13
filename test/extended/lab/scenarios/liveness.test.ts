// Runs the advised liveness probes against Debian's servers, in the states in which a restart would do harm.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { waitUntil } from '../harness/system.ts';
import { rabbitmq } from '../systems/rabbitmq/rabbitmq.ts';
import { defineRedisCluster, redisSentinel, runCli } from '../systems/redis/redis.ts';
import { defineZooKeeper, PORTS } from '../systems/zookeeper/zookeeper.ts';
import {
  prepareProbes,
  startAlone,
  testEtcdStates,
  testStartWithoutQuorum,
} from './shared/liveness.ts';

const skip = await checkRequirements([
  ...new Set([...NEEDS.ambient, ...NEEDS.etcd, ...NEEDS.sentinel, ...NEEDS.rabbitmq]),
]);

// Debian's release is older than the condition of /livez.
test('etcd stays alive with a full database and without a quorum', { skip }, (t) =>
  testEtcdStates(t, 'etcd', { applies: ({ condition }) => condition === undefined }),
);

test('ZooKeeper stays alive without a quorum', { skip }, (t) =>
  testStartWithoutQuorum(t, defineZooKeeper({ label: 'zookeeper' }), {
    ports: { 'the client port': PORTS.client },
  }),
);

test('Sentinel stays alive without a quorum', { skip }, (t) =>
  testStartWithoutQuorum(t, redisSentinel, { ports: { "the container's own port": 26379 } }),
);

test('Redis Cluster stays alive while it is down, full or blocked by a script', {
  skip,
}, async (t) => {
  const system = defineRedisCluster(0);
  const member = await startAlone(t, system);
  const probes = prepareProbes(member, system.profile, { ports: { 'the client port': 6379 } });
  await probes.waitUntilPassing();
  assert.match((await runCli(member, ['CLUSTER', 'INFO'])) ?? '', /cluster_state:fail/);
  await runCli(member, ['CONFIG', 'SET', 'busy-reply-threshold', '100']);
  await runCli(member, ['EVAL', 'while true do end', '0']);
  await waitUntil('the script blocks the server', async () =>
    /^BUSY/.test((await runCli(member, ['PING'])) ?? ''),
  );
  await probes.assertPassing('during a script');
  await runCli(member, ['SCRIPT', 'KILL']);
  await waitUntil('the server is full', async () =>
    /^OK/.test((await runCli(member, ['CONFIG', 'SET', 'maxmemory', '1'])) ?? ''),
  );
  await probes.assertPassing('above maxmemory');
  await probes.assertFailingAfterStop();
});

test('RabbitMQ stays alive while it waits for its peers', { skip }, (t) =>
  testStartWithoutQuorum(t, rabbitmq, { ports: { 'the distribution port': 25672 } }),
);
