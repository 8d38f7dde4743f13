import type { Profile } from '../../common/model/profile.ts';
import { DEFAULT_TROUBLESHOOTING_HINTS, definePort } from '../shared/profile.ts';
import {
  ACCEPT_NEW_PASSWORD,
  ACCEPT_WRITES_AGAIN,
  REDIS_OUTAGE_REMEDIES,
} from '../shared/redis/advice.ts';
import { REDIS_GUIDES } from '../shared/redis/guides.ts';
import type { System } from '../shared/system.ts';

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
      heartbeat: { from: 'every-peer', everyMs: 7_500, timeoutMs: 15_000 },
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
    joinCluster: `If the other pods have a cluster, add this node with redis-cli --cluster add-node ADDRESS:PORT MEMBER:PORT, or with CLUSTER MEET. If it has lost its volume, first try to restore that volume, and otherwise follow Redis' guide to adding a replica (${REDIS_GUIDES.addReplica}). If no pod has ever had a cluster, run redis-cli --cluster create.`,
    givesUp: 'after cluster-node-timeout (15 s by default)',
    recoveryGuide: REDIS_GUIDES.cluster,
    replacementGuide: REDIS_GUIDES.cluster,
    withoutQuorum: 'Redis Cluster answers CLUSTERDOWN to every query.',
    rejectedLogin: ACCEPT_NEW_PASSWORD,
    acceptWorkAgain: ACCEPT_WRITES_AGAIN,
  },
  status: { protocol: 'redis-cluster', port: 'client' },
  ready:
    'the node is connected in both directions to a majority of the masters, and its client port is open',
  rolloutCheckedAgainst: '7.0, with and without persistence',
  checkedAgainst:
    "real servers, Debian's 7.0, three masters, and with replicas; Valkey 9.1.0 from conda-forge, three masters",
};

export const REDIS_CLUSTER_SIDECAR: System['sidecar'] = {
  profile: redisCluster,
  listening: [['client', 'bus']],
  defaultUser: 'default',
  outageRemedies: REDIS_OUTAGE_REMEDIES,
  exportedStatusQueries: [],
};
