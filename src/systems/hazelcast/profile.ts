import type { Profile } from '../../common/model/profile.ts';
import { DEFAULT_TROUBLESHOOTING_HINTS, definePort } from '../shared/profile.ts';
import type { System } from '../shared/system.ts';

/**
 * Hazelcast members send each other a heartbeat every 5 s and remove a member after 60 s of silence
 * (`ClusterHeartbeatManager`). A joining member dials the others, and each connection carries both
 * directions. Members that start simultaneously dial each other. Clients use the same port. Both
 * sides of a network partition keep serving and merge later, unless a data structure has
 * split-brain protection.
 */
export const hazelcast: Profile = {
  name: 'hazelcast',
  title: 'Hazelcast',
  ports: [
    definePort('member', [5701], 'member port', 'wildcard', {
      links: { kind: 'pairwise', bothWays: false, perPair: { least: 1, usual: 1 } },
      heartbeat: { from: 'every-peer', everyMs: 5_000, timeoutMs: 60_000 },
      alsoUsedBy: 'clients',
    }),
  ],
  quorum: { kind: 'gossip', port: 'member' },
  dataCheck: 'none',
  advice: {
    listenEverywhere: 'hazelcast.socket.bind.any=true',
    memberList: 'network.join in hazelcast.yaml',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    givesUp: 'after 60 s without a heartbeat (hazelcast.max.no.heartbeat.seconds)',
    withoutQuorum:
      'The Hazelcast members cannot reach one another, so each serves only its local data, and the data may diverge.',
    rolloutWithClientData:
      'The rollout does not wait for the backups of partitions, so the next eviction can lose entries. Replace one pod at a time with --only POD, and continue only if /hazelcast/health/cluster-safe returns 200.',
  },
  ready: 'the member port is open, and at least one peer responds if the member has any',
  checkedAgainst: 'real servers, 5.7.0 from Maven Central',
};

export const HAZELCAST_SIDECAR: System['sidecar'] = {
  profile: hazelcast,
  listening: [['member']],
  defaultUser: null,
  outageRemedies: {},
  exportedStatusQueries: [],
};
