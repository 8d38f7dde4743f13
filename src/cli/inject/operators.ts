import { MAX_REPLICAS, TooManyReplicasError } from '../../common/model/input-limits.ts';
import { getField, getList } from '../../common/util/pure/json-fields.ts';
import type { PortOverride } from '../../systems/index.ts';

/** A Kubernetes custom resource. */
export interface CustomResource {
  readonly group: string;
  readonly kind: string;
  readonly name: string;
  readonly namespace: string | null;
  /** The complete parsed manifest of the custom resource. */
  readonly value: unknown;
}

/** A kind of custom resource for which an operator creates the pods of a supported system. */
export interface OperatorKind {
  readonly group: string;
  readonly kind: string;
  readonly operator: string;
  readonly profile: string;
  /** Returns the labels that select the voting members' pods, given the custom resource's name. */
  readonly labels: (name: string) => Readonly<Record<string, string>>;
  /** Returns the ports that the operator configures instead of the system's defaults. */
  readonly ports?: (resource: CustomResource) => PortOverride;
  /**
   * Returns the DNS names of the voting members' pods, or `null` if the names cannot be derived
   * from the custom resources.
   */
  readonly members: (
    resource: CustomResource,
    all: readonly CustomResource[],
  ) => readonly string[] | null;
  /**
   * The kubectl command that prints the deployed custom resources. It is set if their `status` has
   * information that the manifests lack, such as node IDs.
   */
  readonly getCommand?: string;
  /**
   * Returns true if the operator creates pods of the monitored system for this resource. If the
   * function is absent, every resource of this kind qualifies.
   */
  readonly appliesTo?: (resource: CustomResource) => boolean;
  /**
   * Returns the reason why a quorum-based readinessProbe is unsafe with this operator, or `null` if
   * it is safe.
   */
  readonly findGateObstacle: (resource: CustomResource) => string | null;
  /** Returns true if neither the StatefulSet nor the operator waits for a ready pod before it creates another. */
  readonly hasParallelPods?: (resource: CustomResource) => boolean;
  /** The name of the operator's NetworkPolicy, if it creates one that opens only the server's own ports. */
  readonly networkPolicy?: (name: string) => string;
  /** The name of the StatefulSet that has all voters, if there is one. */
  readonly statefulSet?: (name: string) => string;
  /** The field of the resource that takes additional containers. */
  readonly containersField?: string;
  /** What the settings that the gate needs do to the operator. */
  readonly gateWarning?: string;
  /** True if the headless Service publishes only ready pods. */
  readonly hidesUnreadyPods?: boolean;
}

function listOrdinals(count: unknown, defaultCount: number): number[] {
  const length = typeof count === 'number' ? count : defaultCount;
  if (length > MAX_REPLICAS) throw new TooManyReplicasError('a custom resource', length);
  return Array.from({ length }, (_, index) => index);
}

/**
 * Returns a function that lists the DNS names of a custom resource's pods, one for each replica in
 * `spec.replicas`.
 */
const createPodNameLister =
  (defaultCount: number, pod: (name: string, index: number) => string) =>
  ({ name, value }: CustomResource): readonly string[] =>
    listOrdinals(getField(value, 'spec', 'replicas'), defaultCount).map((index) =>
      pod(name, index),
    );

/**
 * Returns the node IDs of a Strimzi pool, or `null` if only the operator knows them. A new pool takes
 * them from its `next-node-ids` annotation, and otherwise the lowest that no other pool uses (`NodeIdAssignor`).
 */
function listNodeIds({ value }: CustomResource, isOnlyPool: boolean): readonly unknown[] | null {
  const assigned = getList(value, 'status', 'nodeIds');
  if (assigned.length > 0) return assigned;
  if (!isOnlyPool) return null;
  const ordinals = listOrdinals(getField(value, 'spec', 'replicas'), 1);
  const annotation = getField(value, 'metadata', 'annotations', 'strimzi.io/next-node-ids');
  const requested = [...String(annotation ?? '').matchAll(/(\d+)(?:\s*-\s*(\d+))?/g)].flatMap(
    ([, first, last = first]) =>
      ordinals.map((offset) => Number(first) + offset).filter((id) => id <= Number(last)),
  );
  return [...new Set([...requested, ...ordinals])].slice(0, ordinals.length);
}

