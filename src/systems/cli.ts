import { OBSERVER_RELAY_PORT_ROLE } from '../common/model/profile.ts';
import type { ContainerMatcher, DetectionRules } from './shared/detection.ts';

/**
 * A regular expression fragment that captures the host name in an entry of a server's member list.
 */
const HOST_PATTERN = String.raw`(?<host>[A-Za-z0-9_][\w.-]*)`;

const REDIS_SERVER_CONTAINERS: readonly ContainerMatcher[] = [
  { image: /^(?:redis|valkey)$/ },
  // The name must start a command, because `redis-server` is also a common host name.
  { text: /(?:^|[;&]|\bexec )[ \t]*(?:\/[\w./-]*\/)?(?:redis|valkey)-server(?:\s|$)/m },
];

/**
 * The pause of a handover blocks the sentinels' pings. If they time out before the promotion, a second failover can
 * promote another replica, whose writes are then lost. This time covers the replica's catch-up and a usual promotion.
 */
export const MIN_DOWN_AFTER_MS = 5_000;

const zookeeper: DetectionRules = {
  containers: [
    { image: /^(?:(?:kubernetes-|cp-|debian-)?zookeeper|zookeeper-server)$/ },
    { text: /\bzkServer\.sh\b|\bQuorumPeerMain\b|\bzookeeper-server-start(?:\.sh)?\b/ },
    { ports: [2888, 3888] },
  ],
  // See docker/bin/zookeeperStart.sh in pravega/zookeeper-operator. A mirror may rename the image.
  serviceLookup: { image: /\bpravega[/_-]zookeeper(?:[:@]|$)/, text: /\bzookeeperStart\.sh\b/ },
  ports: {
    client: {
      name: /^(?:(?:zk|zookeeper|tls|secure)-?)?client(?:-(?:port|tls|secure))?$|^(?:zk|zookeeper)$/,
      key: /(?:^|\.)(?:secure\.?)?client\.?port$|^zoo\.(?:tls\.)?port\.number$/,
    },
    quorum: { name: /follower|peer|quorum|^server(?:-port)?$/, key: /^(?:zk\.)?server\.port$/ },
    [OBSERVER_RELAY_PORT_ROLE]: {
      name: /^observer-?master$/,
      key: /(?:^|\.)observer\.?master\.?port$/,
    },
    election: { name: /elect/, key: /(?:^|\.)election\.port$/ },
  },
  voters: {
    key: /(?:^|\.)servers$|^server\.\d+$/,
    // With multiAddress, a line lists several addresses of one server, separated by `|`.
    entry: `(?<continued> ?\\| ?)?${HOST_PATTERN}:(?<quorum>\\d+):(?<election>\\d+)(?::(?:participant|(?<observer>observer))?)?(?:;(?:[\\w.]*:)?(?<client>\\d+)(?![\\w.:]))?`,
  },
  // Some images, such as Pulsar's, take a plain list of host names and generate the server.N lines
  // of zoo.cfg from it.
  voterHosts: {
    key: /^(?:zookeeper|zoo|zk)\.(?:servers|hosts|ensemble)$/,
    entry: String.raw`(?<=^|[\s,;])(?!\d+$)${HOST_PATTERN}(?::\d+)?(?=$|[\s,;])`,
  },
  count: /^servers$/,
  noVote: [{ key: /^peertype$/, value: /^observer$/i }],
  dedicatedLeader: { key: /(?:^|\.)leader\.?serves$/, value: /^no$/ },
  // Bitnami's image derives sslQuorum from ZOO_TLS_QUORUM_ENABLE.
  quorumTls: { key: /(?:^|\.)ssl\.?quorum$|^zoo\.tls\.quorum\.enable$/, value: /^(?:true|yes)\b/i },
  tiebreaker: /(?:^|\.)oracle\.?path$/,
  servesWithoutMajority: {
    setting: /(?:^|\.)read\.?only\.?mode\.enabled$/,
    reason: 'readonlymode.enabled lets a server without a quorum keep serving reads',
  },
  weights: { id: /^server\.(\d+)$/, group: /^group\.\d+$/, weight: /^weight\.(\d+)$/ },
};

const cassandra: DetectionRules = {
  containers: [
    { image: /^cassandra$|^cass-management-api$/ },
    { text: /^(?:\S*\/)?cassandra$/m },
    { ports: [7000, 9042] },
    { ports: [7001, 9042] },
  ],
  ports: {
    client: { name: /cql|native/, key: /(?:native\.transport\.port(?:\.ssl)?|cql\.port\.number)$/ },
    storage: {
      name: /intra|storage|gossip|^(?:tls|inter-node)$/,
      key: /(?:^|\.)(?:ssl\.)?storage\.port$|^cassandra\.transport\.port\.number$/,
    },
  },
  seeds: { key: /(?:^|\.)seeds$/, entry: HOST_PATTERN },
};

