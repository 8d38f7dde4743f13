import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../src/model/report.ts';
import type {
  FullyScannedPorts,
  Socket,
  SocketScanCompleteness,
  SocketTable,
} from '../../src/model/socket.ts';
import { etcd } from '../../src/profiles/etcd.ts';
import { buildTable, listens, PEERS, POD, row } from '../links/rows.ts';
import { listByAddress, listCodes, type ONE_SHOT, scanOnce } from './scans.ts';
import { LEADER, LEARNER, LOOKING, PEER } from './zookeeper-rows.ts';

/** These findings depend on the absence of a socket. */
const OF_ABSENCE = ['client-port-closed', 'peer-port-closed', 'no-quorum', 'peer-missing'];

function cut(
  rows: readonly Socket[],
  coverage: SocketScanCompleteness,
  profile?: typeof ONE_SHOT.profile,
): SocketTable {
  return { ...buildTable(rows, 4096, profile), coverage };
}

function listing(
  listeners: FullyScannedPorts,
  connections: FullyScannedPorts,
  basis: 'stated' | 'assumed' = 'stated',
): SocketScanCompleteness {
  return { kind: 'listing', listeners, connections, basis };
}

function claimsNothing(report: Report): void {
  assert.deepEqual(
    listCodes(report).filter((code) => OF_ABSENCE.includes(code)),
    [],
  );
  assert.ok(
    report.checks.every(({ status }) => status !== 'fail'),
    JSON.stringify(report.checks),
  );
}

test('a listing of only listeners shows a leader but leaves its quorum unknown', () => {
  const rows = LEADER.filter(({ state }) => state === 'listen');
  const report = scanOnce(cut(rows, listing('every-port', new Set())));
  assert.deepEqual([report.role, report.inQuorum, report.ready], ['leader', null, false]);
  assert.equal(report.readiness.state, 'unknown');
  assert.equal(report.verdict, 'unknown');
  claimsNothing(report);
});

test('a listing of only listeners cannot show that a member has no leader', () => {
  const report = scanOnce(cut(LOOKING, listing('every-port', new Set())));
  assert.deepEqual([report.role, report.inQuorum], ['unknown', null]);
  claimsNothing(report);
});

test('a listing without listeners shows a follower, and inbound connections prove open ports', () => {
  const rows = LEARNER.filter(({ state }) => state !== 'listen');
  const report = scanOnce(cut(rows, listing(new Set(), 'every-port')));
  assert.deepEqual([report.role, report.inQuorum], ['learner', true]);
  assert.equal(report.readiness.state, 'unknown');
  const status = (name: string) => report.checks.find((check) => check.name === name)?.status;
  assert.equal(status('election-port'), 'pass');
  assert.equal(status('client-port'), 'unknown');
  claimsNothing(report);
});

test('connections that came in on the quorum port prove a leader whose listeners were not listed', () => {
  const rows = LEADER.filter(({ state }) => state !== 'listen');
  const report = scanOnce(cut(rows, listing(new Set(), 'every-port')));
  assert.deepEqual([report.role, report.inQuorum], ['leader', true]);
  claimsNothing(report);
});

test('a listing of one port leaves the other ports unknown', () => {
  const only = (port: number) =>
    LEARNER.filter(({ local, remote }) => local.port === port || remote.port === port);
  for (const port of [2181, 2888, 3888]) {
    const ports = new Set([port]);
    const report = scanOnce(cut(only(port), listing(ports, ports)));
    assert.equal(report.readiness.state, 'unknown', String(port));
    claimsNothing(report);
  }
});

test('a stalled link counts even in an incomplete listing', () => {
  const stalled = row(`${POD}:40000`, `${PEER}:2888`, 1001, {
    txQueueBytes: 44,
    timer: 'retransmit',
    retransmits: 5,
  });
  const ports = new Set([2888]);
  const report = scanOnce(cut([stalled], listing(ports, ports)));
  assert.deepEqual([report.role, report.inQuorum, report.ready], ['learner', false, false]);
  assert.ok(listCodes(report).includes('stalled-link'));
});

test('a peer port on loopback is a fault even in an incomplete listing', () => {
  const rows = [listens('*:2379'), listens('127.0.0.1:2380')];
  const report = scanOnce(cut(rows, listing('every-port', new Set()), etcd), {
    profile: etcd,
    ensemble: { kind: 'size', voters: 3, observers: 0 },
  });
  assert.equal(report.inQuorum, false);
  assert.ok(listCodes(report).includes('loopback-only-listener'));
});

test('truncation turns a missing quorum into unknown but keeps an observed quorum', () => {
  const truncated: SocketScanCompleteness = { kind: 'truncated', listenersMissing: false };
  const leader = scanOnce(cut(LEADER, truncated));
  assert.deepEqual([leader.inQuorum, leader.ready], [true, true]);
  const lonely = scanOnce(
    cut(
      LEADER.filter(({ state }) => state === 'listen'),
      truncated,
    ),
  );
  assert.deepEqual([lonely.role, lonely.inQuorum], ['leader', null]);
  claimsNothing(lonely);
  const looking = scanOnce(cut(LOOKING, truncated));
  assert.deepEqual([looking.role, looking.inQuorum], ['unknown', null]);
  claimsNothing(looking);
});

test('a finding that depends on assumed coverage is only suspected', () => {
  const coverage = listing('every-port', 'every-port', 'assumed');
  const report = scanOnce(cut(LOOKING, coverage), { ensemble: listByAddress(POD, ...PEERS) });
  const finding = report.findings.find(({ code }) => code === 'no-quorum');
  assert.equal(finding?.certainty, 'suspected');
  assert.deepEqual([report.role, report.inQuorum], ['looking', false]);
});
