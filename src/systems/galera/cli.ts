import { HOST_PATTERN } from '../shared/detection.ts';
import type { System } from '../shared/system.ts';
import { GALERA_NOTES } from './notes.ts';

export const GALERA_CLI: System['cli'] = {
  detection: {
    servesWithoutMajority: {
      reason:
        "Galera's last node keeps accepting writes after the others have shut down gracefully",
    },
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
  },
  logDetection: {
    pattern: /\bWSREP(?:_SST)?: |\[(?:Galera|WSREP)\]/,
    levelSetting: 'log_error_verbosity=3 in MySQL, or log_warnings=2 in MariaDB',
  },
  liveness: {
    checks: [
      {
        title: "the node's wsrep state",
        request: /\bwsrep_(?:ready|cluster_status|cluster_size|local_state)/i,
        test: /Primary|Synced|\bON\b|\bgrep\s|\[\s/,
      },
      { title: 'clustercheck', request: /\bclustercheck\b/ },
    ],
    // A node that starts without a primary component does not open its client port.
    alternatives: [{ kind: 'tcpSocket', port: 'the group port' }],
  },
  login: null,
  access: [],
  membersShareLogin: false,
  operators: [],
  unsupportedKinds: ['MariaDB', 'PerconaXtraDBCluster'],
  notes: GALERA_NOTES,
};