const clickhouseKeeper: DetectionRules = {
  containers: [
    { image: /^clickhouse-keeper$/ },
    { text: /\bclickhouse-keeper\b/ },
    { image: /^clickhouse/, text: /^keeper$/m },
    { ports: [9181, 9234] },
  ],
  ports: {
    client: {
      name: /^(?:client|keeper|zk|zookeeper|tcp)/,
      key: /keeper\.server\.tcp\.port(?:\.secure)?$/,
    },
    raft: { name: /raft|quorum/, key: /raft\.configuration\.server\.port$/ },
  },
  voters: { key: /raft\.configuration\.server\.hostname$/, entry: HOST_PATTERN },
};

const consul: DetectionRules = {
  containers: [
    {
      image: /^consul(?:-enterprise)?$/,
      text: /^-?-server(?:=true)?$|\bconsul agent\b[\s\S]*\s-server\b|^server=true$|^CONSUL_AGENT_MODE=server$|^CONSUL_BOOTSTRAP_EXPECT=|\bbootstrap_expect\b/m,
    },
    // Port 8300 distinguishes a Consul server from a client agent, which uses the same image.
    { image: /^consul(?:-enterprise)?$/, ports: [8300] },
  ],
  ports: {
    client: { name: /^https?$/, key: /^(?:ports\.https?|(?:consul\.)?https?\.port(?:\.number)?)$/ },
    // Bitnami's image calls the server port the RPC port.
    server: {
      name: /^server(?:-rpc)?$/,
      key: /^(?:ports\.server|server\.port|consul\.rpc\.port\.number)$/,
    },
  },
  seeds: { key: /(?:^|\.)(?:retry\.join|start\.join)$/, entry: HOST_PATTERN },
  count: /^(?:consul\.)?bootstrap\.expect$/,
};

const elasticsearch: DetectionRules = {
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
};

const etcd: DetectionRules = {
  containers: [
    { image: /^etcd$/ },
    { text: /^(?:exec )?(?:\S*\/)?etcd$|\bexec (?:\S*\/)?etcd\b/m },
    { ports: [2379, 2380] },
  ],
  ports: {
    client: { name: /client/, key: /(?:^|\.)listen\.client\.urls$/ },
    peer: { name: /peer|^server/, key: /(?:^|\.)listen\.peer\.urls$/ },
  },
  voters: { key: /(?:^|\.)initial\.cluster$/, entry: `https?://${HOST_PATTERN}:(?<peer>\\d+)` },
};

const galera: DetectionRules = {
  servesWithoutMajority: {
    reason: "Galera's last node keeps accepting writes after the others have shut down gracefully",
  },
  containers: [
    { image: /^(?:mariadb-galera|percona-xtradb-cluster)$/ },
    { image: /mariadb|mysql|percona/, text: /\bwsrep[_-]cluster[_-]address\b/m },
    { text: /\bwsrep[_-]cluster[_-]address\b|^MARIADB_GALERA_/m },
    { ports: [3306, 4567] },
  ],
  ports: {
    client: {
      name: /mysql|mariadb|^(?:client|db|sql)$/,
      key: /^(?:mariadb|mysql|mysqld|server)\.port(?:\.number)?$/,
    },
    group: {
      name: /^(?!.*(?:[is]st$|state|incremental)).*(?:galera|wsrep|group|cluster|replication)/,
      key: /gmcast\.listen\.addr$/,
    },
    'state-transfer': { name: /(?:^|-)[is]st$|state|incremental/, key: /ist\.recv\.addr$/ },
  },
  seeds: {
    key: /wsrep\.cluster\.address$|^(?:\w+\.)*cluster\.address$/,
    entry: `(?<=[/,])${HOST_PATTERN}`,
  },
};

const hazelcast: DetectionRules = {
  containers: [
    { image: /^hazelcast(?:-enterprise)?$/ },
    { text: /\bHazelcastMemberStarter\b|^HZ_CLUSTERNAME=|\bhz start\b/m },
  ],
  ports: { member: { name: /hazelcast/, key: /network\.port(?:\.port)?$/ } },
};

const kafkaKraft: DetectionRules = {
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
  voters: { key: /controller\.quorum\.voters$/, entry: `\\d+@${HOST_PATTERN}:(?<controller>\\d+)` },
  seeds: {
    key: /controller\.quorum\.bootstrap\.servers$/,
    entry: String.raw`(?<=^|[\s,])${HOST_PATTERN}:(?<controller>\d+)`,
  },
  noVote: [{ key: /process\.roles$/, value: /^(?!.*controller).*broker/s }],
};

