import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../src/common/model/report.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { kafkaKraft } from '../../../src/systems/kafka-kraft/profile.ts';
import { rabbitmq } from '../../../src/systems/rabbitmq/profile.ts';
import { APP, istioSidecar, listens, member, PEERS, POD, PROXY, row } from '../connections/rows.ts';
import { listByAddress, listCodes, scanOnce, startScans } from './scans.ts';
import { LEADER, LEARNER, LOOKING } from './zookeeper-rows.ts';

const [PEER, OTHER] = PEERS;
const OTHER_CONTAINER = 2000;

/** Scans the same sockets once a second and returns the last report. */
function scanRepeatedly(
  seconds: number,
  rows: readonly Socket[],
  before: readonly Socket[] = [],
): Report {
  const zk = startScans();
  let nowMs = 0;
  if (before.length > 0) {
    for (; nowMs < 10_000; nowMs += 1_000) zk.scan(nowMs, before);
  }
  const end = nowMs + seconds * 1_000;
  for (; nowMs < end; nowMs += 1_000) zk.scan(nowMs, rows);
  return zk.scan(nowMs, rows);
}

function summarizeStatus({ role, ready, verdict }: Report): readonly [string, boolean, string] {
  return [role, ready, verdict];
}

test('a connection of another container to the quorum port does not make a follower', () => {
  const rows = [...LOOKING, row(`${POD}:40000`, `${PEER}:2888`, OTHER_CONTAINER)];
  const report = scanRepeatedly(20, rows);
  assert.equal(report.ready, false);
  assert.notEqual(report.verdict, 'healthy');
  const mixed = report.findings.find(({ code }) => code === 'mixed-owners');
  assert.match(mixed?.summary ?? '', /Listening: uid 1001\. Connected .*: uid 2000/);
});

test("a port that another container took before the server opened it is not the server's", () => {
  const rows = [
    listens(`${POD}:3888`),
    listens('*:2181', OTHER_CONTAINER),
    ...LEARNER.filter(({ state }) => state !== 'listen'),
  ];
  const report = scanRepeatedly(20, rows);
  assert.equal(report.ready, false);
  assert.notEqual(report.verdict, 'healthy');
  const mixed = report.findings.find(({ code }) => code === 'mixed-owners');
  assert.match(mixed?.summary ?? '', /Listening: (uid 1001, uid 2000|uid 2000, uid 1001)/);
});

test('a connection of another container to an unrelated host does not make a follower', () => {
  const report = scanRepeatedly(20, [
    ...LOOKING,
    row(`${POD}:40000`, '8.8.8.8:2888', OTHER_CONTAINER),
  ]);
  assert.deepEqual(summarizeStatus(report), ['looking', false, 'broken']);
  assert.ok(listCodes(report).includes('foreign-sockets'));
});

test('a follower that lost its leader is not held ready by a connection of another container', () => {
  const report = scanRepeatedly(
    5,
    [...LOOKING, row(`${POD}:40001`, `${PEER}:2888`, OTHER_CONTAINER)],
    LEARNER,
  );
  assert.deepEqual(summarizeStatus(report), ['looking', false, 'broken']);
});

test('a listener of another container does not turn a follower into a leader', () => {
  for (const address of ['127.0.0.1', '*', POD]) {
    const report = scanRepeatedly(
      5,
      [...LEARNER, listens(`${address}:2888`, OTHER_CONTAINER)],
      LEARNER,
    );
    assert.deepEqual(summarizeStatus(report), ['learner', true, 'healthy'], address);
    assert.ok(listCodes(report).includes('foreign-sockets'));
  }
});

test('a listener of another container is not a leader even if two peers connect', () => {
  const rows = [
    ...LOOKING,
    listens('*:2888', OTHER_CONTAINER),
    row(`${POD}:2888`, `${PEER}:1`, OTHER_CONTAINER),
    row(`${POD}:2888`, `${OTHER}:2`, OTHER_CONTAINER),
  ];
  assert.equal(scanRepeatedly(20, rows).ready, false);
});

test('listeners of another container do not stand in for a server that is gone', () => {
  const taken = [
    ...member(POD, 'other', OTHER_CONTAINER),
    row(`${POD}:1`, `${PEER}:2888`, OTHER_CONTAINER),
  ];
  const report = scanRepeatedly(20, taken, LEARNER);
  assert.deepEqual([report.role, report.ready], ['absent', false]);
  // The finding is only suspected, because the server may have restarted as another user.
  const closed = report.findings.find(({ code }) => code === 'client-port-closed');
  assert.equal(closed?.certainty, 'suspected');
});

test('a client port and a connection to a member do not identify the server', () => {
  const report = scanRepeatedly(20, [
    listens('*:2181', OTHER_CONTAINER),
    row(`${POD}:1`, `${PEER}:2888`, OTHER_CONTAINER),
  ]);
  assert.equal(report.ready, false);
});

test('a server that bound its ports as root and runs as another user is ready, with a warning', () => {
  const rows = [
    ...member(POD, 'other', 0),
    row(`${POD}:40000`, `${PEER}:2888`, APP),
    row(`${POD}:3888`, `${PEER}:1`, APP),
  ];
  const report = scanRepeatedly(10, rows);
  assert.deepEqual(summarizeStatus(report), ['learner', true, 'degraded']);
  assert.match(
    report.findings.find(({ code }) => code === 'mixed-owners')?.summary ?? '',
    /Listening: uid 0\. Connected .*: uid 1001/,
  );
  const leader = [
    ...LEADER.map((one) => (one.state === 'listen' ? { ...one, owner: uid(0) } : one)),
  ];
  assert.deepEqual(summarizeStatus(scanRepeatedly(10, leader)), ['leader', true, 'degraded']);
});

