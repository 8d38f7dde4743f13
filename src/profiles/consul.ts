import type { Profile } from '../model/profile.ts';
import { type DetectionRules, definePort, HOST_PATTERN, NO_ADVICE } from './system.ts';

/**
 * Consul's servers: hashicorp/raft over the server port. The leader dials each follower, for heartbeats and
 * for a pipeline of entries, and a candidate dials all to ask for votes (`replication.go`, `raft.go`);
 * followers forward clients' requests to the leader over the same port (`agent/consul/rpc.go`), and clients'
 * agents dial it too. A leader that reaches no majority for `LeaderLeaseTimeout` steps down.
 */
export const consul: Profile = {
  name: 'consul',
  title: 'Consul servers',
  ports: [
    definePort('client', [8500, 8501], 'HTTP port', 'loopback', { listens: 'optional' }),
    definePort('server', [8300], 'server port', 'wildcard', {
      listens: 'voters',
      links: { kind: 'hub', perPair: { least: 1, usual: 3 } },
      alsoUsedBy: 'client agents',
    }),
  ],
  quorum: { kind: 'star', port: 'server', dials: 'leader' },
  advice: {
    listenEverywhere: 'bind_addr = "0.0.0.0" in the configuration',
    memberList: 'retry_join, later consul operator raft list-peers',
    ...NO_ADVICE,
    staleAddress:
      'consul operator raft list-peers shows the addresses that raft has; a server that joins again under its node id is entered with the new one.',
    givesUp: 'after an election timeout without a heartbeat (1 to 2 s, times raft_multiplier)',
    withoutQuorum:
      'Consul has no leader: it refuses writes and consistent reads; stale reads and DNS keep working.',
  },
  ownWord: null,
  status: {
    protocol: 'http',
    port: 'client',
    requests: [
      { name: 'leader', path: '/v1/status/leader' },
      // A returning server has a leader before autopilot gives it a vote. With ACLs, this needs operator:read.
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
    members: { list: 'raft.json.Servers', address: 'Address', nonVoterWhen: { Voter: 'false' } },
  },
  ready:
    'the server leads with a majority of the servers linked, or holds a working link with the leader over the server port',
  checkedAgainst: null,
};

export const consulDetectionRules: DetectionRules = {
  listening: [['server']],
  containers: [
    {
      image: /^consul(?:-enterprise)?$/,
      text: /^-?-server(?:=true)?$|\bconsul agent\b[\s\S]*\s-server\b|^server=true$|^CONSUL_AGENT_MODE=server$|^CONSUL_BOOTSTRAP_EXPECT=|\bbootstrap_expect\b/m,
    },
    // Agents without a vote do not open it.
    { image: /^consul(?:-enterprise)?$/, ports: [8300] },
  ],
  ports: {
    client: { name: /^https?$/, key: /^(?:ports\.https?|(?:consul\.)?https?\.port(?:\.number)?)$/ },
    // Bitnami's image calls it RPC, which is another port elsewhere.
    server: {
      name: /^server(?:-rpc)?$/,
      key: /^(?:ports\.server|server\.port|consul\.rpc\.port\.number)$/,
    },
  },
  seeds: { key: /(?:^|\.)(?:retry\.join|start\.join)$/, entry: HOST_PATTERN },
  count: /^(?:consul\.)?bootstrap\.expect$/,
};
