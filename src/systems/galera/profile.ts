import type { Profile } from '../../common/model/profile.ts';
import { DEFAULT_TROUBLESHOOTING_HINTS, definePort } from '../shared/profile.ts';
import type { System } from '../shared/system.ts';
import { GALERA_GUIDES } from './guides.ts';

/**
 * Every two Galera nodes share one connection on the group port (`gcomm/src/gmcast.cpp`), on which
 * each sends at least once a second (`evs.keepalive_period`). State transfers temporarily use other
 * ports. The group evicts a node that is silent for `evs.suspect_timeout`. Nodes become non-primary
 * unless they hold a majority of the last primary component's weight (`pc.weight`). A node that
 * shuts down gracefully no longer counts.
 */
export const galera: Profile = {
  name: 'galera',
  title: 'Galera Cluster',
  ports: [
    definePort('client', [3306], 'SQL port', 'wildcard'),
    definePort('group', [4567], 'group communication port', 'wildcard', {
      links: { kind: 'pairwise', bothWays: false, perPair: { least: 1, usual: 1 } },
      heartbeat: { from: 'every-peer', everyMs: 1_000, timeoutMs: 5_000 },
    }),
    definePort('state-transfer', [4444, 4568], 'state transfer port', 'wildcard', {
      listens: 'optional',
      links: { kind: 'short-lived' },
    }),
  ],
  quorum: { kind: 'pairwise', port: 'group', voters: 'fixed' },
  dataCheck: 'vote',
  advice: {
    listenEverywhere: 'gmcast.listen_addr=tcp://0.0.0.0:4567 in wsrep_provider_options',
    memberList: 'wsrep_cluster_address',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    givesUp: 'after evs.suspect_timeout (5 s by default)',
    recoveryGuide: GALERA_GUIDES.bootstrap,
    replacementGuide: GALERA_GUIDES.stateTransfer,
    withoutQuorum:
      'Every Galera node becomes non-primary and refuses queries with "WSREP has not yet prepared node for application use".',
  },
  ready:
    'the node is connected to a majority of the nodes on the group communication port, and its SQL port is open',
  checkedAgainst: "real servers, Debian's 26.4 with MariaDB 10.11",
};

export const GALERA_SIDECAR: System['sidecar'] = {
  profile: galera,
  listening: [['client', 'group']],
  defaultUser: null,
  outageRemedies: {},
  exportedStatusQueries: [],
};
