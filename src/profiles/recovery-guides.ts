/**
 * The systems' own procedures. A remedy links to one of them instead of a step that discards data, or that forces an
 * election or a membership, unless a test runs that step on the real server (test/profiles/risky-steps.test.ts).
 */
const CASSANDRA = 'https://cassandra.apache.org/doc/5.0/cassandra/managing/operating';
const ETCD = 'https://etcd.io/docs/v3.6/op-guide';
const KAFKA = 'https://kafka.apache.org/43/operations';
const RABBITMQ = 'https://www.rabbitmq.com/docs';
const REDIS = 'https://redis.io/docs/latest/operate/oss_and_stack/management';
const ZOOKEEPER = 'https://zookeeper.apache.org/doc/r3.9.3';

export const GUIDES = {
  cassandraReplaceNode: `${CASSANDRA}/topo_changes.html#replacing-a-dead-node`,
  clickhouseKeeperRecovery:
    'https://clickhouse.com/docs/guides/oss/deployment-and-scaling/keeper#recovering-after-losing-quorum',
  consulRecovery: 'https://developer.hashicorp.com/consul/docs/manage/disaster-recovery',
  elasticsearchNodeTool:
    'https://www.elastic.co/docs/reference/elasticsearch/command-line-tools/node-tool',
  etcdAddMember: `${ETCD}/runtime-configuration/#add-a-new-member`,
  etcdRecovery: `${ETCD}/recovery/`,
  etcdSpaceQuota: `${ETCD}/maintenance/#space-quota`,
  galeraBootstrap:
    'https://mariadb.com/docs/galera-cluster/high-availability/resetting-the-quorum-cluster-bootstrap',
  kafkaProvisioning: `${KAFKA}/kraft/#provisioning-nodes`,
  kafkaReplaceDisk: `${KAFKA}/hardware-and-os/#replace-kraft-controller-disk`,
  natsRescue: 'https://docs.nats.io/reference/jetstream/api/meta/rescue',
  opensearchRestore:
    'https://docs.opensearch.org/latest/tuning-your-cluster/availability-and-recovery/snapshots/snapshot-restore/#restore-snapshots',
  // Release 4.3 has removed Mnesia, and this section with it.
  rabbitmqPartitions: `${RABBITMQ}/4.2/partitions#recovering`,
  rabbitmqQueueMembers: `${RABBITMQ}/quorum-queues#member-management`,
  rabbitmqResetNode: `${RABBITMQ}/clustering#resetting-nodes`,
  redisAddReplica: `${REDIS}/scaling/#add-a-new-node-as-a-replica`,
  redisCluster: `${REDIS}/scaling/`,
  redisCorruptLog: `${REDIS}/persistence/#what-should-i-do-if-my-aof-gets-corrupted`,
  redisPersistence: `${REDIS}/persistence/`,
  redisSentinel: `${REDIS}/sentinel/`,
  vaultRecovery: 'https://developer.hashicorp.com/vault/tutorials/raft/raft-lost-quorum',
  zookeeperLogTool: `${ZOOKEEPER}/zookeeperTools.html#zkTxnLogToolkit`,
  zookeeperRecovery: `${ZOOKEEPER}/zookeeperAdmin.html#sc_troubleshooting`,
} as const;
