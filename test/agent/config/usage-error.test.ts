import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  computeEditDistance,
  findClosestMatch,
  formatTypoSuggestion,
} from '../../../src/common/input/usage-error.ts';

test('insertions, deletions, replacements and swaps each count as one edit', () => {
  assert.equal(computeEditDistance('members', 'members'), 0);
  assert.equal(computeEditDistance('member', 'members'), 1);
  assert.equal(computeEditDistance('memberss', 'members'), 1);
  assert.equal(computeEditDistance('nembers', 'members'), 1);
  assert.equal(computeEditDistance('mebmers', 'members'), 1);
  assert.equal(computeEditDistance('kitten', 'sitting'), 3);
  assert.equal(computeEditDistance('', 'abc'), 3);
});

test('the edit distance is symmetric and at most the length of the longer word', async () => {
  const word = fc.string({ maxLength: 12 });
  await fc.assert(
    fc.property(word, word, (a, b) => {
      assert.equal(computeEditDistance(a, b), computeEditDistance(b, a));
      assert.ok(computeEditDistance(a, b) <= Math.max(a.length, b.length));
      assert.equal(computeEditDistance(a, b) === 0, a === b);
    }),
  );
});

test('suggests the candidate with the fewest edits, and the first on a tie', () => {
  assert.equal(
    findClosestMatch('--memebers', ['--mesh', '--members', '--members-file']),
    '--members',
  );
  assert.equal(findClosestMatch('--no-bootstrap', ['--bootstrap', '--proc']), '--bootstrap');
  assert.equal(findClosestMatch('podName', ['pod-name', 'pod-ip']), 'pod-name');
  assert.equal(findClosestMatch('zoo', ['etcd', 'zookeeper']), 'zookeeper');
  assert.equal(findClosestMatch('x', []), null);
});

test('suggests nothing if no candidate is similar', () => {
  const profiles = ['zookeeper', 'cassandra', 'elasticsearch', 'etcd', 'nifi', 'rabbitmq'];
  assert.equal(findClosestMatch('zk', profiles), null);
  assert.equal(findClosestMatch('consul', profiles), null);
  assert.equal(findClosestMatch('-x', ['--ask', '--json', '--proc']), null);
  assert.equal(formatTypoSuggestion('zk', profiles, 'see the list'), 'see the list');
  assert.equal(formatTypoSuggestion('etdc', profiles, 'see the list'), 'did you mean etcd?');
});
