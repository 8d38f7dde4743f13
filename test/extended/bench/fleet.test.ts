import assert from 'node:assert/strict';
import test from 'node:test';
import { skipWithout } from '../../support/tools.ts';
import { measureFleet } from './fleet.ts';

const skip = skipWithout('prometheus');

test('a fake fleet is measured when it is healthy and without a quorum', {
  skip,
}, async () => {
  const plan = { pods: 31, intervalSeconds: 1, rounds: 4 };
  const { healthy, lost } = await measureFleet(plan);
  for (const each of [healthy, lost]) {
    const shown = JSON.stringify(each);
    assert.ok(each.series > plan.pods * 100, shown);
    assert.ok(each.residentMiB > 10, shown);
    assert.ok(each.ruleSeconds > 0, shown);
    assert.ok(each.cpuSeconds > 0, shown);
  }
  assert.ok(lost.series > healthy.series, 'the findings add series');
});
