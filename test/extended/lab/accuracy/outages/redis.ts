import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  encodeCommand,
  parseReplies,
} from '../../../../../src/systems/shared/redis/status/resp.ts';
import { openConnection } from '../../../../../src/systems/shared/status/connection.ts';
import { crash } from '../../harness/faults.ts';
import { getMember, type Member } from '../../harness/members.ts';
import { waitUntil } from '../../harness/system.ts';
import { SHARDS } from '../../systems/redis/cluster-client.ts';
import { runCli } from '../../systems/redis/redis.ts';
import {
  sendToRedis as send,
  sendToSentinel,
  waitForDiscovery,
} from '../../systems/redis/sentinel-client.ts';
import { startShards } from '../alerts/scenarios.ts';
import type { Cluster } from '../others/faults.ts';
import { start as startSentinels } from '../others/redis-sentinel.ts';
import { exhaustFiles, removePods, restoreFiles } from './faults.ts';
import {
  configure,
  getDeadAddress,
  getMaster,
  monitor,
  raiseMaxClients,
  reachMaxClients,
  readNumber,
  separateMasters,
} from './redis-faults.ts';
import { defineStates, type State } from './states.ts';

const MEGABYTE = 1_000_000;
let masterPid = 0;
let largeWrites: NodeJS.Timeout | undefined;

/** Stores 100 MB, and sets the limit so that the given share of it stays free. */
async function fillMemory(member: Member, freeShare: number): Promise<void> {
  await send(member, `SETRANGE filler ${100 * MEGABYTE} x`);
  const usedBytes = await readNumber(member, 'used_memory');
  await configure([member], `maxmemory ${Math.round(usedBytes / (1 - freeShare))}`);
}

async function freeMemory({ members }: Cluster): Promise<void> {
  clearInterval(largeWrites);
  await configure(members, 'maxmemory 0 maxmemory-policy noeviction');
  await send(getMember({ members }, 0), 'FLUSHALL');
}

function defineFullCache(policy: string): State<Cluster> {
  return {
    name: `a full ${policy} cache`,
    writes: 'commit',
    async inject(cluster) {
      const master = getMaster(cluster);
      const limitBytes = (await readNumber(master, 'used_memory')) + 3 * MEGABYTE;
      await configure([master], `maxmemory-policy ${policy} maxmemory ${limitBytes}`);
      for (let key = 0; key < 500; key++)
        await send(master, `SET ${key} ${'x'.repeat(10_000)} EX 9999`);
    },
    repair: freeMemory,
  };
}

/** A folder in the place of the snapshot makes the save fail. */
const FAILED_SAVE = {
  name: 'a master that cannot save',
  pages: ['save-failed'],
  async inject(cluster: Cluster) {
    const master = getMaster(cluster);
    await rm(join(master.directory, 'dump.rdb'), { force: true });
    await mkdir(join(master.directory, 'dump.rdb'));
    await runCli(master, ['CONFIG', 'SET', 'save', '3600 1']);
    await send(master, 'BGSAVE');
  },
  async repair(cluster: Cluster) {
    await runCli(getMaster(cluster), ['CONFIG', 'SET', 'save', '']);
    await rm(join(getMaster(cluster).directory, 'dump.rdb'), { recursive: true });
  },
} as const;

/** Keeps the sentinels from replacing a master that they regard as down. */
function forbidFailovers({ members }: Cluster): Promise<void> {
  return configure(members, 'replica-priority 0');
}

const MAXCLIENTS: State<Cluster> = {
  name: 'a master at maxclients',
  writes: 'fail',
  pages: ['connections-refused'],
  inject: (cluster) => reachMaxClients(getMaster(cluster)),
  repair: raiseMaxClients,
};

const DEAD_MASTER: State<Cluster> = {
  name: 'one sentinel names a dead master',
  writes: 'some-fail',
  finding: 'primary-lost',
  async inject(cluster) {
    const member = getMember(cluster, 2);
    await send(member, `REPLICAOF ${getDeadAddress(member)} 6379`);
    await monitor(member, getDeadAddress(member));
  },
};

const BROKEN_REPLICA: State<Cluster> = {
  name: 'a replica cannot log in',
  writes: 'commit',
  finding: 'replication-broken',
  inject: (cluster) =>
    send(
      getMember(cluster, 2),
      'CONFIG SET masteruser nobody masterauth wrong',
      'CLIENT KILL TYPE master',
    ),
  repair: (cluster) =>
    runCli(getMember(cluster, 2), ['CONFIG', 'SET', 'masteruser', '', 'masterauth', '']),
};

const NO_FAILOVER: State<Cluster> = {
  name: 'the master dies while the sentinels disagree',
  writes: 'fail',
  pages: ['no-primary', 'quorum-lost'],
  async inject(cluster) {
    await DEAD_MASTER.inject(cluster);
    await waitUntil('the sentinels know each other', async () =>
      (await sendToSentinel(getMember(cluster, 2), 'INFO sentinel')).includes('sentinels=3'),
    );
    await removePods([getMaster(cluster)]);
  },
};

/** The client keeps one connection to the first pod's server. */
function createPooledClient({ fabric }: Pick<Member, 'fabric'>) {
  const target = {
    host: fabric.pods[0]?.address ?? '',
    port: 6379,
    timeoutMs: 5_000,
    maxBytes: 1_024,
  };
  const connection = openConnection(target);
  const set = encodeCommand(['SET', 'lab', 'written']);
  const write = async () =>
    (await connection.request(set, (bytes) => parseReplies(bytes, 1)))[0] === 'OK';
  return { write, checks: {} };
}

