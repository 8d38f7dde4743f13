import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createServerPoller } from '../../../src/agent/loop/server-poller.ts';
import {
  type CommitProgress,
  createServerStatus,
  type ServerStatus,
  type TrackedServerStatus,
} from '../../../src/common/model/server-status.ts';
import { createFakeClock } from './fakes.ts';

/** Polls for `durationMs` of fake time, and returns the evidence after each poll. */
async function record(
  durationMs: number,
  getStatus: (nowMs: number) => ServerStatus,
): Promise<TrackedServerStatus[]> {
  const { clock, schedule, pass } = createFakeClock();
  const history: TrackedServerStatus[] = [];
  createServerPoller({
    clock,
    schedule,
    query: async () => ({ status: getStatus(clock()), srvr: null }),
    onResponse: ({ server }) => history.push(server ?? assert.fail('no evidence')),
    onFault: assert.ifError,
  }).refresh();
  await pass(durationMs);
  return history;
}

test('the end of an election is noticed within 250 ms', async () => {
  const history = await record(5_000, (nowMs) =>
    createServerStatus(nowMs <= 3_000 ? 'not-serving' : 'serving'),
  );
  assert.equal(history.find(({ status }) => status.state === 'serving')?.atMs, 3_250);
});

test('a rejected login is retried only every 5 s', async () => {
  assert.equal((await record(60_000, () => createServerStatus('unauthorized'))).length, 13);
});

test('a server that starts late is noticed within 5 s', async () => {
  const history = await record(700_000, (nowMs) =>
    createServerStatus(nowMs <= 600_000 ? 'unknown' : 'serving'),
  );
  assert.equal(history.find(({ status }) => status.state === 'serving')?.atMs, 605_000);
});

test('the last member list is kept while the server is down', async () => {
  const members = [{ hosts: ['a'], voter: true, self: true }];
  const history = await record(5_000, (nowMs) =>
    nowMs === 0 ? createServerStatus('serving', { members }) : createServerStatus('unknown'),
  );
  assert.deepEqual(history.at(-1)?.status, createServerStatus('unknown', { members }));
});

const LOADS: readonly (readonly [string, number, (nowMs: number) => CommitProgress])[] = [
  ['an idle server', 0, () => ({ position: '1', pending: 0 })],
  ['heavy writes', 0, (nowMs) => ({ position: String(nowMs), pending: 9 })],
  ['heavy reads', 0, (nowMs) => ({ position: '1', pending: 9, responses: nowMs })],
  [
    'a write that hangs just after a poll',
    4_000,
    (nowMs) => ({ position: '1', pending: Math.sign(nowMs) }),
  ],
  [
    'a blocked session during heavy reads',
    6_000,
    (nowMs) => ({ position: '1', pending: 9, responses: nowMs, isBlocked: true }),
  ],
];

for (const [load, stalledMs, getCommits] of LOADS) {
  test(`after 6 s of ${load}, commits have stalled for ${stalledMs} ms`, async () => {
    const history = await record(6_000, (nowMs) =>
      createServerStatus('serving', { commits: getCommits(nowMs) }),
    );
    assert.equal(history.at(-1)?.stalledMs, stalledMs);
  });
}
