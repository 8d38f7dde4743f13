import type { System } from '../shared/system.ts';
import { HAZELCAST_NOTES } from './notes.ts';

export const HAZELCAST_CLI: System['cli'] = {
  detection: {
    containers: [
      { image: /^hazelcast(?:-enterprise)?$/ },
      { text: /\bHazelcastMemberStarter\b|^HZ_CLUSTERNAME=|\bhz start\b/m },
    ],
    ports: { member: { name: /hazelcast/, key: /network\.port(?:\.port)?$/ } },
  },
  logDetection: {
    pattern:
      /\bcom\.hazelcast\.(?!client)|\bc\.h\.(?:i|internal|instance|system)\b|Hazelcast Platform \d/,
    levelSetting: 'LOGGING_LEVEL=INFO',
  },
  liveness: {
    checks: [{ title: 'cluster-safe', request: /\/hazelcast\/health\/cluster-safe/ }],
    alternatives: [{ kind: 'tcpSocket', port: 'the member port' }],
  },
  login: null,
  access: [],
  membersShareLogin: false,
  operators: [],
  unsupportedKinds: ['Hazelcast'],
  notes: HAZELCAST_NOTES,
};