/**
 * Returns true if the nodes of an ECK node set vote. Elasticsearch 7 also accepts `node.master` in
 * place of `node.roles`, and a node with neither setting has all roles.
 */
function isMasterEligibleNodeSet(nodeSet: unknown): boolean {
  const getSetting = (name: string) =>
    getField(nodeSet, 'config', `node.${name}`) ?? getField(nodeSet, 'config', 'node', name);
  const roles = getSetting('roles');
  if (Array.isArray(roles)) return roles.includes('master');
  const master = getSetting('master');
  return master !== false && master !== 'false';
}

/**
 * The reason why the readiness of the Pravega operator's pods must not depend on the quorum.
 * Source: `pkg/zk/generators.go` in the operator's code.
 */
const PRAVEGA_GATE_OBSTACLE =
  "the Pravega operator's headless Service lacks publishNotReadyAddresses and its pods start in order, so a new cluster would never get past the first pod";

const CONFLUENT_GATE_OBSTACLE =
  "the Confluent operator's source is not public, so it is unknown whether it can start and upgrade pods that are not ready without a quorum";

export const OPERATORS: readonly OperatorKind[] = [
  {
    // The labels, ports and pod names follow the classes `KafkaCluster` and `KafkaResources` in
    // Strimzi's source code.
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
        .map((pool) => ({ pool, ids: listNodeIds(pool, pools.length === 1) }));
      if (voting.some(({ ids }) => ids === null)) return null;
      return voting.flatMap(({ pool, ids }) =>
        (ids ?? []).map((id) => `${name}-${pool.name}-${String(id)}.${name}-kafka-brokers`),
      );
    },
    // Readiness can safely depend on the quorum, because Strimzi creates all pods at once,
    // publishes unready pods in DNS, and restarts pods itself.
    findGateObstacle: () => null,
    networkPolicy: (name) => `${name}-network-policy-kafka`,
    getCommand: 'kubectl get kafka,kafkanodepool -o yaml',
  },
  {
    group: 'platform.confluent.io',
    kind: 'KRaftController',
    operator: 'Confluent',
    profile: 'kafka-kraft',
    findGateObstacle: () => CONFLUENT_GATE_OBSTACLE,
    labels: (name) => ({ app: name, 'platform.confluent.io/type': 'kraftcontroller' }),
    ports: () => new Map([['controller', [9074]]]),
    members: createPodNameLister(3, (name, index) => `${name}-${index}.${name}`),
  },
  {
    group: 'platform.confluent.io',
    kind: 'Zookeeper',
    operator: 'Confluent',
    profile: 'zookeeper',
    findGateObstacle: () => CONFLUENT_GATE_OBSTACLE,
    labels: (name) => ({ app: name, 'platform.confluent.io/type': 'zookeeper' }),
    ports: () => new Map([['client', [2181, 2182]]]),
    members: createPodNameLister(3, (name, index) => `${name}-${index}.${name}`),
  },
  {
    group: 'zookeeper.pravega.io',
    kind: 'ZookeeperCluster',
    operator: 'Pravega',
    profile: 'zookeeper',
    statefulSet: (name) => name,
    containersField: 'spec.containers',
    hidesUnreadyPods: true,
    labels: (name) => ({ app: name, kind: 'ZookeeperMember' }),
    members: createPodNameLister(3, (name, index) => `${name}-${index}.${name}-headless`),
    findGateObstacle: () => PRAVEGA_GATE_OBSTACLE,
  },
  {
    // Unless it is given an existing ensemble, the Solr operator creates a ZookeeperCluster for the
    // Pravega operator. Source of the name: `ProvidedZookeeperName` in the Solr operator's code.
    group: 'solr.apache.org',
    kind: 'SolrCloud',
    operator: 'Pravega',
    profile: 'zookeeper',
    appliesTo: ({ value }) => !getField(value, 'spec', 'zookeeperRef', 'connectionInfo'),
    statefulSet: (name) => `${name}-solrcloud-zookeeper`,
    hidesUnreadyPods: true,
    labels: (name) => ({ app: `${name}-solrcloud-zookeeper`, kind: 'ZookeeperMember' }),
    members: ({ name, value }) =>
      listOrdinals(getField(value, 'spec', 'zookeeperRef', 'provided', 'replicas'), 3).map(
        (index) => `${name}-solrcloud-zookeeper-${index}.${name}-solrcloud-zookeeper-headless`,
      ),
    findGateObstacle: () => PRAVEGA_GATE_OBSTACLE,
  },
  {
    group: 'rabbitmq.com',
    kind: 'RabbitmqCluster',
    operator: 'RabbitMQ',
    profile: 'rabbitmq',
    statefulSet: (name) => `${name}-server`,
    containersField: 'spec.override.statefulSet.spec.template.spec.containers',
    // Under OnDelete, the StatefulSet's currentRevision does not advance (kubernetes/kubernetes#136833).
    gateWarning:
      'with OnDelete, the RabbitMQ operator can take an update for unfinished, and then enables no plugins or feature flags and rebalances no queues. If ReconcileSuccess stays Unknown after rollout has succeeded, remove OnDelete from the override until it is True, and then restore OnDelete. That replaces no pod',
    labels: (name) => ({
      'app.kubernetes.io/name': name,
      'app.kubernetes.io/component': 'rabbitmq',
    }),
    members: createPodNameLister(1, (name, index) => `${name}-server-${index}.${name}-nodes`),
    // The RabbitMQ operator uses Parallel pod management (`internal/resource/statefulset.go` in its
    // source), so a quorum-based readinessProbe is safe only with the OnDelete update strategy.
    hasParallelPods: ({ value }) =>
      getField(value, 'spec', 'override', 'statefulSet', 'spec', 'podManagementPolicy') !==
      'OrderedReady',
    findGateObstacle: ({ value }) =>
      getField(value, 'spec', 'override', 'statefulSet', 'spec', 'updateStrategy', 'type') ===
      'OnDelete'
        ? null
        : "the RabbitMQ operator's StatefulSet has podManagementPolicy Parallel, so a rolling update can replace all unready members at once. To use --gate, set spec.override.statefulSet.spec.updateStrategy.type to OnDelete, and replace pods with quorum-probe rollout",
  },
  {
    group: 'elasticsearch.k8s.elastic.co',
    kind: 'Elasticsearch',
    operator: 'ECK',
    profile: 'elasticsearch',
    // Readiness can safely depend on the quorum, because ECK's StatefulSets use Parallel pod
    // management and the OnDelete update strategy, and its Services publish unready pods.
    findGateObstacle: () => null,
    labels: (name) => ({
      'elasticsearch.k8s.elastic.co/cluster-name': name,
      'elasticsearch.k8s.elastic.co/node-master': 'true',
    }),
    members: ({ name, value }) =>
      getList(value, 'spec', 'nodeSets')
        .filter(isMasterEligibleNodeSet)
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
    findGateObstacle: () =>
      'the Altinity operator gives each server its own StatefulSet and Service, so the sidecar cannot distinguish the first startup from a lost quorum',
    labels: (name) => ({ 'clickhouse-keeper.altinity.com/chk': name }),
    ports: () =>
      new Map([
        ['client', [2181]],
        ['raft', [9444]],
      ]),
    // The members are addressed by Service name, because the Altinity operator creates a separate
    // StatefulSet and Service for each server.
    members: ({ name, value }) =>
      getList(value, 'spec', 'configuration', 'clusters').flatMap((cluster) =>
        listOrdinals(getField(cluster, 'layout', 'replicasCount'), 1).map(
          (index) => `chk-${name}-${String(getField(cluster, 'name'))}-0-${index}`,
        ),
      ),
  },
];

/**
 * Matches the kinds of custom resources that run a supported clustered system, but for which
 * `inject --policy` cannot generate a MutatingAdmissionPolicy that adds the sidecar.
 */
export const UNSUPPORTED_OPERATOR_KINDS =
  /^(?:EtcdCluster|OpenSearchCluster|CassandraDatacenter|K8ssandraCluster|MariaDB|PerconaXtraDBCluster|RedisCluster|RedisSentinel|NifiCluster|Hazelcast|PulsarCluster|Milvus|RedisFailover|RedisReplication|Valkey|ValkeyCluster|NatsCluster|Vault|ClickHouseKeeper|KeeperCluster|Kafka|KafkaCluster|Zookeeper|ZookeeperCluster)$/i;
