import type { Profile } from '../model/profile.ts';
import { RETURN_VOLUMES } from '../problems/rebuild.ts';
import { createStep, type Step } from '../problems/steps.ts';
import { joinWithAnd } from '../util/pure/lists.ts';
import { REDIS_LOG_RULES } from './logs/redis.ts';
import { formatOutageRemedies } from './outage-remedies.ts';
import { GUIDES } from './recovery-guides.ts';
import {
  type ContainerMatcher,
  DEFAULT_TROUBLESHOOTING_HINTS,
  type DetectionRules,
  definePort,
} from './system.ts';

export const ACCEPT_WRITES_AGAIN = `Do not restart the master, because it may have data that it could not save. ${formatOutageRemedies('save-failed', 'memory-full', 'replicas-missing')} Redis then accepts writes again by itself.`;

export const ACCEPT_NEW_PASSWORD =
  "To rotate a password, first run `ACL SETUSER default '>NEW'` with redis-cli on every running server and sentinel that requires the old one, and then `CONFIG SET masterauth NEW` on every Redis server. The servers then accept both passwords during the rollout.";

/** The steps for shards of which no pod has a copy. They discard nothing. */
export const RESTORE_LOST_SHARDS: readonly Step[] = [
  RETURN_VOLUMES,
  createStep(
    'follow-guide',
    `If only a backup has the lost keys, follow Redis' guides to persistence (${GUIDES.redisPersistence}) and to the cluster (${GUIDES.redisCluster}).`,
  ),
];

/**
 * Lists the steps that give the slots of one lost shard to the `empty` pods. `--cluster add-node` and
 * `--cluster fix` both refuse to run while a failed master owns slots.
 */
export function listShardReplacementSteps(
  empty: readonly string[],
  others: readonly string[],
): Step[] {
  const [master = '', ...replicas] = empty;
  const [witness = ''] = others;
  const replicate = `On ${joinWithAnd(replicas)}, wait until CLUSTER NODES lists ${master}, and then run CLUSTER REPLICATE with the ID of ${master}.`;
  return [
    createStep(
      'compare',
      `Continue only if you accept the loss of all keys of this shard, if DBSIZE is 0 on ${joinWithAnd(empty)}, and if CLUSTER NODES on ${witness} shows only one failed master with slots.`,
      { pods: empty },
    ),
    createStep(
      'force',
      `On ${joinWithAnd(others)}, run CLUSTER FORGET with the IDs of that master and of its replicas. Finish within a minute, or the nodes learn those IDs from each other again.`,
      { pods: others },
    ),
    createStep(
      'configure',
      `On ${witness}, run CLUSTER MEET with the address and the client port of ${joinWithAnd(empty)}.`,
      { pods: [witness] },
    ),
    createStep(
      'force',
      `On ${master}, run CLUSTER ADDSLOTSRANGE with the slots that have no owner in CLUSTER NODES on ${witness}. Before Redis 7, use CLUSTER ADDSLOTS.`,
      { pods: [master] },
    ),
    ...(replicas.length === 0 ? [] : [createStep('force', replicate, { pods: replicas })]),
  ];
}

/**
 * A Redis Cluster node dials every other node on the bus port, which is the client port plus 10000.
 * It pings one random node each second, and any node that has been silent for half of
 * `cluster-node-timeout`, which defaults to 15 s (`clusterCron`). The cluster is down unless a
 * majority of the masters is reachable (`clusterUpdateState`). A failover moves a vote to a
 * replica. The shipped redis.conf binds loopback.
 */
export const redisCluster: Profile = {
  name: 'redis-cluster',
  title: 'Redis Cluster',
  ports: [
    definePort('client', [6379], 'client port', 'loopback'),
    definePort('bus', [16379], 'cluster bus port', 'loopback', {
      links: { kind: 'pairwise', bothWays: true, perPair: { least: 1, usual: 1 } },
      heartbeat: { from: 'every-peer', everyMs: 7_500, bearsMs: 15_000 },
    }),
  ],
  quorum: { kind: 'pairwise', port: 'bus', voters: 'moving' },
  dataCheck: 'status',
  advice: {
    listenEverywhere: 'bind * -::* in redis.conf, with a password or protected-mode no',
    memberList: 'nodes.conf, which CLUSTER NODES prints and CLUSTER MEET extends',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    staleAddress:
      'Run redis-cli CLUSTER MEET ADDRESS PORT on this server with the new address and the client port of each node that has moved. A restart does not help, because Redis keeps the old addresses in nodes.conf.',
    stalePrimary:
      'Check that the master of this replica has your data, because the replica will copy it. Then run redis-cli CLUSTER REPLICATE MASTER-ID on this server, with the ID of that same master from CLUSTER NODES.',
    joinCluster: `If the other pods have a cluster, add this node with redis-cli --cluster add-node ADDRESS:PORT MEMBER:PORT, or with CLUSTER MEET. If it has lost its volume, first try to restore that volume, and otherwise follow Redis' guide to adding a replica (${GUIDES.redisAddReplica}). If no pod has ever had a cluster, run redis-cli --cluster create.`,
    givesUp: 'after cluster-node-timeout (15 s by default)',
    recoveryGuide: GUIDES.redisCluster,
    withoutQuorum: 'Redis Cluster answers CLUSTERDOWN to every query.',
    rejectedLogin: ACCEPT_NEW_PASSWORD,
    acceptWorkAgain: ACCEPT_WRITES_AGAIN,
  },
  ownWord: null,
  status: { protocol: 'redis-cluster', port: 'client' },
  logs: REDIS_LOG_RULES,
  ready:
    'the node is connected in both directions to a majority of the masters, and its client port is open',
  rolloutCheckedAgainst: '7.0, with and without persistence',
  checkedAgainst:
    "real servers, Debian's 7.0, three masters, and with replicas; Valkey 9.1.0 from conda-forge, three masters",
};

export const REDIS_SERVER_CONTAINERS: readonly ContainerMatcher[] = [
  { image: /^(?:redis|valkey)$/ },
  // The name must start a command, because `redis-server` is also a common host name.
  { text: /(?:^|[;&]|\bexec )[ \t]*(?:\/[\w./-]*\/)?(?:redis|valkey)-server(?:\s|$)/m },
];

export const redisClusterDetectionRules: DetectionRules = {
  listening: [['client', 'bus']],
  containers: [
    { image: /^(?:redis|valkey)-cluster$/ },
    { image: /^(?:redis|valkey)$/, text: /cluster-enabled[\s=]+["']?yes/m },
    {
      text: /cluster-enabled[\s=]+["']?yes|^(?:REDIS|VALKEY)_CLUSTER_(?:CREATOR|REPLICAS|ANNOUNCE_HOSTNAME)=/m,
    },
    { image: /^(?:redis|valkey)$/, text: /^(?:SERVER|SETUP)_MODE=cluster$/m },
    { image: /^(?:redis|valkey)$/, ports: [6379, 16379] },
    { ports: [6379, 16379] },
  ],
  ownerKind: /^(?:Redis|Valkey)Cluster$/,
  program: REDIS_SERVER_CONTAINERS,
  ports: {
    client: {
      name: /^(?:redis|valkey|client)$/,
      key: /^(?:(?:redis|valkey)\.)?(?:tls\.)?port(?:\.number)?$/,
    },
    bus: { name: /bus|gossip|cluster/, key: /^cluster\.port$/, offset: ['client', 10_000] },
  },
  noVote: [
    { key: /^(?:redis|valkey)\.replication\.mode$/, value: /^(?:slave|replica)$/ },
    { key: /^(?:replicaof|slaveof)$/, value: /./ },
  ],
};
