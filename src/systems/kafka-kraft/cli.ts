import { HOST_PATTERN } from '../shared/detection.ts';
import type { System } from '../shared/system.ts';
import { KAFKA_KRAFT_NOTES } from './notes.ts';
import { KAFKA_KRAFT_OPERATORS } from './operators.ts';

export const KAFKA_KRAFT_CLI: System['cli'] = {
  detection: {
    containers: [
      {
        image: /kafka/,
        text: /^KAFKA_(?:CFG_)?PROCESS_ROLES=.*controller|^KAFKA_(?:KRAFT_)?CONTROLLER_|process\.roles=\S*controller|\bkafka_run\.sh\b/m,
      },
      { text: /^KAFKA_(?:CFG_)?PROCESS_ROLES=.*controller/m },
      {
        image: /^(?:cp-)?kafka$/,
        ports: [9093],
        text: /^KAFKA_KRAFT_|^CLUSTER_ID=|controller\.quorum\./m,
      },
    ],
    ports: {
      client: { name: /^(?:client|kafka|broker|plain(?:text)?|tls|external)/ },
      controller: { name: /controller|ctrlplane/ },
    },
    listeners: {
      key: /^(?:kafka\.)?(?:cfg\.)?listeners$/,
      named: { role: 'controller', key: /controller\.listener\.names$/, defaultName: 'CONTROLLER' },
      defaultRole: 'client',
      internalKey: /inter\.broker\.listener\.name$/,
    },
    voters: {
      key: /controller\.quorum\.voters$/,
      entry: `\\d+@${HOST_PATTERN}:(?<controller>\\d+)`,
    },
    seeds: {
      key: /controller\.quorum\.bootstrap\.servers$/,
      entry: String.raw`(?<=^|[\s,])${HOST_PATTERN}:(?<controller>\d+)`,
    },
    noVote: [{ key: /process\.roles$/, value: /^(?!.*controller).*broker/s }],
  },
  logDetection: {
    pattern:
      /[( ]kafka\.(?:Kafka|server\.|log\.|raft\.|network\.|controller\.|zookeeper\.|utils\.)|org\.apache\.kafka\.(?:raft|controller|metadata|server|storage)\.|\[(?:RaftManager|BrokerServer|ControllerServer|KafkaServer|KafkaRaftServer) |^kafka \d\d:\d\d/,
    mode: {
      pattern:
        /kafka\.raft\.|\b(?:RaftManager|BrokerServer|ControllerServer|KafkaRaftServer|QuorumController|MetadataLoader|BrokerLifecycleManager)\b/,
      product: 'Apache Kafka',
    },
    levelSetting: 'the root logger level INFO in the log4j configuration',
  },
  liveness: {
    checks: [
      { title: 'kafka-metadata-quorum', request: /\bkafka-metadata-quorum\b/ },
      {
        title: 'the state of the metadata quorum',
        request: /\bcurrent[-_]state\b/,
        test: /leader|follower/,
      },
    ],
    // A broker opens its listeners only after it has registered with the quorum.
    alternatives: [{ kind: 'tcpSocket', port: 'the controller listener' }],
  },
  login: null,
  access: [
    {
      needs: 'SASL',
      key: /(?:^|\.)listener\.security\.protocol\.map$/,
      value: /^SASL_/i,
      isPerListener: true,
    },
    {
      needs: 'TLS settings',
      key: /(?:^|\.)listener\.security\.protocol\.map$/,
      value: /^SSL$/i,
      isPerListener: true,
    },
  ],
  membersShareLogin: false,
  operators: KAFKA_KRAFT_OPERATORS,
  unsupportedKinds: ['Kafka', 'KafkaCluster'],
  notes: KAFKA_KRAFT_NOTES,
};
