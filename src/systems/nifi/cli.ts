import { TCP_CHECK } from '../shared/liveness.ts';
import type { System } from '../shared/system.ts';
import { NIFI_NOTES } from './notes.ts';

export const NIFI_CLI: System['cli'] = {
  detection: {
    containers: [
      { image: /^(?:apache-)?nifi$/ },
      // Custom builds often keep `nifi` in the image's name, but so do NiFi Registry, the toolkit and
      // exporters. Only a node has cluster settings.
      { image: /nifi/, text: /^nifi[._]cluster[._](?:is[._]node|node[._]protocol[._]port)=/im },
      { text: /\bnifi\.sh\b/ },
    ],
    ports: {
      client: { name: /^https?$|^web/, key: /nifi\.web\.https?\.port$/ },
      cluster: { name: /cluster|protocol/, key: /cluster\.node\.protocol\.port$/ },
      'load-balance': { name: /load-?bal/, key: /load\.balance\.port$/ },
    },
    noQuorum: {
      setting: /^nifi\.cluster\.is\.node\.false$/i,
      // Any other mention may be a variable or a script that turns clustering on at startup.
      unless: /cluster[._]is[._]node(?!\W+false\b)/i,
      reason:
        'NiFi is not a cluster node (nifi.cluster.is.node is false), so the sidecar never reports it as ready',
      gateRemedy: 'set nifi.cluster.is.node to true, or omit --gate',
    },
  },
  logDetection: {
    pattern: /\b(?:org\.apache|o\.a|o\.apache)\.nifi\.|\bo\.a\.n\.[a-z]/,
    supersedes: ['zookeeper'],
    levelSetting: 'the level INFO for org.apache.nifi in logback.xml',
  },
  liveness: {
    checks: [{ title: "the node's cluster state", request: /\/nifi-api\/controller\/cluster\b/ }],
    alternatives: [TCP_CHECK],
  },
  login: null,
  access: [],
  membersShareLogin: false,
  operators: [],
  unsupportedKinds: ['NifiCluster'],
  notes: NIFI_NOTES,
};
