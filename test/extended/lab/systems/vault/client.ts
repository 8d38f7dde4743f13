import { createHttpClient, type MemberClient } from '../../harness/client.ts';
import type { Place } from '../../harness/system.ts';
import type { Vault } from './vault.ts';

export const request = createHttpClient(8200);

export function createClient(member: Place, vault: Vault): MemberClient {
  return {
    write: () => put(vault, member, `kv/${member.pod.name}`),
    // HashiCorp's chart runs `vault status`, which succeeds if the server is unsealed.
    checks: {
      chart: async () =>
        (await request(member, '/v1/sys/seal-status')).text.includes('"sealed":false'),
    },
  };
}

export async function put(vault: Vault, member: Place, path: string): Promise<boolean> {
  const headers = { 'x-vault-token': vault.getToken() };
  return (await request(member, `/v1/${path}`, { method: 'PUT', body: { value: 1 }, headers })).ok;
}