export const REDIS_STATES = {
  'sentinel-brief': defineStates(startSentinels, MAXCLIENTS, NO_FAILOVER),
  'sentinel-refusals': defineStates<Cluster>(
    startSentinels,
    {
      name: 'too few replicas',
      writes: 'fail',
      pages: ['replicas-missing'],
      inject: ({ members }) => configure(members, 'min-replicas-to-write 3'),
      repair: ({ members }) => configure(members, 'min-replicas-to-write 0'),
    },
    {
      name: 'a master without file descriptors',
      writes: 'fail',
      pages: ['connections-refused'],
      async inject(cluster) {
        masterPid = await readNumber(getMaster(cluster), 'process_id');
        await exhaustFiles(masterPid);
      },
      repair: () => restoreFiles(masterPid),
    },
    {
      name: "the application's user may not write",
      writes: 'fail',
      inject: (cluster) => send(getMaster(cluster), 'ACL SETUSER default -set'),
      repair: (cluster) => send(getMaster(cluster), 'ACL SETUSER default +set'),
    },
    {
      name: 'large values do not fit, although small ones do',
      writes: 'commit',
      pages: ['memory-full'],
      async inject(cluster) {
        await fillMemory(getMaster(cluster), 0.006);
        const set = `SET large ${'x'.repeat(MEGABYTE)}`;
        largeWrites = setInterval(() => send(getMaster(cluster), set).catch(() => null), 2_000);
      },
      repair: freeMemory,
    },
    {
      ...FAILED_SAVE,
      writes: 'fail',
      inject: (cluster) => forbidFailovers(cluster).then(() => FAILED_SAVE.inject(cluster)),
    },
    {
      name: 'the master is made a replica, and no failover follows',
      writes: 'fail',
      pages: ['no-primary'],
      inject: (cluster) =>
        send(getMaster(cluster), `REPLICAOF ${getDeadAddress(getMaster(cluster))} 6379`),
    },
  ),
  'sentinel-harmless': defineStates<Cluster>(
    startSentinels,
    defineFullCache('allkeys-lru'),
    defineFullCache('volatile-lru'),
    {
      name: '99.4 % full after an earlier OOM error',
      writes: 'commit',
      async inject(cluster) {
        const master = getMaster(cluster);
        await send(master, 'CONFIG SET maxmemory 1', 'SET lab rejected', 'CONFIG SET maxmemory 0');
        await fillMemory(master, 0.006);
      },
      repair: freeMemory,
    },
    BROKEN_REPLICA,
    {
      name: 'a planned failover during a snapshot',
      never: ['multiple-writers', 'accepts-writes-alone', 'no-failover-candidate', 'former-voters'],
      writes: 'commit',
      async inject(cluster) {
        await waitForDiscovery(cluster.members);
        await send(getMaster(cluster), 'BGSAVE');
        await waitUntil(
          'a replica qualifies',
          async () => (await sendToSentinel(getMaster(cluster), 'SENTINEL FAILOVER lab')) === 'OK',
        );
      },
    },
  ),
  'sentinel-dead-master': defineStates(startSentinels, DEAD_MASTER),
  'sentinel-pooled': defineStates(
    (lab) => startSentinels(lab, 3, { createClient: createPooledClient }),
    {
      ...MAXCLIENTS,
      name: 'a master at maxclients whose pooled clients work',
      writes: 'commit',
    },
  ),
  'sentinel-split-brain': defineStates<Cluster>(startSentinels, {
    name: 'three separate masters',
    writes: 'commit',
    pages: ['split-brain'],
    finding: 'multiple-writers',
    inject: separateMasters,
  }),
  'redis-cluster': defineStates<Cluster>(
    startShards,
    {
      name: 'one replica is full',
      writes: 'commit',
      inject: (cluster) => configure([getMember(cluster, SHARDS.length)], 'maxmemory 1'),
      repair: (cluster) => configure([getMember(cluster, SHARDS.length)], 'maxmemory 0'),
    },
    {
      name: 'a slot is being migrated',
      writes: 'commit',
      async inject(cluster) {
        const [source, target] = [getMaster(cluster), getMember(cluster, 1)];
        await send(target, `CLUSTER SETSLOT 0 IMPORTING ${await send(source, 'CLUSTER MYID')}`);
        await send(source, `CLUSTER SETSLOT 0 MIGRATING ${await send(target, 'CLUSTER MYID')}`);
      },
      repair: ({ members }) =>
        Promise.all(members.slice(0, 2).map((one) => send(one, 'CLUSTER SETSLOT 0 STABLE'))),
    },
    { ...FAILED_SAVE, name: 'the master of one shard cannot save', writes: 'some-fail' },
    {
      name: 'CLIENT PAUSE WRITE on one master',
      writes: 'some-fail',
      inject: (cluster) => send(getMaster(cluster), 'CLIENT PAUSE 600000 WRITE'),
      repair: (cluster) => send(getMaster(cluster), 'CLIENT UNPAUSE'),
    },
    {
      name: 'an endless script on one master',
      writes: 'some-fail',
      pages: ['shard-unavailable'],
      inject: (cluster) => runCli(getMaster(cluster), ['EVAL', 'while true do end', '0']),
      repair: (cluster) => send(getMaster(cluster), 'SCRIPT KILL'),
    },
    {
      name: 'a lost shard without full coverage',
      writes: 'some-fail',
      pages: ['shard-unavailable'],
      async inject(cluster) {
        await configure(cluster.members, 'cluster-require-full-coverage no');
        await crash([getMaster(cluster), getMember(cluster, SHARDS.length)]);
      },
    },
  ),
};
