/** Finds the pods that the StatefulSets of the input will have, and the host names that refer to them. */

import { MAX_REPLICAS, TooManyReplicasError } from '../../common/model/input-limits.ts';
import { stripDomain } from '../../common/model/member-names.ts';
import { matchesSelector } from '../kubectl/label-selector.ts';
import { POD_NAME_LABEL } from '../kubectl/stateful-set.ts';
import { type Manifests, memoizeByName } from './grouped-manifests.ts';
import { formatObjectName, isSameNamespace, type StatefulSet } from './manifest.ts';

export interface Member {
  /** The DNS name, relative to the namespace. */
  readonly name: string;
  readonly isObserver: boolean;
}

export interface Pod extends Member {
  readonly set: StatefulSet;
}

/** Lists the pods of a StatefulSet. A set that is scaled to zero counts as having one pod. */
export function listPods(set: StatefulSet): Pod[] {
  const { replicas, ordinals, serviceName } = set.spec;
  const first = ordinals?.start ?? 0;
  const domain = serviceName ? `.${serviceName}` : '';
  const count = Math.max(replicas ?? 1, 1);
  if (count > MAX_REPLICAS) throw new TooManyReplicasError(formatObjectName(set), count);
  return Array.from({ length: count }, (_, index) => ({
    name: `${set.metadata.name}-${first + index}${domain}`,
    isObserver: false,
    set,
  }));
}

/** Lists the pods that a StatefulSet in this namespace can name, also by their names without a domain. */
const indexPods = memoizeByName(({ sets }, namespace: string) => {
  const place = { metadata: { name: '', namespace } };
  const pods = sets.filter((one) => isSameNamespace(one, place)).flatMap(listPods);
  return { pods, byName: Map.groupBy(pods, ({ name }) => stripDomain(name)) };
});

/**
 * Finds the pods that a host name in the server's configured member list refers to. The host name
 * may be that of a pod or of a Service in the input manifests.
 */
export function resolvePods(host: string, set: StatefulSet, manifests: Manifests): readonly Pod[] {
  // In a member list, 0.0.0.0 means the server itself. This notation is common if each member has
  // its own StatefulSet.
  if (host === '0.0.0.0') return listPods(set);
  const { pods, byName } = indexPods(manifests, set.metadata.namespace ?? '');
  const label = stripDomain(host);
  const same = byName.get(label);
  if (same !== undefined) return same;
  const selector = manifests.services.find(
    (one) => one.metadata.name === label && isSameNamespace(one, set),
  )?.spec.selector;
  return pods.filter(({ name, set: { spec } }) => {
    const own = { [POD_NAME_LABEL]: stripDomain(name) };
    return selector
      ? matchesSelector(selector, { ...spec.template.metadata?.labels, ...own })
      : spec.serviceName === label;
  });
}
