import type { Profile } from '../model/profile.ts';
import { type DetectionRules, definePort, HOST_PATTERN, NO_ADVICE } from './system.ts';

/**
 * ClickHouse Keeper: NuRaft over the raft port (`raft_configuration` in `programs/keeper/keeper_config.xml` of
 * ClickHouse). The leader sends each follower a heartbeat every 500 ms over a connection that it opened itself and
 * keeps, and a candidate dials all to ask for votes (`src/asio_service.cxx`, `src/handle_vote.cxx` in eBay/NuRaft);
 * a name is resolved at each new connection. An election begins after 1 to 2 s without a heartbeat
 * (`election_timeout_lower_bound_ms` and `_upper_bound_ms` in `src/Coordination/CoordinationSettings`).
 */
export const clickhouseKeeper: Profile = {
  name: 'clickhouse-keeper',
  title: 'ClickHouse Keeper',
  ports: [
    definePort('client', [9181], 'client port', 'loopback'),
    definePort('raft', [9234], 'raft port', 'wildcard', {
      listens: 'voters',
      links: { kind: 'hub', perPair: { least: 1, usual: 1 } },
    }),
  ],
  quorum: { kind: 'star', port: 'raft', dials: 'leader' },
  advice: {
    listenEverywhere: '<listen_host>0.0.0.0</listen_host> in keeper_config.xml',
    memberList: 'raft_configuration in keeper_config.xml',
    ...NO_ADVICE,
    resolvesNames: 'at each new connection',
    staleAddress:
      'With pod names instead of addresses as hostname in raft_configuration, each connection resolves them again.',
    givesUp: 'after an election timeout without a heartbeat (1 to 2 s)',
    withoutQuorum:
      'Keeper has no leader: it serves no client, and replicated tables of ClickHouse turn read-only.',
  },
  ownWord: null,
  status: { protocol: 'clickhouse-keeper', port: 'client' },
  ready:
    'the server leads with a majority of the servers linked, or holds a working link with the leader over the raft port',
  checkedAgainst: null,
};

export const clickhouseKeeperDetectionRules: DetectionRules = {
  listening: [['client', 'raft']],
  containers: [
    { image: /^clickhouse-keeper$/ },
    { text: /\bclickhouse-keeper\b/ },
    { image: /^clickhouse/, text: /^keeper$/m },
    { ports: [9181, 9234] },
  ],
  distributions: [
    {
      name: "Altinity's operator",
      ports: { client: [2181], raft: [9444] },
      detectedBy: [[2181, 9444]],
    },
  ],
  ports: {
    client: {
      name: /^(?:client|keeper|zk|zookeeper|tcp)/,
      key: /keeper\.server\.tcp\.port(?:\.secure)?$/,
    },
    raft: { name: /raft|quorum/, key: /raft\.configuration\.server\.port$/ },
  },
  voters: { key: /raft\.configuration\.server\.hostname$/, entry: HOST_PATTERN },
};
