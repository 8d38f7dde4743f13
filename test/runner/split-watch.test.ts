import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSplitWatch, isSplit } from '../extended/cluster/harness/split-watch.ts';

const TWO_LEADERS = ['leader', 'leader', 'follower'];

test("the ledger accepts old leaders that step down soon after their successors' elections", () => {
  const watch = createSplitWatch();
  for (const startMs of [0, 60_000]) {
    watch.recordModes(TWO_LEADERS, startMs);
    watch.recordModes(TWO_LEADERS, startMs + 1_500);
    watch.recordModes(['none', 'leader', 'follower'], startMs + 2_000);
  }
  assert.equal(watch.readEvidence().longestOverlapMs, 1_500);
  assert.equal(isSplit(watch.readEvidence()), false);
});

test('the ledger reports two lasting leaders, even if neither acknowledges a write', () => {
  const watch = createSplitWatch();
  for (let nowMs = 0; nowMs <= 13_000; nowMs += 500) watch.recordModes(TWO_LEADERS, nowMs);
  watch.recordModes(['follower', 'leader', 'follower'], 13_500);
  assert.equal(isSplit(watch.readEvidence()), true);
});

test('the ledger reports a single write that an old leader commits after its successor', () => {
  const watch = createSplitWatch();
  for (const zxid of [0x1_0000_0007n, 0x2_0000_0001n, 0x1_0000_0008n]) watch.beginWrite()(zxid);
  assert.equal(isSplit(watch.readEvidence()), true);
});

test('the ledger accepts the acknowledgements of concurrent writes in any order', () => {
  const watch = createSplitWatch();
  const acknowledgeLate = watch.beginWrite();
  watch.beginWrite()(0x2_0000_0001n);
  acknowledgeLate(0x1_0000_0008n);
  assert.equal(isSplit(watch.readEvidence()), false);
});
