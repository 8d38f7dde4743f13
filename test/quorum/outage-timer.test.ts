import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IDLE_OUTAGE_TIMER, isOutage, updateOutageTimer } from '../../src/quorum/outage-timer.ts';

/** Plays periods that alternate between failing and working, and lists the seconds at which the result changes. */
function listChanges(periodsSeconds: readonly number[], stepSeconds = 1): number[] {
  const states = periodsSeconds.flatMap((seconds, at) =>
    Array<boolean>(seconds).fill(at % 2 === 0),
  );
  const changes: number[] = [];
  let timer = IDLE_OUTAGE_TIMER;
  for (let second = 0; second < states.length; second += stepSeconds) {
    const next = updateOutageTimer(timer, second * 1_000, states[second] === true);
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
  ['repeated failures', [40, 10, 40, 10, 40, 200], [120, 200]],
  ['a failure during the recovery', [40, 10, 40, 10, 40, 50, 5, 200], [120, 255]],
  ['a long failure before two short elections', [600, 100, 5, 85, 5, 200], [60, 600]],
  ['a long failure before two slow elections', [600, 30, 30, 30, 30, 200], [60, 600, 700, 780]],
  [
    'a series of failures that become shorter',
    [40, 10, 40, 10, 40, 50, 5, 50, 5, 50, 5, 50, 5, 50, 5, 200],
    [120, 475],
  ],
] as const) {
  test(`${history} ${changes.length === 0 ? 'is no outage' : `is an outage from ${changes.join(' to ')} s`}`, () => {
    assert.deepEqual(listChanges(periods), changes);
    assert.deepEqual(listChanges(periods, 5), changes);
  });
}

test('the timer remembers only the failures of its window', () => {
  let timer = IDLE_OUTAGE_TIMER;
  for (let second = 0; second < 1_000; second += 1)
    timer = updateOutageTimer(timer, second * 1_000, second % 2 === 0);
  assert.ok(timer.failures.length <= 150);
  assert.equal(updateOutageTimer(timer, 2_000_000, false), IDLE_OUTAGE_TIMER);
});
