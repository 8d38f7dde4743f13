import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Recording, Scrape } from '../lab/accuracy/alerts/recording.ts';
import { type AlertScore, findOutages, scorePages } from '../lab/accuracy/alerts/score.ts';
import { buildInputSeries } from '../lab/accuracy/alerts/series.ts';
import { formatAlertTable } from '../lab/accuracy/alerts/summary.ts';

const START_MS = 1_000_000;
const STEP_MS = 15_000;

/** Each character is one step: `#` is a committed write, `~` a slow one and `.` a failed one. */
function createRecording(
  timelines: readonly [string, ...string[]],
  scrapes: readonly Scrape[] = [],
): Recording {
  return {
    profile: 'etcd',
    startMs: START_MS,
    endMs: START_MS + timelines[0].length * STEP_MS,
    members: timelines.map((timeline, index) => ({
      pod: `etcd-${index}`,
      writes: [...timeline].map((symbol, step) => ({
        atMs: START_MS + step * STEP_MS,
        value: symbol === '~' ? null : symbol === '#',
      })),
      scrapes: {
        sidecar: [],
        server: scrapes.map((value, step) => ({ atMs: START_MS + step * STEP_MS, value })),
      },
    })),
  };
}

/** Each letter in `pages` is the name of the alert that fires at that step. */
function score(writes: string, pages: string): AlertScore {
  const evaluations = [...pages].map((name, step) => ({
    atSeconds: (step * STEP_MS) / 1000,
    pages: name === '-' ? [] : [name],
  }));
  return scorePages(findOutages(createRecording([writes])), evaluations);
}

test('a lost member, slow writes and separate elections are not outages', () => {
  assert.deepEqual(findOutages(createRecording(['#......', '#######'])), []);
  assert.deepEqual(findOutages(createRecording(['#~~~~~~'])), []);
  assert.deepEqual(findOutages(createRecording(['#..####..#'])), []);
});

test('short recoveries do not end an outage', () => {
  assert.deepEqual(findOutages(createRecording(['#...#...#'])), [
    { startSeconds: 15, endSeconds: 120, failedSeconds: 90 },
  ]);
});

test('the time to the page counts from the first failed write', () => {
  assert.deepEqual(score('#.....#', '---AAA-').outages[0]?.page, {
    delaySeconds: 30,
    resolvedEarly: false,
  });
  assert.equal(score('#.....#', '---A-A-').outages[0]?.page?.resolvedEarly, true);
});

test('a page is false only if it begins without an outage', () => {
  assert.deepEqual(score('##....######', 'A---BBBBBBBC').falsePages, ['A', 'C']);
  const late = score('....##', '-----A');
  assert.deepEqual([late.outages[0]?.page, late.falsePages], [null, []]);
});

test('failed scrapes and removed targets make series stale, and timestamps follow the clock', () => {
  const body = '# TYPE a gauge\na{b="c d"} 2\nscan_timestamp_seconds 999\n';
  const recording = createRecording(
    ['##'],
    [{ state: 'up', body }, { state: 'down' }, { state: 'absent' }],
  );
  const labels = 'job="etcd",instance="etcd-0"';
  assert.deepEqual(buildInputSeries(recording, 'server'), [
    { series: `up{${labels}}`, values: '1 0 stale' },
    { series: `a{${labels},b="c d"}`, values: '2 stale stale' },
    { series: `scan_timestamp_seconds{${labels}}`, values: '-1.000 stale stale' },
  ]);
});

test('the totals count only the states to which the rules apply', () => {
  const missed = score('....', '----');
  const table = formatAlertTable(
    ['first', 'second'],
    [
      { name: 'outage', outages: missed.outages, scores: [missed, null] },
      { name: 'healthy', outages: [], scores: [score('#', '-'), score('#', 'A')] },
    ],
  );
  assert.deepEqual(table.match(/\d of \d/g), ['1 of 1', '0 of 0', '0 of 2', '1 of 1']);
});
