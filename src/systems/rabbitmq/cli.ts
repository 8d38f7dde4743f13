import { HOST_PATTERN } from '../shared/detection.ts';
import type { System } from '../shared/system.ts';
import { RABBITMQ_NOTES } from './notes.ts';
import { RABBITMQ_OPERATORS } from './operators.ts';

export const RABBITMQ_CLI: System['cli'] = {
  detection: {
    containers: [
      { image: /^rabbitmq$/ },
      { text: /\brabbitmq-server\b/ },
      { ports: [4369, 25672] },
    ],
    ports: {
      client: {
        name: /amqp/,
        key: /^listeners\.(?:tcp|ssl)\.\w+$|^rabbitmq\.node\.port(?:\.number)?$/,
      },
      distribution: {
        name: /^dist|cluster|inter-?node/,
        key: /^rabbitmq\.dist\.port$/,
        offset: [/^rabbitmq\.node\.port$/, 20_000],
      },
      epmd: { name: /epmd|discovery/, key: /^erl\.epmd\.port$/ },
    },
    voters: { key: /classic\.config\.nodes\.\d+$/, entry: `@${HOST_PATTERN}` },
    count: /target\.cluster\.size\.hint$/,
  },
  logDetection: {
    pattern:
      /\[[a-z]{4,9}\] <\d{1,5}\.\d{1,9}\.\d{1,5}>|\bBOOT FAILED|Starting RabbitMQ|\brabbit_[a-z]{2,30}[:,]/,
    levelSetting: 'log.console.level = info',
  },
  liveness: {
    checks: [
      {
        title: 'a check of the other nodes',
        request:
          /\bawait_online_(?:nodes|quorum_plus_one)|is[-_]quorum[-_]critical|without[-_]elected[-_]leader/,
      },
      {
        title: 'a check that uses queues',
        request: /\bnode_health_check\b|\/api\/aliveness-test\//,
      },
    ],
    // A node closes its client port while it is paused in a minority.
    alternatives: [{ kind: 'tcpSocket', port: 'the distribution port' }],
  },
  login: null,
  access: [],
  membersShareLogin: false,
  operators: RABBITMQ_OPERATORS,
  unsupportedKinds: [],
  notes: RABBITMQ_NOTES,
};
