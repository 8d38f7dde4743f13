import assert from 'node:assert/strict';
import { test } from 'node:test';
import { updatePeerReportTimestamps } from '../../../../src/agent/quorum/ensemble/report-timing.ts';
import { toMemberReport } from '../../../../src/agent/quorum/ensemble/view.ts';
import type { PeerQueryResults, PeerResponse } from '../../../../src/common/model/evidence.ts';
import type { MemberRole, Report } from '../../../../src/common/model/report.ts';
import { PEERS, POD } from '../../connections/rows.ts';
import { listByAddress, listCodes, type ScanSequence, startScans } from '../scans.ts';
import { LEADER, LEARNER } from '../zookeeper-rows.ts';

const [PEER, OTHER] = PEERS;
const REFUSED: PeerResponse = { kind: 'refused', reason: 'ECONNREFUSED' };

/** A peer's sidecar: it scans every five seconds and when its role changes, and serves its last report. */
interface PeerProbe {
  readonly name: string;
  readonly roleAt: (nowMs: number) => MemberRole;
  /** After this time, the sidecar only serves its last report. */
  readonly stopsMs?: number;
  readonly endsMs?: number;
}

/** Queries the peers once a second and scans four times a second. */
function watch(
  zk: ScanSequence,
  peers: readonly PeerProbe[],
  rows: (nowMs: number) => typeof LEADER,
) {
  const own = startScans({ ensemble: listByAddress(POD, ...PEERS) }).scan(0, LEARNER);
  const seen: { readonly atMs: number; readonly codes: readonly string[] }[] = [];
  let queryResults: PeerQueryResults = {
    answers: new Map(),
    history: new Map(),
    reportTimings: new Map(),
  };
  for (let nowMs = 0; nowMs <= 60_000; nowMs += 250) {
    if (nowMs % 1_000 === 0) {
      const answers = new Map(peers.map((peer) => [peer.name, buildResponse(peer, own, nowMs)]));
      const reportTimings = updatePeerReportTimestamps(
        queryResults.reportTimings,
        answers,
        nowMs,
        nowMs + 100,
      );
      queryResults = { answers, history: new Map(), reportTimings: reportTimings };
    }
    const report = zk.scan(nowMs, rows(nowMs), {
      queryResults: { peers: { answer: queryResults, atMs: nowMs } },
    });
    seen.push({ atMs: nowMs, codes: listCodes(report) });
  }
  return (code: string) => seen.filter((one) => one.codes.includes(code)).map(({ atMs }) => atMs);
}

function buildResponse(peer: PeerProbe, own: Report, nowMs: number): PeerResponse {
  if (nowMs >= (peer.endsMs ?? Number.POSITIVE_INFINITY)) return REFUSED;
  let madeMs = 0;
  for (let scanMs = 0; scanMs <= Math.min(nowMs, peer.stopsMs ?? nowMs); scanMs += 250) {
    const changed = peer.roleAt(scanMs) !== peer.roleAt(madeMs);
    if (changed || scanMs - madeMs >= 5_000) madeMs = scanMs;
  }
  const others = [POD, ...PEERS].filter((name) => name !== peer.name);
  const report = {
    ...own,
    at: new Date(madeMs).toISOString(),
    member: { name: peer.name, addresses: [peer.name] },
    role: peer.roleAt(madeMs),
    inQuorum: true,
    peers: others.map((name) => ({
      name,
      addresses: [name],
      status: 'linked' as const,
      reach: 'unknown' as const,
      vitals: null,
    })),
  };
  return { kind: 'answered', rttMs: 1, report: toMemberReport(report) };
}

function member(): ScanSequence {
  return startScans({ ensemble: listByAddress(POD, ...PEERS) });
}

const FOLLOWS: PeerProbe['roleAt'] = () => 'learner';
const LEADS: PeerProbe['roleAt'] = () => 'leader';

