import { HOST_PATTERN } from '../shared/detection.ts';
import { matchPath, TCP_CHECK } from '../shared/liveness.ts';
import { PORT } from '../shared/logins.ts';
import type { System } from '../shared/system.ts';
import { NATS_NOTES } from './notes.ts';

export const NATS_CLI: System['cli'] = {
  detection: {
    containers: [{ image: /^nats(?:-server)?$/ }, { ports: [4222, 6222] }],
    ports: {
      client: { name: /^(?:nats|client)$/, key: /^(?:port|p|listen)$/ },
      route: { name: /cluster|route/, key: /^cluster(?:\.(?:port|listen))?$/ },
    },
    seeds: { key: /^(?:cluster\.)?routes$/, entry: `//(?:[^@/]*@)?${HOST_PATTERN}` },
    noVote: [{ key: /^leaf(?:node)?s?\.remotes/, value: /^/, unless: /^cluster(?:\.|$)/ }],
  },
  logDetection: {
    pattern:
      /\[\d{1,7}\] (?:[\d/]{10} [\d:.]{8,15} )?\[(?:INF|WRN|ERR|FTL|DBG)\]|Starting nats-server/,
  },
  liveness: {
    checks: [
      {
        title: "/healthz, which needs JetStream's meta leader",
        request: matchPath('/healthz'),
        // NATS 2.10 checks the leader before it honors js-server-only (server/monitor.go).
        unless: /js-enabled(?:-only)?=(?:true|1)/,
      },
    ],
    alternatives: [TCP_CHECK],
  },
  login: null,
  access: [{ needs: 'TLS settings', key: /^https\.port$/, value: PORT }],
  membersShareLogin: false,
  operators: [],
  unsupportedKinds: ['NatsCluster'],
  notes: NATS_NOTES,
};
