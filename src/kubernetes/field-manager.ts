/**
 * The field manager for changes to objects that Flux may manage. At each reconciliation, a Flux
 * Kustomization removes the fields that are not in its source if their manager's name starts with
 * `kubectl`. Flux documents this name for fields that must stay, and it needs no Flux in the cluster.
 * https://fluxcd.io/flux/components/kustomize/kustomizations/#override
 */
export const FIELD_MANAGER_FLAG = '--field-manager=flux-client-side-apply';
