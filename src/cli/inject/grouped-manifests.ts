import { memoizeByObject } from '../../common/util/pure/collections.ts';
import { type NetworkPolicy, parseNetworkPolicies } from '../kubectl/network-policies.ts';
import {
  type ConfigMapObject,
  type DisruptionBudgetObject,
  parseConfigMaps,
  parseDisruptionBudgets,
  parseSecrets,
  parseWorkloads,
  type ServiceObject,
  type Workload,
} from '../kubectl/objects.ts';
import type { StatefulSet } from './manifest.ts';

/** The Kubernetes objects in the manifests that were passed to `inject`, grouped by kind. */
export interface Manifests {
  readonly sets: readonly StatefulSet[];
  readonly objects: readonly unknown[];
  readonly services: readonly ServiceObject[];
  readonly configMaps: readonly ConfigMapObject[];
  readonly budgets: readonly DisruptionBudgetObject[];
  readonly secrets: Readonly<ReturnType<typeof parseSecrets>>;
  readonly networkPolicies: readonly NetworkPolicy[];
  readonly workloads: readonly Workload[];
}

export function groupManifestsByKind(
  sets: readonly StatefulSet[],
  services: readonly ServiceObject[],
  objects: readonly unknown[],
): Manifests {
  return {
    sets,
    objects,
    services,
    configMaps: parseConfigMaps(objects),
    budgets: parseDisruptionBudgets(objects),
    secrets: parseSecrets(objects),
    networkPolicies: parseNetworkPolicies(objects),
    workloads: parseWorkloads(objects),
  };
}

/**
 * Caches a result for each input and name, such as a profile or a namespace. Many questions about one StatefulSet
 * involve all others, so their cost would otherwise grow with a power of the input's size.
 */
export function memoizeByName<Name extends string | null, Value extends NonNullable<unknown>>(
  compute: (manifests: Manifests, name: Name) => Value,
): (manifests: Manifests, name: Name) => Value {
  const getKnown = memoizeByObject((_: Manifests) => new Map<Name, Value>());
  return (manifests, name) =>
    getKnown(manifests).getOrInsertComputed(name, () => compute(manifests, name));
}
