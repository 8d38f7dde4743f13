import type { Profile } from '../../common/model/profile.ts';
import { DEFAULT_TROUBLESHOOTING_HINTS, definePort } from '../shared/profile.ts';
import type { System } from '../shared/system.ts';
import { CONSUL_GUIDES } from './guides.ts';

/**
 * Consul servers run hashicorp/raft on the server port. The leader dials each follower for
 * heartbeats and replication, and a candidate dials all servers to request votes (`replication.go`,
 * `raft.go`). Followers and client agents send RPCs to the same port (`agent/consul/rpc.go`). A
 * leader steps down if it cannot reach a majority for `LeaderLeaseTimeout`.
 */
export const consul: Profile = {
  name: 'consul',
  title: 'Consul servers',
  ports: [
    definePort('client', [8500, 8501], 'HTTP port', 'loopback', {
      listens: 'optional',
      tlsPorts: [8501],
    }),
    definePort('server', [8300], 'server port', 'wildcard', {
      listens: 'voters',
      links: { kind: 'hub', perPair: { least: 1, usual: 3 } },
      alsoUsedBy: 'client agents',
    }),
  ],
  quorum: { kind: 'star', port: 'server', dials: 'leader' },
  dataCheck: 'vote',
  advice: {
    listenEverywhere: 'bind_addr = "0.0.0.0" in the configuration',
    memberList: 'retry_join or, in a running cluster, consul operator raft list-peers',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    staleAddress:
      'Run consul operator raft list-peers -stale to see the stored addresses. Consul updates an address when the server rejoins with the same node ID.',
    givesUp: 'after an election timeout without a heartbeat (1 to 2 s, times raft_multiplier)',
    recoveryGuide: CONSUL_GUIDES.recovery,
    replacementGuide: CONSUL_GUIDES.replaceServer,
    withoutQuorum:
      'Consul has no leader: it refuses writes and consistent reads; stale reads and DNS keep working.',
    rolloutWithoutStatus:
      'The rollout cannot see when a replaced server votes again either, which takes longer than server_stabilization_time (10 s by default). With ACLs, it needs a token with operator:read.',
  },
  status: {
    protocol: 'http',
    port: 'client',
    requests: [
      { name: 'leader', path: '/v1/status/leader' },
      // The Raft configuration shows which servers vote. It is needed because a server that rejoins
      // knows the leader before Consul's autopilot promotes it to a voter. If ACLs are enabled,
      // this request requires the operator:read permission.
      { name: 'raft', path: '/v1/operator/raft/configuration?stale' },
    ],
    rules: [
      {
        when: { 'leader.code': '200', 'leader.text': '""' },
        state: 'not-serving',
        reason: 'the server has no leader',
      },
      { when: { 'leader.code': '200', 'leader.json': '.+' }, state: 'serving' },
    ],
    leader: 'leader.json',
    members: {
      list: 'raft.json.Servers',
      address: 'Address',
      nonVoterWhen: { Voter: 'false' },
      // With `leave_on_terminate`, which the Helm chart sets, a stopped server leaves the voters.
      rejoinsWithoutVote: true,
    },
  },
  ready:
    'the server is the leader and is connected to a majority, or has a working connection to the leader',
  checkedAgainst: 'real servers, 1.7.3 from conda-forge',
};

export const CONSUL_SIDECAR: System['sidecar'] = {
  profile: consul,
  listening: [['server']],
  defaultUser: null,
  outageRemedies: {},
  exportedStatusQueries: [0x8ab79aad, 0x754009bd],
};
