import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createServerStatus, recordServerStatus } from '../../../src/model/server-status.ts';
import { scanOnce } from '../scans.ts';
import { LEADER, LEARNER } from '../zookeeper-rows.ts';

const CUT_OFF = LEADER.filter(({ state }) => state === 'listen');
const FULL = { warning: 'the database is full', blocksWrites: true };
const NO_PRIMARY = { failover: { activity: 'the master is down', isPrimaryDown: true, ports: [] } };

for (const [state, rows, fields, stalledMs, isBlocked] of [
  ['a full database', LEARNER, FULL, 0, true],
  ['a primary that is down', LEARNER, NO_PRIMARY, 0, true],
  ['a stalled leader', LEADER, {}, 5_000, true],
  ['a stalled follower', LEARNER, {}, 5_000, false],
  ['a warning about one member', LEARNER, { warning: 'it is in TILT mode' }, 0, false],
  ['the refusal of a member that is cut off', CUT_OFF, FULL, 5_000, false],
] as const) {
  test(`${state} ${isBlocked ? 'blocks' : 'does not block'} the writes of the ensemble`, () => {
    const server = {
      ...recordServerStatus(null, createServerStatus('serving', fields), 0),
      stalledMs,
    };
    const { quorum, ready } = scanOnce(rows, {}, { asked: { server } });
    assert.equal(quorum.writesBlocked === true, isBlocked);
    assert.equal(ready, stalledMs === 0);
  });
}
