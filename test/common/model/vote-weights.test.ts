import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  countSpareWeightedVoters,
  groupVoterWeights,
  hasWeightedQuorum,
  listVoterWeights,
  listWeightedVoters,
  type VoteWeights,
} from '../../../src/common/model/vote-weights.ts';

function createWeights(...groups: readonly Record<string, number>[]): VoteWeights {
  return {
    groups: groups.map((weights) => ({
      totalWeight: Object.values(weights).reduce((sum, weight) => sum + weight, 0),
      weights: new Map(Object.entries(weights)),
    })),
  };
}

const EQUAL = createWeights({ a: 1, b: 1, c: 1 });
const HEAVY = createWeights({ a: 3, b: 1, c: 1 });
const THREE_GROUPS = createWeights(
  { a: 1, b: 1, c: 1 },
  { d: 1, e: 1, f: 1 },
  { g: 1, h: 1, i: 1 },
);
/** The group's weight includes a server that does not vote. */
const WITH_OBSERVER: VoteWeights = {
  groups: [{ totalWeight: 4, weights: new Map(Object.entries({ a: 1, b: 1, c: 1 })) }],
};

/** Each letter of `present` names one voter. */
const CASES: readonly (readonly [title: string, VoteWeights, present: string, spare: number])[] = [
  ['three equal voters tolerate one failure', EQUAL, 'abc', 1],
  ['two of three equal voters tolerate no failure', EQUAL, 'ab', 0],
  ['a name without a weight does not count', EQUAL, 'ax', -1],
  ['the worst case is the failure of the heaviest voter', HEAVY, 'abc', 0],
  ['a voter with most of the weight is a quorum', HEAVY, 'a', 0],
  ['most voters are no quorum without most of the weight', HEAVY, 'bc', -1],
  ['exactly half of the weight is no quorum', createWeights({ a: 2, b: 1, c: 1 }), 'bc', -1],
  ['three groups of three tolerate three failures', THREE_GROUPS, 'abcdefghi', 3],
  ['majorities in two of three groups are a quorum', THREE_GROUPS, 'abde', 0],
  ['most voters are no quorum with a majority in only one group', THREE_GROUPS, 'abcdg', -1],
  ['one of two groups is no quorum', createWeights({ a: 1 }, { b: 1 }), 'a', -1],
  ['a group without weight is ignored', createWeights({ a: 1 }, { b: 0 }), 'a', 0],
  ['no quorum exists if no group has weight', createWeights({ a: 0 }), 'a', -1],
  ['the weight of a server that does not vote raises the majority', WITH_OBSERVER, 'abc', 0],
];

for (const [title, weights, present, spare] of CASES) {
  test(title, () => {
    assert.equal(countSpareWeightedVoters(weights, new Set(present)), spare);
    assert.equal(hasWeightedQuorum(weights, new Set(present)), spare >= 0);
  });
}

test('the weights can be restored from the list that reports use', () => {
  for (const weights of [HEAVY, THREE_GROUPS, WITH_OBSERVER])
    assert.deepEqual(groupVoterWeights(listVoterWeights(weights)), weights);
  assert.equal(groupVoterWeights([]), null);
});

test('the voters of all groups are listed, including those without weight', () => {
  assert.deepEqual(listWeightedVoters(createWeights({ a: 1, b: 0 }, { c: 2 })), ['a', 'b', 'c']);
});
