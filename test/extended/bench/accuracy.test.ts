import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAccuracyOptions } from '../lab/accuracy/options.ts';
import {
  drawTimeline,
  hasLastingError,
  measureReadyDelay,
  type Sample,
  scoreChecks,
} from '../lab/accuracy/score.ts';
import { listFailures } from '../lab/accuracy/summary.ts';

const INTERVAL = { startMs: 0, endMs: 10_000 };

function parseTimeline(timeline: string): Sample[] {
  return [...timeline].map((symbol, second) => ({
    atMs: second * 1000,
    value: symbol === '~' ? null : symbol === '#',
  }));
}

function createHistory(writes: string, gated: string) {
  return { writes: parseTimeline(writes), checks: { gated: parseTimeline(gated) } };
}

test('wrong verdicts are measured as separate periods for each member', () => {
  const members = [createHistory('##....####', '####...###'), createHistory('#######...', '#')];
  assert.deepEqual(scoreChecks(members, INTERVAL), {
    gated: { falselyReady: [2, 3], falselyUnready: [1] },
  });
});

test('the time of slow writes is not scored', () => {
  const member = createHistory('##~~~~####', '####..####');
  assert.deepEqual(scoreChecks([member], INTERVAL), {
    gated: { falselyReady: [], falselyUnready: [] },
  });
  assert.equal(drawTimeline(member.writes, INTERVAL), '##~~~~####');
});

test('a slow write does not split a period with a wrong verdict', () => {
  const scores = scoreChecks([createHistory('####~~####', '.')], INTERVAL);
  assert.deepEqual(scores, { gated: { falselyReady: [], falselyUnready: [8] } });
});

test('only a single period of over 15 s is a lasting error', () => {
  assert.equal(hasLastingError({ falselyReady: [15, 15], falselyUnready: [] }), false);
  assert.equal(hasLastingError({ falselyReady: [], falselyUnready: [15.1] }), true);
});

test('the ready delay counts from the end of the last failed write', () => {
  assert.equal(measureReadyDelay(createHistory('#..#', '##....#'), 'gated', INTERVAL), 3);
  assert.equal(measureReadyDelay(createHistory('#', '#..#'), 'gated', INTERVAL), null);
  assert.equal(measureReadyDelay(createHistory('#.', '#.'), 'gated', INTERVAL), null);
});

test('an incomplete scenario and an approved stop that ends the quorum are failures', () => {
  const result = { system: 'etcd', scenario: 'idle', phases: [], stops: [], error: null };
  const stop = { after: '', member: 'zk-0', response: '' };
  assert.equal(listFailures([{ ...result, stops: [{ ...stop, outcome: 'refused' }] }]).length, 0);
  assert.equal(
    listFailures([{ ...result, stops: [{ ...stop, outcome: 'quorum-lost' }] }]).length,
    1,
  );
  assert.equal(listFailures([{ ...result, error: 'no leader' }]).length, 1);
});

test('the accuracy benchmark rejects unknown scenarios and invalid counts', () => {
  assert.throws(() => parseAccuracyOptions({ scenarios: 'zk' }, false), /zookeeper\/long-sync/);
  assert.throws(() => parseAccuracyOptions({ 'at-once': '0' }, false), /--at-once/);
});
