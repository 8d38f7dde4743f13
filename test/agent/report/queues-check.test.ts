import assert from 'node:assert/strict';
import { test } from 'node:test';
import { APP, listens } from '../connections/rows.ts';
import { startScans } from '../quorum/scans.ts';
import { LEARNER } from '../quorum/zookeeper-rows.ts';

function checkQueues(waitingConnections: number, durationMs: number): string {
  const rows = LEARNER.map((row) =>
    row.local.port === 2181 ? listens('*:2181', APP, waitingConnections) : row,
  );
  const scans = startScans();
  for (let nowMs = 0; nowMs <= durationMs; nowMs += 1_000) scans.scan(nowMs, rows);
  const check = scans.last().report.checks.find(({ name }) => name === 'queues');
  return `${check?.status}: ${check?.reason}`;
}

test('the queues check does not deny a backlog that is too recent to count as stuck', () => {
  assert.equal(checkQueues(0, 3_000), 'pass: no backlog');
  assert.match(checkQueues(4, 3_000), /^pass: the backlog is recent/);
  assert.match(checkQueues(4, 11_000), /^warn: /);
});
