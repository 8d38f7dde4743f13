import { groupBy } from '../../model/collections.ts';
import { countMajority } from '../members.ts';

/** The voters according to one member. All lists that are compared must use the same name for the same voter. */
export interface VoterList {
  readonly member: string;
  readonly voters: readonly string[];
}

/** Two voter lists, and a majority of each list such that the two majorities share no voter. */
export interface SplitBrainRisk {
  readonly lists: readonly [VoterList, VoterList];
  readonly majorities: readonly [readonly string[], readonly string[]];
}

/**
 * Finds two voter lists that allow disjoint majorities. Each majority could elect its own leader and acknowledge
 * writes. Adding or removing a single voter is always safe, whereas going from three voters to five is not.
 */
export function findSplitBrainRisk(lists: readonly VoterList[]): SplitBrainRisk | null {
  const groups = groupBy(lists, ({ voters }) => voters.toSorted().join(' '));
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
 * Returns true if `member` was added in a step that risks a split brain: another member still has a subset of its
 * voter list that omits it and that allows a disjoint majority. This is never true for the original members.
 */
export function isUnsafeAddition(lists: readonly VoterList[], member: string): boolean {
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
  // The first majority uses as few shared voters as possible, which leaves the most for the second.
  const taken = new Set(
    first
      .toSorted((a, b) => Number(inSecond.has(a)) - Number(inSecond.has(b)))
      .slice(0, countMajority(first.length)),
  );
  const remaining = second.filter((voter) => !taken.has(voter));
  const needed = countMajority(second.length);
  if (taken.size === 0 || remaining.length < needed) return null;
  return [first.filter((voter) => taken.has(voter)), remaining.slice(0, needed)];
}
