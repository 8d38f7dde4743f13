import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PeerResponse } from '../../../src/common/model/evidence.ts';
import { createMemberReport } from '../../../src/common/model/member-report.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { istioSidecar } from '../connections/rows.ts';
import { peers } from '../quorum/asked-evidence.ts';
import { getFinding, getLastReport, listCodes, repeatScan } from '../quorum/scans.ts';
import { LEARNER, LOOKING, OTHER, PEER } from '../quorum/zookeeper-rows.ts';

const CODE = 'peer-sidecars-unreachable';
const RESET: PeerResponse = { kind: 'reset', reason: 'connection reset' };

function scanFor(seconds: number, rows: readonly Socket[], other: PeerResponse = RESET) {
  const queryResults = peers(
    [],
    new Map([
      [PEER, RESET],
      [OTHER, other],
    ]),
  );
  return getLastReport(repeatScan(rows, seconds, { queryResults }));
}

test('sidecars that never answer are reported without affecting readiness', () => {
  const report = scanFor(130, LEARNER, { kind: 'timeout', reason: 'no response' });
  assert.match(getFinding(report, CODE).remedy, /NetworkPolicy and firewall/);
  assert.deepEqual([report.ready, report.verdict], [true, 'healthy']);
  const inMesh = scanFor(130, [...istioSidecar(), ...LEARNER]);
  assert.match(getFinding(inMesh, CODE).remedy, /\{name: tcp-probe, port: 4888\}/);
});

test('the first sidecar of a rollout reports only the state of its requests', () => {
  const report = scanFor(90, LEARNER);
  assert.ok(!listCodes(report).includes(CODE));
  assert.equal(report.quorum.peerSidecars, 'unreachable');
});

test('the port is not blamed if one sidecar answers or the quorum is lost', () => {
  const answer: PeerResponse = { kind: 'answered', rttMs: 1, report: createMemberReport({}) };
  assert.ok(!listCodes(scanFor(130, LEARNER, answer)).includes(CODE));
  assert.ok(!listCodes(scanFor(130, LOOKING)).includes(CODE));
});
