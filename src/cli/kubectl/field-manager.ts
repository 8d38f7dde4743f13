import type { ServiceObject, StatefulSetObject } from './objects.ts';

/**
 * The field manager for changes to objects that Flux may manage. At each reconciliation, a Flux
 * Kustomization removes the fields that are not in its source if their manager's name starts with
 * `kubectl`. Flux documents this name for fields that must stay, and it needs no Flux in the cluster.
 * https://fluxcd.io/flux/components/kustomize/kustomizations/#override
 */
export const FIELD_MANAGER_FLAG = '--field-manager=flux-client-side-apply';

const FLUX_LABELS = ['kustomize.toolkit.fluxcd.io/name', 'helm.toolkit.fluxcd.io/name'];

export function isManagedByFlux({ metadata }: Pick<StatefulSetObject, 'metadata'>): boolean {
  return FLUX_LABELS.some((label) => metadata.labels?.[label] !== undefined);
}

/** Returns the flag with a leading space for a printed command, or nothing without Flux. */
export function formatFieldManagerFlag(object: StatefulSetObject | ServiceObject): string {
  return isManagedByFlux(object) ? ` ${FIELD_MANAGER_FLAG}` : '';
}
