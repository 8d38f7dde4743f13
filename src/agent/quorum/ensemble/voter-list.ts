import { countSpareWeightedVoters, type VoteWeights } from '../../../common/model/vote-weights.ts';
import { findMostFrequent } from '../../../common/util/pure/collections.ts';
import { computeMajorityThreshold } from '../members/resolve-members.ts';

/** The voters according to one member. Lists that are compared use the same name for the same voter. */
export interface VoterList {
  /** The member whose list this is. */
  readonly member: string;
  readonly voters: readonly string[];
  /** The number of further voters whose names are unknown, such as those in another cluster. */
  readonly unnamed: number;
  /** Null if every voter has one vote. */
  readonly weights: VoteWeights | null;
}

/** Members that vote together: those that are known by name, and a number of unnamed voters. */
export interface Votes {
  readonly names: ReadonlySet<string>;
  readonly unnamed: number;
}

export type MemberNamePair = readonly [string, string];

export function countVotes({ voters }: VoterList, { names, unnamed }: Votes): number {
  return voters.filter((name) => names.has(name)).length + unnamed;
}

export function getMajority({ voters, unnamed }: VoterList): number {
  return computeMajorityThreshold(voters.length + unnamed);
}

/** Returns how many of the votes may be lost. The result is negative if they are no quorum. */
export function countSpareVotes(list: VoterList, votes: Votes): number {
  return list.weights === null
    ? countVotes(list, votes) - getMajority(list)
    : countSpareWeightedVoters(list.weights, votes.names);
}

export function isQuorum(list: VoterList, votes: Votes): boolean {
  return countSpareVotes(list, votes) >= 0;
}

/** Selects as many of the named members as possible such that all of them reach each other. */
export function selectConnectedMembers(
  names: readonly string[],
  unreachablePairs: readonly MemberNamePair[],
): ReadonlySet<string> {
  const connected = new Set(names);
  // Finding the largest such group is NP-hard. As an approximation, drop the member with the most
  // unreachable peers until no unreachable pair remains. The group can be too small, but its
  // members always reach each other.
  for (;;) {
    const pairs = unreachablePairs.filter((pair) => pair.every((name) => connected.has(name)));
    const [worst] = findMostFrequent(pairs.flat());
    if (worst === undefined) return connected;
    connected.delete(worst);
  }
}
