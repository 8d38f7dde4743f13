import { getField, getList } from '../../common/util/pure/json-fields.ts';
import { listOrdinals, type Operator } from '../shared/operators.ts';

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

export const ELASTICSEARCH_OPERATORS: readonly Operator[] = [
  {
    group: 'elasticsearch.k8s.elastic.co',
    kind: 'Elasticsearch',
    operator: 'ECK',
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
];
