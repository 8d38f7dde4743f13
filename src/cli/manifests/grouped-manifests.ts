import {
  type ConfigMapObject,
  type DisruptionBudgetObject,
  parseConfigMaps,
  parseDisruptionBudgets,
  type ServiceObject,
} from '../kubernetes/objects.ts';
import type { StatefulSet } from './manifest.ts';

/** The Kubernetes objects in the manifests that were passed to `inject`, grouped by kind. */
export interface Manifests {
  readonly sets: readonly StatefulSet[];
  readonly objects: readonly unknown[];
  readonly services: readonly ServiceObject[];
  readonly configMaps: readonly ConfigMapObject[];
  readonly budgets: readonly DisruptionBudgetObject[];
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
  };
}
