import type { MemberClient } from '../../harness/client.ts';
import { type Place, waitUntil } from '../../harness/system.ts';
import { createRedisClient } from './commands.ts';

export const send = createRedisClient(6379);

/** Member N is the first master of shard N, and member N + 3 is its replica. Each key hashes to a slot of its shard. */
export const SHARDS = [
  { slots: '0 5460', key: 'b' },
  { slots: '5461 10922', key: 'c' },
  { slots: '10923 16383', key: 'a' },
];

export function createClient(member: Place): MemberClient {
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

/** Assigns the replicas explicitly, because redis-cli would choose their masters itself. */
export async function form(members: readonly Place[]): Promise<void> {
  const retry = (member: Place, command: string) =>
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

export async function isMaster(member: Place): Promise<boolean> {
  return (await send(member, 'INFO replication')).includes('role:master');
}
