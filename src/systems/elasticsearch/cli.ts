import { HOST_PATTERN } from '../shared/detection.ts';
import { TCP_CHECK } from '../shared/liveness.ts';
import { type AccessRule, OFF, ON, PASSWORD, SET } from '../shared/logins.ts';
import type { System } from '../shared/system.ts';
import { ELASTICSEARCH_NOTES } from './notes.ts';
import { ELASTICSEARCH_OPERATORS } from './operators.ts';

export const USES_PEM = /_TLS_USE_PEM=(?:true|yes)$/m;

export const BITNAMI_SEARCH_RULES: readonly AccessRule[] = [
  { needs: 'TLS settings', key: /^(?:elastic|open)search\.enable\.rest\.tls$/, value: ON },
  { needs: 'credentials', key: /^(?:elastic|open)search\.enable\.security$/, value: ON },
];

export const ELASTICSEARCH_CLI: System['cli'] = {
  detection: {
    containers: [{ image: /^elasticsearch(?:-oss)?$/ }, { ports: [9200, 9300] }],
    ports: {
      http: {
        name: /^(?:https?|es-http|rest(?:-api)?|api|client|db)$/,
        key: /(?:^|\.)http\.port(?:\.number)?$/,
      },
      transport: {
        name: /transport|inter-?node|^(?:tcp|cluster|discovery|node)$/,
        key: /(?:^|\.)transport\.(?:tcp\.)?port(?:\.number)?$/,
      },
    },
    ownerKind: /^Elasticsearch$/,
    seeds: {
      key: /cluster\.initial\.(?:master|cluster\.manager)\.nodes$|cluster\.master\.hosts$|discovery\.seed\.hosts$|unicast\.hosts$/,
      entry: HOST_PATTERN,
    },
    noVote: [
      {
        key: /(?:^|\.)node\.roles$|search\.node\.type$/,
        value: /^(?!.*(?:master|cluster_manager|voting_only))/s,
      },
      { key: /(?:^|[./])node\.master$/, value: /^false$/i },
    ],
  },
  logDetection: {
    pattern:
      /\[o\.e\.[a-z]\.|org\.elasticsearch\.(?!client)|\belasticsearch(?:\[|\.server)|starting Elasticsearch|Elasticsearch (?:did not exit|died|exited)|master not discovered|loaded module \[/,
    levelSetting: 'logger.level: INFO',
  },
  liveness: {
    checks: [
      {
        title: "the cluster's health or state",
        request: /\/_cluster\/(?:health|state)|\/_cat\/(?:health|master|cluster_manager|nodes)\b/,
        unless: /^(?!.*wait_for_).*[?&]local(?!=false)/,
      },
    ],
    alternatives: [TCP_CHECK],
  },
  login: {
    // Elastic's operator provides a user with only the monitor privilege for its readiness probe.
    passwords: [/^probe\.password\.path$/, /^elastic(?:search)?\.password(?:\.file)?$/],
    username: /^probe\.username$/,
    ca: /^xpack\.security\.http\.ssl\.certificate\.authorities$/,
    certificate: /^xpack\.security\.http\.ssl\.certificate$/,
    privateKey: /\.ssl\.key$/,
    configFolder: '/usr/share/elasticsearch/config',
    pemFolders: [
      { path: '/usr/share/elasticsearch/config/http-certs' },
      { path: '/opt/bitnami/elasticsearch/config/certs', evidence: USES_PEM },
    ],
    securesItself: {
      image: /(?:^|(?:elasticsearch|library)\/)elasticsearch(?!:[5-7]\.)(?:[:@]|$)/,
      key: /^xpack\.security\.enabled$/,
    },
    rotatingChart: { label: 'elasticsearch', value: 'secret.password' },
    clientAuth: { key: /^xpack\.security\.http\.ssl\.client\.authentication$/, isDefault: false },
  },
  access: [
    ...BITNAMI_SEARCH_RULES,
    // Elastic's operator keeps the configuration in a Secret, and always enables security.
    {
      needs: 'TLS settings',
      key: /^readiness\.probe\.protocol$|\.elastic\.co\/http\.scheme$/,
      value: /^https$/,
    },
    {
      needs: 'credentials',
      key: /^probe\.password\.path$|\.elastic\.co\/cluster\.name$/,
      value: SET,
    },
    { needs: 'TLS settings', key: /^xpack\.security\.http\.ssl\.enabled$/, value: ON },
    { needs: 'credentials', key: /^xpack\.security\.enabled$/, value: ON },
    {
      needs: 'credentials',
      key: /^elastic\.password(?:\.file)?$/,
      value: PASSWORD,
      unless: { key: /^xpack\.security\.enabled$/, value: OFF },
    },
  ],
  membersShareLogin: false,
  operators: ELASTICSEARCH_OPERATORS,
  unsupportedKinds: [],
  notes: ELASTICSEARCH_NOTES,
};
