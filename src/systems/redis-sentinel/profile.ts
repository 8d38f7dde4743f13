import type { Profile } from '../../common/model/profile.ts';
import { DEFAULT_TROUBLESHOOTING_HINTS, definePort } from '../shared/profile.ts';
import {
  ACCEPT_NEW_PASSWORD,
  ACCEPT_WRITES_AGAIN,
  REDIS_OUTAGE_REMEDIES,
} from '../shared/redis/advice.ts';
import { REDIS_GUIDES } from '../shared/redis/guides.ts';
import type { System } from '../shared/system.ts';

/**
 * A sentinel keeps one command connection to every other sentinel and pings it each second
 * (`sentinelReconnectInstance`, `SENTINEL_PING_PERIOD`). It marks a peer as down after
 * `down-after-milliseconds`, which defaults to 30 s. A failover needs the votes of a majority of
 * all sentinels. The shipped sentinel.conf listens on all addresses.
 */
export const redisSentinel: Profile = {
  name: 'redis-sentinel',
  title: 'Redis Sentinel',
  ports: [
    definePort('sentinel', [26379], 'sentinel port', 'wildcard', {
      links: { kind: 'pairwise', bothWays: true, perPair: { least: 1, usual: 1 } },
      heartbeat: { from: 'every-peer', everyMs: 1_000, timeoutMs: 30_000 },
      alsoUsedBy: 'clients',
    }),
    definePort('redis', [6379], 'Redis port', 'loopback', { listens: 'optional' }),
  ],
  quorum: { kind: 'pairwise', port: 'sentinel', voters: 'fixed' },
  dataCheck: 'status',
  advice: {
    listenEverywhere: 'bind * -::* in sentinel.conf, with a password or protected-mode no',
    memberList:
      'sentinel monitor in sentinel.conf; sentinels learn of each other through the master',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    staleAddress:
      "To remove a sentinel's old address, run SENTINEL RESET MASTER-NAME on one sentinel at a time, 30 s apart, and only while the sentinels can reach the master. To use DNS names instead of addresses, set resolve-hostnames and announce-hostnames to yes.",
    stalePrimary:
      "Check that the current master has your data, because the replica will copy it. Then run REPLICAOF ADDRESS PORT on this pod's Redis server, with the master's new address and port.",
    recoveryGuide: REDIS_GUIDES.sentinel,
    replacementGuide: REDIS_GUIDES.sentinel,
    withoutQuorum: 'No sentinel can start a failover; the Redis servers keep running.',
    rejectedLogin: `${ACCEPT_NEW_PASSWORD} Each sentinel also needs \`SENTINEL SET MASTER-NAME auth-pass NEW\` and, if the sentinels have that password too, \`SENTINEL CONFIG SET sentinel-pass NEW\`. If Sentinel and Redis have different passwords, create one ACL user on both, and use that login.`,
    rejoinPrimary:
      'SENTINEL GET-MASTER-ADDR-BY-NAME MASTER-NAME prints it. On a sentinel that names the wrong one, run SENTINEL REMOVE and then SENTINEL MONITOR with the right address and the former settings. If its Redis server has taken writes as a master, back it up first.',
    joinCluster:
      'Run SENTINEL GET-MASTER-ADDR-BY-NAME MASTER-NAME on every sentinel, because sentinels find each other only through a common master. If this one names the same master, check its auth-pass and its connection to that master.',
    excludeReplica:
      'Run CONFIG SET replica-priority 0 on that replica, and restore the value when INFO replication shows master_link_status:up.',
    announceReplica:
      "The sentinels learn that address from the master. Behind a mesh proxy or NAT, set replica-announce-ip on each Redis server to its pod's own address or name.",
    acceptWorkAgain: ACCEPT_WRITES_AGAIN,
  },
  status: { protocol: 'redis-sentinel', port: 'sentinel' },
  ready: 'the sentinel is connected in both directions to a majority of all sentinels',
  rolloutCheckedAgainst: '7.0',
  checkedAgainst: "real servers, Debian's 7.0; Valkey 9.1.0 from conda-forge",
};

export const REDIS_SENTINEL_SIDECAR: System['sidecar'] = {
  profile: redisSentinel,
  listening: [['sentinel']],
  defaultUser: 'default',
  outageRemedies: REDIS_OUTAGE_REMEDIES,
  exportedStatusQueries: [],
};
