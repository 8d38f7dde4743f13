/**
 * These states last long enough for an alert to fire. A scenario does not declare whether it is an
 * outage, because the recorded writes decide that.
 */
import assert from 'node:assert/strict';
import type { MemberClient } from '../../harness/client.ts';
import { getMember, type Member } from '../../harness/members.ts';
import { NEEDS } from '../../harness/requirements.ts';
import type { Place } from '../../harness/system.ts';
import { SHARDS, send } from '../../systems/redis/cluster-client.ts';
import { sendCommand } from '../../systems/zookeeper/client.ts';
import { fetchReleaseWithMetrics } from '../../systems/zookeeper/releases.ts';
import { fillDatabase, start as startEtcd } from '../others/etcd.ts';
import { type Cluster, defineScenario, findRoles, observe } from '../others/faults.ts';
import { start as startRedisCluster } from '../others/redis-cluster.ts';
import { start as startSentinels } from '../others/redis-sentinel.ts';
import type { AccuracySystem, Lab, Scenario } from '../types.ts';
import { startMembers } from '../zookeeper/ensemble.ts';

const HEALTHY_SECONDS = 30;
/** An unbroken outage must page within 150 s, and the rules are evaluated every 15 s. */
const FAULT_SECONDS = 170;
/** etcd's mixin pages after requests have failed for five minutes, so this state lasts longer. */
const FULL_DATABASE_SECONDS = 360;
/** A page for a short disruption would fire within this time after its end. */
const AFTERMATH_SECONDS = 75;
const POD_RESTART_SECONDS = 20;
const PAUSES = { count: 5, pausedSeconds: 45, resumedSeconds: 20 };
const ZOOKEEPER_METRICS_PORT = 7000;

export const ALERTS: AccuracySystem = {
  name: 'alerts',
  requirements: [...new Set([...NEEDS.ensemble, ...NEEDS.etcd, ...NEEDS.sentinel])],
  async download(scenarios) {
    if (scenarios.some((name) => name.startsWith('zookeeper'))) await fetchReleaseWithMetrics();
  },
  scenarios: {
    'zookeeper-all-hung': defineState(startZooKeeper, (cluster) => hang(cluster, cluster.members)),
    'zookeeper-two-pods-gone': defineState(startZooKeeper, (cluster) => loseFollowers(cluster, 2)),
    'zookeeper-repeated-pauses': defineState(startZooKeeper, pauseRepeatedly),
    'zookeeper-leader-hung': defineState(startZooKeeper, async (cluster) =>
      hang(cluster, (await findRoles(cluster)).slice(0, 1)),
    ),
    'zookeeper-one-pod-gone': defineState(startZooKeeper, (cluster) => loseFollowers(cluster, 1)),
    'zookeeper-rolling-restart': defineState(startZooKeeper, (cluster) =>
      restartPods(cluster, cluster.members.toReversed(), 'SIGTERM'),
    ),
    'etcd-two-hung': defineState(startEtcd, (cluster) => hang(cluster, cluster.members.slice(1))),
    'etcd-nospace': defineState(startEtcd, (cluster) =>
      fillDatabase({ ...cluster, seconds: FULL_DATABASE_SECONDS }),
    ),
    'etcd-election': defineState(startEtcd, async (cluster) =>
      restartPods(cluster, (await findRoles(cluster)).slice(0, 1), 'SIGKILL'),
    ),
    'sentinel-maxmemory': defineState(startSentinels, exhaustMemory),
    'sentinel-master-hung': defineState(startSentinels, hangMasterWithoutFailover),
    'redis-cluster-shard-hung': defineState(startShards, (cluster) =>
      hang(cluster, [getMember(cluster, 0), getMember(cluster, SHARDS.length)]),
    ),
    'redis-cluster-maxmemory': defineState(startShards, exhaustMemory),
  },
};

function defineState(
  start: (lab: Lab) => Promise<Cluster>,
  injectFault: (cluster: Cluster) => Promise<void>,
): Scenario {
  return defineScenario(
    start,
    ({ lab }) => lab.observe({ label: 'healthy', seconds: HEALTHY_SECONDS }),
    (cluster) => injectFault({ ...cluster, seconds: FAULT_SECONDS }),
  );
}

