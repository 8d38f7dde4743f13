/** The states in which the sidecars must tell which Redis server takes the writes, and whether another one could. */
import assert from 'node:assert/strict';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { crash } from '../../harness/faults.ts';
import { getMember } from '../../harness/members.ts';
import { type Place, startInPod, waitUntil } from '../../harness/system.ts';
import { SHARDS } from '../../systems/redis/cluster-client.ts';
import { redisSentinel, waitForPong } from '../../systems/redis/redis.ts';
import {
  sendToRedis as send,
  sendToSentinel,
  waitForDiscovery,
} from '../../systems/redis/sentinel-client.ts';
import type { Cluster } from '../others/faults.ts';
import { start as startRedisCluster } from '../others/redis-cluster.ts';
import { start as startSentinels } from '../others/redis-sentinel.ts';
import type { Lab } from '../types.ts';
import { occupyConnections, removePods } from './faults.ts';
import {
  configure,
  getDeadAddress,
  getMaster,
  prepareSlowLoad,
  raiseMaxClients,
  reachMaxClients,
  separateMasters,
} from './redis-faults.ts';
import { defineStates, restartSidecars } from './states.ts';

const FALSE_ALARMS = [
  'multiple-writers',
  'accepts-writes-alone',
  'no-failover-candidate',
  'former-voters',
  'server-rejects-connections',
] as const;

const releases: (() => void)[] = [];

/** Starts the ensemble with further lines in one configuration file of each pod. */
function startWithLines(
  lab: Lab,
  file: string,
  listLines: (place: Place) => readonly string[],
): Promise<Cluster> {
  return startSentinels(lab, 3, {
    // The lines can keep the sentinels from ever finding the usual replicas and sentinels.
    async form(places) {
      for (const place of places) await waitForPong(place, ['-p', '26379', 'PING']);
    },
    async prepare(place) {
      await redisSentinel.prepare(place);
      await appendFile(join(place.directory, file), `${listLines(place).join('\n')}\n`);
    },
  });
}

function listFormerSentinels(place: Place): string[] {
  return [1, 2, 3, 4].map(
    (number) =>
      `sentinel known-sentinel lab ${getDeadAddress(place)} ${26_379 + number} ${String(number).repeat(40)}`,
  );
}

async function restartMasterAfterFailover(cluster: Cluster): Promise<void> {
  const master = getMaster(cluster);
  await prepareSlowLoad(master);
  await removePods([master]);
  await waitUntil('a replica has taken over', async () => {
    const named = await sendToSentinel(
      getMember(cluster, 1),
      'SENTINEL GET-MASTER-ADDR-BY-NAME lab',
    );
    return !named.startsWith(`${master.pod.address},`);
  });
  await master.server.start();
  await master.agent.start();
  await waitUntil(
    'the former master loads',
    async () => (await send(master, 'GET lab')) === 'LOADING',
  );
}

/** Starts a master on another port of the second pod, and lets every sentinel monitor it. */
async function addSecondGroup(cluster: Cluster): Promise<void> {
  const host = getMember(cluster, 1);
  const options = ['--port', '6380', '--protected-mode', 'no', '--dbfilename', 'cache.rdb'];
  startInPod(host, 'cache.log', ['redis-server', ...options]);
  for (const member of cluster.members)
    assert.equal(
      await sendToSentinel(member, `SENTINEL MONITOR cache ${host.pod.address} 6380 2`),
      'OK',
    );
}

