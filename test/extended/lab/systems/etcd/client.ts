import { setTimeout as sleep } from 'node:timers/promises';
import { createHttpClient, type MemberClient } from '../../harness/client.ts';
import type { Place } from '../../harness/system.ts';

const request = createHttpClient(2379);

interface Status {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
  readonly raftAppliedIndex: string;
}

export function createClient(member: Place, observers: readonly number[]): MemberClient {
  return {
    write: observers.includes(member.pod.index)
      ? () => isReplicating(member)
      : async () => (await put(member, 'YQ==')).ok,
    // This is what `etcdctl endpoint health` checks: a quorum read, and no alarm.
    checks: { chart: async () => (await request(member, '/health')).ok },
  };
}

export function call(member: Place, path: string, body: object) {
  return request(member, `/v3/${path}`, { method: 'POST', body });
}

export function put(member: Place, base64Value: string) {
  return call(member, 'kv/put', { key: 'YQ==', value: base64Value });
}

export async function readStatus(member: Place): Promise<Status> {
  return JSON.parse((await call(member, 'maintenance/status', {})).text);
}

/** A learner accepts no writes, so it works if it applies the writes that the voters receive every second. */
async function isReplicating(learner: Place): Promise<boolean> {
  const before = await readStatus(learner);
  await sleep(1_200);
  return (await readStatus(learner)).raftAppliedIndex !== before.raftAppliedIndex;
}
