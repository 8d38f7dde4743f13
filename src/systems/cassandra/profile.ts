import type { Profile } from '../../common/model/profile.ts';
import { DEFAULT_TROUBLESHOOTING_HINTS, definePort } from '../shared/profile.ts';
import type { System } from '../shared/system.ts';
import { CASSANDRA_GUIDES } from './guides.ts';

/**
 * A Cassandra node opens three one-way connections to each peer at start-up, for urgent, small and
 * large messages (`StartupClusterConnectivityChecker`). An hourly monitor closes unused ones,
 * usually the one for large messages (`OutboundConnections`). The native transport starts after the
 * node has joined. Each second, a node gossips with a random peer (`Gossiper`), and the failure
 * detector marks a peer as down after about 18 s of silence (`phi_convict_threshold` 8). The
 * shipped cassandra.yaml binds localhost. The nodes have no cluster-wide quorum, because consistency is
 * per replica set.
 */
export const cassandra: Profile = {
  name: 'cassandra',
  title: 'Apache Cassandra',
  ports: [
    definePort('client', [9042, 9142], 'native transport port', 'loopback', { tlsPorts: [9142] }),
    definePort('storage', [7000, 7001], 'storage port', 'loopback', {
      links: { kind: 'pairwise', bothWays: true, perPair: { least: 1, usual: 2 } },
      heartbeat: { from: 'some-peer', everyMs: 1_000, timeoutMs: 18_000 },
    }),
  ],
  quorum: { kind: 'gossip', port: 'storage' },
  dataCheck: 'status',
  advice: {
    listenEverywhere:
      "listen_address set to the pod's address in cassandra.yaml (0.0.0.0 is refused)",
    memberList: 'the seeds in cassandra.yaml',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    givesUp: 'when its failure detector marks the others as down (phi_convict_threshold)',
    recoveryGuide: CASSANDRA_GUIDES.replaceNode,
    replacementGuide: CASSANDRA_GUIDES.replaceNode,
    withoutQuorum:
      'The Cassandra nodes do not reach one another: queries that need more than one replica fail.',
    rolloutWithClientData:
      'The rollout waits until every other node is up, but it does not check replication factors, hints or repairs. Each node must keep its volume. Nodes in other StatefulSets are checked only if the status can be read.',
  },
  status: { protocol: 'cassandra', port: 'client' },
  ready:
    'the storage and native transport ports are open, and at least one peer responds if the node has any',
  rolloutCheckedAgainst: '5.0',
  checkedAgainst: 'real servers, 5.0.6 from Maven Central',
};

export const CASSANDRA_SIDECAR: System['sidecar'] = {
  profile: cassandra,
  listening: [['client', 'storage']],
  defaultUser: 'cassandra',
  outageRemedies: {},
  exportedStatusQueries: [],
};
