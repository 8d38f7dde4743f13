import { memoizeByObject } from '../../common/util/pure/collections.ts';
import { readServerConfigFromManifests } from './declared-config.ts';
import { type Manifests, memoizeByName } from './grouped-manifests.ts';
import { isSameNamespace, type StatefulSet } from './manifest.ts';
import { detectSystemOfSet, findInjectedSidecar } from './plan.ts';
import { resolvePods } from './resolve-pods.ts';
import { type EditedSet, findSplitEnsemble, listNames } from './restarts.ts';

const indexEnsembles = memoizeByObject(
  (edited: readonly EditedSet[]) => new Map(edited.map(({ input, ensemble }) => [input, ensemble])),
);

/** Returns a function that lists the members which the sidecar of a StatefulSet would get, if it runs this system. */
const createMemberReader = memoizeByName((manifests, profile: string | null) =>
  memoizeByObject((set: StatefulSet) => {
    const system = detectSystemOfSet(set, manifests);
    if (system.kind !== 'known' || system.profile !== profile) return [];
    const { members } = readServerConfigFromManifests(set, profile, manifests);
    const overrides = { ...members.overrides, ...findInjectedSidecar(set)?.overrides };
    return listNames(overrides.QUORUM_PROBE_MEMBERS);
  }),
);

/**
 * Lists the StatefulSets of the input that belong to the same ensemble as `one`, including itself
 * and those without a vote. A StatefulSet counts even if a later command adds its sidecar.
 */
export function listPeerSets(
  one: EditedSet,
  edited: readonly EditedSet[],
  manifests: Manifests,
): readonly StatefulSet[] {
  const readDeclaredMembers = createMemberReader(manifests, one.ensemble?.profile ?? null);
  const listMembers = (set: StatefulSet): readonly string[] => {
    const ensemble = indexEnsembles(edited).get(set);
    return ensemble ? listNames(ensemble.overrides.QUORUM_PROBE_MEMBERS) : readDeclaredMembers(set);
  };
  const listMemberSets = (set: StatefulSet): StatefulSet[] => [
    set,
    ...listMembers(set)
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