test('the stale report of a stopping leader is not a second leader', () => {
  // The old leader is deleted at 20 s; this member is elected, and another one then takes over from it.
  for (const electedMs of [20_250, 20_500, 21_000, 22_000, 24_000]) {
    const old: PeerProbe = { name: PEER, roleAt: LEADS, stopsMs: 20_000, endsMs: 26_000 };
    const other: PeerProbe = { name: OTHER, roleAt: FOLLOWS };
    const found = watch(member(), [old, other], (nowMs) => (nowMs < electedMs ? LEARNER : LEADER));
    assert.deepEqual(found('duplicate-leader'), []);
  }
});

test('a third member does not mistake the old and new leader for a split brain', () => {
  for (const electedMs of [20_250, 20_500, 21_000, 22_000, 24_000]) {
    const old: PeerProbe = { name: PEER, roleAt: LEADS, stopsMs: 20_000, endsMs: 26_000 };
    const other: PeerProbe = {
      name: OTHER,
      roleAt: (nowMs) => (nowMs < electedMs ? 'learner' : 'leader'),
    };
    const found = watch(member(), [old, other], () => LEARNER);
    assert.deepEqual(found('duplicate-leader'), []);
  }
});

test('a former leader that restarts as a follower is not a second leader', () => {
  const back: PeerProbe = {
    name: PEER,
    roleAt: (nowMs) => (nowMs < 20_000 ? 'leader' : nowMs < 30_000 ? 'looking' : 'learner'),
  };
  const found = watch(member(), [back], (nowMs) => (nowMs < 22_000 ? LEARNER : LEADER));
  assert.deepEqual(found('duplicate-leader'), []);
});

test('a concurrent leader is detected within two of its scans', () => {
  const found = watch(member(), [{ name: PEER, roleAt: LEADS }], (nowMs) =>
    nowMs < 20_000 ? LEARNER : LEADER,
  );
  const [first = Number.POSITIVE_INFINITY] = found('duplicate-leader');
  assert.ok(first > 20_000 && first <= 32_000, `${first}`);
  assert.equal(found('duplicate-leader').at(-1), 60_000);
});

test('two concurrent leaders are detected by a third member', () => {
  const probes: readonly PeerProbe[] = [
    { name: PEER, roleAt: LEADS },
    { name: OTHER, roleAt: (nowMs) => (nowMs < 20_000 ? 'learner' : 'leader') },
  ];
  const [first = Number.POSITIVE_INFINITY] = watch(
    member(),
    probes,
    () => LEARNER,
  )('duplicate-leader');
  assert.ok(first > 20_000 && first <= 35_000, `${first}`);
});

test('a member list is compared only with newer reports', () => {
  const other: PeerProbe = { name: OTHER, roleAt: FOLLOWS };
  const zk = startScans({ ensemble: listByAddress(POD, ...PEERS, '10.96.9.9') });
  const found = watch(zk, [other], () => LEARNER);
  const [first = Number.POSITIVE_INFINITY] = found('member-list-mismatch');
  assert.ok(first >= 5_000 && first <= 12_000, `${first}`);
  const stopped: PeerProbe = { name: OTHER, roleAt: FOLLOWS, stopsMs: 0 };
  assert.deepEqual(watch(zk, [stopped], () => LEARNER)('member-list-mismatch'), []);
});

test('a one-shot scan does not know the age of any report', () => {
  const zk = startScans({ ensemble: listByAddress(POD, ...PEERS), persistMs: 0, settleMs: 0 });
  const answers = new Map([
    [PEER, buildResponse({ name: PEER, roleAt: LEADS }, zk.scan(0, LEADER), 0)],
  ]);
  const reportTimings = updatePeerReportTimestamps(undefined, answers, 0, 100);
  const queryResults = {
    peers: { answer: { answers, history: new Map(), reportTimings }, atMs: 100 },
  };
  const report = startScans({ persistMs: 0, settleMs: 0 }).scan(0, LEADER, { queryResults });
  assert.ok(!listCodes(report).includes('duplicate-leader'));
});
