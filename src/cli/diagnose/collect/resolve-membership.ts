import { quote, UsageError } from '../../../common/input/usage-error.ts';
import type { Profile } from '../../../common/model/profile.ts';
import type { Ensemble } from '../../../common/model/settings.ts';
import type { DetectionOverrides } from '../request.ts';
import { type CollectedEnsembleData, type CollectedPod, isSizeOverridden } from './collection.ts';
import { type MemberList, resolveMemberLists } from './member-lists.ts';
import { createMissingPodPlaceholder } from './pod-details.ts';

export interface Membership extends Pick<CollectedEnsembleData, 'pods' | 'size'> {
  /** The default membership, which is used to evaluate a pod whose own member list is unknown. */
  readonly ensemble: Ensemble;
  /** The pods without a vote. They are needed if `ensemble` has only the number of members. */
  readonly observers: readonly string[];
  readonly byPod: ReadonlyMap<string, { readonly list: MemberList; readonly ensemble: Ensemble }>;
}

/**
 * Determines the members of the ensemble. The sources are, in order of precedence, `--members` or
 * `--ensemble-size`, the member lists that the pods report, and the StatefulSet's `replicas`. A
 * voter whose pod does not exist gets a placeholder entry in `pods`.
 */
export function resolveMembership(
  collection: CollectedEnsembleData,
  profile: Profile,
  { observers }: DetectionOverrides,
  trustsSidecarList?: (pod: CollectedPod) => boolean,
): Membership {
  const { size } = collection;
  const fallback = buildEnsembleFromPods(collection, observers);
  const lists = isSizeOverridden(size)
    ? null
    : resolveMemberLists(collection.pods, profile, trustsSidecarList);
  if (lists === null)
    return { pods: collection.pods, size, ensemble: fallback, observers, byPod: new Map() };
  const existing = collection.pods.map(({ facts }) => facts.name);
  const names = [
    ...new Set([...existing, ...[...lists.byPod.values()].flatMap(({ voters }) => voters)]),
  ];
  // Add placeholders for voters that have no pod. If `replicas` is known, `collection.pods` already
  // covers all expected ordinals, so the additional voters are marked as surplus.
  const missing = names
    .slice(existing.length)
    .map((name) => ({ ...createMissingPodPlaceholder(name), isSurplus: size.kind === 'known' }));
  const { reference } = lists;
  const members = names.length + reference.externalVoters;
  return {
    pods: [...collection.pods, ...missing],
    size:
      size.kind === 'known' && size.members === members
        ? size
        : { kind: 'known', members, by: `member list of the ${reference.source}` },
    ensemble: buildEnsembleFromList(reference, names),
    observers: names.filter((name) => !reference.voters.includes(name)),
    byPod: new Map(
      [...lists.byPod].map(([name, list]) => [
        name,
        { list, ensemble: buildEnsembleFromList(list, names) },
      ]),
    ),
  };
}

/**
 * Builds the ensemble's membership from one pod's member list. A pod that is not listed as a voter
 * is treated as a non-voting observer, because it may still connect to the others.
 */
function buildEnsembleFromList(
  { voters, externalVoters, externalObservers, weights }: MemberList,
  names: readonly string[],
): Ensemble {
  const members = names.map((name) => ({ name, literal: false, observer: !voters.includes(name) }));
  if (externalVoters === 0)
    return {
      kind: 'members',
      members,
      ...(weights && { verifier: { kind: 'weights', ...weights } }),
    };
  const observers = members.filter(({ observer }) => observer).length + externalObservers;
  return { kind: 'size', voters: voters.length + externalVoters, observers };
}

/**
 * Builds the ensemble's membership from the discovered pods. If the pod count matches the ensemble
 * size, the result lists the pods by name. Otherwise the result contains at most the ensemble size.
 */
function buildEnsembleFromPods(
  { pods, size }: CollectedEnsembleData,
  observers: readonly string[],
): Ensemble {
  const names = pods.map(({ facts }) => facts.name);
  const unknownName = observers.find((name) => !names.includes(name));
  if (unknownName !== undefined) {
    throw new UsageError(
      `--observers: ${quote(unknownName)} is not a member; the members are ${names.join(', ')}`,
    );
  }
  if (observers.length >= names.length) {
    throw new UsageError(
      '--observers lists every member, but at least one member must vote; list only the non-voting members',
    );
  }
  if (size.kind === 'unknown') return { kind: 'unset' };
  if (size.members !== names.length) {
    return {
      kind: 'size',
      voters: Math.max(1, size.members - observers.length),
      observers: observers.length,
    };
  }
  return {
    kind: 'members',
    members: names.map((name) => ({ name, literal: false, observer: observers.includes(name) })),
  };
}
