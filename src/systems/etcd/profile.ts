import type { Profile } from '../../common/model/profile.ts';
import {
  DEFAULT_TROUBLESHOOTING_HINTS,
  definePort,
  joinRemedies,
  type OutageRemedies,
} from '../shared/profile.ts';
import type { System } from '../shared/system.ts';
import { ETCD_GUIDES } from './guides.ts';

export const ETCD_OUTAGE_REMEDIES = {
  'database-full': `Save a snapshot, because freeing space discards the history of the keys. Then follow etcd's procedure for the space quota (${ETCD_GUIDES.spaceQuota}). If the data still needs the space, raise \`--quota-backend-bytes\`.`,
} satisfies OutageRemedies;

const NOSPACE_WARNING =
  'the database has reached its quota (alarm NOSPACE), so the server rejects writes';

/**
 * An etcd member dials every other member for two streams, on which it receives messages
 * (`startPeer` and `streamReader` in `rafthttp`). A stream times out after 5 s (`ConnReadTimeout`),
 * and heartbeats arrive three times as often. Pipeline and probe connections are temporary. The
 * peer and client URLs default to localhost (`server/embed/config.go`).
 */
export const etcd: Profile = {
  name: 'etcd',
  title: 'etcd',
  ports: [
    definePort('client', [2379], 'client port', 'loopback'),
    definePort('peer', [2380], 'peer port', 'loopback', {
      links: { kind: 'pairwise', bothWays: true, perPair: { least: 1, usual: 2 } },
      usesHttp: true,
      heartbeat: { from: 'every-peer', everyMs: 1_667, timeoutMs: 5_000 },
    }),
  ],
  quorum: { kind: 'pairwise', port: 'peer', voters: 'fixed' },
  dataCheck: 'vote',
  advice: {
    listenEverywhere: '--listen-peer-urls=http://0.0.0.0:2380',
    memberList: '--initial-cluster, later etcdctl member list',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    staleAddress:
      'If a peer URL contains an IP address, replace it with a DNS name while the cluster has a quorum: etcdctl member update ID --peer-urls=https://NAME:2380.',
    staleAddressNeedsQuorum: true,
    givesUp: 'after its election timeout (--election-timeout, 1 s by default)',
    acceptWorkAgain: joinRemedies(ETCD_OUTAGE_REMEDIES),
    recoveryGuide: ETCD_GUIDES.recovery,
    replacementGuide: ETCD_GUIDES.replaceMember,
    withoutQuorum: 'etcd refuses writes and linearizable reads.',
  },
  status: {
    protocol: 'http',
    port: 'client',
    requests: [
      // The health request ignores the NOSPACE alarm. A member with a full database keeps its
      // quorum, and must stay ready so that an administrator can reach it to free space.
      { name: 'health', path: '/health?exclude=NOSPACE' },
      { name: 'status', path: '/v3/maintenance/status', body: '{}' },
      { name: 'members', path: '/v3/cluster/member/list', body: '{}', intervalMs: 5_000 },
      // If the status request is denied or disabled, the health endpoint still names the alarm without a login.
      {
        name: 'alarms',
        path: '/health?serializable=true',
        when: { 'status.code': '400|401|403|404' },
        intervalMs: 10_000,
      },
      // A member of another cluster keeps its connections open, and only the metrics show that they carry nothing.
      { name: 'metrics', path: '/metrics', intervalMs: 30_000 },
    ],
    // With authentication enabled, current releases require a token for the status and the member
    // list. They report several kinds of denial with HTTP status 400 (`rpctypes/error.go`).
    login: {
      path: '/v3/auth/authenticate',
      usernameKey: 'name',
      passwordKey: 'password',
      tokenKey: 'token',
      deniedText:
        '.*(user name is empty|revision of auth store is old|invalid auth token|permission denied|CommonName of client).*',
    },
    rules: [
      { when: { 'health.json.health': 'true' }, state: 'serving' },
      {
        when: { 'health.json.reason': 'ALARM CORRUPT' },
        state: 'not-serving',
        reason: 'the CORRUPT alarm is active',
      },
      {
        when: { 'health.json.reason': 'ALARM .+' },
        state: 'not-serving',
        reason: 'an alarm is active (etcdctl alarm list)',
      },
      {
        when: { 'health.json.health': 'false' },
        state: 'not-serving',
        reason: 'the member has no leader or cannot complete a quorum read',
      },
      {
        when: { 'status.json.errors': '.*NOSPACE.*' },
        warning: NOSPACE_WARNING,
        refusal: 'database-full',
      },
      {
        when: { 'alarms.json.reason': 'ALARM NOSPACE' },
        warning: NOSPACE_WARNING,
        refusal: 'database-full',
      },
      { when: { 'status.json.isLearner': 'true' }, role: 'observer' },
    ],
    testsNewConnections: true,
    clusterId: 'status.json.header.cluster_id',
    selfId: 'status.json.header.member_id',
    leaderId: 'status.json.leader',
    members: {
      list: 'members.json.members',
      address: 'peerURLs',
      id: 'ID',
      nonVoterWhen: { isLearner: 'true' },
      activePeersMetric: {
        request: 'metrics',
        name: 'etcd_network_active_peers',
        idLabel: 'Remote',
      },
    },
  },
  ready:
    'the member is connected in both directions to a majority of the voters, and its client port is open',
  rolloutCheckedAgainst: '3.4',
  checkedAgainst: "real servers, Debian's 3.4 and 3.7.3 from its Go module",
};

export const ETCD_SIDECAR: System['sidecar'] = {
  profile: etcd,
  listening: [['client', 'peer']],
  defaultUser: 'root',
  outageRemedies: ETCD_OUTAGE_REMEDIES,
  exportedStatusQueries: [0x4b07977e, 0x285cd737, 0x855613b1, 0x84ee3665, 0xb618c507],
};
