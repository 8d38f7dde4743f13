/** Lists what only the CLI knows about each system. The sidecar never loads this file. */

import { CASSANDRA_CLI } from './cassandra/cli.ts';
import { CLICKHOUSE_KEEPER_CLI } from './clickhouse-keeper/cli.ts';
import { CONSUL_CLI } from './consul/cli.ts';
import { ELASTICSEARCH_CLI } from './elasticsearch/cli.ts';
import { ETCD_CLI } from './etcd/cli.ts';
import { GALERA_CLI } from './galera/cli.ts';
import { HAZELCAST_CLI } from './hazelcast/cli.ts';
import type { SystemName } from './index.ts';
import { KAFKA_KRAFT_CLI } from './kafka-kraft/cli.ts';
import { NATS_CLI } from './nats/cli.ts';
import { NIFI_CLI } from './nifi/cli.ts';
import { OPENSEARCH_CLI } from './opensearch/cli.ts';
import { RABBITMQ_CLI } from './rabbitmq/cli.ts';
import { REDIS_CLUSTER_CLI } from './redis-cluster/cli.ts';
import { REDIS_SENTINEL_CLI } from './redis-sentinel/cli.ts';
import type { Operator } from './shared/operators.ts';
import type { System } from './shared/system.ts';
import { VAULT_CLI } from './vault/cli.ts';
import { ZOOKEEPER_CLI } from './zookeeper/cli.ts';

export const CLI_RULES: ReadonlyMap<string, System['cli']> = new Map(
  Object.entries({
    zookeeper: ZOOKEEPER_CLI,
    cassandra: CASSANDRA_CLI,
    'clickhouse-keeper': CLICKHOUSE_KEEPER_CLI,
    consul: CONSUL_CLI,
    elasticsearch: ELASTICSEARCH_CLI,
    etcd: ETCD_CLI,
    galera: GALERA_CLI,
    hazelcast: HAZELCAST_CLI,
    'kafka-kraft': KAFKA_KRAFT_CLI,
    nats: NATS_CLI,
    nifi: NIFI_CLI,
    opensearch: OPENSEARCH_CLI,
    rabbitmq: RABBITMQ_CLI,
    'redis-cluster': REDIS_CLUSTER_CLI,
    'redis-sentinel': REDIS_SENTINEL_CLI,
    vault: VAULT_CLI,
  } satisfies Record<SystemName, System['cli']>),
);

export interface OperatorKind extends Operator {
  readonly profile: string;
}

export const OPERATORS: readonly OperatorKind[] = [...CLI_RULES].flatMap(
  ([profile, { operators }]) => operators.map((operator) => ({ ...operator, profile })),
);
