import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Profile } from '../../../../src/common/model/profile.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import type { EvaluationSettings } from '../../../../src/common/model/settings.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { etcd } from '../../../../src/systems/etcd/profile.ts';
import { rabbitmq } from '../../../../src/systems/rabbitmq/profile.ts';
import { redisSentinel } from '../../../../src/systems/redis-sentinel/profile.ts';
import { listens, PEERS, POD, row, unanswered } from '../../connections/rows.ts';
import {
  createSizedEnsemble,
  getFinding,
  getLastReport,
  listCodes,
  ONE_SHOT,
  repeatScan,
} from '../scans.ts';

const [FIRST, SECOND] = PEERS;

/** Scans the same sockets once a second. If `seconds` is 0, it runs a one-shot scan. */
function watch(
  profile: Profile,
  rows: readonly Socket[],
  seconds = 0,
  known: Partial<EvaluationSettings> = {},
): Report {
  const persistMs = seconds === 0 ? 0 : 10_000;
  return getLastReport(repeatScan(rows, seconds), { ...ONE_SHOT, persistMs, profile, ...known });
}

const bothWays = (peer: string, port: number): Socket[] => [
  row(`${POD}:40000`, `${peer}:${port}`),
  row(`${POD}:${port}`, `${peer}:50000`),
];

const statuses = ({ peers }: Report): string[] => peers.map(({ status }) => status);

test('a half-open link does not hide a missing peer', () => {
  const leftover = row(`${POD}:26379`, `${FIRST}:50000`);
  const rows = [listens('*:26379'), leftover, ...bothWays(SECOND, 26_379)];
  for (const report of [watch(redisSentinel, rows), watch(redisSentinel, rows, 12)]) {
    assert.deepEqual(statuses(report), ['missing', 'linked']);
    assert.equal(report.ready, true);
    assert.equal(report.verdict, 'degraded');
    assert.match(getFinding(report, 'peer-missing').summary, new RegExp(FIRST));
    assert.match(getFinding(report, 'peer-missing').cause, /inbound/);
  }
  const [dialling] = bothWays(FIRST, 26_379).map((one): Socket => ({ ...one, state: 'syn_sent' }));
  assert.ok(dialling);
  const opening = watch(redisSentinel, [...rows, dialling]);
  assert.deepEqual(statuses(opening), ['connecting', 'linked']);
  assert.deepEqual(listCodes(opening), ['peer-connecting']);
});

const unread = (one: Socket, bytes: number): Socket => ({ ...one, rxQueueBytes: bytes });

/** Builds an etcd member with `bytes` unread on each peer's stream, and some idle links. */
function createHungMember(bytes: number, waiting: number): Socket[] {
  const streams = [FIRST, SECOND].map((peer, at) => row(`${POD}:${41_000 + at}`, `${peer}:2380`));
  return [
    listens('*:2379'),
    listens('*:2380', 1001, waiting),
    ...[FIRST, SECOND].flatMap((peer) => bothWays(peer, 2380)),
    ...streams.map((one) => unread(one, bytes)),
  ];
}

test('a server that neither accepts nor reads loses its links and is named as the cause', () => {
  for (const report of [
    watch(etcd, createHungMember(88, 1)),
    watch(etcd, createHungMember(6, 1), 12),
  ]) {
    assert.deepEqual(statuses(report), ['stalled', 'stalled']);
    assert.equal(report.ready, false);
    assert.deepEqual(
      listCodes(report).sort((a, b) => a.localeCompare(b)),
      ['accept-queue-backlog', 'no-quorum', 'unread-bytes'],
    );
    assert.match(getFinding(report, 'no-quorum').cause, /hung/);
    assert.match(getFinding(report, 'no-quorum').remedy, /thread dump/);
  }
});

test('a server that stops reading from all peers loses its links even if it accepts connections', () => {
  const report = watch(etcd, createHungMember(88, 0), 12);
  assert.deepEqual(statuses(report), ['stalled', 'stalled']);
  assert.equal(report.ready, false);
  assert.match(getFinding(report, 'no-quorum').cause, /hung/);
});

test('a single or brief sign of a hang does not affect the links', () => {
  for (const rows of [createHungMember(6, 1), createHungMember(88, 0), createHungMember(0, 3)]) {
    assert.equal(watch(etcd, rows).ready, true);
  }
  assert.equal(watch(etcd, createHungMember(88, 0), 9).ready, true);
  assert.equal(watch(etcd, createHungMember(88, 1), 9).ready, true);
  const oneReads = createHungMember(88, 1).map((one) =>
    one.remote.address === FIRST ? unread(one, 0) : one,
  );
  assert.equal(watch(etcd, oneReads).ready, true);
});

test('a listener of another process does not make an absent server count as running', () => {
  const report = watch(rabbitmq, [listens('*:4369')]);
  assert.equal(report.role, 'absent');
  assert.deepEqual(listCodes(report), ['client-port-closed']);
  const one = getFinding(report, 'client-port-closed');
  assert.match(one.summary, /AMQP port 5672 or 5671, inter-node port 25672/);
  assert.match(one.evidence[0] ?? '', /LISTEN \*:4369/);
  const beside = watch(redisSentinel, [listens('*:6379')]);
  assert.deepEqual([beside.role, listCodes(beside)], ['absent', ['peer-port-closed']]);
  assert.match(getFinding(beside, 'peer-port-closed').cause, /not running/);
  const nothing = watch(redisSentinel, []);
  assert.deepEqual([nothing.role, listCodes(nothing)], ['absent', ['client-port-closed']]);
  assert.match(getFinding(nothing, 'client-port-closed').summary, /sentinel port 26379/);
});

test('the finding distinguishes unreachable peers from peers that are not connected', () => {
  const dialled = [FIRST, SECOND].flatMap((peer) => bothWays(peer, 2380));
  const listening = [listens('*:2379'), listens('*:2380')];
  for (const known of [{}, { ensemble: createSizedEnsemble(3) }]) {
    const partitioned = watch(
      etcd,
      [...listening, ...dialled.map((one) => unanswered(one, 4))],
      0,
      known,
    );
    assert.match(getFinding(partitioned, 'no-quorum').cause, /network partition/);
    assert.match(getFinding(partitioned, 'no-quorum').remedy, /node/);
    assert.match(getFinding(partitioned, 'stalled-link').summary, new RegExp(FIRST));
    const last = getFinding(watch(etcd, listening, 0, known), 'no-quorum');
    assert.doesNotMatch(last.cause, /network partition/);
  }
  const [one] = dialled;
  assert.ok(one);
  const mixed = getFinding(watch(etcd, [...listening, unanswered(one, 4)]), 'no-quorum');
  assert.doesNotMatch(mixed.cause, /network partition/);
});
