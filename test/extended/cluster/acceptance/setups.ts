import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSchema, listCassandraLanes } from './clients/cassandra.ts';
import { assertGreen, createIndex, listElasticsearchLanes } from './clients/elasticsearch.ts';
import { enableAuthentication, listEtcdLanes } from './clients/etcd.ts';
import {
  assertReplicasSynced,
  createCluster,
  listClusterLanes,
  listSentinelLanes,
} from './clients/redis.ts';
import { listZooKeeperLanes } from './clients/zookeeper.ts';
import type { Servers } from './servers.ts';
import type { Lane } from './writer.ts';

/** A system as its popular chart deploys it, and what the scenario expects of it. */
export interface Setup {
  readonly name: string;
  readonly manifest: string;
  readonly replicas: number;
  readonly usesTls?: true;
  /** Whether `rollout` must evict a pod with the role `leader` last. */
  readonly hasLeader?: true;
  /** Whether `rollout` must refuse to start without a login. It must finish otherwise. */
  readonly needsLogin?: true;
  /** Whether `rollout` must print a command and wait if it runs without `--failover`. */
  readonly printsFailover?: true;
  /** The limit for the longest write gap with `--failover`. */
  readonly maxGapMs?: number;
  /** Joins servers that are not ready until then. This step and the next two are repeated until they succeed. */
  readonly form?: (servers: Servers) => Promise<void>;
  /** Creates the login or the schema once all pods are ready. */
  readonly initialize?: (servers: Servers) => Promise<void>;
  /** Throws while the servers are still copying data, which their readiness probes do not show. */
  readonly assertSynced?: (servers: Servers) => Promise<void>;
  readonly listLanes: (servers: Servers) => readonly Lane[];
}

function readManifest(system: string): string {
  return readFileSync(join(import.meta.dirname, 'manifests', `${system}.yaml`), 'utf8');
}

const REDIS = {
  needsLogin: true,
  assertSynced: assertReplicasSynced,
} as const;
const REDIS_CLUSTER = {
  ...REDIS,
  replicas: 6,
  maxGapMs: 1_000,
  form: createCluster,
  listLanes: listClusterLanes,
};

export const SETUPS: readonly Setup[] = [
  {
    ...REDIS_CLUSTER,
    name: 'redis-cluster-in-memory',
    manifest: readManifest('redis-cluster').replace('--appendonly yes', '--appendonly no'),
    printsFailover: true,
  },
  { ...REDIS_CLUSTER, name: 'redis-cluster', manifest: readManifest('redis-cluster') },
  {
    ...REDIS,
    name: 'redis-sentinel',
    manifest: readManifest('redis-sentinel'),
    replicas: 3,
    printsFailover: true,
    listLanes: listSentinelLanes,
  },
  {
    name: 'zookeeper',
    manifest: readManifest('zookeeper'),
    replicas: 3,
    hasLeader: true,
    listLanes: listZooKeeperLanes,
  },
  {
    name: 'etcd',
    manifest: readManifest('etcd'),
    replicas: 3,
    hasLeader: true,
    initialize: enableAuthentication,
    listLanes: listEtcdLanes,
  },
  {
    name: 'elasticsearch',
    manifest: readManifest('elasticsearch'),
    replicas: 3,
    usesTls: true,
    needsLogin: true,
    initialize: createIndex,
    assertSynced: assertGreen,
    listLanes: listElasticsearchLanes,
  },
  {
    name: 'cassandra',
    manifest: readManifest('cassandra'),
    replicas: 3,
    needsLogin: true,
    initialize: createSchema,
    listLanes: listCassandraLanes,
  },
];
