import type { PortOverride } from './index.ts';

/** A custom resource as far as it is looked at. */
export interface CustomResource {
  readonly group: string;
  readonly kind: string;
  readonly name: string;
  readonly namespace: string | null;
  /** The whole of it. */
  readonly value: unknown;
}

/** A kind of resource from which an operator makes the pods of a system itself, without a StatefulSet that could be changed. */
export interface OperatorKind {
  readonly group: string;
  readonly kind: string;
  readonly operator: string;
  readonly profile: string;
  /** The labels of the pods that vote. */
  readonly labels: (name: string) => Readonly<Record<string, string>>;
  /** Where they are not the profile's. */
  readonly ports?: (one: CustomResource) => PortOverride;
  /** Those pods by their names in DNS; `null` where the resources do not show them. */
  readonly members: (
    one: CustomResource,
    all: readonly CustomResource[],
  ) => readonly string[] | null;
  /** How to see the resources as the cluster has them, where these show more. */
  readonly getCommand?: string;
}

function getField(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce<unknown>(
    (inner, key) =>
      typeof inner === 'object' && inner !== null && Object.hasOwn(inner, key)
        ? Object.entries(inner).find(([name]) => name === key)?.[1]
        : undefined,
    value,
  );
}

function getList(value: unknown, ...path: readonly string[]): readonly unknown[] {
  const found = getField(value, ...path);
  return Array.isArray(found) ? found : [];
}

function listOrdinals(count: unknown, defaultCount: number): number[] {
  return Array.from(
    { length: typeof count === 'number' ? count : defaultCount },
    (_, index) => index,
  );
}

/** As many pods as the resource has replicas, as most operators make them. */
const nameReplicas =
  (defaultCount: number, pod: (name: string, index: number) => string) =>
  ({ name, value }: CustomResource): readonly string[] =>
    listOrdinals(getField(value, 'spec', 'replicas'), defaultCount).map((index) =>
      pod(name, index),
    );

export const OPERATORS: readonly OperatorKind[] = [
  {
    // `KafkaCluster` and `KafkaResources` in the operator's sources.
    group: 'kafka.strimzi.io',
    kind: 'Kafka',
    operator: 'Strimzi',
    profile: 'kafka-kraft',
    labels: (name) => ({ 'strimzi.io/cluster': name, 'strimzi.io/controller-role': 'true' }),
    ports: ({ value }) => {
      const listeners = getList(value, 'spec', 'kafka', 'listeners');
      const clients = listeners.map((one) => Number(getField(one, 'port')));
      return new Map([
        ['client', clients.length > 0 ? clients : [9092]],
        ['controller', [9090]],
      ]);
    },
    members: ({ name }, all) => {
      const pools = all.filter(
        ({ kind, value }) =>
          kind === 'KafkaNodePool' &&
          getField(value, 'metadata', 'labels', 'strimzi.io/cluster') === name,
      );
      const voting = pools
        .filter(({ value }) => getList(value, 'spec', 'roles').includes('controller'))
        .map((pool) => ({ pool, ids: getList(pool.value, 'status', 'nodeIds') }));
      // Numbers are given over all pools, and only the operator knows how.
      const isSure = pools.length === 1 || voting.every(({ ids }) => ids.length > 0);
      if (voting.length === 0 || !isSure) return null;
      return voting.flatMap(({ pool, ids }) =>
        (ids.length > 0 ? ids : listOrdinals(getField(pool.value, 'spec', 'replicas'), 1)).map(
          (id) => `${name}-${pool.name}-${String(id)}.${name}-kafka-brokers`,
        ),
      );
    },
    getCommand: 'kubectl get kafka,kafkanodepool -o yaml',
  },
  {
    group: 'platform.confluent.io',
    kind: 'KRaftController',
    operator: 'Confluent',
    profile: 'kafka-kraft',
    labels: (name) => ({ app: name, 'platform.confluent.io/type': 'kraftcontroller' }),
    ports: () => new Map([['controller', [9074]]]),
    members: nameReplicas(3, (name, index) => `${name}-${index}.${name}`),
  },
  {
    group: 'platform.confluent.io',
    kind: 'Zookeeper',
    operator: 'Confluent',
    profile: 'zookeeper',
    labels: (name) => ({ app: name, 'platform.confluent.io/type': 'zookeeper' }),
    ports: () => new Map([['client', [2181, 2182]]]),
    members: nameReplicas(3, (name, index) => `${name}-${index}.${name}`),
  },
  {
    group: 'zookeeper.pravega.io',
    kind: 'ZookeeperCluster',
    operator: 'Pravega',
    profile: 'zookeeper',
    labels: (name) => ({ app: name, kind: 'ZookeeperMember' }),
    members: nameReplicas(3, (name, index) => `${name}-${index}.${name}-headless`),
  },
  {
    group: 'rabbitmq.com',
    kind: 'RabbitmqCluster',
    operator: 'RabbitMQ',
    profile: 'rabbitmq',
    labels: (name) => ({
      'app.kubernetes.io/name': name,
      'app.kubernetes.io/component': 'rabbitmq',
    }),
    members: nameReplicas(1, (name, index) => `${name}-server-${index}.${name}-nodes`),
  },
  {
    group: 'elasticsearch.k8s.elastic.co',
    kind: 'Elasticsearch',
    operator: 'ECK',
    profile: 'elasticsearch',
    labels: (name) => ({
      'elasticsearch.k8s.elastic.co/cluster-name': name,
      'elasticsearch.k8s.elastic.co/node-master': 'true',
    }),
    members: ({ name, value }) =>
      getList(value, 'spec', 'nodeSets')
        .filter((set) => {
          const roles =
            getField(set, 'config', 'node.roles') ?? getField(set, 'config', 'node', 'roles');
          return !Array.isArray(roles) || roles.includes('master');
        })
        .flatMap((set) => {
          const own = `${name}-es-${String(getField(set, 'name'))}`;
          return listOrdinals(getField(set, 'count'), 1).map((index) => `${own}-${index}.${own}`);
        }),
  },
  {
    group: 'clickhouse-keeper.altinity.com',
    kind: 'ClickHouseKeeperInstallation',
    operator: 'Altinity',
    profile: 'clickhouse-keeper',
    labels: (name) => ({ 'clickhouse-keeper.altinity.com/chk': name }),
    ports: () =>
      new Map([
        ['client', [2181]],
        ['raft', [9444]],
      ]),
    // Each server has a set and a service of its own.
    members: ({ name, value }) =>
      getList(value, 'spec', 'configuration', 'clusters').flatMap((cluster) =>
        listOrdinals(getField(cluster, 'layout', 'replicasCount'), 1).map(
          (index) => `chk-${name}-${String(getField(cluster, 'name'))}-0-${index}`,
        ),
      ),
  },
];

/** Kinds of other operators whose pods run a known system: they are named, and no more. */
export const UNSUPPORTED_OPERATOR_KINDS =
  /^(?:EtcdCluster|OpenSearchCluster|CassandraDatacenter|K8ssandraCluster|MariaDB|PerconaXtraDBCluster|RedisCluster|RedisSentinel|NifiCluster|Hazelcast|SolrCloud|RedisFailover|RedisReplication|Valkey|ValkeyCluster|NatsCluster|Vault|ClickHouseKeeper|KeeperCluster|Kafka|KafkaCluster|Zookeeper|ZookeeperCluster)$/;
