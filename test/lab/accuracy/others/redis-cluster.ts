import { setTimeout as sleep } from 'node:timers/promises';
import { NEEDS } from '../../harness/requirements.ts';
import { waitUntil } from '../../harness/system.ts';
import { defineRedisCluster } from '../../systems/redis/redis.ts';
import type { AccuracySystem, Lab, MemberClient, MemberLocation } from '../types.ts';
import {
  type Cluster,
  crash,
  defineScenario,
  getMember,
  isolateLeader,
  observe,
  observeHealthy,
} from './faults.ts';
import { createRedisClient } from './redis-client.ts';

const send = createRedisClient(6379);

/** Member N is the first master of shard N, and member N + 3 is its replica. Each key hashes to a slot of its shard. */
const SHARDS = [
  { slots: '0 5460', key: 'b' },
  { slots: '5461 10922', key: 'c' },
  { slots: '10923 16383', key: 'a' },
];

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
      (lab) => start(lab, []),
      killMembers('no --observers, all replicas killed', 3, 4, 5),
    ),
  },
};

async function start(lab: Lab, observers = [3, 4, 5]): Promise<Cluster> {
  const members = await lab.start({
    ...defineRedisCluster(1),
    observers,
    form,
    createClient,
    sampleIntervalMs: 1_000,
  });
  return { lab, members, seconds: 45, isLeader: isMaster };
}

/** Assigns the replicas explicitly, because redis-cli would choose their masters itself. */
async function form(members: readonly MemberLocation[]): Promise<void> {
  const retry = (member: MemberLocation, command: string) =>
    waitUntil(command, async () => (await send(member, command)) === 'OK');
  for (const member of members) await retry(member, `CLUSTER MEET ${members[0]?.pod.address} 6379`);
  for (const [index, member] of members.entries()) {
    const master = members[index - SHARDS.length];
    await retry(
      member,
      master === undefined
        ? `CLUSTER ADDSLOTSRANGE ${SHARDS[index]?.slots}`
        : `CLUSTER REPLICATE ${await send(master, 'CLUSTER MYID')}`,
    );
  }
  for (const replica of members.slice(SHARDS.length)) {
    await waitUntil('the replica is in sync', async () =>
      (await send(replica, 'ROLE')).includes('connected'),
    );
  }
}

function createClient(member: MemberLocation): MemberClient {
  const set = `SET ${SHARDS[member.pod.index % SHARDS.length]?.key} 1`;
  return {
    // A replica works if it redirects the write. A master's write counts only if an attached replica confirms it.
    async write() {
      const reply = await send(member, set);
      if (reply !== 'OK') return reply === 'MOVED';
      const hasReplica = (await send(member, 'INFO replication')).includes('state=online');
      return !hasReplica || (await send(member, set, 'WAIT 1 2000')) === '1';
    },
    // Bitnami's chart checks cluster_state only until it has been ok once, and then sends PING.
    checks: { chart: async () => (await send(member, 'PING')) === 'PONG' },
  };
}

async function isMaster(member: MemberLocation): Promise<boolean> {
  return (await send(member, 'INFO replication')).includes('role:master');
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
