import { createHttpClient, type MemberClient } from '../../harness/client.ts';
import type { Place } from '../../harness/system.ts';

const request = createHttpClient(8500);

export function createClient(member: Place): MemberClient {
  return {
    write: async () =>
      (await request(member, `/v1/kv/${member.pod.name}`, { method: 'PUT', body: 1 })).ok,
    checks: { chart: async () => (await readLeader(member)) !== '' },
  };
}

export async function readLeader(member: Place): Promise<string> {
  return JSON.parse((await request(member, '/v1/status/leader')).text);
}