test('the quorum is unknown if root listens and two other users are connected', () => {
  const rows = [
    ...member(POD, 'other', 0),
    row(`${POD}:40000`, `${PEER}:2888`, APP),
    row(`${POD}:40001`, `${OTHER}:2888`, OTHER_CONTAINER),
  ];
  assert.deepEqual(summarizeStatus(scanRepeatedly(10, rows)), ['learner', false, 'unknown']);
});

test('--server-uid decides which sockets belong to the server', () => {
  const rows = [...member(POD, 'other', 0), row(`${POD}:40000`, `${PEER}:2888`, APP)];
  const named = scanOnce(rows, { serverUids: [0, APP] });
  assert.deepEqual(summarizeStatus(named), ['learner', true, 'healthy']);
  const other = scanOnce(rows, { serverUids: [0] });
  assert.deepEqual(summarizeStatus(other), ['looking', false, 'broken']);
});

test('connections from 127.0.0.6 are not members if the pod has no proxy', () => {
  const server = [listens('*:5672'), listens('*:25672'), listens('*:4369')];
  const hidden = [1, 2].flatMap((port) => [
    row(`${POD}:25672`, `127.0.0.6:${port}`),
    row(`127.0.0.6:${port}`, `${POD}:25672`, OTHER_CONTAINER),
  ]);
  const report = scanOnce([...server, ...hidden], {
    profile: rabbitmq,
    ensemble: listByAddress(POD, ...PEERS),
  });
  assert.equal(report.ready, false);
  assert.equal(report.mesh.kind, 'none');
});

test('connections of another container from 127.0.0.6 are not members next to a real proxy', () => {
  const faked = [1, 2].flatMap((port) => [
    row(`${POD}:2888`, `127.0.0.6:${port}`),
    row(`127.0.0.6:${port}`, `${POD}:2888`, OTHER_CONTAINER),
  ]);
  const outer = [row(`${POD}:15006`, `${PEER}:1`, PROXY), row(`${POD}:15006`, `${OTHER}:2`, PROXY)];
  const report = scanOnce([...member(POD, 'leader'), ...istioSidecar(), ...outer, ...faked]);
  assert.deepEqual([report.quorum.votes, report.ready], [1, false]);
});

test('a stalled connection of a fake proxy does not break a link of the server', () => {
  const stalled = row(`${POD}:40009`, `${OTHER}:2888`, OTHER_CONTAINER, {
    txQueueBytes: 44,
    timer: 'retransmit',
    retransmits: 6,
  });
  const report = scanRepeatedly(
    5,
    [...LEARNER, ...istioSidecar(OTHER_CONTAINER), stalled],
    LEARNER,
  );
  assert.deepEqual([report.role, report.ready], ['learner', true]);
});

function uid(of: number): Socket['owner'] {
  return { kind: 'uid', uid: of };
}

test('another container that listens on a proxy port is not mistaken for the proxy', () => {
  const delivered = [1, 2].flatMap((port) => [
    row(`${POD}:2888`, `127.0.0.6:${port}`),
    row(`127.0.0.6:${port}`, `${POD}:2888`, PROXY),
  ]);
  const captured = PEERS.map((peer) => row(`${POD}:15006`, `${peer}:9`, PROXY));
  for (const local of ['*:20000', '*:15008', '*:4143', '127.0.0.9:20000']) {
    const mate = listens(local, OTHER_CONTAINER);
    const rows = [mate, ...member(POD, 'leader'), ...istioSidecar(), ...delivered, ...captured];
    assert.deepEqual(summarizeStatus(scanRepeatedly(20, rows)), ['leader', true, 'healthy'], local);
  }
});

test('the user of a server that binds as root is remembered', () => {
  const asRoot = member(POD, 'other', 0);
  const linked = [...asRoot, row(`${POD}:40010`, `${PEER}:2888`)];
  const mates = row(`${POD}:40011`, `${OTHER}:2888`, OTHER_CONTAINER);
  assert.deepEqual(summarizeStatus(scanRepeatedly(10, [...linked, mates], linked)), [
    'learner',
    true,
    'degraded',
  ]);
  const lost = scanRepeatedly(10, [...asRoot, mates], linked);
  assert.deepEqual([lost.ready, lost.verdict], [false, 'unknown']);
  assert.ok(listCodes(lost).includes('mixed-owners'));
});

test('another container that binds the same ports on loopback does not affect the quorum', () => {
  const server = member(POD, 'other').map((one) => ({
    ...one,
    local: { ...one.local, address: POD },
  }));
  const mates = ['127.0.0.2:2181', '127.0.0.2:3888', '127.0.0.2:2888'].map((at) =>
    listens(at, OTHER_CONTAINER),
  );
  const rows = [...mates, ...server, row(`${POD}:40010`, `${PEER}:2888`)];
  assert.deepEqual(summarizeStatus(scanRepeatedly(20, rows)), ['learner', true, 'healthy']);
  const controllers = [listens('127.0.0.1:9093', OTHER_CONTAINER), listens(`${POD}:9093`)];
  const fetching = PEERS.map((peer) => row(`${POD}:9093`, `${peer}:50000`));
  const kraft = startScans({ profile: kafkaKraft });
  for (let nowMs = 0; nowMs < 10_000; nowMs += 1_000) {
    kraft.scan(nowMs, [...controllers, ...fetching]);
  }
  assert.deepEqual(summarizeStatus(kraft.last().report), ['leader', true, 'healthy']);
});
