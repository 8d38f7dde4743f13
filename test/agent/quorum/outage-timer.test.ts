import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  IDLE_OUTAGE_TIMER,
  isOutage,
  updateOutageTimer,
} from '../../../src/agent/quorum/outage-timer.ts';

/** Plays periods that alternate between failing and working, and lists the seconds at which the result changes. */
function listChanges(
  periodsSeconds: readonly number[],
  stepSeconds = 1,
  kind: 'failures' | 'interruptions' = 'failures',
): number[] {
  const states = periodsSeconds.flatMap((seconds, at) =>
    Array<boolean>(seconds).fill(at % 2 === 0),
  );
  const changes: number[] = [];
  let timer = IDLE_OUTAGE_TIMER;
  for (let second = 0; second < states.length; second += stepSeconds) {
    const isDown = states[second] === true;
    const next = updateOutageTimer(timer, second * 1_000, isDown && kind === 'failures', isDown);
    if (isOutage(next) !== isOutage(timer)) changes.push(second);
    timer = next;
  }
  return changes;
}

for (const [history, periods, changes] of [
  ['a slow election', [59, 400], []],
  ['an unbroken failure', [200, 100], [60, 200]],
  ['two slow elections', [45, 5, 45, 400], []],
  ['a rollout with three short elections', [30, 30, 30, 30, 30, 400], []],
  ['failures that are far apart', [50, 200, 50, 200, 50, 400], []],
  ['repeated failures', [40, 50, 40, 50, 40, 200], [200, 280]],
  ['a failure during the recovery', [40, 50, 40, 50, 40, 50, 5, 200], [200, 335]],
  ['an election soon after a long failure', [115, 27, 2, 53, 2, 53, 2, 200], [60, 115]],
  ['a short failure before a long one', [5, 10, 200, 100], [75, 215]],
  ['a long failure before two short elections', [600, 100, 5, 85, 5, 200], [60, 600]],
  ['a long failure before two slow elections', [600, 100, 30, 30, 30, 200], [60, 600, 770, 850]],
  [
    'a series of failures that become shorter',
    [40, 50, 40, 50, 40, 50, 5, 50, 5, 50, 5, 50, 5, 50, 5, 200],
    [200, 555],
  ],
] as const) {
  test(`${history} ${changes.length === 0 ? 'is no outage' : `is an outage from ${changes.join(' to ')} s`}`, () => {
    assert.deepEqual(listChanges(periods), changes);
    assert.deepEqual(listChanges(periods, 5), changes);
  });
}

test('failures are an outage once they fill more than half of three minutes', () => {
  assert.deepEqual(listChanges([55, 5, 55, 400]), [96, 175]);
  assert.deepEqual(listChanges([40, 10, 40, 10, 40, 200]), [111, 200]);
  assert.deepEqual(listChanges([600, 30, 30, 30, 30, 200]), [60, 600, 691, 780]);
});

for (const [history, periods, changes] of [
  ['a server that is stopped once', [600, 200], []],
  ['a server that is stopped for a third of the time', [40, 80, 40, 80, 40, 80, 40, 200], []],
  ['a crash loop', [40, 10, 40, 10, 40, 200], [111, 200]],
  ['a crash loop that ends in a lasting stop', [50, 10, 600, 200], [101, 230]],
] as const) {
  test(`${history} ${changes.length === 0 ? 'is no outage' : `is an outage from ${changes.join(' to ')} s`}`, () => {
    assert.deepEqual(listChanges(periods, 1, 'interruptions'), changes);
  });
}

test('any failures that fill more than half of three minutes are an outage by then', async () => {
  const periods = fc.array(fc.integer({ min: 1, max: 100 }), { minLength: 1, maxLength: 30 });
  await fc.assert(
    fc.property(periods, (periodsSeconds) => {
      const states = periodsSeconds.flatMap((seconds, at) => Array(seconds).fill(at % 2 === 0));
      const [outageSecond = Infinity] = listChanges([...periodsSeconds, 1]);
      for (let end = 1; end < Math.min(outageSecond, states.length); end += 1)
        assert.ok(states.slice(Math.max(0, end - 180), end).filter(Boolean).length <= 90);
    }),
  );
});

test('the timer remembers only the failures of its window', () => {
  let timer = IDLE_OUTAGE_TIMER;
  for (let second = 0; second < 1_000; second += 1)
    timer = updateOutageTimer(timer, second * 1_000, second % 2 === 0);
  assert.ok(timer.failures.length <= 150 && timer.interruptions.length <= 90);
  assert.equal(updateOutageTimer(timer, 2_000_000, false), IDLE_OUTAGE_TIMER);
});
