import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resolveTestPath } from '../../runner/parts.ts';
import { TimingError } from '../../support/timing.ts';
import { skipWithout } from '../../support/tools.ts';
import { assertOnePage, selectScrapes } from '../lab/accuracy/alerts/pager.ts';
import { loadRecording } from '../lab/accuracy/alerts/recording.ts';
import { replayRecording } from '../lab/accuracy/alerts/replay.ts';

const PAGE = {
  name: 'QuorumLost',
  reason: 'no-majority',
  description: 'The members of lab/db have no quorum. Run "diagnose statefulset/db -n lab".',
  sinceMs: 120_000,
};

test('the lab accepts one timely page with the right reason and description', () => {
  const judge = (...alerts: (typeof PAGE)[]) => assertOnePage(alerts, ['quorum-lost'], 0);
  assert.match(judge(PAGE), /after 150 s/);
  assert.throws(() => judge(), assert.AssertionError);
  assert.throws(() => judge({ ...PAGE, reason: 'no-pods' }), assert.AssertionError);
  assert.throws(() => judge({ ...PAGE, description: '' }), assert.AssertionError);
  assert.throws(() => judge(PAGE, { ...PAGE, name: 'QuorumNoLeader' }), assert.AssertionError);
  const earlier = { ...PAGE, reason: 'all-members-out', sinceMs: 60_000 };
  assert.throws(() => judge(earlier, PAGE), assert.AssertionError);
  assert.throws(() => judge({ ...PAGE, sinceMs: 121_000 }), TimingError);
});

test('a replay finds the alert of a recorded outage, and none in a rolling restart', {
  skip: skipWithout('promtool'),
}, async () => {
  const replay = (name: string) =>
    replayRecording(loadRecording(resolveTestPath(`fixtures/alerts/${name}.json.br`)));
  assert.deepEqual(await replay('zookeeper-rolling-restart'), []);
  const [alert, ...others] = await replay('sentinel-maxmemory');
  assert.deepEqual(
    [alert?.name, alert?.reason, others],
    ['QuorumWritesFailing', 'memory-full', []],
  );
  assert.match(alert?.description ?? '', /^Writes to lab\/redis-sentinel\b/);
});

test('a quorum that was lost shortly before the lab began to watch fires one alert', {
  skip: skipWithout('promtool'),
}, async () => {
  // The sidecar starts at 1 s, and reports the loss a minute later.
  const scrapes = [15, 30, 45, 60, 75, 90].map((seconds) => ({
    atMs: seconds * 1000,
    value: {
      state: 'up' as const,
      body: `quorum_probe_in_quorum 0\nquorum_probe_quorum_lost ${Number(seconds > 60)}\n`,
    },
  }));
  const sidecar = selectScrapes(scrapes, 15_000, 0);
  const alerts = await replayRecording({
    profile: 'db',
    startMs: 0,
    endMs: 90_000,
    members: ['db-0', 'db-1', 'db-2'].map((pod) => ({
      pod,
      writes: [],
      scrapes: { sidecar, server: [] },
    })),
  });
  assert.deepEqual(
    alerts.map(({ reason }) => reason),
    ['no-majority'],
  );
});
