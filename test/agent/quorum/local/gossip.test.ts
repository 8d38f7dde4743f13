import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DnsAnswer } from '../../../../src/common/model/names.ts';
import { createServerStatus } from '../../../../src/common/model/server-status.ts';
import { cassandra } from '../../../../src/systems/cassandra/profile.ts';
import { hazelcast } from '../../../../src/systems/hazelcast/profile.ts';
import { APP, listens, PEERS, POD, row, unanswered } from '../../connections/rows.ts';
import { answered } from '../../report/captured-ensemble.ts';
import { peers } from '../asked-evidence.ts';
import { published } from '../observation.ts';
import { listByAddress, listByName, scanOnce, startScans } from '../scans.ts';

const [PEER] = PEERS;
const ALONE = [listens('*:9042'), listens('*:7000')];
const JOINED = [...ALONE, row(`${POD}:40000`, `${PEER}:7000`), row(`${POD}:7000`, `${PEER}:50000`)];

function startPair() {
  return startScans({ profile: cassandra, ensemble: listByAddress(POD, PEER) });
}

test('the first node becomes ready although the other pod exists', () => {
  const scans = startPair();
  scans.scan(0, ALONE);
  assert.equal(scans.scan(10_000, ALONE).ready, true);
});

test('a node that loses its last peer is unready until the peer returns', () => {
  const scans = startPair();
  scans.scan(0, JOINED);
  assert.equal(scans.scan(10_000, JOINED).ready, true);
  assert.equal(scans.scan(11_000, ALONE).ready, false);
  assert.equal(scans.scan(60_000, ALONE).ready, false);
  for (const atMs of [61_000, 62_000]) scans.scan(atMs, JOINED);
  assert.equal(scans.scan(71_000, JOINED).ready, true);
});

test('a decommissioned peer whose pod remains does not block a scale-down forever', () => {
  const scans = startPair();
  for (const atMs of [0, 1_000]) scans.scan(atMs, JOINED);
  for (const atMs of [2_000, 302_000]) scans.scan(atMs, ALONE);
  const { ready, verdict } = scans.scan(312_000, ALONE);
  assert.deepEqual([ready, verdict], [true, 'degraded']);
});

test('a new sidecar confirms no vote until it has seen a waiting queue shrink', () => {
  const withQueue = (length: number) => [listens('*:9042', undefined, length), ...JOINED.slice(1)];
  const scans = startPair();
  for (const atMs of [0, 1_000, 2_000])
    assert.equal(scans.scan(atMs, withQueue(3)).quorum.evidence, 'none');
  assert.equal(scans.scan(3_000, withQueue(2)).quorum.evidence, 'sockets');
  assert.equal(scans.scan(4_000, withQueue(5)).quorum.evidence, 'sockets');
});

for (const [situation, unreadBytes, isReady] of [
  ['hung', 880, false],
  ['working', 0, true],
] as const) {
  test(`a ${situation} member with a second, idle connection to its peer is ${isReady ? 'ready' : 'unready'}`, () => {
    const scans = startScans({ profile: hazelcast, ensemble: listByAddress(POD, PEER) });
    const withUnread = (rxQueueBytes: number) => [
      listens('*:5701'),
      row(`${POD}:48131`, `${PEER}:5701`),
      row(`${POD}:5701`, `${PEER}:51765`, APP, { rxQueueBytes }),
    ];
    for (const atMs of [0, 1_000]) scans.scan(atMs, withUnread(0));
    assert.equal(scans.scan(10_000, withUnread(0)).ready, true);
    for (let atMs = 11_000; atMs < 25_000; atMs += 1_000) scans.scan(atMs, withUnread(unreadBytes));
    assert.equal(scans.scan(25_000, withUnread(unreadBytes)).ready, isReady);
  });
}

test('a restarted server counts as the first node again', () => {
  const scans = startPair();
  for (const atMs of [0, 1_000]) scans.scan(atMs, JOINED);
  scans.scan(2_000, []);
  scans.scan(3_000, ALONE);
  assert.equal(scans.scan(13_000, ALONE).ready, true);
});

test("the last node is ready as soon as DNS no longer publishes its peer's pod", () => {
  const scans = startScans({
    profile: cassandra,
    ensemble: listByName('db-0', 'db-1'),
    podName: 'db-0',
  });
  const withPeer = (answer: DnsAnswer) => ({
    names: new Map([
      ['db-0', published(0, POD)],
      ['db-1', answer],
    ]),
  });
  for (const atMs of [0, 1_000]) scans.scan(atMs, JOINED, withPeer(published(0, PEER)));
  assert.equal(scans.scan(2_000, ALONE, withPeer(published(0, PEER))).ready, false);
  const gone = withPeer({
    kind: 'unpublished',
    addresses: [],
    atMs: 3_000,
    sinceMs: 3_000,
    deniedSinceMs: 3_000,
  });
  scans.scan(3_000, ALONE, gone);
  assert.equal(scans.scan(13_000, ALONE, gone).ready, true);
});

for (const [fault, isReady] of [
  ['hung', false],
  ['port-closed', true],
] as const) {
  test(`a node whose only peer reports the fault ${fault} is ${isReady ? 'ready' : 'unready'}`, () => {
    const scans = startPair();
    const report = scanOnce(JOINED, { profile: cassandra, ensemble: listByAddress(POD, PEER) });
    const response = answered({ ...report, quorum: { ...report.quorum, fault } });
    const overrides = { queryResults: peers([], new Map([[PEER, response]])) };
    for (const atMs of [0, 1_000]) scans.scan(atMs, JOINED, overrides);
    assert.equal(scans.scan(10_000, JOINED, overrides).ready, isReady);
  });
}

function reportLivePeers(livePeers: number, atMs: number) {
  const status = createServerStatus('serving', { livePeers });
  return { queryResults: { server: { status, atMs, consecutive: 1, stalledMs: 0 } } };
}

test('a connected node whose server hears no peer never becomes ready', () => {
  const scans = startPair();
  for (let atMs = 0; atMs <= 60_000; atMs += 1_000) {
    const { ready } = scans.scan(atMs, JOINED, reportLivePeers(0, atMs));
    if (atMs > 0) assert.equal(ready, false, `ready at ${atMs} ms`);
  }
  assert.match(scans.last().report.findings[0]?.cause ?? '', /cluster name/);
});

test('the first node stays ready while the second one starts', () => {
  const scans = startPair();
  for (const atMs of [0, 1_000, 20_000]) scans.scan(atMs, ALONE, reportLivePeers(0, atMs));
  for (const atMs of [21_000, 22_000, 40_000])
    assert.equal(scans.scan(atMs, JOINED, reportLivePeers(0, atMs)).ready, true);
});

test('a new node is unready if an existing member does not answer, but not if an old address is silent', () => {
  function isReadyWhileDialing(address: string) {
    const attempt = {
      ...unanswered(row(`${POD}:40000`, `${address}:7000`), 3),
      state: 'syn_sent',
    } as const;
    const scans = startPair();
    for (const atMs of [0, 1_000, 10_000]) scans.scan(atMs, [...ALONE, attempt]);
    // The server pauses before its next attempt.
    for (const atMs of [11_000, 20_000]) scans.scan(atMs, ALONE);
    return scans.last().report.ready;
  }
  assert.deepEqual([isReadyWhileDialing(PEER), isReadyWhileDialing('10.96.99.1')], [false, true]);
});
