/**
 * The log rules of the built-in profiles. The sidecar reads no log, so it loads this folder only for a
 * request to `/runbook`.
 */
import type { LogRules } from '../common/model/log-schema.ts';
import type { Profile } from '../common/model/profile.ts';
import { CASSANDRA_LOG_RULES } from './cassandra/logs.ts';
import { CLICKHOUSE_KEEPER_LOG_RULES } from './clickhouse-keeper/logs.ts';
import { createSearchLogRules } from './elasticsearch/logs.ts';
import { ETCD_LOG_RULES } from './etcd/logs.ts';
import { PROFILES } from './index.ts';
import { KAFKA_LOG_RULES } from './kafka-kraft/logs.ts';
import { NIFI_LOG_RULES } from './nifi/logs.ts';
import { RABBITMQ_LOG_RULES } from './rabbitmq/logs.ts';
import { REDIS_CLUSTER_LOG_RULES, REDIS_SENTINEL_LOG_RULES } from './shared/redis/logs.ts';
import { ZOOKEEPER_LOG_RULES } from './zookeeper/logs.ts';

const LOG_RULES: Readonly<Record<string, LogRules>> = {
  zookeeper: ZOOKEEPER_LOG_RULES,
  cassandra: CASSANDRA_LOG_RULES,
  'clickhouse-keeper': CLICKHOUSE_KEEPER_LOG_RULES,
  elasticsearch: createSearchLogRules('elasticsearch-node'),
  etcd: ETCD_LOG_RULES,
  'kafka-kraft': KAFKA_LOG_RULES,
  nifi: NIFI_LOG_RULES,
  opensearch: createSearchLogRules('opensearch-node'),
  rabbitmq: RABBITMQ_LOG_RULES,
  'redis-cluster': REDIS_CLUSTER_LOG_RULES,
  'redis-sentinel': REDIS_SENTINEL_LOG_RULES,
};

/** The built-in profiles by name, including their `logs`. */
export const PROFILES_WITH_LOGS: ReadonlyMap<string, Profile> = new Map(
  [...PROFILES].map(([name, profile]) => {
    const logs = LOG_RULES[name];
    return [name, logs === undefined ? profile : { ...profile, logs }];
  }),
);

/** Adds the `logs` to an entry of `PROFILES`. Any other profile is returned unchanged. */
export function addBuiltInLogRules(profile: Profile): Profile {
  const isBuiltIn = PROFILES.get(profile.name) === profile;
  return (isBuiltIn ? PROFILES_WITH_LOGS.get(profile.name) : undefined) ?? profile;
}
