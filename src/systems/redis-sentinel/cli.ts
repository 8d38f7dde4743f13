import { REDIS_ACCESS_RULES, REDIS_LOGIN, REDIS_SERVER_CONTAINERS } from '../shared/redis/cli.ts';
import type { System } from '../shared/system.ts';
import { MIN_DOWN_AFTER_MS } from './failover/timeouts.ts';
import { REDIS_SENTINEL_NOTES } from './notes.ts';

export const REDIS_SENTINEL_CLI: System['cli'] = {
  detection: {
    containers: [
      { image: /^(?:redis|valkey)-sentinel$/ },
      { text: /\b(?:redis|valkey)-sentinel\b|(?:^|\s)--sentinel\b|\bsentinel\.conf\b/m },
      { image: /^(?:redis|valkey)$/, text: /^(?:SERVER|SETUP)_MODE=sentinel$/m },
      { ports: [26379] },
    ],
    failoverTimeout: {
      name: 'down-after-milliseconds',
      text: /down[-_]after[-_]milliseconds(?:=|\s+\S+\s+)["']?(\d+)/i,
      minMs: MIN_DOWN_AFTER_MS,
    },
    ports: {
      sentinel: { name: /sentinel/, key: /sentinel\.port(?:\.number)?$/ },
      redis: { name: /^(?:redis|valkey)$/, neighbor: REDIS_SERVER_CONTAINERS },
    },
  },
  logDetection: {
    pattern:
      /\b\d{1,7}:X \d\d [A-Z][a-z]{2} |Sentinel ID is|[+-][so]down (?:master|slave|sentinel) /,
    supersedes: ['redis-cluster'],
    levelSetting: 'loglevel notice',
  },
  liveness: {
    checks: [
      { title: 'SENTINEL CKQUORUM', request: /\bckquorum\b/i },
      { title: 'the link to the master', request: /\bmaster_link_status\b/ },
    ],
    // The Sentinel and the data server have different ports, and neither may depend on the other.
    alternatives: [{ kind: 'tcpSocket', port: "the container's own port" }],
  },
  login: REDIS_LOGIN,
  access: REDIS_ACCESS_RULES,
  membersShareLogin: true,
  operators: [],
  unsupportedKinds: ['RedisSentinel', 'RedisFailover', 'RedisReplication'],
  notes: REDIS_SENTINEL_NOTES,
};
