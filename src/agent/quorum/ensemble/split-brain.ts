import { computeMajorityThreshold } from '../members/resolve-members.ts';
import type { VoterList } from './voter-list.ts';

type NamedVoters = Pick<VoterList, 'member' | 'voters'>;

/**
 * Evidence that a split brain is possible: two members' differing voter lists, and a majority of
 * each list such that the two majorities share no voter.
 */
export interface SplitBrainRisk {
  readonly lists: readonly [NamedVoters, NamedVoters];
  readonly majorities: readonly [readonly string[], readonly string[]];
}

/**
 * Finds two voter lists that allow disjoint majorities. Each majority could elect its own leader and acknowledge
 * writes. Adding or removing a single voter is always safe, whereas going from three voters to five is not.
 */
export function findSplitBrainRisk(lists: readonly NamedVoters[]): SplitBrainRisk | null {
  const groups = Map.groupBy(lists, ({ voters }) => voters.toSorted().join(' '));
  const distinct = [...groups.values()].flatMap((group) => group.slice(0, 1));
  for (const [index, first] of distinct.entries()) {
    for (const second of distinct.slice(index + 1)) {
      const majorities = findDisjointMajorities(first.voters, second.voters);
      if (majorities !== null) return { lists: [first, second], majorities };
    }
  }
  return null;
}

/**
 * Returns true if `member` was added by a scale-up that risks a split brain. For example, after
 * scaling from {a, b, c} to {a, b, c, d, e}, a and b are a majority of the old list while c, d and
 * e are a majority of the new one. The result is then true for d and e as long as any member still
 * has the old list. It is never true for the original members.
 */
export function isNewVoterRiskingSplitBrain(
  lists: readonly NamedVoters[],
  member: string,
): boolean {
  const own = lists.find((list) => list.member === member)?.voters ?? [];
  return (
    own.includes(member) &&
    lists.some(
      ({ voters }) =>
        !voters.includes(member) &&
        voters.every((voter) => own.includes(voter)) &&
        findDisjointMajorities(own, voters) !== null,
    )
  );
}

function findDisjointMajorities(
  first: readonly string[],
  second: readonly string[],
): SplitBrainRisk['majorities'] | null {
  const inSecond = new Set(second);
  // Build a majority of the first list from as few shared voters as possible. This leaves the most
  // voters for a separate majority of the second list.
  const taken = new Set(
    first
      .toSorted((a, b) => Number(inSecond.has(a)) - Number(inSecond.has(b)))
      .slice(0, computeMajorityThreshold(first.length)),
  );
  const remaining = second.filter((voter) => !taken.has(voter));
  const needed = computeMajorityThreshold(second.length);
  if (taken.size === 0 || remaining.length < needed) return null;
  return [first.filter((voter) => taken.has(voter)), remaining.slice(0, needed)];
}