export const REDIS_ROLE_STATES = {
  'sentinel-loading': defineStates<Cluster>(startSentinels, {
    name: 'the former master loads its data after a failover',
    writes: 'commit',
    never: FALSE_ALARMS,
    inject: restartMasterAfterFailover,
  }),
  'sentinel-loading-master': defineStates<Cluster>(startSentinels, {
    name: 'the current master loads its data',
    writes: 'fail',
    pages: ['no-primary'],
    isOnlyPage: true,
    async inject(cluster) {
      const master = getMaster(cluster);
      await configure(cluster.members, 'replica-priority 0');
      await prepareSlowLoad(master);
      await crash([master]);
      await master.server.start();
    },
  }),
  'sentinel-two-groups': defineStates<Cluster>(
    startSentinels,
    {
      name: 'a second group is added',
      writes: 'commit',
      never: ['multiple-writers'],
      inject: addSecondGroup,
    },
    {
      name: 'three separate masters beside a shared group',
      writes: 'commit',
      pages: ['split-brain'],
      finding: 'multiple-writers',
      inject: separateMasters,
    },
  ),
  'sentinel-stopped': defineStates<Cluster>(startSentinels, {
    name: 'a full master whose sentinel has stopped',
    writes: 'fail',
    pages: ['memory-full'],
    isOnlyPage: true,
    async inject(cluster) {
      // The sentinel closes the connection instead of replying.
      await sendToSentinel(getMaster(cluster), 'SHUTDOWN').catch(() => null);
      await configure([getMaster(cluster)], 'maxmemory 1');
    },
  }),
  'sentinel-locked-out': defineStates<Cluster>(
    async (lab) => {
      const cluster = await startWithLines(lab, 'sentinel.conf', () => ['maxclients 30']);
      await waitForDiscovery(cluster.members);
      return cluster;
    },
    {
      name: 'one sentinel at maxclients',
      writes: 'some-fail',
      finding: 'server-rejects-connections',
      inject: async ({ members }) => releases.push(occupyConnections(members.slice(0, 1), 26_379)),
      repair: async () => releases.pop()?.(),
    },
    {
      name: 'all sentinels at maxclients',
      writes: 'fail',
      pages: ['connections-refused'],
      isOnlyPage: true,
      inject: async ({ members }) => releases.push(occupyConnections(members, 26_379)),
      repair: async () => releases.pop()?.(),
    },
    {
      name: 'the master is bound to loopback while it runs',
      writes: 'fail',
      pages: ['connections-refused'],
      finding: 'client-port-loopback',
      inject: (cluster) => configure([getMaster(cluster)], 'bind 127.0.0.1'),
    },
  ),
  'sentinel-unreachable-replicas': defineStates(
    (lab) =>
      startWithLines(lab, 'redis.conf', (place) => [
        `replica-announce-ip ${getDeadAddress(place)}`,
      ]),
    {
      name: 'the sentinels reach no replica',
      writes: 'commit',
      finding: 'no-failover-candidate',
      inject: async () => {},
    },
  ),
  'sentinel-former-voters': defineStates<Cluster>(
    (lab) => startWithLines(lab, 'sentinel.conf', listFormerSentinels),
    {
      name: 'former sentinels outnumber the living ones',
      writes: 'commit',
      pages: ['quorum-lost'],
      finding: 'former-voters',
      inject: async () => {},
      async repair({ members }) {
        for (const member of members) await sendToSentinel(member, 'SENTINEL RESET lab');
        await waitForDiscovery(members);
      },
    },
    {
      name: 'the master is the only pod left',
      writes: 'commit',
      pages: ['writes-alone'],
      never: ['former-voters'],
      inject: ({ members }) => removePods(members.slice(1)),
    },
  ),
  'redis-cluster-masters': defineStates<Cluster>(
    (lab) => startRedisCluster(lab, { size: SHARDS.length, observers: [] }),
    {
      name: 'a master at maxclients locks its restarted sidecar out',
      writes: 'some-fail',
      pages: ['connections-refused'],
      isOnlyPage: true,
      async inject(cluster) {
        await reachMaxClients(getMaster(cluster));
        await restartSidecars(cluster.lab);
      },
      repair: raiseMaxClients,
    },
    {
      name: 'one of three masters is down, which stops the whole cluster',
      writes: 'fail',
      pages: ['shard-unavailable'],
      isOnlyPage: true,
      inject: (cluster) => crash([getMaster(cluster)]),
    },
    {
      name: 'one of three masters loads its data',
      writes: 'fail',
      pages: ['shard-unavailable'],
      isOnlyPage: true,
      async inject(cluster) {
        const master = getMaster(cluster);
        await prepareSlowLoad(master, SHARDS.at(master.pod.index)?.key);
        await crash([master]);
        await master.server.start();
        // A loading node accepts no connection on the cluster bus, so its peers regard it as failed.
        for (const peer of cluster.members.slice(1))
          await waitUntil('the cluster is down', async () =>
            (await send(peer, 'CLUSTER INFO')).includes('cluster_state:fail'),
          );
      },
    },
  ),
};
