import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../../src/common/model/report.ts';
import { vault } from '../../../../src/systems/vault/profile.ts';
import {
  buildTable,
  listens,
  member,
  PEERS,
  POD,
  row,
  unanswered,
} from '../../connections/rows.ts';
import { withTcpInfo } from '../../connections/tcp-info.ts';
import { peers, silent } from '../asked-evidence.ts';
import { listCodes, scanOnce } from '../scans.ts';
import { LEADER, LEARNER, OTHER, PEER } from '../zookeeper-rows.ts';

for (const [role, rows] of [
  ['leader', LEADER],
  ['follower', LEARNER],
] as const) {
  test(`a ${role} whose sidecar requests time out stays ready while its quorum link receives data`, () => {
    const scan = (lastHeardMs: number): Report =>
      scanOnce(
        withTcpInfo(buildTable(rows), () => ({ lastHeardMs })),
        {},
        { nowMs: 12_000, queryResults: peers([silent(10_000, 2), silent(10_000, 2)]) },
      );
    assert.equal(scan(900).ready, true);
    assert.ok(!listCodes(scan(900)).includes('isolated'));
    assert.equal(scan(2_100).ready, false);
  });
}

test('a leader that loses the first of two networks stays ready with a follower on the second', () => {
  const second = '10.200.0.2';
  const members = [POD, ...PEERS].map((name) => ({
    name,
    literal: true,
    observer: false,
    also: name === PEER ? [{ name: second, literal: true }] : [],
  }));
  const rows = [
    ...member(POD, 'leader'),
    row(`${POD}:2888`, `${second}:1`),
    unanswered(row(`${POD}:2888`, `${OTHER}:2`), 5),
  ];
  const report = scanOnce(
    withTcpInfo(buildTable(rows), () => ({})),
    { ensemble: { kind: 'members', members } },
    { nowMs: 20_000, queryResults: peers([silent(10_000, 9), silent(10_000, 9)]) },
  );
  assert.deepEqual([report.ready, report.quorum.votes], [true, 2]);
});

test('an old stalled socket does not outweigh a connection that received data after the stall began', () => {
  const isReady = (retransmits: number, lastHeardMs: number): boolean => {
    const rows = [
      listens('*:8200'),
      listens('*:8201'),
      row(`${POD}:8201`, `${PEER}:1`),
      row(`${POD}:8201`, `${PEER}:2`),
      unanswered(row(`${POD}:40000`, `${PEER}:8201`), retransmits),
    ];
    const table = withTcpInfo(buildTable(rows, 4096, vault), (socket) => ({
      lastHeardMs: socket.retransmits > 0 ? 60_000 : lastHeardMs,
    }));
    return scanOnce(table, { profile: vault }).ready;
  };
  assert.deepEqual([isReady(8, 500), isReady(8, 5_000), isReady(3, 1_500)], [true, false, false]);
});
