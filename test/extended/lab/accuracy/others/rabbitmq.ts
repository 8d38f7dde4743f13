import assert from 'node:assert/strict';
import { appendFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ADMIN_TIMEOUT_MS } from '../../harness/client.ts';
import { getMember } from '../../harness/members.ts';
import { NEEDS } from '../../harness/requirements.ts';
import type { Place } from '../../harness/system.ts';
import { createClient, declareQuorumQueue } from '../../systems/rabbitmq/client.ts';
import { evaluate, rabbitmq, startRabbitMq } from '../../systems/rabbitmq/rabbitmq.ts';
import type { AccuracySystem, Lab } from '../types.ts';
import {
  breakFollower,
  type Cluster,
  defineScenario,
  killFollowers,
  observe,
  observeHealthy,
  observeIdle,
} from './faults.ts';

const DEFAULT_TICK_TIME_SECONDS = 60;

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
    createClient,
  });
  // The queue's leader is the node on which it was declared.
  return { lab, members, seconds: 45, isLeader: async ({ pod }) => pod.index === 0 };
}

async function control(member: Place, expression: string): Promise<void> {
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
