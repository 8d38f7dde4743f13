import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PeerQueryHistory, PeerResponse } from '../../../../src/common/model/evidence.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import type { PeerReachabilityState } from '../../../../src/common/model/vocabulary.ts';
import { APP, buildTable, member, PEERS, POD, row, unanswered } from '../../connections/rows.ts';
import { withTcpInfo } from '../../connections/tcp-info.ts';
import { peers, silent } from '../asked-evidence.ts';
import type { ObservationOverrides } from '../observation.ts';
import { scanOnce } from '../scans.ts';

const [PEER] = PEERS;
const ALONE = member(POD, 'other');
const TIMEOUT: PeerResponse = { kind: 'timeout', reason: 'no answer' };
const NO_REPORT: PeerResponse = { kind: 'not-understood', rttMs: 1, reason: 'of another release' };

function reach(
  rows: readonly Socket[],
  seen: ObservationOverrides = {},
): PeerReachabilityState | undefined {
  const report = scanOnce([...ALONE, ...rows], {}, seen);
  return report.peers.find(({ name }) => name === PEER)?.reach;
}

function queryResults(answer: PeerResponse, memory: PeerQueryHistory): ObservationOverrides {
  return { queryResults: peers([memory], new Map([[PEER, answer]])) };
}

const attempt = (retransmits: number): Socket =>
  row(`${POD}:1`, `${PEER}:3888`, APP, { state: 'syn_sent', retransmits });
const link = row(`${POD}:2`, `${PEER}:3888`);

test('a missing link, an idle link and a new connection attempt leave reachability unknown', () => {
  assert.equal(reach([]), 'unknown');
  assert.equal(reach([link]), 'unknown');
  assert.equal(reach([attempt(1)]), 'unknown');
});

test('repeated retransmissions of a SYN or of data make a peer unreachable', () => {
  assert.equal(reach([attempt(2)]), 'connection-unanswered');
  assert.equal(reach([unanswered(link, 3)]), 'data-unanswered');
  assert.equal(reach([unanswered(link, 2)]), 'unknown');
});

test('a sidecar is unreachable after two timeouts only if it responded before', () => {
  assert.equal(reach([], queryResults(TIMEOUT, silent(0, 2))), 'probe-unanswered');
  assert.equal(reach([link], queryResults(TIMEOUT, silent(0, 2))), 'probe-unanswered');
  const still: PeerResponse = { kind: 'not-asked', reason: 'this process stood still' };
  assert.equal(reach([], queryResults(still, silent(0, 2))), 'probe-unanswered');
  assert.equal(reach([], queryResults(TIMEOUT, silent(null, 9))), 'unknown');
});

test('the last response stays valid for three seconds after a single timeout', () => {
  const later = (atMs: number): ObservationOverrides => {
    const { peers: known } = peers([silent(0, 1)], new Map([[PEER, TIMEOUT]]));
    return { queryResults: { peers: known === null ? null : { ...known, atMs } } };
  };
  assert.equal(reach([], later(2_000)), 'answered');
  assert.equal(reach([], later(4_000)), 'unknown');
});

test('a refusal, a reset or an HTTP error leaves reachability unknown', () => {
  for (const kind of ['refused', 'reset', 'http-error', 'invalid'] as const) {
    const response = { kind, status: 503, reason: 'it was' };
    assert.equal(reach([], queryResults(response, silent(0, 0))), 'unknown', kind);
  }
});

test('a response from a sidecar of any release proves reachability', () => {
  assert.equal(reach([], queryResults(NO_REPORT, silent(0, 0))), 'answered');
  // A firewall has dropped the state of one connection, but the network works.
  assert.equal(reach([unanswered(link, 5)], queryResults(NO_REPORT, silent(0, 0))), 'answered');
  // The peer ports are blocked, but the sidecar's port is not.
  assert.equal(reach([attempt(3)], queryResults(NO_REPORT, silent(0, 0))), 'connection-unanswered');
});

test('recent data on one link proves reachability despite another stalled link', () => {
  const rows = [...ALONE, unanswered(row(`${POD}:3`, `${PEER}:2888`), 5), link];
  const heard = (lastHeardMs: number): ObservationOverrides => ({
    table: withTcpInfo(buildTable(rows), () => ({ lastHeardMs })),
  });
  assert.equal(reach([], heard(500)), 'answered');
  assert.equal(reach([], heard(9_000)), 'data-unanswered');
});
