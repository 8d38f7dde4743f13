import assert from 'node:assert/strict';
import { ADMIN_TIMEOUT_MS, createHttpClient, type MemberClient } from '../../harness/client.ts';
import { type Place, waitUntil } from '../../harness/system.ts';

export const request = createHttpClient(9200);

export function createClient(member: Place): MemberClient {
  const succeeds = async (path: string) => (await request(member, path)).ok;
  const index = member.pod.name;
  let wasGreen = false;
  return {
    // The elected master must respond through this node, and a shard on this node must accept a document.
    // A node that has formed a cluster of its own lacks the index.
    write: async () =>
      (await succeeds('/_cluster/health?master_timeout=2s')) &&
      (await succeeds(`/${index}/_settings?master_timeout=2s`)) &&
      (await request(member, `/${index}/_doc/1?timeout=2s`, { method: 'PUT', body: {} })).ok,
    checks: {
      // Elastic's chart waits for green once, and then only requests `/`, which the lab's jars do not serve.
      async chart() {
        wasGreen ||= await succeeds('/_cluster/health?wait_for_status=green&timeout=1s');
        return wasGreen && (await succeeds('/_cat'));
      },
    },
  };
}

export async function waitForResponses(members: readonly Place[], path: string): Promise<void> {
  for (const member of members)
    await waitUntil(
      `${member.pod.name} serves ${path}`,
      async () => (await request(member, path)).ok,
    );
}

/** Creates one index for each member, with its only shard on that member. */
export async function createIndices(members: readonly Place[]): Promise<void> {
  await waitForResponses(members, '/_cluster/health');
  for (const member of members) {
    const settings = { number_of_replicas: 0, 'routing.allocation.require._name': member.pod.name };
    const { ok, text } = await request(member, `/${member.pod.name}`, {
      method: 'PUT',
      body: { settings },
      timeoutMs: ADMIN_TIMEOUT_MS,
    });
    assert.ok(ok, text);
  }
}