async function startZooKeeper(lab: Lab): Promise<Cluster> {
  const members = await startMembers(lab, {
    release: await fetchReleaseWithMetrics(),
    configuration: [
      'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
      `metricsProvider.httpPort=${ZOOKEEPER_METRICS_PORT}`,
    ],
    metricsPort: ZOOKEEPER_METRICS_PORT,
    sampleIntervalMs: 1_000,
  });
  const isLeader = async (member: Member): Promise<boolean> =>
    (await sendCommand(member, 'srvr')).includes('Mode: leader');
  return { lab, members, seconds: FAULT_SECONDS, isLeader };
}

export function startShards(lab: Lab): Promise<Cluster> {
  return startRedisCluster(lab, { createClient: createShardClient });
}

/** A redirect is enough for a replica's readiness, but it is no commit, so this client follows it. */
function createShardClient(member: Place): MemberClient {
  const { pod, fabric } = member;
  const set = `SET ${SHARDS[pod.index % SHARDS.length]?.key} 1`;
  const partner = fabric.pods[(pod.index + SHARDS.length) % fabric.pods.length];
  assert.ok(partner, 'each shard needs a master and a replica');
  return {
    async write() {
      const reply = await send(member, set);
      return (reply === 'MOVED' ? await send({ ...member, pod: partner }, set) : reply) === 'OK';
    },
    checks: {},
  };
}

async function hang(cluster: Cluster, victims: readonly Member[]): Promise<void> {
  for (const { server } of victims) server.signal('SIGSTOP');
  await observe(cluster, `${victims.length} hung`);
}

async function pauseRepeatedly(cluster: Cluster): Promise<void> {
  const victims = cluster.members.slice(1);
  for (let round = 0; round < PAUSES.count; round++) {
    await hang({ ...cluster, seconds: PAUSES.pausedSeconds }, victims);
    for (const { server } of victims) server.signal('SIGCONT');
    await cluster.lab.observe({ label: 'resumed', seconds: PAUSES.resumedSeconds });
  }
}

async function stopPod({ server, agent }: Member, signal: NodeJS.Signals): Promise<void> {
  await server.stop(signal);
  await agent.stop(signal);
}

async function loseFollowers(cluster: Cluster, count: number): Promise<void> {
  const victims = (await findRoles(cluster)).slice(-count);
  await Promise.all(victims.map((member) => stopPod(member, 'SIGKILL')));
  await observe(cluster, `${count} gone`);
}

async function restartPods(
  { lab }: Cluster,
  victims: readonly Member[],
  signal: NodeJS.Signals,
): Promise<void> {
  for (const member of victims) {
    await stopPod(member, signal);
    await lab.observe({ label: `${member.pod.name} restarts`, seconds: POD_RESTART_SECONDS });
    await member.agent.start();
    await lab.recover();
  }
  await lab.observe({ label: 'restarted', seconds: AFTERMATH_SECONDS });
}

async function configureRedis(members: readonly Member[], setting: string): Promise<void> {
  for (const member of members) assert.equal(await send(member, `CONFIG SET ${setting}`), 'OK');
}

async function exhaustMemory({ lab, members, seconds }: Cluster): Promise<void> {
  await configureRedis(members, 'maxmemory 1');
  await lab.observe({ label: 'maxmemory reached', seconds, rejectsWork: true });
}

/** Only the Redis server hangs. The Sentinel in the same pod keeps running. */
async function hangMasterWithoutFailover(cluster: Cluster): Promise<void> {
  const { lab, seconds } = cluster;
  const [master, ...replicas] = await findRoles(cluster);
  await configureRedis(replicas, 'replica-priority 0');
  const pid = /process_id:(\d+)/.exec(await send(master, 'INFO server'))?.[1];
  assert.ok(pid, 'the master did not report its process ID');
  process.kill(Number(pid), 'SIGSTOP');
  await lab.observe({ label: 'master hung without a failover', seconds, rejectsWork: true });
}
