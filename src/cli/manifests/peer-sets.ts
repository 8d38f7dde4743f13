import { readServerConfigFromManifests } from './declared-config.ts';
import type { Manifests } from './grouped-manifests.ts';
import { isSameNamespace, type StatefulSet } from './manifest.ts';
import { detectSystemOfSet, findInjectedSidecar } from './plan.ts';
import { resolvePods } from './resolve-pods.ts';
import { type EditedSet, findSplitEnsemble, listNames } from './restarts.ts';

/**
 * Lists the StatefulSets of the input that belong to the same ensemble as `one`, including itself
 * and those without a vote. A StatefulSet counts even if a later command adds its sidecar.
 */
export function listPeerSets(
  one: EditedSet,
  edited: readonly EditedSet[],
  manifests: Manifests,
): readonly StatefulSet[] {
  const readMembers = (set: StatefulSet): string | undefined => {
    const ensemble = edited.find(({ input }) => input === set)?.ensemble;
    if (ensemble) return ensemble.overrides.QUORUM_PROBE_MEMBERS;
    const system = detectSystemOfSet(set, manifests);
    if (system.kind !== 'known' || system.profile !== one.ensemble?.profile) return undefined;
    const { members } = readServerConfigFromManifests(set, system.profile, manifests);
    return { ...members.overrides, ...findInjectedSidecar(set)?.overrides }.QUORUM_PROBE_MEMBERS;
  };
  const listMemberSets = (set: StatefulSet): StatefulSet[] => [
    set,
    ...listNames(readMembers(set))
      .flatMap((name) => resolvePods(name, set, manifests))
      .map((pod) => pod.set),
  ];
  const own = new Set([
    ...listMemberSets(one.input),
    ...(findSplitEnsemble(one, manifests)?.sets ?? []),
  ]);
  return manifests.sets.filter(
    (set) =>
      isSameNamespace(set, one.input) && listMemberSets(set).some((member) => own.has(member)),
  );
}
