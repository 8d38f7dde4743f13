import assert from 'node:assert/strict';
import test from 'node:test';
import { createProcessStatsReader } from '../../../../src/agent/http/metrics/process.ts';

test('two scrapers see the same maximum lag, which expires after two minutes', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const read = createProcessStatsReader();
  const beganMs = performance.now();
  // The histogram has a resolution of one second.
  while (read().eventLoopLagSeconds < 0.2 && performance.now() - beganMs < 20_000) {
    // This call blocks the event loop without taking a core from the other tests.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_500);
    await new Promise((resolve) => setTimeout(resolve, 600));
  }
  const { eventLoopLagSeconds } = read();
  assert.ok(eventLoopLagSeconds >= 0.2);
  assert.equal(read().eventLoopLagSeconds, eventLoopLagSeconds, 'the second scraper');
  t.mock.timers.tick(60_000);
  assert.equal(read().eventLoopLagSeconds, eventLoopLagSeconds, 'after the record was begun anew');
  t.mock.timers.tick(60_000);
  assert.ok(read().eventLoopLagSeconds < eventLoopLagSeconds);
});
