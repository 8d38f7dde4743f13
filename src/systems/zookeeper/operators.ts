import { getField } from '../../common/util/pure/json-fields.ts';
import {
  CONFLUENT_GATE_OBSTACLE,
  createPodNameLister,
  listOrdinals,
  type Operator,
} from '../shared/operators.ts';

/**
 * The reason why the readiness of the Pravega operator's pods must not depend on the quorum.
 * Source: `pkg/zk/generators.go` in the operator's code.
 */
const PRAVEGA_GATE_OBSTACLE =
  "the Pravega operator's headless Service lacks publishNotReadyAddresses and its pods start in order, so a new cluster would never get past the first pod";

export const ZOOKEEPER_OPERATORS: readonly Operator[] = [
  {
    group: 'platform.confluent.io',
    kind: 'Zookeeper',
    operator: 'Confluent',
    findGateObstacle: () => CONFLUENT_GATE_OBSTACLE,
    labels: (name) => ({ app: name, 'platform.confluent.io/type': 'zookeeper' }),
    ports: () => new Map([['client', [2181, 2182]]]),
    members: createPodNameLister(3, (name, index) => `${name}-${index}.${name}`),
  },
  {
    group: 'zookeeper.pravega.io',
    kind: 'ZookeeperCluster',
    operator: 'Pravega',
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
];
