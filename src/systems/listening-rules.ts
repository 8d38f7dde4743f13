/** The listening ports by which a system is recognized. */
interface ListeningRules {
  /**
   * The combinations of listening ports that identify the system. Each port is a number or a name
   * such as `client`. One user or program must listen on all ports of a combination. The list is
   * empty if other programs commonly use the same ports.
   */
  readonly listening: readonly (readonly (string | number)[])[];
  readonly distributions?: readonly VendorPortLayout[];
  /** The ports that the server opens for other purposes. They indicate neither another system nor a changed port. */
  readonly extraPorts?: readonly number[];
}

/**
 * An operator or chart that runs the system on non-default ports, such as Strimzi for Kafka. These
 * ports are assumed only if the system is detected from listening sockets. If a manifest is
 * available, its ports and settings are used instead.
 */
interface VendorPortLayout {
  readonly name: string;
  readonly ports: Readonly<Record<string, readonly number[]>>;
  /** The combinations of listening ports that identify this operator or chart. */
  readonly detectedBy: ListeningRules['listening'];
}

/** The rules of each system, by the name of its profile. */
export const LISTENING_RULES: ReadonlyMap<string, ListeningRules> = new Map(
  Object.entries<ListeningRules>({
    zookeeper: {
      listening: [['election']],
      // These are the ports of the AdminServer and of PrometheusMetricsProvider.
      extraPorts: [8080, 7000],
      distributions: [
        {
          name: "Bitnami's image with TLS",
          ports: { client: [2181, 3181] },
          detectedBy: [[3181, 3888]],
        },
      ],
    },
    cassandra: { listening: [['client', 'storage']] },
    'clickhouse-keeper': {
      listening: [['client', 'raft']],
      // Altinity's operator puts the metrics on this port.
      extraPorts: [7000],
      distributions: [
        {
          name: "ClickHouse's operator",
          ports: { client: [2181, 2281], raft: [9234] },
          detectedBy: [
            [2181, 9234],
            [2281, 9234],
          ],
        },
        {
          name: "Altinity's operator",
          ports: { client: [2181, 2281, 9181], raft: [9444] },
          detectedBy: [
            [2181, 9444],
            [2281, 9444],
            [9181, 9444],
          ],
        },
      ],
    },
    consul: { listening: [['server']] },
    elasticsearch: { listening: [['http', 'transport']] },
    etcd: { listening: [['client', 'peer']] },
    galera: { listening: [['client', 'group']] },
    hazelcast: { listening: [['member']] },
    'kafka-kraft': {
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
    },
    nats: { listening: [['client', 'route']] },
    nifi: { listening: [['client', 'cluster']] },
    opensearch: {
      // Only OpenSearch has the Performance Analyzer on port 9600, but version 3 no longer opens that port.
      listening: [
        ['http', 'transport'],
        ['http', 'transport', 9600],
      ],
    },
    rabbitmq: { listening: [['distribution']] },
    'redis-cluster': { listening: [['client', 'bus']] },
    'redis-sentinel': { listening: [['sentinel']] },
    vault: { listening: [['client', 'cluster']] },
  }),
);

/** Ports of supported systems that many other programs use too, so that they alone indicate no system. */
export const COMMON_PORTS: readonly number[] = [8080, 8443, 9090, 9093, 9094];
