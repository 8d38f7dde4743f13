import { ALERTS } from './alerts/scenarios.ts';
import { CAUSES } from './causes/scenarios.ts';
import { CASSANDRA } from './others/cassandra.ts';
import { CONSUL } from './others/consul.ts';
import { ELASTICSEARCH } from './others/elasticsearch.ts';
import { ETCD } from './others/etcd.ts';
import { RABBITMQ } from './others/rabbitmq.ts';
import { REDIS_CLUSTER } from './others/redis-cluster.ts';
import { REDIS_SENTINEL } from './others/redis-sentinel.ts';
import { VAULT } from './others/vault.ts';
import { FETCHED_OUTAGES, OUTAGES } from './outages/systems.ts';
import type { AccuracySystem } from './types.ts';
import { ZOOKEEPER } from './zookeeper/scenarios.ts';

/** Every system that the accuracy benchmark measures. */
export const SYSTEMS: readonly AccuracySystem[] = [
  ZOOKEEPER,
  ETCD,
  REDIS_CLUSTER,
  REDIS_SENTINEL,
  VAULT,
  CONSUL,
  ELASTICSEARCH,
  RABBITMQ,
  CASSANDRA,
  CAUSES,
  ALERTS,
  OUTAGES,
  FETCHED_OUTAGES,
];
