import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createServerStatus, type ServerStatus } from '../../../src/common/model/server-status.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { buildTable } from '../connections/rows.ts';
import { withTcpInfo } from '../connections/tcp-info.ts';
import { startScans } from './scans.ts';
import { LEADER, LEARNER, LOOKING } from './zookeeper-rows.ts';

function ask(state: ServerStatus['state'], atMs: number) {
  return {
    queryResults: {
      server: { status: createServerStatus(state), atMs, consecutive: 1, stalledMs: 0 },
    },
  };
}

test('a new connection is confirmed at once only if the server already serves', () => {
  const planAfterJoin = (state: ServerStatus['state']) => {
    const scans = startScans();
    scans.scan(0, LOOKING);
    scans.scan(1_000, LEARNER, ask(state, 1_000));
    const first = scans.last().rescan;
    scans.scan(1_050, LEARNER, ask(state, 1_000));
    return [first, scans.last().rescan === 'at-once'];
  };
  assert.deepEqual(planAfterJoin('serving'), ['at-once', false]);
  assert.deepEqual(planAfterJoin('not-serving'), ['soon', false]);
});

test("a follower's server is asked about a silent leader only once a pause of five seconds cannot look like a stall", () => {
  const isOverdue = (rows: readonly Socket[], silentMs: number) => {
    const scans = startScans();
    for (const atMs of [0, 1_000, silentMs])
      scans.scan(
        atMs,
        withTcpInfo(buildTable(rows), () => ({ lastHeardMs: atMs })),
      );
    return scans.last().isLeaderOverdue;
  };
  assert.equal(isOverdue(LEARNER, 3_400), false);
  assert.equal(isOverdue(LEARNER, 3_500), true);
  assert.equal(isOverdue(LEADER, 3_500), false);
});
