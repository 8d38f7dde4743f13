import type { MemberClient } from '../../harness/client.ts';
import { type Place, waitUntil } from '../../harness/system.ts';
import { createRedisClient } from './commands.ts';

export const sendToSentinel = createRedisClient(26_379);
export const sendToRedis = createRedisClient(6379);

export function createClient(member: Place): MemberClient {
  return {
    write: () => writeToNamedMaster(member),
    checks: { chart: async () => (await sendToSentinel(member, 'PING')) === 'PONG' },
  };
}

async function writeToNamedMaster(member: Place): Promise<boolean> {
  const [host] = (await sendToSentinel(member, 'SENTINEL GET-MASTER-ADDR-BY-NAME lab')).split(',');
  const pod = member.fabric.pods.find(({ address }) => address === host);
  return pod !== undefined && (await sendToRedis({ ...member, pod }, 'SET lab written')) === 'OK';
}

export async function waitForDiscovery(members: readonly Place[]): Promise<void> {
  for (const member of members) {
    await waitUntil('the sentinel knows the replicas and the other sentinels', async () =>
      (await sendToSentinel(member, 'INFO sentinel')).includes(
        `slaves=${members.length - 1},sentinels=${members.length}`,
      ),
    );
    await waitUntil('the server is the master or a synced replica', async () =>
      /role:master|master_link_status:up/.test(await sendToRedis(member, 'INFO replication')),
    );
  }
}
