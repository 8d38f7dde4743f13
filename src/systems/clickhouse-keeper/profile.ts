import type { Profile } from '../../common/model/profile.ts';
import { DEFAULT_TROUBLESHOOTING_HINTS, definePort } from '../shared/profile.ts';
import type { System } from '../shared/system.ts';
import { CLICKHOUSE_KEEPER_GUIDES } from './guides.ts';

/**
 * ClickHouse Keeper uses NuRaft (`raft_configuration` in `programs/keeper/keeper_config.xml`). The
 * leader dials each follower and sends a heartbeat every 500 ms. A candidate dials all servers to
 * request votes, and every new connection resolves the name again (`asio_service.cxx` and
 * `handle_vote.cxx` in eBay/NuRaft). An election starts after 1 to 2 s without a heartbeat
 * (`CoordinationSettings`).
 */
export const clickhouseKeeper: Profile = {
  name: 'clickhouse-keeper',
  title: 'ClickHouse Keeper',
  ports: [
    definePort('client', [9181], 'client port', 'loopback', { tlsPorts: [2281] }),
    definePort('raft', [9234], 'raft port', 'wildcard', {
      listens: 'voters',
      links: { kind: 'hub', perPair: { least: 1, usual: 1 } },
    }),
  ],
  quorum: { kind: 'star', port: 'raft', dials: 'leader' },
  dataCheck: 'vote',
  advice: {
    listenEverywhere: '<listen_host>0.0.0.0</listen_host> in keeper_config.xml',
    memberList: 'raft_configuration in keeper_config.xml',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    resolvesNames: 'Keeper resolves names again for each new connection',
    staleAddress:
      'Use pod names instead of IP addresses as the hostname in raft_configuration, because Keeper resolves a name for each connection.',
    givesUp: 'after an election timeout without a heartbeat (1 to 2 s)',
    recoveryGuide: CLICKHOUSE_KEEPER_GUIDES.recovery,
    replacementGuide: CLICKHOUSE_KEEPER_GUIDES.reconfiguration,
    withoutQuorum:
      'Keeper has no leader: it serves no client, and replicated tables of ClickHouse turn read-only.',
  },
  status: { protocol: 'clickhouse-keeper', port: 'client' },
  ready:
    'the server is the leader and is connected to a majority, or has a working connection to the leader',
  checkedAgainst: null,
};

export const CLICKHOUSE_KEEPER_SIDECAR: System['sidecar'] = {
  profile: clickhouseKeeper,
  listening: [['client', 'raft']],
  // Altinity's operator puts the metrics on this port.
  extraPorts: [7000],
  distributions: [
    {
      name: "ClickHouse's operator",
      ports: { client: [2181, 2281], raft: [9234] },
      detectedBy: [
        [2181, 9234],
        [2281, 9234],
      ],
    },
    {
      name: "Altinity's operator",
      ports: { client: [2181, 2281, 9181], raft: [9444] },
      detectedBy: [
        [2181, 9444],
        [2281, 9444],
        [9181, 9444],
      ],
    },
  ],
  defaultUser: null,
  outageRemedies: {},
  exportedStatusQueries: [],
};
