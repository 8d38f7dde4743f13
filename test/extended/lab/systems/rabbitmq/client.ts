import assert from 'node:assert/strict';
import { ADMIN_TIMEOUT_MS, createHttpClient, type MemberClient } from '../../harness/client.ts';
import { type Place, waitUntil } from '../../harness/system.ts';
import { rabbitmq } from './rabbitmq.ts';

const request = createHttpClient(15_672);
const headers = { authorization: `Basic ${btoa('guest:guest')}` };

export function createClient(member: Place): MemberClient {
  return {
    write: () => publish(member),
    // Bitnami's chart checks for local alarms.
    checks: {
      chart: async () => (await request(member, '/api/health/checks/local-alarms', { headers })).ok,
    },
  };
}

export async function declareQuorumQueue([first]: readonly Place[]): Promise<void> {
  assert.ok(first);
  await waitUntil('all nodes run', () => rabbitmq.isServing(first));
  const body = { durable: true, arguments: { 'x-queue-type': 'quorum' } };
  await waitUntil(
    'the queue exists',
    async () =>
      (
        await request(first, '/api/queues/%2F/q', {
          method: 'PUT',
          body,
          headers,
          timeoutMs: ADMIN_TIMEOUT_MS,
        })
      ).ok,
  );
}

/** The management API responds only after the quorum queue has confirmed the message. */
async function publish(member: Place): Promise<boolean> {
  const body = { routing_key: 'q', properties: {}, payload: 'x', payload_encoding: 'string' };
  const { text } = await request(member, '/api/exchanges/%2F/amq.default/publish', {
    method: 'POST',
    body,
    headers,
  });
  return text.includes('"routed":true');
}
