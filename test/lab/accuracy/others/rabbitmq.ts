import assert from 'node:assert/strict';
import { appendFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { NEEDS } from '../../harness/requirements.ts';
import { waitUntil } from '../../harness/system.ts';
import { evaluate, rabbitmq, startRabbitMq } from '../../systems/rabbitmq/rabbitmq.ts';
import type { AccuracySystem, Lab, MemberLocation } from '../types.ts';
import { ADMIN_TIMEOUT_MS, createHttpClient } from './clients.ts';
import {
  breakFollower,
  type Cluster,
  defineScenario,
  getMember,
  killFollowers,
  observe,
  observeHealthy,
  observeIdle,
} from './faults.ts';

const DEFAULT_TICK_TIME_SECONDS = 60;

const request = createHttpClient(15_672);
const headers = { authorization: `Basic ${btoa('guest:guest')}` };

export const RABBITMQ: AccuracySystem = {
  name: 'rabbitmq',
  requirements: NEEDS.rabbitmq,
  scenarios: {
    operations: defineScenario(
      start,
      observeHealthy,
      observeIdle,
      raiseMemoryAlarm,
      stopApplications,
    ),
    failures: defineScenario(start, breakFollower('follower isolated'), killFollowers),
  },
};

async function start(lab: Lab): Promise<Cluster> {
  const members = await lab.start({
    ...rabbitmq,
    sampleIntervalMs: 1_000,
    async prepare(member) {
      await rabbitmq.prepare(member);
      await appendFile(join(member.directory, 'rabbitmq.conf'), 'loopback_users = none\n');
      await writeFile(join(member.directory, 'enabled_plugins'), '[rabbitmq_management].\n');
    },
    start: (member) => startRabbitMq(member, DEFAULT_TICK_TIME_SECONDS),
    form: declareQuorumQueue,
    createClient: (member) => ({
      write: () => publish(member),
      // Bitnami's chart checks for local alarms.
      checks: {
        chart: async () =>
          (await request(member, '/api/health/checks/local-alarms', { headers })).ok,
      },
    }),
  });
  // The queue's leader is the node on which it was declared.
  return { lab, members, seconds: 45, isLeader: async ({ pod }) => pod.index === 0 };
}

async function declareQuorumQueue([first]: readonly MemberLocation[]): Promise<void> {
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
async function publish(member: MemberLocation): Promise<boolean> {
  const body = { routing_key: 'q', properties: {}, payload: 'x', payload_encoding: 'string' };
  const { text } = await request(member, '/api/exchanges/%2F/amq.default/publish', {
    method: 'POST',
    body,
    headers,
  });
  return text.includes('"routed":true');
}

async function control(member: MemberLocation, expression: string): Promise<void> {
  assert.match((await evaluate(member, expression, ADMIN_TIMEOUT_MS / 1_000)) ?? '', /ok, ok/);
}

async function raiseMemoryAlarm(cluster: Cluster): Promise<void> {
  const setWatermark = (share: number) =>
    control(getMember(cluster, 2), `vm_memory_monitor:set_vm_memory_high_watermark(${share})`);
  await setWatermark(0.0001);
  await cluster.lab.observe({ label: 'memory alarm', seconds: 25, rejectsWork: true });
  await setWatermark(0.4);
  await cluster.lab.recover();
}

/** As after `rabbitmqctl stop_app`, the Erlang nodes keep running and stay connected. */
async function stopApplications(cluster: Cluster): Promise<void> {
  for (const member of cluster.members.slice(1)) await control(member, 'rabbit:stop()');
  await observe(cluster, 'stop_app on two nodes');
}
