import type { Profile } from '../model/profile.ts';
import { type DetectionRules, definePort, HOST_PATTERN, NO_ADVICE } from './system.ts';

/**
 * Kafka in KRaft mode: every controller listens, the others and the brokers fetch from the active one
 * (`KafkaRaftClient` in `raft/src/main/java/org/apache/kafka/raft`), and the active one dials them only
 * for BeginQuorumEpoch: from 3.9 to 4.1 each voter once a second (KAFKA-16536), else only
 * who does not fetch.
 * A follower gives its leader up after `controller.quorum.fetch.timeout.ms`, 2 s.
 * A fetch is answered after 500 ms at the latest (`MAX_FETCH_WAIT_MS` there), and the next one follows.
 * Brokers that are no controllers have no vote: they are observers. Port 9093 is a convention only.
 */
export const kafkaKraft: Profile = {
  name: 'kafka-kraft',
  title: 'Apache Kafka (KRaft)',
  ports: [
    definePort('client', [9092], 'broker port', 'wildcard', { listens: 'optional' }),
    definePort('controller', [9093], 'controller port', 'wildcard', {
      listens: 'voters',
      links: { kind: 'hub', perPair: { least: 1, usual: 1 } },
      heartbeat: { from: 'some-peer', everyMs: 500, bearsMs: 2_000 },
      alsoUsedBy: 'brokers, and clients where it is a listener with TLS',
    }),
  ],
  quorum: { kind: 'star', port: 'controller', dials: 'followers' },
  advice: {
    listenEverywhere: 'listeners=PLAINTEXT://:9092,CONTROLLER://:9093 without a host',
    memberList: 'controller.quorum.voters or controller.quorum.bootstrap.servers',
    ...NO_ADVICE,
    givesUp: 'after controller.quorum.fetch.timeout.ms (2 s unless set)',
    withoutQuorum:
      'Kafka elects no partition leaders and accepts no new topics or brokers; existing leaders keep serving.',
  },
  ownWord: null,
  ready:
    'the controller is active with a majority of controllers linked, or the controller or broker holds a working link to the active one',
  checkedAgainst: 'real servers, 4.4.0 from Maven Central',
};

export const kafkaKraftDetectionRules: DetectionRules = {
  // 9093 is also where Alertmanager listens, and where brokers of Kafka with ZooKeeper often take TLS.
  listening: [],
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
  distributions: [
    {
      name: 'Strimzi',
      ports: { client: [9092, 9093, 9094], controller: [9090] },
      // 9091 between brokers, 8443 for its agent; 9090 alone is where Prometheus listens.
      detectedBy: [
        [9090, 9091],
        [9090, 8443],
      ],
    },
    {
      name: 'Confluent for Kubernetes',
      ports: { client: [9092, 9071], controller: [9074] },
      detectedBy: [[9074]],
    },
    {
      name: "Confluent's images, as its examples set them",
      ports: { client: [9092, 29092], controller: [29093] },
      detectedBy: [[29093]],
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
  voters: { key: /controller\.quorum\.voters$/, entry: `\\d+@${HOST_PATTERN}:(?<controller>\\d+)` },
  seeds: {
    key: /controller\.quorum\.bootstrap\.servers$/,
    entry: String.raw`(?<=^|[\s,])${HOST_PATTERN}:(?<controller>\d+)`,
  },
  noVote: [{ key: /process\.roles$/, value: /^(?!.*controller).*broker/s }],
};
