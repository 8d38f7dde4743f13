import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toMemberReport } from '../../../../src/agent/quorum/ensemble/view.ts';
import type { MemberReport } from '../../../../src/common/model/evidence.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import {
  createServerStatus,
  recordServerStatus,
  type ServerStatus,
} from '../../../../src/common/model/server-status.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { kafkaKraft } from '../../../../src/systems/kafka-kraft/profile.ts';
import { listens, PEERS, POD, row } from '../../connections/rows.ts';
import { peers } from '../asked-evidence.ts';
import { listCodes, scanOnce } from '../scans.ts';

const [LAGGING, HEALTHY] = PEERS;

function scanController(
  address: string,
  rows: readonly Socket[],
  fields: Partial<ServerStatus>,
  reports: Readonly<Record<string, MemberReport>>,
  settleMs = 0,
): Report {
  const server = recordServerStatus(null, createServerStatus('serving', fields), 0);
  const answers = new Map(
    Object.entries(reports).map(([name, report]) => [
      name,
      { kind: 'answered', rttMs: 1, report } as const,
    ]),
  );
  // The sidecar's own status connection must not count as a connection with a member.
  const own = [row('127.0.0.1:9093', '127.0.0.1:41000'), row('127.0.0.1:41000', '127.0.0.1:9093')];
  return scanOnce(
    [listens('*:9093'), ...own, ...rows],
    { profile: kafkaKraft, podName: address, settleMs },
    { podAddresses: [address], queryResults: { server, ...peers([], answers) } },
  );
}

function scanLeader(laggingVoters: string[], reports: Record<string, MemberReport> = {}): Report {
  const rows = PEERS.map((peer) => row(`${POD}:9093`, `${peer}:50000`));
  return scanController(POD, rows, { role: 'leader', leader: POD, laggingVoters }, reports);
}

function scanFollower(address: string, leader: MemberReport): Report {
  const rows = [row(`${address}:50000`, `${POD}:9093`)];
  return scanController(address, rows, { role: 'follower', leader: POD }, { [POD]: leader });
}

test('the leader does not count a voter that its server reports as lagging', () => {
  const { ready, quorum, ensemble } = scanLeader([LAGGING]);
  assert.deepEqual([ready, quorum.votes, ensemble.spare], [true, 2, 0]);
  assert.equal(ensemble.voters.find(({ name }) => name === LAGGING)?.state, 'syncing');
});

test("the followers learn from the leader's report which of them lags", () => {
  const leader = toMemberReport(scanLeader([LAGGING]));
  const lagging = scanFollower(LAGGING, leader);
  assert.deepEqual([lagging.ready, lagging.quorum.fault], [false, 'syncing']);
  assert.ok(listCodes(lagging).includes('member-syncing'));
  const healthy = scanFollower(HEALTHY, leader);
  assert.deepEqual([healthy.ready, healthy.ensemble.spare], [true, 0]);
});

test('only a member whose server says that it leads can make a follower unready', () => {
  const { leads: _, ...formerLeader } = toMemberReport(scanLeader([LAGGING]));
  assert.equal(scanFollower(LAGGING, formerLeader).ready, true);
});

test('a follower that has caught up becomes ready although it last reported a fault', () => {
  const lagging = toMemberReport(scanFollower(LAGGING, toMemberReport(scanLeader([LAGGING]))));
  const leader = toMemberReport(scanLeader([], { [LAGGING]: lagging }));
  assert.equal(scanFollower(LAGGING, leader).ready, true);
});

test("a follower is unready until its own connection to the server's leader is open", () => {
  const leader = toMemberReport(scanLeader([]));
  const announcement = row(`${LAGGING}:9093`, `${POD}:50001`);
  const fetch = (state: Socket['state']): Socket =>
    row(`${LAGGING}:50000`, `${POD}:9093`, undefined, { state });
  const isReady = (rows: Socket[]): boolean =>
    scanController(LAGGING, rows, { role: 'follower', leader: POD }, { [POD]: leader }).ready;
  assert.equal(isReady([announcement]), false);
  assert.equal(isReady([announcement, fetch('syn_sent')]), false);
  assert.equal(isReady([announcement, fetch('established')]), true);
});

test("a follower skips the settling time only if the leader's probe reports it as connected", () => {
  const rows = [row(`${LAGGING}:50000`, `${POD}:9093`)];
  const isReady = (reports: Record<string, MemberReport>): boolean =>
    scanController(LAGGING, rows, { role: 'follower', leader: POD }, reports, 5_000).ready;
  assert.equal(isReady({}), false);
  assert.equal(isReady({ [POD]: toMemberReport(scanLeader([])) }), true);
});
