import type { Profile } from '../model/profile.ts';
import { type DetectionRules, definePort, HOST_PATTERN, NO_ADVICE } from './system.ts';

/**
 * Galera Cluster for MariaDB and MySQL: every two nodes share one connection of the group port
 * (`gcomm/src/gmcast.cpp`), on which each sends at least once a second (`evs.keepalive_period`). State
 * transfers use ports of their own, for as long as they run. A node that is not heard for
 * `evs.suspect_timeout` is put out of the group, and those who are fewer than half of the last primary
 * component by weight (`pc.weight`) become non-primary. A node that leaves in order is no longer counted.
 */
export const galera: Profile = {
  name: 'galera',
  title: 'Galera Cluster',
  ports: [
    definePort('client', [3306], 'SQL port', 'wildcard'),
    definePort('group', [4567], 'group communication port', 'wildcard', {
      links: { kind: 'pairwise', bothWays: false, perPair: { least: 1, usual: 1 } },
      heartbeat: { from: 'every-peer', everyMs: 1_000, bearsMs: 5_000 },
    }),
    definePort('state-transfer', [4444, 4568], 'state transfer port', 'wildcard', {
      listens: 'optional',
      links: { kind: 'short-lived' },
    }),
  ],
  quorum: { kind: 'pairwise', port: 'group', voters: 'fixed' },
  advice: {
    listenEverywhere: 'gmcast.listen_addr=tcp://0.0.0.0:4567 in wsrep_provider_options',
    memberList: 'wsrep_cluster_address',
    ...NO_ADVICE,
    givesUp: 'after evs.suspect_timeout (5 s unless set)',
    withoutQuorum:
      'Every Galera node becomes non-primary and refuses queries with "WSREP has not yet prepared node for application use".',
  },
  ownWord: null,
  ready:
    'the node is linked with a majority of the nodes over the group communication port, and its SQL port is open',
  checkedAgainst: "real servers, Debian's 26.4 with MariaDB 10.11",
};

export const galeraDetectionRules: DetectionRules = {
  listening: [['client', 'group']],
  containers: [
    { image: /^(?:mariadb-galera|percona-xtradb-cluster)$/ },
    { image: /mariadb|mysql|percona/, text: /\bwsrep[_-]cluster[_-]address\b/m },
    { text: /\bwsrep[_-]cluster[_-]address\b|^MARIADB_GALERA_/m },
    { ports: [3306, 4567] },
  ],
  ports: {
    client: {
      name: /mysql|mariadb|^(?:client|db|sql)$/,
      key: /^(?:mariadb|mysql|mysqld|server)\.port(?:\.number)?$/,
    },
    group: {
      name: /^(?!.*(?:[is]st$|state|incremental)).*(?:galera|wsrep|group|cluster|replication)/,
      key: /gmcast\.listen\.addr$/,
    },
    'state-transfer': { name: /(?:^|-)[is]st$|state|incremental/, key: /ist\.recv\.addr$/ },
  },
  seeds: {
    key: /wsrep\.cluster\.address$|^(?:\w+\.)*cluster\.address$/,
    entry: `(?<=[/,])${HOST_PATTERN}`,
  },
};
