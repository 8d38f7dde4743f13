import { HOST_PATTERN } from '../shared/detection.ts';
import { ON, PASSWORD } from '../shared/logins.ts';
import type { System } from '../shared/system.ts';
import { CASSANDRA_NOTES } from './notes.ts';

export const CASSANDRA_CLI: System['cli'] = {
  detection: {
    containers: [
      { image: /^cassandra$|^cass-management-api$/ },
      { text: /^(?:\S*\/)?cassandra$/m },
      { ports: [7000, 9042] },
      { ports: [7001, 9042] },
    ],
    ports: {
      client: {
        name: /cql|native/,
        key: /(?:native\.transport\.port(?:\.ssl)?|cql\.port\.number)$/,
      },
      storage: {
        name: /intra|storage|gossip|^(?:tls|inter-node)$/,
        key: /(?:^|\.)(?:ssl\.)?storage\.port$|^cassandra\.transport\.port\.number$/,
      },
    },
    seeds: { key: /(?:^|\.)seeds$/, entry: HOST_PATTERN },
  },
  logDetection: {
    pattern:
      /org\.apache\.cassandra\.|\b(?:CassandraDaemon|StorageService|Gossiper|ColumnFamilyStore|OutboundConnection\w{0,12})\.java:|\bcassandra\.yaml|Writing Memtable-|Initializing system\.|listening for CQL clients|^cassandra \d\d:\d\d/,
    levelSetting: 'the root level INFO in logback.xml',
  },
  liveness: {
    checks: [{ title: 'a query at QUORUM', request: /\bconsistency\s+(?:\w+_)?(?:quorum|all)\b/i }],
    // A node opens its client port only after it has joined the ring.
    alternatives: [{ kind: 'tcpSocket', port: 'the storage port' }],
  },
  login: {
    passwords: [/^cassandra\.password(?:\.file)?$/],
    username: /^cassandra\.user(?:name)?(?:\.file)?$/,
    // An init container of Bitnami's chart converts these files to a keystore.
    pemFolders: [{ path: '/certs', evidence: /\/certs\/ca\.crt/ }],
    clientAuth: { key: /client\.encryption\.options\.require\.client\.auth$/, isDefault: false },
  },
  access: [
    { needs: 'credentials', key: /(?:^|\.)authenticator$/, value: /PasswordAuthenticator/ },
    {
      needs: 'credentials',
      key: /^cassandra\.password(?:\.file)?$/,
      value: PASSWORD,
      unless: { key: /(?:^|\.)authenticator$/, value: /AllowAll/ },
    },
    { needs: 'TLS settings', key: /(?:^|\.)client\.encryption(?:\.options\.enabled)?$/, value: ON },
  ],
  membersShareLogin: false,
  operators: [],
  unsupportedKinds: ['CassandraDatacenter', 'K8ssandraCluster'],
  notes: CASSANDRA_NOTES,
};
