import { NEEDS } from '../../harness/requirements.ts';
import { fetchCassandra } from '../../systems/cassandra/cassandra.ts';
import { fetchElasticsearch } from '../../systems/elasticsearch/elasticsearch.ts';
import type { AccuracySystem } from '../types.ts';
import { ETCD_STATES } from './etcd.ts';
import { FETCHED_STATES } from './fetched.ts';
import { NOTIFICATION_SCENARIOS } from './notifications.ts';
import { REDIS_STATES } from './redis.ts';
import { REDIS_ROLE_STATES } from './redis-roles.ts';
import { ZOOKEEPER_STATES } from './zookeeper.ts';
import { ZOOKEEPER_MEMBERSHIP_STATES } from './zookeeper-membership.ts';

export const STATE_SCENARIOS = {
  ...REDIS_STATES,
  ...REDIS_ROLE_STATES,
  ...ETCD_STATES,
  ...ZOOKEEPER_STATES,
  ...ZOOKEEPER_MEMBERSHIP_STATES,
};

export const OUTAGES: AccuracySystem = {
  name: 'outages',
  requirements: [...new Set([...NEEDS.ensemble, ...NEEDS.etcd, ...NEEDS.sentinel])],
  scenarios: { ...STATE_SCENARIOS, ...NOTIFICATION_SCENARIOS },
};

export const FETCHED_OUTAGES: AccuracySystem = {
  name: 'fetched-outages',
  requirements: NEEDS.elasticsearch,
  async download(scenarios) {
    if (scenarios.includes('elasticsearch')) await fetchElasticsearch();
    if (scenarios.some((name) => name.startsWith('cassandra'))) await fetchCassandra();
  },
  scenarios: FETCHED_STATES,
};
