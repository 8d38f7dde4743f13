import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  alignDelayMs,
  hasIntervalPassed,
} from '../../../../src/common/util/pure/aligned-timers.ts';

test('timers that start at any time reach whole seconds, and are never much early or late', () => {
  for (const intervalMs of [1_000, 2_000, 5_000]) {
    for (let startMs = 0.4; startMs < 1_000; startMs += 37) {
      let nowMs = startMs;
      for (let round = 0; round < 12; round += 1) {
        const workMs = 2;
        const delayMs = alignDelayMs(intervalMs, nowMs + workMs);
        assert.ok(
          delayMs <= intervalMs + 3 && hasIntervalPassed(delayMs, intervalMs),
          `${delayMs}`,
        );
        nowMs += workMs + delayMs;
      }
      assert.ok(Math.abs(nowMs - 1_000 * Math.round(nowMs / 1_000)) <= 1, `${nowMs}`);
    }
  }
});

test('a timer that has fired a millisecond early stays aligned', () => {
  assert.equal(alignDelayMs(1_000, 6_999), 1_001);
});

test('delays and intervals below a second are exact', () => {
  assert.equal(alignDelayMs(250, 6_950), 250);
  assert.equal(hasIntervalPassed(249, 250), false);
  assert.equal(hasIntervalPassed(750, 1_000), false);
});
