import { TCP_CHECK } from '../shared/liveness.ts';
import { REDIS_ACCESS_RULES, REDIS_LOGIN, REDIS_SERVER_CONTAINERS } from '../shared/redis/cli.ts';
import type { System } from '../shared/system.ts';
import { REDIS_CLUSTER_NOTES } from './notes.ts';

export const REDIS_CLUSTER_CLI: System['cli'] = {
  detection: {
    containers: [
      { image: /^(?:redis|valkey)-cluster$/ },
      { image: /^(?:redis|valkey)$/, text: /cluster-enabled[\s=]+["']?yes/m },
      {
        text: /cluster-enabled[\s=]+["']?yes|^(?:REDIS|VALKEY)_CLUSTER_(?:CREATOR|REPLICAS|ANNOUNCE_HOSTNAME)=/m,
      },
      { image: /^(?:redis|valkey)$/, text: /^(?:SERVER|SETUP)_MODE=cluster$/m },
      { image: /^(?:redis|valkey)$/, ports: [6379, 16379] },
      { ports: [6379, 16379] },
    ],
    ownerKind: /^(?:Redis|Valkey)Cluster$/,
    program: REDIS_SERVER_CONTAINERS,
    ports: {
      client: {
        name: /^(?:redis|valkey|client)$/,
        key: /^(?:(?:redis|valkey)\.)?(?:tls\.)?port(?:\.number)?$/,
      },
      bus: { name: /bus|gossip|cluster/, key: /^cluster\.port$/, offset: ['client', 10_000] },
    },
    noVote: [
      { key: /^(?:redis|valkey)\.replication\.mode$/, value: /^(?:slave|replica)$/ },
      { key: /^(?:replicaof|slaveof)$/, value: /./ },
    ],
  },
  logDetection: {
    pattern:
      /\b\d{1,7}:[CMS] \d\d [A-Z][a-z]{2} |(?:Redis|Valkey) is starting|FATAL CONFIG FILE ERROR/,
    mode: {
      pattern:
        /Running mode=cluster|Cluster (?:state changed|is currently down)|[Cc]luster config|Node configuration loaded|FAIL (?:message|state)|Marking node |Failover (?:auth|election)|configEpoch/,
      product: 'Redis or Valkey',
    },
    levelSetting: 'loglevel notice',
  },
  liveness: {
    checks: [
      {
        title: "the cluster's state",
        request: /\bcluster["']?\s+["']?info\b/i,
        test: /cluster_state|:ok\b/,
      },
      { title: 'redis-cli --cluster check', request: /--cluster\s+check\b/ },
    ],
    alternatives: [TCP_CHECK],
  },
  login: REDIS_LOGIN,
  access: REDIS_ACCESS_RULES,
  membersShareLogin: true,
  operators: [],
  unsupportedKinds: ['RedisCluster', 'Valkey', 'ValkeyCluster'],
  notes: REDIS_CLUSTER_NOTES,
};
