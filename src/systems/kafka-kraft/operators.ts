import { getField, getList } from '../../common/util/pure/json-fields.ts';
import {
  CONFLUENT_GATE_OBSTACLE,
  type CustomResource,
  createPodNameLister,
  listOrdinals,
  type Operator,
} from '../shared/operators.ts';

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

export const KAFKA_KRAFT_OPERATORS: readonly Operator[] = [
  {
    // The labels, ports and pod names follow the classes `KafkaCluster` and `KafkaResources` in
    // Strimzi's source code.
    group: 'kafka.strimzi.io',
    kind: 'Kafka',
    operator: 'Strimzi',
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
    findGateObstacle: () => CONFLUENT_GATE_OBSTACLE,
    labels: (name) => ({ app: name, 'platform.confluent.io/type': 'kraftcontroller' }),
    ports: () => new Map([['controller', [9074]]]),
    members: createPodNameLister(3, (name, index) => `${name}-${index}.${name}`),
  },
];
