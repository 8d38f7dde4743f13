import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../../src/common/model/report.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { cassandra } from '../../../../src/systems/cassandra/profile.ts';
import { listens, PEERS, POD, row, unanswered } from '../../connections/rows.ts';
import { listCodes, runScans as reportsOf, scanOnce } from '../scans.ts';

const [FIRST, SECOND] = PEERS;
const OPEN = [listens('*:9042'), listens(`${POD}:7000`)];

const to = (peer: string, count = 1): Socket[] =>
  Array.from({ length: count }, (_, index) => row(`${POD}:${41_000 + index}`, `${peer}:7000`));
const from = (peer: string, count = 1): Socket[] =>
  Array.from({ length: count }, (_, index) => row(`${POD}:7000`, `${peer}:${51_000 + index}`));
/** Creates a connection attempt with a retransmitted SYN. */
const attempt = (peer: string, port: number): Socket =>
  row(`${POD}:${port}`, `${peer}:7000`, undefined, { state: 'syn_sent', retransmits: 1 });

/** Runs one scan for each point in time. */
const scanAtTimes = (
  moments: readonly (readonly [atMs: number, rows: readonly Socket[]])[],
): Report[] =>
  reportsOf(
    moments.map(([atMs, rows]) => ({ atMs, rows })),
    { profile: cassandra, settleMs: 0 },
  );
const getPeerStatus = ({ peers }: Report, peer: string): string | undefined =>
  peers.find(({ name }) => name === peer)?.status;

test('a peer stays missing between repeated connection attempts', () => {
  // After a partition, the peer's inbound connection stays open because its FIN was lost.
  const rest = [...OPEN, ...to(SECOND, 3), ...from(SECOND, 3), ...from(FIRST, 3)];
  const [silent] = to(FIRST);
  assert.ok(silent);
  const stalled = [...rest, unanswered(silent, 4)];
  const between = scanAtTimes([
    [0, [...rest, silent]],
    [1000, [...rest, silent]],
    [3000, stalled],
    [12_000, stalled],
    [20_000, [...rest, attempt(FIRST, 42_001)]],
    [21_000, [...rest, attempt(FIRST, 42_001)]],
    [22_000, rest],
    [23_000, [...rest, attempt(FIRST, 42_002)]],
    [24_000, rest],
  ]).slice(2);
  assert.ok(between.every(({ ready }) => ready));
  assert.ok(between.every(({ verdict }) => verdict === 'degraded'));
  assert.deepEqual(between.slice(0, 2).map(listCodes), [['stalled-link'], ['stalled-link']]);
  assert.ok(between.slice(2).every((report) => listCodes(report).includes('peer-missing')));
});

test('a peer that is redialed every second is reported continuously', () => {
  // After a partition, etcd connects from a new source port about once a second.
  const rest = [...OPEN, ...to(SECOND), ...from(SECOND), ...from(FIRST)];
  const dialled = (port: number): Socket[] => [
    ...rest,
    row(`${POD}:${port}`, `${FIRST}:7000`, undefined, { state: 'syn_sent' }),
  ];
  const [, ...reports] = scanAtTimes([
    [0, dialled(42_001)],
    [1000, dialled(42_001)],
    [2000, dialled(42_002)],
    [3000, dialled(42_003)],
  ]);
  assert.deepEqual(
    reports.map((report) => listCodes(report).includes('peer-connecting')),
    [true, true, true],
  );
});

test('a one-shot scan reports a peer that is connected in only one direction', () => {
  const rest = [...OPEN, ...to(SECOND), ...from(SECOND), ...from(FIRST)];
  const scanMember = (rows: readonly Socket[]): Report => scanOnce(rows, { profile: cassandra });
  assert.deepEqual(listCodes(scanMember(rest)), ['peer-missing']);
  assert.deepEqual(listCodes(scanMember([...rest, attempt(FIRST, 42_001)])), ['peer-connecting']);
});

test('an unread link makes a peer stalled despite its idle links', () => {
  const hung = [FIRST, SECOND].flatMap((peer) => {
    const [first, ...idle] = from(peer, 3);
    assert.ok(first);
    return [...to(peer, 3), ...idle, { ...first, rxQueueBytes: 900 }];
  });
  const reports = scanAtTimes(
    Array.from({ length: 11 }, (_, second) => [second * 1000, [...OPEN, ...hung]] as const),
  );
  assert.deepEqual(
    reports.map(({ inQuorum }) => inQuorum),
    [...Array.from({ length: 10 }, () => true), false],
  );
  const [last] = reports.slice(-1);
  assert.ok(last);
  assert.equal(getPeerStatus(last, FIRST), 'stalled');
  assert.ok(listCodes(last).includes('unread-bytes'));
});

test('a gossip member is out after it has lost its peers, also while a short connection attempt is unanswered', () => {
  const linked = [...OPEN, ...to(SECOND), ...from(SECOND)];
  const reports = scanAtTimes([
    [0, linked],
    [1000, linked],
    [2000, OPEN],
    [3000, [...OPEN, attempt(FIRST, 42_001)]],
    [4000, [...OPEN, attempt(SECOND, 42_002)]],
  ]);
  assert.deepEqual(
    reports.map(({ inQuorum }) => inQuorum),
    [true, true, false, false, false],
  );
});

test('a gossip member that dials only outdated addresses counts as the first to start', () => {
  const trying = [...OPEN, attempt('10.96.99.1', 42_001), attempt('10.96.99.2', 42_002)];
  const reports = scanAtTimes([
    [0, OPEN],
    [1000, trying],
    [2000, trying],
    [9000, trying],
  ]);
  for (const { inQuorum, verdict } of reports.slice(2)) {
    assert.equal(inQuorum, true);
    assert.equal(verdict, 'degraded');
  }
  assert.equal(reports.at(-1)?.ready, true);
  // A one-shot scan has no history, so it assumes an earlier connection.
  assert.equal(scanOnce(trying, { profile: cassandra }).ready, false);
});
