import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findDivergence } from '../../../../src/agent/quorum/ensemble/divergence.ts';
import {
  createServerStatus,
  recordServerStatus,
  type TrackedServerStatus,
} from '../../../../src/common/model/server-status.ts';

/** Polls every two seconds, and gets one reading each time. */
function track(readings: readonly (readonly [string, number])[]) {
  return readings.reduce<TrackedServerStatus | null>((before, [position, entries], index) => {
    const commits = { position, entries, pending: 0 };
    return recordServerStatus(before, createServerStatus('serving', { commits }), 2_000 * index);
  }, null)?.data;
}

test('only a reading that the server gave twice in a row is compared', () => {
  assert.equal(
    track([
      ['0x1', 5],
      ['0x1', 6],
      ['0x2', 6],
    ]),
    undefined,
  );
  assert.deepEqual(
    track([
      ['0x1', 5],
      ['0x1', 6],
      ['0x1', 6],
    ])?.stable,
    [{ position: '0x1', entries: 6 }],
  );
});

test('the shared reading changes at most every 30 s, and the history keeps the later ones', () => {
  const repeat = (count: number) =>
    track([['0x1', 5], ['0x1', 5], ...Array.from({ length: count }, () => ['0x2', 6] as const)]);
  assert.equal(repeat(3)?.shared.position, '0x1');
  assert.deepEqual(
    repeat(3)?.stable.map(({ position }) => position),
    ['0x1', '0x2'],
  );
  assert.equal(repeat(15)?.shared.position, '0x2');
});

test('a member is named only if a majority of the whole ensemble agrees', () => {
  const findMinority = (offsets: readonly number[], size: number) =>
    findDivergence(
      offsets.map((offset, index) => ({ name: `zk-${index}`, offset })),
      size,
    )?.minority;
  assert.equal(findMinority([0, 0, 0], 3), undefined);
  assert.deepEqual(findMinority([0, 7, 7], 3), ['zk-0']);
  assert.deepEqual(findMinority([0, 7], 3), []);
  assert.deepEqual(findMinority([0, 7, 7], 5), []);
});