const nats: DetectionRules = {
  containers: [{ image: /^nats(?:-server)?$/ }, { ports: [4222, 6222] }],
  ports: {
    client: { name: /^(?:nats|client)$/, key: /^(?:port|p|listen)$/ },
    route: { name: /cluster|route/, key: /^cluster(?:\.(?:port|listen))?$/ },
  },
  seeds: { key: /^(?:cluster\.)?routes$/, entry: `//(?:[^@/]*@)?${HOST_PATTERN}` },
  noVote: [{ key: /^leaf(?:node)?s?\.remotes/, value: /^/, unless: /^cluster(?:\.|$)/ }],
};

const nifi: DetectionRules = {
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
};

const opensearch: DetectionRules = {
  ...elasticsearch,
  ownerKind: /^OpenSearchCluster$/,
  containers: [{ image: /^opensearch$/ }],
};

const rabbitmq: DetectionRules = {
  containers: [{ image: /^rabbitmq$/ }, { text: /\brabbitmq-server\b/ }, { ports: [4369, 25672] }],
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
};

const redisCluster: DetectionRules = {
  containers: [
    { image: /^(?:redis|valkey)-cluster$/ },
    { image: /^(?:redis|valkey)$/, text: /cluster-enabled[\s=]+["']?yes/m },
    {
      text: /cluster-enabled[\s=]+["']?yes|^(?:REDIS|VALKEY)_CLUSTER_(?:CREATOR|REPLICAS|ANNOUNCE_HOSTNAME)=/m,
    },
    { image: /^(?:redis|valkey)$/, text: /^(?:SERVER|SETUP)_MODE=cluster$/m },
    { image: /^(?:redis|valkey)$/, ports: [6379, 16379] },
    { ports: [6379, 16379] },
  ],
  ownerKind: /^(?:Redis|Valkey)Cluster$/,
  program: REDIS_SERVER_CONTAINERS,
  ports: {
    client: {
      name: /^(?:redis|valkey|client)$/,
      key: /^(?:(?:redis|valkey)\.)?(?:tls\.)?port(?:\.number)?$/,
    },
    bus: { name: /bus|gossip|cluster/, key: /^cluster\.port$/, offset: ['client', 10_000] },
  },
  noVote: [
    { key: /^(?:redis|valkey)\.replication\.mode$/, value: /^(?:slave|replica)$/ },
    { key: /^(?:replicaof|slaveof)$/, value: /./ },
  ],
};

const redisSentinel: DetectionRules = {
  containers: [
    { image: /^(?:redis|valkey)-sentinel$/ },
    { text: /\b(?:redis|valkey)-sentinel\b|(?:^|\s)--sentinel\b|\bsentinel\.conf\b/m },
    { image: /^(?:redis|valkey)$/, text: /^(?:SERVER|SETUP)_MODE=sentinel$/m },
    { ports: [26379] },
  ],
  failoverTimeout: {
    name: 'down-after-milliseconds',
    text: /down[-_]after[-_]milliseconds(?:=|\s+\S+\s+)["']?(\d+)/i,
    minMs: MIN_DOWN_AFTER_MS,
  },
  ports: {
    sentinel: { name: /sentinel/, key: /sentinel\.port(?:\.number)?$/ },
    redis: { name: /^(?:redis|valkey)$/, neighbor: REDIS_SERVER_CONTAINERS },
  },
};

const vault: DetectionRules = {
  containers: [
    { image: /^(?:vault(?:-enterprise)?|openbao)$/, text: /\bserver\b(?![\s\S]*\s-dev\b)/ },
  ],
  ports: {
    client: { name: /^(?:https?|vault|api)$/, key: /^listener\.(?:tcp\.)?address$/ },
    cluster: { name: /internal|cluster/, key: /^listener\.(?:tcp\.)?cluster\.address$/ },
  },
  seeds: { key: /retry\.join\.leader\.api\.addr$/, entry: `//${HOST_PATTERN}` },
  noQuorum: {
    setting:
      /^(?:ha\.)?storage\.(?:azure|cassandra|cockroachdb|consul|dynamodb|etcd|file|gcs|inmem|mysql|postgresql|s3|spanner|zookeeper)\b/,
    unless: /^(?:ha\.)?storage\.raft\b/,
    reason: 'the servers do not use integrated (Raft) storage',
    gateRemedy:
      'replace --gate with --ask=server to monitor the servers, and gate their storage instead',
  },
};

/** The rules that recognize each system in manifests and read its settings, by the name of its profile. */
export const DETECTION_RULES: ReadonlyMap<string, DetectionRules> = new Map(
  Object.entries({
    zookeeper,
    cassandra,
    'clickhouse-keeper': clickhouseKeeper,
    consul,
    elasticsearch,
    etcd,
    galera,
    hazelcast,
    'kafka-kraft': kafkaKraft,
    nats,
    nifi,
    opensearch,
    rabbitmq,
    'redis-cluster': redisCluster,
    'redis-sentinel': redisSentinel,
    vault,
  }),
);
