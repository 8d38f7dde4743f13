/** How to recognize the log of one system. */
export interface LogDetectionRule {
  /** The name of the built-in profile, or null for a program that has no profile. */
  readonly profile: string | null;
  /** Matches a line that the server writes, but not a line of its client library. */
  readonly pattern: RegExp;
  /** The profiles whose lines this system also writes, because it embeds or derives from them. */
  readonly supersedes?: readonly string[];
  /** Present if the profile describes only one mode of the product that `pattern` recognizes. */
  readonly mode?: {
    /** Matches a line that the product writes only in that mode. */
    readonly pattern: RegExp;
    /** The name to print if the log has no such line. */
    readonly product: string;
  };
  /** The setting that makes the server log more than errors. */
  readonly levelSetting?: string;
}

export const LOG_DETECTION_RULES: readonly LogDetectionRule[] = [
  {
    profile: 'zookeeper',
    pattern:
      /\[myid[:=]\d*\]|\b(?:zookeeper\.server|o\.a\.z\.s)\.|\b(?:QuorumPeer|QuorumCnxManager|FastLeaderElection|ZooKeeperServer|NIOServerCnxn|LearnerHandler|FileTxnSnapLog)|ZooKeeper JMX|\bzoo\.cfg|^zookeeper \d\d:\d\d|Peer state changed: |Cannot open channel to \d/,
    levelSetting:
      'ZOO_LOG_LEVEL=INFO in the Bitnami image, logLevel in its chart, or the root level in logback.xml',
  },
  {
    profile: 'etcd',
    pattern:
      /\b(?:etcdserver|etcdmain|rafthttp|embed|mvcc|v3rpc)(?:\/[\w/]{1,60}\.go:\d)|\| (?:etcdserver|etcdmain|rafthttp|embed|mvcc|raft)[:/]|go\.etcd\.io\/(?:etcd\/server|bbolt)|^etcd \d\d:\d\d|\betcd\[\d{1,7}\]: |\b(?:coreos|go\.etcd\.io)\/etcd\/(?!client)|\b(?:etcdserver|etcdmain|rafthttp): (?:publish|starting|etcd Version|health check)|\braft\d{4}\/\d\d\/\d\d |\braft\.node: [0-9a-f]|\b[0-9a-f]{12,16} (?:is starting a new election|became (?:pre-candidate|candidate|follower|leader)) at term|health check for peer [0-9a-f]|\blocal-member-id\b/,
    levelSetting: '--log-level=info',
  },
  {
    profile: 'elasticsearch',
    pattern:
      /\[o\.e\.[a-z]\.|org\.elasticsearch\.(?!client)|\belasticsearch(?:\[|\.server)|starting Elasticsearch|Elasticsearch (?:did not exit|died|exited)|master not discovered|loaded module \[/,
    levelSetting: 'logger.level: INFO',
  },
  {
    profile: 'opensearch',
    pattern:
      /\[o\.o\.[a-z]\.|org\.opensearch\.(?!client)|\bopensearch\[|OpenSearch (?:did not exit|Security)|cluster-manager not discovered/,
    supersedes: ['elasticsearch'],
    levelSetting: 'logger.level: INFO',
  },
  {
    profile: 'cassandra',
    pattern:
      /org\.apache\.cassandra\.|\b(?:CassandraDaemon|StorageService|Gossiper|ColumnFamilyStore|OutboundConnection\w{0,12})\.java:|\bcassandra\.yaml|Writing Memtable-|Initializing system\.|listening for CQL clients|^cassandra \d\d:\d\d/,
    levelSetting: 'the root level INFO in logback.xml',
  },
  {
    profile: 'redis-cluster',
    pattern:
      /\b\d{1,7}:[CMS] \d\d [A-Z][a-z]{2} |(?:Redis|Valkey) is starting|FATAL CONFIG FILE ERROR/,
    mode: {
      pattern:
        /Running mode=cluster|Cluster (?:state changed|is currently down)|[Cc]luster config|Node configuration loaded|FAIL (?:message|state)|Marking node |Failover (?:auth|election)|configEpoch/,
      product: 'Redis or Valkey',
    },
    levelSetting: 'loglevel notice',
  },
  {
    profile: 'redis-sentinel',
    pattern:
      /\b\d{1,7}:X \d\d [A-Z][a-z]{2} |Sentinel ID is|[+-][so]down (?:master|slave|sentinel) /,
    supersedes: ['redis-cluster'],
    levelSetting: 'loglevel notice',
  },
  {
    profile: 'kafka-kraft',
    pattern:
      /[( ]kafka\.(?:Kafka|server\.|log\.|raft\.|network\.|controller\.|zookeeper\.|utils\.)|org\.apache\.kafka\.(?:raft|controller|metadata|server|storage)\.|\[(?:RaftManager|BrokerServer|ControllerServer|KafkaServer|KafkaRaftServer) |^kafka \d\d:\d\d/,
    mode: {
      pattern:
        /kafka\.raft\.|\b(?:RaftManager|BrokerServer|ControllerServer|KafkaRaftServer|QuorumController|MetadataLoader|BrokerLifecycleManager)\b/,
      product: 'Apache Kafka',
    },
    levelSetting: 'the root logger level INFO in the log4j configuration',
  },
  {
    profile: 'rabbitmq',
    pattern:
      /\[[a-z]{4,9}\] <\d{1,5}\.\d{1,9}\.\d{1,5}>|\bBOOT FAILED|Starting RabbitMQ|\brabbit_[a-z]{2,30}[:,]/,
    levelSetting: 'log.console.level = info',
  },
  {
    profile: 'nifi',
    pattern: /\b(?:org\.apache|o\.a|o\.apache)\.nifi\.|\bo\.a\.n\.[a-z]/,
    supersedes: ['zookeeper'],
    levelSetting: 'the level INFO for org.apache.nifi in logback.xml',
  },
  {
    profile: 'clickhouse-keeper',
    pattern: /> (?:RaftInstance|Keeper[A-Z]\w{1,30}):|ClickHouse Keeper/,
    levelSetting: 'logger.level set to information',
  },
  {
    profile: 'consul',
    pattern: /\] {1,2}agent(?:\.server|\.leader|\.anti_entropy|: )|Consul agent/,
    levelSetting: 'log_level = "info"',
  },
  {
    profile: 'vault',
    pattern:
      /\] {1,2}(?:core(?:\.[\w.-]{1,40})?|storage\.raft): |(?:Vault|OpenBao) server (?:configuration|started)/,
    levelSetting: 'log_level = "info"',
  },
  {
    profile: 'galera',
    pattern: /\bWSREP(?:_SST)?: |\[(?:Galera|WSREP)\]/,
    levelSetting: 'log_error_verbosity=3 in MySQL, or log_warnings=2 in MariaDB',
  },
  {
    profile: 'hazelcast',
    pattern:
      /\bcom\.hazelcast\.(?!client)|\bc\.h\.(?:i|internal|instance|system)\b|Hazelcast Platform \d/,
    levelSetting: 'LOGGING_LEVEL=INFO',
  },
  {
    profile: 'nats',
    pattern:
      /\[\d{1,7}\] (?:[\d/]{10} [\d:.]{8,15} )?\[(?:INF|WRN|ERR|FTL|DBG)\]|Starting nats-server/,
  },
  {
    // These programs are clients of ZooKeeper, and their network errors resemble those of its server.
    profile: null,
    pattern:
      /\borg\.apache\.(?:hadoop|hbase|hive|solr|spark|flink|storm|druid|pulsar|bookkeeper)\.|\borg\.springframework\.|\b(?:ipc\.(?:Client|Server)|(?:namenode|datanode|regionserver|resourcemanager)\.[A-Z])/,
  },
];

/** Matches a line of ZooKeeper's client library, which applications write with ZooKeeper's layout. */
export const CLIENT_LIBRARY_LINE = /\bClientCnxn\b|-SendThread\(|\borg\.apache\.curator\./;

export const CLIENT_LOG_ADVICE =
  'it is a client of ZooKeeper, so also check the logs of the ZooKeeper servers';

/** Captures the server's ID, which separates the servers of a log that has no other prefix. */
export const SERVER_ID = { label: 'myid', pattern: /\[myid[:=](\d{1,19})\]/ } as const;
