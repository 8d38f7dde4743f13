import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../src/common/model/report.ts';
import type {
  FullyScannedPorts,
  Socket,
  SocketScanCompleteness,
  SocketTable,
} from '../../../src/common/model/socket.ts';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { buildTable, listens, PEERS, POD, row } from '../connections/rows.ts';
import { listByAddress, listCodes, type ONE_SHOT, scanOnce } from './scans.ts';
import { LEADER, LEARNER, LOOKING, PEER } from './zookeeper-rows.ts';

/** These findings depend on the absence of a socket. */
const MISSING_SOCKET_FINDINGS = [
  'client-port-closed',
  'peer-port-closed',
  'no-quorum',
  'peer-missing',
];

function buildPartialTable(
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

function assertNoUnprovenFindings(report: Report): void {
  assert.deepEqual(
    listCodes(report).filter((code) => MISSING_SOCKET_FINDINGS.includes(code)),
    [],
  );
  assert.ok(
    report.checks.every(({ status }) => status !== 'fail'),
    JSON.stringify(report.checks),
  );
}

test('input with only listening sockets shows a leader but leaves its quorum unknown', () => {
  const rows = LEADER.filter(({ state }) => state === 'listen');
  const report = scanOnce(buildPartialTable(rows, listing('every-port', new Set())));
  assert.deepEqual([report.role, report.inQuorum, report.ready], ['leader', null, false]);
  assert.equal(report.readiness.state, 'unknown');
  assert.equal(report.verdict, 'unknown');
  assertNoUnprovenFindings(report);
});

test('input with only listening sockets cannot show that a member has no leader', () => {
  const report = scanOnce(buildPartialTable(LOOKING, listing('every-port', new Set())));
  assert.deepEqual([report.role, report.inQuorum], ['unknown', null]);
  assertNoUnprovenFindings(report);
});

test('input without listening sockets shows a follower, and inbound connections prove open ports', () => {
  const rows = LEARNER.filter(({ state }) => state !== 'listen');
  const report = scanOnce(buildPartialTable(rows, listing(new Set(), 'every-port')));
  assert.deepEqual([report.role, report.inQuorum], ['learner', true]);
  assert.equal(report.readiness.state, 'unknown');
  const status = (name: string) => report.checks.find((check) => check.name === name)?.status;
  assert.equal(status('election-port'), 'pass');
  assert.equal(status('client-port'), 'unknown');
  assertNoUnprovenFindings(report);
});

test('inbound connections on the quorum port identify a leader if the input omits listening sockets', () => {
  const rows = LEADER.filter(({ state }) => state !== 'listen');
  const report = scanOnce(buildPartialTable(rows, listing(new Set(), 'every-port')));
  assert.deepEqual([report.role, report.inQuorum], ['leader', true]);
  assertNoUnprovenFindings(report);
});

test('input that is filtered to one port leaves the other ports unknown', () => {
  const only = (port: number) =>
    LEARNER.filter(({ local, remote }) => local.port === port || remote.port === port);
  for (const port of [2181, 2888, 3888]) {
    const ports = new Set([port]);
    const report = scanOnce(buildPartialTable(only(port), listing(ports, ports)));
    assert.equal(report.readiness.state, 'unknown', String(port));
    assertNoUnprovenFindings(report);
  }
});

test('a stalled connection counts even if the input is incomplete', () => {
  const stalled = row(`${POD}:40000`, `${PEER}:2888`, 1001, {
    txQueueBytes: 44,
    timer: 'retransmit',
    retransmits: 5,
  });
  const ports = new Set([2888]);
  const report = scanOnce(buildPartialTable([stalled], listing(ports, ports)));
  assert.deepEqual([report.role, report.inQuorum, report.ready], ['learner', false, false]);
  assert.ok(listCodes(report).includes('stalled-link'));
});

test('a peer port on loopback is a fault even if the input is incomplete', () => {
  const rows = [listens('*:2379'), listens('127.0.0.1:2380')];
  const report = scanOnce(buildPartialTable(rows, listing('every-port', new Set()), etcd), {
    profile: etcd,
    ensemble: { kind: 'size', voters: 3, observers: 0 },
  });
  assert.equal(report.inQuorum, false);
  assert.ok(listCodes(report).includes('loopback-only-listener'));
});

test('truncation turns a missing quorum into unknown but keeps an observed quorum', () => {
  const truncated: SocketScanCompleteness = { kind: 'truncated', listenersMissing: false };
  const leader = scanOnce(buildPartialTable(LEADER, truncated));
  assert.deepEqual([leader.inQuorum, leader.ready], [true, true]);
  const lonely = scanOnce(
    buildPartialTable(
      LEADER.filter(({ state }) => state === 'listen'),
      truncated,
    ),
  );
  assert.deepEqual([lonely.role, lonely.inQuorum], ['leader', null]);
  assertNoUnprovenFindings(lonely);
  const looking = scanOnce(buildPartialTable(LOOKING, truncated));
  assert.deepEqual([looking.role, looking.inQuorum], ['unknown', null]);
  assertNoUnprovenFindings(looking);
});

test('a finding is only suspected if it assumes that the input is complete', () => {
  const coverage = listing('every-port', 'every-port', 'assumed');
  const report = scanOnce(buildPartialTable(LOOKING, coverage), {
    ensemble: listByAddress(POD, ...PEERS),
  });
  const finding = report.findings.find(({ code }) => code === 'no-quorum');
  assert.equal(finding?.certainty, 'suspected');
  assert.deepEqual([report.role, report.inQuorum], ['looking', false]);
});
