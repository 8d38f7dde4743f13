import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { PeerResponse } from '../../src/common/model/evidence.ts';
import {
  addStatusesToTimeline,
  EMPTY_TIMELINE,
  getCurrentMemberStatuses,
  MEMBER_STATUSES,
  type MemberStatus,
  TIMELINE_RETENTION_SECONDS,
  type Timeline,
} from '../../src/page/timeline.ts';
import { createLeaderReport, createLookingReport } from '../agent/http/sample-report.ts';
import { answered } from '../agent/report/captured-ensemble.ts';
import { createPageState, createTimeline, renderSection } from './states.ts';

function record(...steps: readonly (readonly [seconds: number, MemberStatus])[]): Timeline {
  return steps.reduce<Timeline>(
    (timeline, [seconds, status]) =>
      addStatusesToTimeline(
        timeline,
        new Map([['zk-0', { status, isLeader: false }]]),
        seconds * 1_000,
      ),
    EMPTY_TIMELINE,
  );
}

function listPeriods(timeline: Timeline): readonly string[] {
  return (timeline.get('zk-0') ?? []).map(
    ({ status, startSeconds, endSeconds }) => `${status} ${startSeconds}-${endSeconds}`,
  );
}

function render(timeline: Timeline, seconds: number): string {
  return renderSection(createPageState({}, { timeline, nowMs: seconds * 1_000 }), 'timeline');
}

test('an outage shorter than a second is visible and is not prolonged', () => {
  const timeline = record(
    [0, 'ready'],
    [8.1, 'out'],
    [8.4, 'settling'],
    [8.7, 'ready'],
    [19, 'ready'],
  );
  assert.deepEqual(listPeriods(timeline), ['ready 0-8', 'out 8-9', 'ready 8-20']);
  assert.match(render(timeline, 19), />ready for 19 s, not ready for 1\.0 s</);
});

test('the timeline has a gap if no report arrives for 30 seconds', () => {
  assert.deepEqual(listPeriods(record([0, 'ready'], [20, 'ready'], [120, 'ready'])), [
    'ready 0-51',
    'ready 120-121',
  ]);
});

test('expired periods are dropped', () => {
  assert.equal(
    listPeriods(record([0, 'out'], [TIMELINE_RETENTION_SECONDS + 60, 'ready'])).length,
    1,
  );
});

test('setting the clock back drops only the periods in the future', () => {
  assert.deepEqual(listPeriods(record([0, 'out'], [12, 'ready'], [6, 'out'])), ['out 0-7']);
});

test('the default range fits the recorded data, and 15 and 30 minutes can be selected', () => {
  const html = render(record([0, 'ready'], [20, 'ready'], [39, 'ready']), 39);
  assert.deepEqual(html.match(/(?<=value=")\d+/g), ['40', '900', '1800']);
  assert.match(html, /class="range-fit" viewBox="260 0 40 .*d="M260 11H300"/);
});

test('peers are sampled only if their probes are queried', () => {
  const own = createLeaderReport();
  const timeout: PeerResponse = { kind: 'timeout', reason: 'no response' };
  const absent = { kind: 'absent', members: ['zk-3.zk'], text: '', since: '' } as const;
  const samples = getCurrentMemberStatuses(
    { ...own, ensemble: { ...own.ensemble, troubles: [absent] } },
    new Map([
      ['zk-0.zk', answered(createLookingReport())],
      ['zk-1.zk', timeout],
      ['zk-3.zk', timeout],
    ]),
  );
  assert.deepEqual(
    [...samples].map(([name, { status }]) => `${name} ${status}`),
    ['zk-2 ready', 'zk-0.zk out', 'zk-1.zk unreported', 'zk-3.zk absent', 'zk-4.zk unreported'],
  );
  assert.deepEqual([...getCurrentMemberStatuses(own, null).keys()], ['zk-2']);
});

test('the chart has a bounded size and ends at the present, however often the status changes', async () => {
  const changes = fc.array(fc.tuple(fc.nat({ max: 9_000 }), fc.constantFrom(...MEMBER_STATUSES)), {
    minLength: 1,
    maxLength: 900,
    size: 'max',
  });
  await fc.assert(
    fc.property(changes, (steps) => {
      let seconds = 0;
      const timeline = record(
        ...steps.map(([afterMs, status]) => {
          seconds += afterMs / 1_000;
          return [seconds, status] as const;
        }),
      );
      const html = render(timeline, seconds);
      assert.equal(Math.max(...(html.match(/(?<=\dH)\d+/g) ?? []).map(Number)), 300);
      assert.ok(html.length < 9_000);
    }),
    { numRuns: 20, seed: 1 },
  );
});

test('rows are sorted by ordinal and described for screen readers', () => {
  const timeline = createTimeline({
    'zk-10': [[20 * 60_000, 'ready', 'leads']],
    'zk-2': [
      [20 * 60_000, 'ready'],
      [4 * 60_000, 'absent'],
    ],
  });
  assert.match(
    renderSection(createPageState({}, { timeline }), 'timeline'),
    /zk-2.*ready for 16 min, absent for 4 min.*zk-10.*bar leads/s,
  );
  assert.equal(render(EMPTY_TIMELINE, 0), '');
});
