import { setTimeout as sleep } from 'node:timers/promises';
import { NEEDS } from '../../harness/requirements.ts';
import { waitUntil } from '../../harness/system.ts';
import { redisSentinel } from '../../systems/redis/redis.ts';
import type { AccuracySystem, Lab, MemberLocation } from '../types.ts';
import {
  breakFollower,
  type Cluster,
  crash,
  defineScenario,
  getMember,
  killFollowers,
  observe,
  observeHealthy,
} from './faults.ts';
import { createRedisClient } from './redis-client.ts';

const sendToSentinel = createRedisClient(26_379);
const sendToRedis = createRedisClient(6379);
const SIZE = 3;
/** Long enough for the probes to poll their servers after a configuration change. */
const STATUS_POLL_MS = 4_000;

export const REDIS_SENTINEL: AccuracySystem = {
  name: 'redis-sentinel',
  requirements: NEEDS.sentinel,
  scenarios: {
    failures: defineScenario(
      start,
      observeHealthy,
      breakFollower('follower isolated', { forceStop: true }),
      killFollowers,
    ),
    'quorum-three': defineScenario(start, requireAllSentinels),
    'dead-sentinels': defineScenario((lab) => start(lab, 2 * SIZE), leaveDeadSentinels),
  },
};

async function start(lab: Lab, size = SIZE): Promise<Cluster> {
  const members = await lab.start({
    ...redisSentinel,
    size,
    initialSize: SIZE,
    sampleIntervalMs: 1_000,
    form: waitForDiscovery,
    createClient: (member) => ({
      // A sentinel takes no writes, so the truth is whether it could authorize a failover.
      write: async () => (await sendToSentinel(member, 'SENTINEL CKQUORUM lab')).startsWith('OK'),
      checks: { chart: async () => (await sendToSentinel(member, 'PING')) === 'PONG' },
    }),
  });
  return {
    lab,
    members,
    seconds: 30,
    isLeader: async (member) =>
      (await sendToRedis(member, 'INFO replication')).includes('role:master'),
  };
}

async function waitForDiscovery(members: readonly MemberLocation[]): Promise<void> {
  for (const member of members) {
    await waitUntil('the sentinels know each other', async () =>
      (await sendToSentinel(member, 'INFO sentinel')).includes(`sentinels=${members.length}`),
    );
  }
}

async function requireAllSentinels(cluster: Cluster): Promise<void> {
  for (const member of cluster.members) await sendToSentinel(member, 'SENTINEL SET lab quorum 3');
  await sleep(STATUS_POLL_MS);
  await cluster.lab.stopMember(getMember(cluster, 2));
  await observe(cluster, 'quorum 3, one sentinel killed');
}

/** Sentinels remember their dead peers, as they do after pods have been replaced with new IDs. */
async function leaveDeadSentinels(cluster: Cluster): Promise<void> {
  const replaced = cluster.members.slice(SIZE);
  for (const { server } of replaced) await server.start();
  await waitForDiscovery(cluster.members);
  await crash(replaced);
  for (const { pod } of replaced) await cluster.lab.fabric.isolate(pod);
  await observe(cluster, 'three dead sentinels remembered');
  // The server closes the connection instead of replying.
  await sendToRedis(getMember(cluster, 0), 'SHUTDOWN NOSAVE').catch(() => null);
  await observe(cluster, 'three dead sentinels remembered, master killed');
}
