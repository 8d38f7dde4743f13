import { HOST_PATTERN } from '../shared/detection.ts';
import { TCP_CHECK } from '../shared/liveness.ts';
import { ON, SET } from '../shared/logins.ts';
import type { System } from '../shared/system.ts';
import { VAULT_NOTES } from './notes.ts';

export const VAULT_CLI: System['cli'] = {
  detection: {
    containers: [
      { image: /^(?:vault(?:-enterprise)?|openbao)$/, text: /\bserver\b(?![\s\S]*\s-dev\b)/ },
    ],
    ports: {
      client: { name: /^(?:https?|vault|api)$/, key: /^listener\.(?:tcp\.)?address$/ },
      cluster: { name: /internal|cluster/, key: /^listener\.(?:tcp\.)?cluster\.address$/ },
    },
    seeds: { key: /retry\.join\.leader\.api\.addr$/, entry: `//${HOST_PATTERN}` },
    noQuorum: {
      setting:
        /^(?:ha\.)?storage\.(?:azure|cassandra|cockroachdb|consul|dynamodb|etcd|file|gcs|inmem|mysql|postgresql|s3|spanner|zookeeper)\b/,
      unless: /^(?:ha\.)?storage\.raft\b/,
      reason: 'the servers do not use integrated (Raft) storage',
      gateRemedy:
        'replace --gate with --ask=server to monitor the servers, and gate their storage instead',
    },
  },
  logDetection: {
    pattern:
      /\] {1,2}(?:core(?:\.[\w.-]{1,40})?|storage\.raft): |(?:Vault|OpenBao) server (?:configuration|started)/,
    levelSetting: 'log_level = "info"',
  },
  liveness: {
    checks: [
      {
        title: '/v1/sys/health without standbyok, which passes only on the active server',
        request: /\/v1\/sys\/health/,
        unless: /[?&]standbyok(?!=false)|standbycode=[23]/,
      },
      // From Vault 1.19, http/sys_health.go checks a standby's heartbeat before it honors standbyok.
      {
        title:
          '/v1/sys/health without haunhealthycode, which fails on a standby without an active server',
        request: /\/v1\/sys\/health/,
        unless: /[?&]haunhealthycode=[23]/,
      },
      { title: 'vault operator raft', request: /\bvault\s+operator\s+raft\s/ },
    ],
    alternatives: [TCP_CHECK],
  },
  login: {
    ca: /^vault\.cacert$/,
    certificate: /(?:^|\.)tls\.cert\.file$/,
    privateKey: /(?:^|\.)tls\.key\.file$/,
    clientAuth: { key: /(?:^|\.)tls\.require\.and\.verify\.client\.cert$/, isDefault: false },
  },
  access: [
    {
      needs: 'TLS settings',
      key: /(?:^|\.)tls\.cert\.file$/,
      value: SET,
      unless: { key: /(?:^|\.)tls\.disable$/, value: ON },
    },
  ],
  membersShareLogin: false,
  operators: [],
  unsupportedKinds: ['Vault'],
  notes: VAULT_NOTES,
};
