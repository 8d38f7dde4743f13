/**
 * The truth is a write to the master that a member's Sentinel names. Every fault also stops the
 * master, so a write succeeds only if the Sentinels have completed a real failover.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { crash } from '../../harness/faults.ts';
import { getMember } from '../../harness/members.ts';
import { NEEDS } from '../../harness/requirements.ts';
import { redisSentinel } from '../../systems/redis/redis.ts';
import {
  createClient,
  sendToRedis,
  sendToSentinel,
  waitForDiscovery,
} from '../../systems/redis/sentinel-client.ts';
import type { AccuracySystem, EnsembleSpec, Lab } from '../types.ts';
import { type Cluster, defineScenario, observe, observeHealthy } from './faults.ts';

const SIZE = 3;
/** Long enough for the probes to poll their servers after a configuration change. */
const STATUS_POLL_MS = 4_000;

export const REDIS_SENTINEL: AccuracySystem = {
  name: 'redis-sentinel',
  requirements: NEEDS.sentinel,
  scenarios: {
    failover: defineScenario(start, observeHealthy, observeFailover),
    failures: defineScenario(start, isolateReplica),
    'two-killed': defineScenario(start, killMasterAndReplica),
    'quorum-three': defineScenario(start, requireAllSentinels),
    'dead-sentinels': defineScenario((lab) => start(lab, 2 * SIZE), leaveDeadSentinels),
  },
};

export async function start(
  lab: Lab,
  size = SIZE,
  overrides: Partial<EnsembleSpec> = {},
): Promise<Cluster> {
  const members = await lab.start({
    ...redisSentinel,
    size,
    initialSize: SIZE,
    sampleIntervalMs: 1_000,
    form: waitForDiscovery,
    createClient,
    ...overrides,
  });
  return {
    lab,
    members,
    seconds: 30,
    isLeader: async (member) =>
      (await sendToRedis(member, 'INFO replication')).includes('role:master'),
  };
}

/** Stops the Redis server of the first member, and leaves its Sentinel running. */
async function stopFirstMaster(cluster: Cluster): Promise<void> {
  // The server closes the connection instead of replying. NOW skips the wait for lagging replicas.
  await sendToRedis(getMember(cluster, 0), 'SHUTDOWN NOSAVE NOW').catch(() => null);
}

async function observeFailover(cluster: Cluster): Promise<void> {
  await stopFirstMaster(cluster);
  await observe(cluster, 'master killed');
}

async function isolateReplica(cluster: Cluster): Promise<void> {
  await cluster.lab.fabric.isolate(getMember(cluster, 1).pod);
  await stopFirstMaster(cluster);
  await observe(cluster, 'replica isolated, master killed');
  await cluster.lab.stopMember(getMember(cluster, 2));
  await observe(cluster, 'replica isolated, new master and its sentinel killed');
}

async function killMasterAndReplica(cluster: Cluster): Promise<void> {
  await crash(cluster.members.slice(0, 2));
  await observe(cluster, 'two members killed, including the master');
  await cluster.lab.recover();
}

async function requireAllSentinels(cluster: Cluster): Promise<void> {
  for (const member of cluster.members) await sendToSentinel(member, 'SENTINEL SET lab quorum 3');
  await sleep(STATUS_POLL_MS);
  await cluster.lab.stopMember(getMember(cluster, 2));
  await stopFirstMaster(cluster);
  await observe(cluster, 'quorum 3, one sentinel killed, master killed');
}

/** Sentinels remember their dead peers, as they do after pods have been replaced with new IDs. */
async function leaveDeadSentinels(cluster: Cluster): Promise<void> {
  const replaced = cluster.members.slice(SIZE);
  for (const { server } of replaced) await server.start();
  await waitForDiscovery(cluster.members);
  await crash(replaced);
  for (const { pod } of replaced) await cluster.lab.fabric.isolate(pod);
  await stopFirstMaster(cluster);
  await observe(cluster, 'three dead sentinels remembered, master killed');
}
