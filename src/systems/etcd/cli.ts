import { HOST_PATTERN } from '../shared/detection.ts';
import { matchPath } from '../shared/liveness.ts';
import { PASSWORD } from '../shared/logins.ts';
import type { System } from '../shared/system.ts';
import { ETCD_NOTES } from './notes.ts';
import { listUnstartedVoterSteps } from './voters.ts';

const ETCD_CA = /^(?:etcd\.|client\.transport\.security\.)?trusted\.ca\.file$/;

export const ETCD_CLI: System['cli'] = {
  detection: {
    containers: [
      { image: /^etcd$/ },
      { text: /^(?:exec )?(?:\S*\/)?etcd$|\bexec (?:\S*\/)?etcd\b/m },
      { ports: [2379, 2380] },
    ],
    ports: {
      client: { name: /client/, key: /(?:^|\.)listen\.client\.urls$/ },
      peer: { name: /peer|^server/, key: /(?:^|\.)listen\.peer\.urls$/ },
    },
    voters: { key: /(?:^|\.)initial\.cluster$/, entry: `https?://${HOST_PATTERN}:(?<peer>\\d+)` },
  },
  logDetection: {
    pattern:
      /\b(?:etcdserver|etcdmain|rafthttp|embed|mvcc|v3rpc)(?:\/[\w/]{1,60}\.go:\d)|\| (?:etcdserver|etcdmain|rafthttp|embed|mvcc|raft)[:/]|go\.etcd\.io\/(?:etcd\/server|bbolt)|^etcd \d\d:\d\d|\betcd\[\d{1,7}\]: |\b(?:coreos|go\.etcd\.io)\/etcd\/(?!client)|\b(?:etcdserver|etcdmain|rafthttp): (?:publish|starting|etcd Version|health check)|\braft\d{4}\/\d\d\/\d\d |\braft\.node: [0-9a-f]|\b[0-9a-f]{12,16} (?:is starting a new election|became (?:pre-candidate|candidate|follower|leader)) at term|health check for peer [0-9a-f]|\blocal-member-id\b/,
    levelSetting: '--log-level=info',
  },
  liveness: {
    checks: [
      { title: '/health', request: matchPath('/health'), unless: /serializable=true/ },
      // etcdhttp/health.go checks the alarms first, and the alarm NOSPACE applies to all members.
      {
        title: '/health without exclude=NOSPACE',
        request: matchPath('/health'),
        unless: /exclude=NOSPACE/,
        flaw: 'fail while the database is full',
      },
      {
        title: '/readyz',
        request: matchPath('/readyz|/readyz/linearizable_read'),
        unless: /exclude=linearizable_read/,
      },
      { title: 'etcdctl endpoint health', request: /\bendpoint\s+health\b|\bcluster-health\b/ },
      {
        title: 'a linearizable request',
        request: /\betcdctl\s(?:[^|;&]*\s)?(?:get|put|member\s+list|alarm\s+list)\b/,
        unless: /--consistency[=\s]+["']?s/,
      },
      {
        title: "Bitnami's healthcheck.sh, which runs etcdctl endpoint health",
        request: /\/opt\/bitnami\/scripts\/etcd\/healthcheck\.sh/,
      },
    ],
    // Older releases have no health endpoint that passes without a quorum. A member that starts without a
    // quorum does not answer on its client port.
    alternatives: [
      { kind: 'tcpSocket', port: 'the peer port' },
      {
        kind: 'httpGet',
        path: '/livez',
        condition: 'on the port of --listen-metrics-urls, from etcd 3.5.11',
      },
    ],
  },
  login: {
    passwords: [/^etcd\.root\.password(?:\.file)?$/],
    ca: /^etcdctl\.cacert$/,
    certificate: /^(?:etcd\.|client\.transport\.security\.)?cert\.file$/,
    privateKey: /(?:^|\.)key\.file$/,
    // A trusted CA makes etcd require client certificates even without client-cert-auth (`TLSInfo.ServerConfig`).
    clientAuth: { key: ETCD_CA, isDefault: false },
  },
  access: [
    { needs: 'TLS settings', key: /(?:^|\.)listen\.client\.urls$/, value: /^(?!.*http:).*https:/ },
    { needs: 'credentials', key: /^etcd\.root\.password(?:\.file)?$/, value: PASSWORD },
  ],
  membersShareLogin: false,
  operators: [],
  unsupportedKinds: ['EtcdCluster', 'Milvus'],
  notes: ETCD_NOTES,
  listUnstartedVoterSteps,
};
