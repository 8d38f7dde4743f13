export type SystemName =
  | 'zookeeper'
  | 'kafka-kraft'
  | 'clickhouse-keeper'
  | 'etcd'
  | 'redis-cluster'
  | 'cassandra'
  | 'nifi';

/** How one clustered system behaves. The values come from the system, not from its profile. */
export interface System {
  readonly name: SystemName;
  readonly image: string;
  /**
   * - `leader`: a quorum of voters elects a leader and commits with it.
   * - `shards`: a majority of the masters must work, and each shard needs a copy.
   * - `everyone`: there is no majority rule, so only one member may be out at a time.
   */
  readonly agreement: 'leader' | 'shards' | 'everyone';
  /** Which members open lasting connections to the peer port. */
  readonly dials: 'followers' | 'leader' | 'everyone' | 'nobody';
  readonly connectionsPerDial: number;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly electionPort: number | null;
  /** The port that answers status requests, or null if the system has no such request. */
  readonly statusPort: 'client' | 'peer' | number | null;
}

const COMMON = { connectionsPerDial: 1, electionPort: null, statusPort: 'client' } as const;

export const SYSTEMS: Readonly<Record<SystemName, System>> = {
  zookeeper: {
    ...COMMON,
    name: 'zookeeper',
    image: 'zookeeper:3.9',
    agreement: 'leader',
    dials: 'followers',
    clientPort: 2181,
    peerPort: 2888,
    electionPort: 3888,
  },
  'kafka-kraft': {
    ...COMMON,
    name: 'kafka-kraft',
    image: 'apache/kafka:4.1.0',
    agreement: 'leader',
    dials: 'followers',
    clientPort: 9092,
    peerPort: 9093,
    statusPort: 'peer',
  },
  'clickhouse-keeper': {
    ...COMMON,
    name: 'clickhouse-keeper',
    image: 'clickhouse/clickhouse-keeper:25.8',
    agreement: 'leader',
    dials: 'leader',
    clientPort: 9181,
    peerPort: 9234,
  },
  etcd: {
    ...COMMON,
    name: 'etcd',
    image: 'registry.k8s.io/etcd:3.6.4',
    agreement: 'leader',
    dials: 'everyone',
    connectionsPerDial: 2,
    clientPort: 2379,
    peerPort: 2380,
  },
  'redis-cluster': {
    ...COMMON,
    name: 'redis-cluster',
    image: 'bitnami/redis-cluster:8.2',
    agreement: 'shards',
    dials: 'everyone',
    clientPort: 6379,
    peerPort: 16_379,
  },
  cassandra: {
    ...COMMON,
    name: 'cassandra',
    image: 'cassandra:4.0',
    agreement: 'everyone',
    dials: 'everyone',
    connectionsPerDial: 2,
    clientPort: 9042,
    peerPort: 7000,
    statusPort: null,
  },
  nifi: {
    ...COMMON,
    name: 'nifi',
    image: 'apache/nifi:2.6.0',
    agreement: 'everyone',
    dials: 'nobody',
    clientPort: 8443,
    peerPort: 11_443,
    statusPort: 52_020,
  },
};

/** Cassandra 4.1 has added the table with which a node shows the state of its peers. */
export const CASSANDRA_WITH_GOSSIP_TABLE: System = {
  ...SYSTEMS.cassandra,
  image: 'cassandra:5',
  statusPort: 'client',
};
