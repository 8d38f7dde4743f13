/** Reads what an operator's owner reference and labels say about a StatefulSet. */

import { CLI_RULES } from '../../systems/cli.ts';
import { readLabelSettings } from '../kubectl/server-settings.ts';
import { findNonVoterSetting } from '../shared/from-settings.ts';
import { isSameNamespace, type StatefulSet } from './manifest.ts';

/** Returns the operator's resource that describes the StatefulSet's ensemble, and its system. */
export function findEnsembleOwner({
  metadata,
}: StatefulSet): { readonly title: string; readonly profile: string } | null {
  for (const { kind, name } of metadata.ownerReferences ?? []) {
    const [profile] =
      [...CLI_RULES].find(([, { detection }]) => detection.ownerKind?.test(kind)) ?? [];
    if (profile !== undefined) return { title: `${kind} ${name}`, profile };
  }
  return null;
}

export function haveSameOwner(one: StatefulSet, other: StatefulSet): boolean {
  const owner = findEnsembleOwner(one);
  return (
    owner !== null && isSameNamespace(one, other) && owner.title === findEnsembleOwner(other)?.title
  );
}

export function findNonVoterLabel({ spec }: StatefulSet, profile: string): string | null {
  return findNonVoterSetting(profile, readLabelSettings(spec.template.metadata?.labels));
}

/**
 * Whether the operator labels a StatefulSet as non-voting, and its voters are selected too. Such a
 * selection means the whole ensemble, in which only the voters get the sidecar.
 */
export function isSelectedWithItsVoters(
  set: StatefulSet,
  selected: readonly StatefulSet[],
): boolean {
  const owner = findEnsembleOwner(set);
  if (owner === null || findNonVoterLabel(set, owner.profile) === null) return false;
  return selected.some(
    (one) => haveSameOwner(set, one) && findNonVoterLabel(one, owner.profile) === null,
  );
}
