/**
 * The log rules of the built-in profiles. The sidecar reads no log, so it loads this file only for a
 * request to `/runbook`.
 */

import type { Profile } from '../common/model/profile.ts';
import { CASSANDRA_LOG_RULES } from './cassandra/logs.ts';
import { CLICKHOUSE_KEEPER_LOG_RULES } from './clickhouse-keeper/logs.ts';
import { ELASTICSEARCH_LOG_RULES } from './elasticsearch/logs.ts';
import { ETCD_LOG_RULES } from './etcd/logs.ts';
import { PROFILES, type SystemName } from './index.ts';
import { KAFKA_LOG_RULES } from './kafka-kraft/logs.ts';
import { NIFI_LOG_RULES } from './nifi/logs.ts';
import { OPENSEARCH_LOG_RULES } from './opensearch/logs.ts';
import { RABBITMQ_LOG_RULES } from './rabbitmq/logs.ts';
import { REDIS_CLUSTER_LOG_RULES } from './redis-cluster/logs.ts';
import { REDIS_SENTINEL_LOG_RULES } from './redis-sentinel/logs.ts';
import type { System } from './shared/system.ts';
import { ZOOKEEPER_LOG_RULES } from './zookeeper/logs.ts';

const LOG_RULES: ReadonlyMap<string, System['logs']> = new Map(
  Object.entries({
    zookeeper: ZOOKEEPER_LOG_RULES,
    cassandra: CASSANDRA_LOG_RULES,
    'clickhouse-keeper': CLICKHOUSE_KEEPER_LOG_RULES,
    consul: null,
    elasticsearch: ELASTICSEARCH_LOG_RULES,
    etcd: ETCD_LOG_RULES,
    galera: null,
    hazelcast: null,
    'kafka-kraft': KAFKA_LOG_RULES,
    nats: null,
    nifi: NIFI_LOG_RULES,
    opensearch: OPENSEARCH_LOG_RULES,
    rabbitmq: RABBITMQ_LOG_RULES,
    'redis-cluster': REDIS_CLUSTER_LOG_RULES,
    'redis-sentinel': REDIS_SENTINEL_LOG_RULES,
    vault: null,
  } satisfies Record<SystemName, System['logs']>),
);

/** The built-in profiles by name, including their `logs`. */
export const PROFILES_WITH_LOGS: ReadonlyMap<string, Profile> = new Map(
  [...PROFILES].map(([name, profile]) => {
    const logs = LOG_RULES.get(name);
    return [name, logs ? { ...profile, logs } : profile];
  }),
);

/** Adds the `logs` to an entry of `PROFILES`. Any other profile is returned unchanged. */
export function addBuiltInLogRules(profile: Profile): Profile {
  const isBuiltIn = PROFILES.get(profile.name) === profile;
  return (isBuiltIn ? PROFILES_WITH_LOGS.get(profile.name) : undefined) ?? profile;
}
