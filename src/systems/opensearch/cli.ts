import { BITNAMI_SEARCH_RULES, ELASTICSEARCH_CLI, USES_PEM } from '../elasticsearch/cli.ts';
import { OFF, ON, PASSWORD } from '../shared/logins.ts';
import type { System } from '../shared/system.ts';
import { OPENSEARCH_NOTES } from './notes.ts';

const OPENSEARCH_IMAGE = /(?:^|\/)opensearchproject\/opensearch(?:[:@]|$)/;
const OPENSEARCH_SECURITY_OFF = {
  key: /^(?:disable\.security\.plugin|plugins\.security\.disabled)$/,
  value: ON,
};
const OPENSEARCH_HTTPS = /^plugins\.security\.ssl\.http\.enabled$/;
const OPENSEARCH_DEMO_OFF = { key: /^disable\.install\.demo\.config$/, value: ON };

export const OPENSEARCH_CLI: System['cli'] = {
  detection: {
    ...ELASTICSEARCH_CLI.detection,
    ownerKind: /^OpenSearchCluster$/,
    containers: [{ image: /^opensearch$/ }],
  },
  logDetection: {
    pattern:
      /\[o\.o\.[a-z]\.|org\.opensearch\.(?!client)|\bopensearch\[|OpenSearch (?:did not exit|Security)|cluster-manager not discovered/,
    supersedes: ['elasticsearch'],
    levelSetting: 'logger.level: INFO',
  },
  liveness: ELASTICSEARCH_CLI.liveness,
  login: {
    passwords: [/^opensearch\.(?:initial\.admin\.)?password(?:\.file)?$/],
    ca: /^plugins\.security\.ssl\.http\.pemtrustedcas\.filepath$/,
    certificate: /^plugins\.security\.ssl\.http\.pemcert\.filepath$/,
    privateKey: /\.pemkey\.filepath$/,
    configFolder: '/usr/share/opensearch/config',
    pemFolders: [{ path: '/opt/bitnami/opensearch/config/certs', evidence: USES_PEM }],
    clientAuth: { key: /^plugins\.security\.ssl\.http\.clientauth\.mode$/, isDefault: false },
  },
  access: [
    ...BITNAMI_SEARCH_RULES,
    // The image's entrypoint installs a demo configuration with HTTPS and a login.
    {
      needs: 'TLS settings',
      image: OPENSEARCH_IMAGE,
      unless: [OPENSEARCH_SECURITY_OFF, OPENSEARCH_DEMO_OFF, { key: OPENSEARCH_HTTPS, value: OFF }],
    },
    { needs: 'credentials', image: OPENSEARCH_IMAGE, unless: OPENSEARCH_SECURITY_OFF },
    { needs: 'TLS settings', key: OPENSEARCH_HTTPS, value: ON, unless: OPENSEARCH_SECURITY_OFF },
    {
      needs: 'credentials',
      key: /^opensearch\.initial\.admin\.password$/,
      value: PASSWORD,
      unless: OPENSEARCH_SECURITY_OFF,
    },
  ],
  membersShareLogin: false,
  operators: [],
  unsupportedKinds: ['OpenSearchCluster'],
  notes: OPENSEARCH_NOTES,
};
