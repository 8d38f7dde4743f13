/**
 * The systems' own procedures. A remedy links to one of them instead of a step that discards data, or that forces an
 * election or a membership, unless a test runs that step on the real server (test/systems/risky-steps.test.ts).
 */
const CASSANDRA = 'https://cassandra.apache.org/doc/5.0/cassandra/managing/operating';
const CLICKHOUSE_KEEPER = 'https://clickhouse.com/docs/guides/oss/deployment-and-scaling/keeper';
const ETCD = 'https://etcd.io/docs/v3.6/op-guide';
const GALERA = 'https://mariadb.com/docs/galera-cluster/high-availability';
const KAFKA = 'https://kafka.apache.org/43/operations';
const RABBITMQ = 'https://www.rabbitmq.com/docs';
const REDIS = 'https://redis.io/docs/latest/operate/oss_and_stack/management';
const ZOOKEEPER = 'https://zookeeper.apache.org/doc/r3.9.3';

export const GUIDES = {
  cassandraReplaceNode: `${CASSANDRA}/topo_changes.html#replacing-a-dead-node`,
  clickhouseKeeperReconfiguration: `${CLICKHOUSE_KEEPER}#reconfiguration`,
  clickhouseKeeperRecovery: `${CLICKHOUSE_KEEPER}#recovering-after-losing-quorum`,
  consulRecovery: 'https://developer.hashicorp.com/consul/docs/manage/disaster-recovery',
  consulReplaceServer:
    'https://developer.hashicorp.com/consul/tutorials/datacenter-operations/add-remove-servers',
  elasticsearchAddNode:
    'https://www.elastic.co/docs/deploy-manage/maintenance/add-and-remove-elasticsearch-nodes',
  elasticsearchNodeTool:
    'https://www.elastic.co/docs/reference/elasticsearch/command-line-tools/node-tool',
  etcdAddMember: `${ETCD}/runtime-configuration/#add-a-new-member`,
  etcdRecovery: `${ETCD}/recovery/`,
  etcdReplaceMember: `${ETCD}/runtime-configuration/#replace-a-failed-machine`,
  etcdSpaceQuota: `${ETCD}/maintenance/#space-quota`,
  galeraBootstrap: `${GALERA}/resetting-the-quorum-cluster-bootstrap`,
  galeraStateTransfer: `${GALERA}/state-snapshot-transfers-ssts-in-galera-cluster/manual-sst-of-galera-cluster-node-with-mariadb-backup`,
  kafkaProvisioning: `${KAFKA}/kraft/#provisioning-nodes`,
  kafkaReplaceDisk: `${KAFKA}/hardware-and-os/#replace-kraft-controller-disk`,
  natsPeers: 'https://docs.nats.io/learn/clustering/scaling-and-peers',
  natsRescue: 'https://docs.nats.io/reference/jetstream/api/meta/rescue',
  // Release 4.3 has removed Mnesia, and this section with it.
  rabbitmqPartitions: `${RABBITMQ}/4.2/partitions#recovering`,
  rabbitmqQueueMembers: `${RABBITMQ}/quorum-queues#member-management`,
  rabbitmqRemoveNode: `${RABBITMQ}/clustering#removing-nodes`,
  rabbitmqResetNode: `${RABBITMQ}/clustering#resetting-nodes`,
  redisAddReplica: `${REDIS}/scaling/#add-a-new-node-as-a-replica`,
  redisCluster: `${REDIS}/scaling/`,
  redisCorruptLog: `${REDIS}/persistence/#what-should-i-do-if-my-aof-gets-corrupted`,
  redisPersistence: `${REDIS}/persistence/`,
  redisSentinel: `${REDIS}/sentinel/`,
  vaultPeers: 'https://developer.hashicorp.com/vault/docs/commands/operator/raft',
  vaultRecovery: 'https://developer.hashicorp.com/vault/tutorials/raft/raft-lost-quorum',
  zookeeperLogTool: `${ZOOKEEPER}/zookeeperTools.html#zkTxnLogToolkit`,
  zookeeperRecovery: `${ZOOKEEPER}/zookeeperAdmin.html#sc_troubleshooting`,
} as const;
