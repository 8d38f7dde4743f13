import type { Profile } from '../../common/model/profile.ts';
import { DEFAULT_TROUBLESHOOTING_HINTS, definePort } from '../shared/profile.ts';
import type { System } from '../shared/system.ts';
import { KAFKA_GUIDES } from './guides.ts';

/**
 * In KRaft mode every controller listens, and followers and brokers fetch from the active
 * controller (`KafkaRaftClient`). The active controller dials a voter only to send
 * BeginQuorumEpoch. Kafka 3.9 to 4.1 does that every second (KAFKA-16536), and other versions only
 * if the voter is not fetching. A fetch returns within 500 ms (`MAX_FETCH_WAIT_MS`), and a follower
 * abandons its leader after 2 s (`controller.quorum.fetch.timeout.ms`). Pure brokers do not vote.
 * Port 9093 is only a convention.
 */
export const kafkaKraft: Profile = {
  name: 'kafka-kraft',
  title: 'Apache Kafka (KRaft)',
  ports: [
    definePort('client', [9092], 'broker port', 'wildcard', { listens: 'optional' }),
    definePort('controller', [9093], 'controller port', 'wildcard', {
      listens: 'voters',
      links: { kind: 'hub', perPair: { least: 1, usual: 1 } },
      heartbeat: { from: 'some-peer', everyMs: 500, timeoutMs: 2_000 },
      alsoUsedBy: 'brokers, and clients if it is a TLS listener',
    }),
  ],
  quorum: { kind: 'star', port: 'controller', dials: 'followers' },
  dataCheck: 'none',
  advice: {
    listenEverywhere: 'listeners=PLAINTEXT://:9092,CONTROLLER://:9093 without a host',
    memberList: 'controller.quorum.voters or controller.quorum.bootstrap.servers',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    givesUp: 'after controller.quorum.fetch.timeout.ms (2 s by default)',
    recoveryGuide: KAFKA_GUIDES.replaceDisk,
    replacementGuide: KAFKA_GUIDES.replaceDisk,
    withoutQuorum:
      'Kafka elects no partition leaders and accepts no new topics or brokers; existing leaders keep serving.',
    rolloutWithClientData:
      'The rollout does not wait for the partitions of a restarted broker to be in sync, so the next eviction can make partitions unavailable. Replace one pod at a time with --only POD, and continue only if kafka-topics.sh --bootstrap-server HOST:PORT --describe --under-replicated-partitions prints nothing.',
  },
  status: { protocol: 'kafka', port: 'controller' },
  ready:
    'the node is the active controller and is connected to a majority of the controllers, or has a working connection to the active controller',
  checkedAgainst: 'real servers, 4.4.0 from Maven Central',
};

export const KAFKA_KRAFT_SIDECAR: System['sidecar'] = {
  profile: kafkaKraft,
  // Kafka is not detected from its default ports, because Alertmanager and the TLS listeners of
  // older brokers also use the controller port, 9093.
  listening: [],
  distributions: [
    {
      name: 'Strimzi',
      ports: { client: [9092, 9093, 9094], controller: [9090] },
      // Port 9090 alone does not identify Strimzi, because Prometheus uses it too. Detection
      // therefore also requires Strimzi's replication port (9091) or agent port (8443).
      detectedBy: [
        [9090, 9091],
        [9090, 8443],
        // A pod that is only a broker has no controller port.
        [9091, 8443],
      ],
    },
    {
      name: 'Confluent for Kubernetes',
      ports: { client: [9092, 9071], controller: [9074] },
      detectedBy: [[9074]],
    },
    {
      name: "Confluent's example configurations",
      ports: { client: [9092, 29092], controller: [29093] },
      detectedBy: [[29093]],
    },
  ],
  defaultUser: null,
  outageRemedies: {},
  exportedStatusQueries: [],
};
