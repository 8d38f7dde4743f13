import { setTimeout as sleep } from 'node:timers/promises';
import { crash } from '../../harness/faults.ts';
import { getMember } from '../../harness/members.ts';
import { NEEDS } from '../../harness/requirements.ts';
import { waitUntil } from '../../harness/system.ts';
import { createClient, form, isMaster, send } from '../../systems/redis/cluster-client.ts';
import { defineRedisCluster } from '../../systems/redis/redis.ts';
import type { AccuracySystem, EnsembleSpec, Lab } from '../types.ts';
import { type Cluster, defineScenario, isolateLeader, observe, observeHealthy } from './faults.ts';

export const REDIS_CLUSTER: AccuracySystem = {
  name: 'redis-cluster',
  requirements: NEEDS.redis,
  scenarios: {
    slots: defineScenario(
      start,
      observeHealthy,
      unassignSlot,
      killMembers('master and its replica killed', 0, 3),
    ),
    partition: defineScenario(start, isolateLeader),
    failovers: defineScenario(start, killTwoMastersInTurn),
    'moved-votes': defineScenario(
      start,
      promoteTwoReplicas,
      killMembers('two former masters killed', 0, 1),
      killMembers('two promoted replicas killed', 3, 4),
    ),
    'all-voters': defineScenario(
      (lab) => start(lab, { observers: [] }),
      killMembers('no --observers, all replicas killed', 3, 4, 5),
    ),
  },
};

export async function start(lab: Lab, overrides: Partial<EnsembleSpec> = {}): Promise<Cluster> {
  const members = await lab.start({
    ...defineRedisCluster(1),
    form,
    createClient,
    sampleIntervalMs: 1_000,
    ...overrides,
  });
  return { lab, members, seconds: 45, isLeader: isMaster };
}

function killMembers(label: string, ...indexes: number[]) {
  return async (cluster: Cluster): Promise<void> => {
    await crash(indexes.map((index) => getMember(cluster, index)));
    await observe(cluster, label);
    await cluster.lab.recover();
  };
}

async function unassignSlot(cluster: Cluster): Promise<void> {
  await Promise.all(cluster.members.map((member) => send(member, 'CLUSTER DELSLOTS 0')));
  await cluster.lab.observe({ label: 'one slot unassigned', seconds: 24 });
  await send(getMember(cluster, 0), 'CLUSTER ADDSLOTS 0');
  await cluster.lab.recover();
}

async function killTwoMastersInTurn(cluster: Cluster): Promise<void> {
  for (const [index, label] of ['first failover', 'second failover'].entries()) {
    await cluster.lab.stopMember(getMember(cluster, index));
    await observe(cluster, label);
  }
  await cluster.lab.stopFirstAllowed(cluster.members.slice(3, 5));
  await cluster.lab.recover();
}

/** Afterwards, the probes' `--observers` lists two masters. */
async function promoteTwoReplicas({ lab, members }: Cluster): Promise<void> {
  for (const replica of members.slice(3, 5)) {
    await waitUntil('the replica is promoted', async () => {
      await send(replica, 'CLUSTER FAILOVER');
      await sleep(1_500);
      return await isMaster(replica);
    });
  }
  await lab.waitUntilServing();
}
