/** Lists the built-in systems. `logs.ts` and `cli.ts` list the parts that the sidecar does not load. */

import type { Profile } from '../common/model/profile.ts';
import { CASSANDRA_SIDECAR } from './cassandra/profile.ts';
import { CLICKHOUSE_KEEPER_SIDECAR } from './clickhouse-keeper/profile.ts';
import { CONSUL_SIDECAR } from './consul/profile.ts';
import { ELASTICSEARCH_SIDECAR } from './elasticsearch/profile.ts';
import { ETCD_SIDECAR } from './etcd/profile.ts';
import { GALERA_SIDECAR } from './galera/profile.ts';
import { HAZELCAST_SIDECAR } from './hazelcast/profile.ts';
import { KAFKA_KRAFT_SIDECAR } from './kafka-kraft/profile.ts';
import { NATS_SIDECAR } from './nats/profile.ts';
import { NIFI_SIDECAR } from './nifi/profile.ts';
import { OPENSEARCH_SIDECAR } from './opensearch/profile.ts';
import { RABBITMQ_SIDECAR } from './rabbitmq/profile.ts';
import { REDIS_CLUSTER_SIDECAR } from './redis-cluster/profile.ts';
import { REDIS_SENTINEL_SIDECAR } from './redis-sentinel/profile.ts';
import type { System } from './shared/system.ts';
import { VAULT_SIDECAR } from './vault/profile.ts';
import { ZOOKEEPER_SIDECAR } from './zookeeper/profile.ts';

const SIDECAR_PARTS = {
  zookeeper: ZOOKEEPER_SIDECAR,
  cassandra: CASSANDRA_SIDECAR,
  'clickhouse-keeper': CLICKHOUSE_KEEPER_SIDECAR,
  consul: CONSUL_SIDECAR,
  elasticsearch: ELASTICSEARCH_SIDECAR,
  etcd: ETCD_SIDECAR,
  galera: GALERA_SIDECAR,
  hazelcast: HAZELCAST_SIDECAR,
  'kafka-kraft': KAFKA_KRAFT_SIDECAR,
  nats: NATS_SIDECAR,
  nifi: NIFI_SIDECAR,
  opensearch: OPENSEARCH_SIDECAR,
  rabbitmq: RABBITMQ_SIDECAR,
  'redis-cluster': REDIS_CLUSTER_SIDECAR,
  'redis-sentinel': REDIS_SENTINEL_SIDECAR,
  vault: VAULT_SIDECAR,
};

/** The name of a built-in system, of its profile and of its folder. */
export type SystemName = keyof typeof SIDECAR_PARTS;

export const SYSTEMS: ReadonlyMap<string, System['sidecar']> = new Map(
  Object.entries(SIDECAR_PARTS),
);

/** The built-in profiles by name. They lack their `logs`, which `logs.ts` adds. */
export const PROFILES: ReadonlyMap<string, Profile> = new Map(
  [...SYSTEMS].map(([name, { profile }]) => [name, profile]),
);

export const DEFAULT_PROFILE = ZOOKEEPER_SIDECAR.profile.name;

/** The remedies for the outage reasons that belong to one system. */
export const SYSTEM_OUTAGE_REMEDIES: Readonly<Record<string, string>> = Object.fromEntries(
  [...SYSTEMS.values()].flatMap(({ outageRemedies }) => Object.entries(outageRemedies)),
);
