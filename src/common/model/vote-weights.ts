/**
 * A group of members in a cluster with weighted votes. The group counts toward the quorum if
 * members with more than half of its total weight are present.
 */
export interface WeightedVoterGroup {
  /** The weight of all servers in the group, including those that do not vote. */
  readonly totalWeight: number;
  /** The weight of each voter, by configured name. */
  readonly weights: ReadonlyMap<string, number>;
}

/** The configuration of a cluster with weighted votes. Each voting member belongs to one group. */
export interface VoteWeights {
  readonly groups: readonly WeightedVoterGroup[];
}

/** One voter's part of `VoteWeights`, in the form that reports and saved files use. */
export interface VoterWeight {
  /** A number that the voters of one group share. */
  readonly group: number;
  readonly weight: number;
  readonly groupWeight: number;
}

export interface NamedVoterWeight extends VoterWeight {
  readonly name: string;
}

export function listVoterWeights({ groups }: VoteWeights): NamedVoterWeight[] {
  return groups.flatMap(({ totalWeight, weights }, group) =>
    [...weights].map(([name, weight]) => ({ name, group, weight, groupWeight: totalWeight })),
  );
}

/** Reverses `listVoterWeights`. Returns null if no voter has a weight. */
export function groupVoterWeights(voters: readonly NamedVoterWeight[]): VoteWeights | null {
  const groups = [...Map.groupBy(voters, ({ group }) => group).values()].map((members) => ({
    totalWeight: members[0]?.groupWeight ?? 0,
    weights: new Map(members.map(({ name, weight }) => [name, weight])),
  }));
  return groups.length === 0 ? null : { groups };
}

export function listWeightedVoters({ groups }: VoteWeights): string[] {
  return groups.flatMap(({ weights }) => [...weights.keys()]);
}

export function hasWeightedQuorum(weights: VoteWeights, voters: ReadonlySet<string>): boolean {
  return countSpareWeightedVoters(weights, voters) >= 0;
}

/**
 * Returns how many of the named voters may fail in the worst case, or -1 if they are no quorum. A
 * quorum needs more than half of the weight in more than half of the groups. Groups without weight
 * are ignored, as in the server's `QuorumHierarchical`.
 */
export function countSpareWeightedVoters(
  { groups }: VoteWeights,
  voters: ReadonlySet<string>,
): number {
  const counting = groups.filter(({ totalWeight }) => totalWeight > 0);
  const failuresPerGroup = counting
    .map((group) => countFailuresToLoseGroup(group, voters))
    .sort((a, b) => a - b);
  const groupsToLose = Math.ceil(counting.length / 2);
  return failuresPerGroup.slice(0, groupsToLose).reduce((sum, count) => sum + count, 0) - 1;
}

function countFailuresToLoseGroup(
  { totalWeight, weights }: WeightedVoterGroup,
  voters: ReadonlySet<string>,
): number {
  const present = [...weights].flatMap(([name, weight]) => (voters.has(name) ? [weight] : []));
  let remaining = present.reduce((sum, weight) => sum + weight, 0);
  let failures = 0;
  for (const weight of present.sort((a, b) => b - a)) {
    if (2 * remaining <= totalWeight) break;
    remaining -= weight;
    failures += 1;
  }
  return failures;
}
