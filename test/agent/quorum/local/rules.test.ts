import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Profile } from '../../../../src/common/model/profile.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import type { Socket, SocketTable } from '../../../../src/common/model/socket.ts';
import { cassandra } from '../../../../src/systems/cassandra/profile.ts';
import { consul } from '../../../../src/systems/consul/profile.ts';
import { elasticsearch } from '../../../../src/systems/elasticsearch/profile.ts';
import { etcd } from '../../../../src/systems/etcd/profile.ts';
import { kafkaKraft } from '../../../../src/systems/kafka-kraft/profile.ts';
import { nifi } from '../../../../src/systems/nifi/profile.ts';
import { rabbitmq } from '../../../../src/systems/rabbitmq/profile.ts';
import { redisCluster } from '../../../../src/systems/redis-cluster/profile.ts';
import { vault } from '../../../../src/systems/vault/profile.ts';
import {
  buildTable,
  istioSidecar,
  listens,
  orphan,
  PEERS,
  POD,
  PROXY,
  row,
  unanswered,
} from '../../connections/rows.ts';
import { withTcpInfo } from '../../connections/tcp-info.ts';
import { listByAddress, listCodes, repeatScan, runScans, scanOnce, startScans } from '../scans.ts';

const [FIRST, SECOND] = PEERS;
const THREE = [POD, FIRST, SECOND];

/** Creates `count` connections with a peer in one direction on one port. */
function links(to: 'from' | 'to', peer: string, port: number, count = 1): Socket[] {
  return Array.from({ length: count }, (_, index) =>
    to === 'to'
      ? row(`${POD}:${40_000 + 100 * index + (port % 97)}`, `${peer}:${port}`)
      : row(`${POD}:${port}`, `${peer}:${50_000 + index}`),
  );
}

const bothWays = (peer: string, port: number, count = 1): Socket[] => [
  ...links('to', peer, port, count),
  ...links('from', peer, port, count),
];

const listening = (profile: Profile): Socket[] =>
  profile.ports
    .filter((spec) => spec.listens === 'every-member' || spec.listens === 'voters')
    .map(({ ports: [port] }) => listens(`*:${port}`));

/** Runs a one-shot scan with members given by address. */
function scanMember(
  profile: Profile,
  rows: readonly Socket[],
  members: readonly string[] = THREE,
  observers: readonly string[] = [],
): Report {
  const ensemble = listByAddress(
    ...members.map((one) => (observers.includes(one) ? `*${one}` : one)),
  );
  return scanOnce(rows, { profile, ensemble });
}

test('a pair that dials both ways is linked only with links of both directions', () => {
  const whole = scanMember(redisCluster, [
    ...listening(redisCluster),
    ...bothWays(FIRST, 16_379),
    ...bothWays(SECOND, 16_379),
  ]);
  assert.equal(whole.ready, true);
  assert.equal(whole.quorum.votes, 3);
  assert.equal(whole.ports[1]?.links.expected, 4);
  const halves = scanMember(redisCluster, [
    ...listening(redisCluster),
    ...links('to', FIRST, 16_379),
    ...links('from', SECOND, 16_379),
  ]);
  assert.equal(halves.ready, false);
  assert.equal(halves.quorum.votes, 1);
  assert.ok(listCodes(halves).includes('no-quorum'));
});

test('a peer with fewer than the minimum number of connections is not linked', () => {
  const votes = (count: number): number | null =>
    scanMember(elasticsearch, [
      ...listening(elasticsearch),
      ...PEERS.flatMap((peer) => bothWays(peer, 9300, count)),
    ]).quorum.votes;
  assert.equal(votes(2), 1);
  assert.equal(votes(3), 3);
});

test('a peer that is no longer dialed is missing even if its inbound links stay open', () => {
  const report = scanMember(elasticsearch, [
    ...listening(elasticsearch),
    ...bothWays(SECOND, 9300, 13),
    ...links('from', FIRST, 9300, 13),
    ...links('to', FIRST, 9300, 13).map((link) => orphan(link, 'fin_wait1')),
  ]);
  assert.equal(report.ready, true);
  assert.equal(report.peers.find(({ name }) => name === FIRST)?.status, 'missing');
  assert.deepEqual(listCodes(report), ['peer-missing']);
});

test('a stalled link makes a peer stalled despite its idle links', () => {
  const [silent, ...idle] = links('from', FIRST, 2380, 4);
  const report = scanMember(etcd, [
    ...listening(etcd),
    ...links('to', FIRST, 2380, 2),
    ...idle,
    ...(silent === undefined ? [] : [unanswered(silent, 3)]),
  ]);
  assert.equal(report.ready, false);
  assert.equal(report.peers.find(({ name }) => name === FIRST)?.status, 'stalled');
  assert.ok(listCodes(report).includes('stalled-link'));
});

test('two retransmissions count as a stall only if another peer is already stalled', () => {
  const votes = (first: number, second: number): number | null => {
    const [toFirst, toSecond] = [FIRST, SECOND].flatMap((peer) => links('to', peer, 16_379));
    assert.ok(toFirst && toSecond);
    return scanMember(redisCluster, [
      ...listening(redisCluster),
      ...[FIRST, SECOND].flatMap((peer) => links('from', peer, 16_379)),
      unanswered(toFirst, first),
      unanswered(toSecond, second),
    ]).quorum.votes;
  };
  assert.equal(votes(2, 2), 3);
  assert.equal(votes(3, 1), 2);
  assert.equal(votes(3, 2), 1);
});

test('a peer that reconnects after a stall is linked again', () => {
  const [old] = links('to', FIRST, 25_672);
  assert.ok(old);
  const base = [...listening(rabbitmq), ...links('from', SECOND, 25_672)];
  const fresh = row(`${POD}:25672`, `${FIRST}:51234`);
  const [, , partitioned, , last] = runScans(
    [
      [...base, old],
      [...base, old],
      [...base, unanswered(old, 3)],
      [...base, unanswered(old, 4), fresh],
      [...base, unanswered(old, 4), fresh],
    ].map((rows, second) => ({ rows, atMs: second * 1000 })),
    { profile: rabbitmq },
  );
  assert.equal(partitioned?.quorum.votes, 2);
  assert.equal(last?.quorum.votes, 3);
  assert.equal(last?.peers.find(({ name }) => name === FIRST)?.status, 'linked');
});

test('a link with a stuck receive queue does not count', () => {
  const [unread] = links('to', FIRST, 25_672).map((one) => ({ ...one, rxQueueBytes: 99 }));
  assert.ok(unread);
  const rows = [...listening(rabbitmq), unread];
  const all = runScans(repeatScan(rows, 10), { profile: rabbitmq });
  assert.deepEqual(
    all.map(({ inQuorum }) => inQuorum),
    [false, ...Array.from({ length: 9 }, () => true), false],
  );
});

test('outbound links identify the peers if a proxy hides inbound sources', () => {
  const outer = (peer: string, index: number): Socket[] => [
    row(`${POD}:${41_000 + index}`, `${peer}:16379`),
    row('127.0.0.1:15001', `${POD}:${41_000 + index}`, PROXY),
    row(`${POD}:${42_000 + index}`, `${peer}:16379`, PROXY),
    row(`${POD}:15006`, `${peer}:${43_000 + index}`, PROXY),
    row(`127.0.0.6:${44_000 + index}`, `${POD}:16379`, PROXY),
    row(`${POD}:16379`, `127.0.0.6:${44_000 + index}`),
  ];
  const report = scanMember(redisCluster, [
    ...istioSidecar(),
    ...listening(redisCluster),
    ...outer(FIRST, 0),
    ...outer(SECOND, 1),
  ]);
  assert.equal(report.quorum.votes, 3);
  assert.equal(report.verdict, 'healthy');
});

test('a peer is not counted again for a link that a proxy hides', () => {
  const report = scanMember(rabbitmq, [
    ...istioSidecar(),
    ...listening(rabbitmq),
    row(`${POD}:41000`, `${FIRST}:25672`),
    row('127.0.0.1:15001', `${POD}:41000`, PROXY),
    row(`${POD}:42000`, `${FIRST}:25672`, PROXY),
    row(`${POD}:15006`, `${FIRST}:43000`, PROXY),
    row(`${POD}:15006`, `${SECOND}:43001`, PROXY),
    row('127.0.0.6:44001', `${POD}:25672`, PROXY),
    row(`${POD}:25672`, '127.0.0.6:44001'),
  ]);
  assert.equal(report.quorum.votes, 3);
});

test('the active controller is the member with the most inbound connections', () => {
  // Kafka 4.4 controllers have two links to the active controller and one link back.
  const active = scanMember(kafkaKraft, [
    ...listening(kafkaKraft),
    ...links('from', FIRST, 9093, 2),
    ...links('from', SECOND, 9093, 2),
    ...links('to', FIRST, 9093),
    ...links('to', SECOND, 9093),
  ]);
  assert.equal(active.role, 'leader');
  assert.deepEqual(active.quorum, {
    size: 3,
    majority: 2,
    votes: 3,
    margin: 1,
    evidence: 'sockets',
    primary: true,
  });
  const follower = scanMember(kafkaKraft, [
    ...listening(kafkaKraft),
    ...links('to', FIRST, 9093, 2),
    ...links('to', SECOND, 9093),
    ...links('from', FIRST, 9093),
    ...links('from', SECOND, 9093),
  ]);
  assert.equal(follower.role, 'learner');
  assert.equal(follower.ready, true);
  assert.match(
    follower.checks.find(({ name }) => name === 'quorum-link')?.reason ?? '',
    /10\.96\.6\.11:9093/,
  );
});

test('if the leader opens the connections, the member with the most outbound connections is the leader', () => {
  const leader = scanMember(consul, [
    ...listening(consul),
    ...links('to', FIRST, 8300, 3),
    ...links('to', SECOND, 8300, 3),
    ...links('from', FIRST, 8300),
  ]);
  assert.equal(leader.role, 'leader');
  assert.deepEqual(leader.quorum, {
    size: 3,
    majority: 2,
    votes: 3,
    margin: 1,
    evidence: 'sockets',
    primary: true,
  });
  assert.equal(leader.ready, true);
  const follower = scanMember(consul, [
    ...listening(consul),
    ...links('from', FIRST, 8300, 3),
    ...links('to', FIRST, 8300),
  ]);
  assert.deepEqual([follower.role, follower.ready], ['learner', true]);
});

test('in a leader-follower topology, a member whose connection attempts fail has neither role', () => {
  const dialling = (peer: string, port: number): Socket =>
    row(`${POD}:${port}`, `${peer}:8300`, undefined, { state: 'syn_sent', retransmits: 2 });
  const both = [dialling(FIRST, 45_000), dialling(SECOND, 45_001)];
  const leader = scanMember(consul, [
    ...listening(consul),
    ...links('to', FIRST, 8300, 3),
    ...both,
  ]);
  assert.deepEqual([leader.role, leader.ready], ['looking', false]);
  const follower = scanMember(consul, [
    ...listening(consul),
    ...links('from', FIRST, 8300, 3),
    ...both,
  ]);
  assert.deepEqual([follower.role, follower.ready], ['looking', false]);
  const [sent] = links('to', FIRST, 8300);
  const partitioned = scanMember(consul, [
    ...listening(consul),
    ...(sent === undefined ? [] : [unanswered(sent, 3)]),
  ]);
  assert.deepEqual([partitioned.ready, partitioned.inQuorum], [false, false]);
});

test('idle connections from a lost election do not turn a follower into a leader', () => {
  // These are the sockets of a hashicorp/raft server a few minutes after it lost an election.
  const rows = [
    ...listening(consul),
    ...links('from', FIRST, 8300, 2),
    ...links('to', FIRST, 8300, 3),
  ];
  const given = buildTable(rows, 4096, consul);
  const table = withTcpInfo(given, ({ local }) => ({
    lastHeardMs: local.port === 8300 ? 84 : 70_000,
  }));
  const follower = scanOnce(table, { profile: consul, ensemble: listByAddress(...THREE) });
  assert.deepEqual([follower.role, follower.ready], ['learner', true]);
  // If all links are idle, only their number decides.
  const quiet = withTcpInfo(given, () => ({ lastHeardMs: 70_000 }));
  assert.equal(
    scanOnce(quiet, { profile: consul, ensemble: listByAddress(...THREE) }).role,
    'member',
  );
});

test('a member without connections is looking for a leader, and a leader with too few followers has no quorum', () => {
  const alone = scanMember(kafkaKraft, listening(kafkaKraft));
  assert.equal(alone.role, 'looking');
  assert.equal(alone.ready, false);
  const [silent] = links('from', FIRST, 9093);
  const partitioned = scanMember(kafkaKraft, [
    ...listening(kafkaKraft),
    ...(silent === undefined ? [] : [unanswered(silent, 3)]),
  ]);
  assert.equal(partitioned.role, 'leader');
  assert.equal(partitioned.inQuorum, false);
  assert.ok(listCodes(partitioned).includes('leader-without-quorum'));
});

test('a leftover election link does not count while other peers are being dialed', () => {
  const left = [...listening(kafkaKraft), ...bothWays(SECOND, 9093)];
  assert.equal(scanMember(kafkaKraft, left).role, 'learner');
  const trying = row(`${POD}:45000`, `${FIRST}:9093`, undefined, { state: 'syn_sent' });
  const partitioned = scanMember(kafkaKraft, [...left, trying]);
  assert.equal(partitioned.role, 'looking');
  assert.ok(listCodes(partitioned).includes('no-quorum'));
});

test('a follower that fetches stays ready while a connection attempt from the election is pending', () => {
  const pending = (peer: string): Socket =>
    row(`${POD}:45000`, `${peer}:9093`, undefined, { state: 'syn_sent', retransmits: 3 });
  function listReadiness(
    attempts: readonly Socket[],
    lastHeardMs: number,
    inboundIdleMs: number,
  ): boolean[] {
    const scans = startScans({ profile: kafkaKraft, settleMs: 0 });
    const rows = [...listening(kafkaKraft), ...bothWays(SECOND, 9093)];
    const open = withTcpInfo(buildTable(rows, 4096, kafkaKraft), ({ local }) => ({
      lastHeardMs: local.port === 9093 ? inboundIdleMs : lastHeardMs,
    }));
    const table = { ...open, connections: [...open.connections, ...attempts] };
    return Array.from({ length: 20 }, (_, second) => scans.scan(second * 1_000, table).ready);
  }
  // A survivor dials only the old leader, but the old leader has dialed both other members.
  for (const attempts of [[pending(FIRST)], [pending(FIRST), pending(SECOND)]])
    assert.ok(listReadiness(attempts, 300, 4_000).slice(2).every(Boolean));
  assert.ok(
    !listReadiness([pending(FIRST)], 1_500, 30_000)
      .slice(12)
      .some(Boolean),
  );
});

/**
 * Creates active connections in both directions, as in Kafka 3.9 to 4.1. Followers fetch from the
 * leader, and the leader announces its leadership every second.
 */
const createActiveLinksBothWays = (...peers: readonly string[]): SocketTable =>
  withTcpInfo(
    buildTable(
      [...listening(kafkaKraft), ...peers.flatMap((peer) => bothWays(peer, 9093))],
      4096,
      kafkaKraft,
    ),
    () => ({ lastHeardMs: 400 }),
  );

test('a leader that also dials its followers is recognized, even if one follower is gone', () => {
  const settings = { profile: kafkaKraft, ensemble: listByAddress(...THREE) };
  const leader = scanOnce(createActiveLinksBothWays(FIRST, SECOND), settings);
  assert.deepEqual([leader.role, leader.ready, leader.quorum.votes], ['leader', true, 3]);
  const follower = scanOnce(createActiveLinksBothWays(FIRST), settings);
  assert.deepEqual([follower.role, follower.ready], ['learner', true]);
  const left = createActiveLinksBothWays(SECOND);
  const gone = row(`${POD}:45000`, `${FIRST}:9093`, undefined, {
    state: 'syn_sent',
    retransmits: 2,
  });
  const table = { ...left, connections: [...left.connections, gone] };
  const alone = scanOnce(table, settings);
  assert.deepEqual([alone.role, alone.ready, alone.quorum.votes], ['leader', true, 2]);
});

test('a new leader stays the leader while its connections with the old one become idle', () => {
  const gone = row(`${POD}:45000`, `${FIRST}:9093`, undefined, {
    state: 'syn_sent',
    retransmits: 2,
  });
  const rows = [...listening(kafkaKraft), ...bothWays(FIRST, 9093), ...bothWays(SECOND, 9093)];
  const table = withTcpInfo(buildTable(rows, 4096, kafkaKraft), ({ local, remote }) => {
    const isInbound = local.port === 9093;
    if (remote.address === FIRST) return { lastHeardMs: isInbound ? 12_000 : 7_000 };
    return { lastHeardMs: isInbound ? 400 : 5_000 };
  });
  const { role, ready } = scanOnce(
    { ...table, connections: [...table.connections, gone] },
    { profile: kafkaKraft, ensemble: listByAddress(...THREE) },
  );
  assert.deepEqual([role, ready], ['leader', true]);
});

test('leftover election links do not turn a hung leader into a follower', () => {
  // The connection of a vote request stays open for ten minutes.
  const table = withTcpInfo(
    buildTable([...listening(kafkaKraft), ...links('to', SECOND, 9093)], 4096, kafkaKraft),
    () => ({ lastHeardMs: 60_000 }),
  );
  const { inQuorum, ready } = scanOnce(table, {
    profile: kafkaKraft,
    ensemble: listByAddress(...THREE),
  });
  assert.deepEqual([inQuorum, ready], [false, false]);
});

test('a controller that cannot reach its leader does not count as following another peer', () => {
  const settings = { profile: kafkaKraft, ensemble: listByAddress(...THREE) };
  const asking = [...listening(kafkaKraft), ...links('to', SECOND, 9093)];
  const dialling = row(`${POD}:45000`, `${FIRST}:9093`, undefined, { state: 'syn_sent' });
  const all = runScans(
    [...repeatScan(asking, 10), ...repeatScan([...asking, dialling], 30)].map((step, second) => ({
      ...step,
      atMs: second * 1_000,
    })),
    settings,
  );
  assert.equal(all[10]?.ready, true);
  assert.deepEqual(
    all.slice(24).map(({ ready }) => ready),
    Array(18).fill(false),
  );
});

test('an inbound link does not count if the same peer does not answer connection attempts', () => {
  // After 7 s of a network partition, a Kafka controller has only its earlier inbound connections
  // left.
  const dialling = (peer: string, port: number, retransmits: number): Socket =>
    row(`${POD}:${port}`, `${peer}:9093`, undefined, { state: 'syn_sent', retransmits });
  const left = [...listening(kafkaKraft), ...links('from', FIRST, 9093), ...bothWays(SECOND, 9093)];
  const partitioned = scanMember(kafkaKraft, [
    ...left,
    dialling(FIRST, 45_000, 0),
    dialling(SECOND, 45_001, 4),
  ]);
  assert.equal(partitioned.role, 'looking');
  assert.equal(partitioned.ready, false);
  const leads = scanMember(kafkaKraft, [
    ...listening(kafkaKraft),
    ...links('from', FIRST, 9093, 2),
    ...links('from', SECOND, 9093, 2),
    dialling(FIRST, 45_000, 0),
  ]);
  assert.deepEqual([leads.role, leads.ready, leads.quorum.votes], ['leader', true, 2]);
});

test('a peer that answers no SYN is not linked despite its idle links', () => {
  // These are the sockets of a Kafka controller 4 s after the network began to drop its packets.
  const unansweredTo = (peer: string, port: number): Socket =>
    row(`${POD}:${port}`, `${peer}:9093`, undefined, {
      state: 'syn_sent',
      timer: 'retransmit',
      retransmits: 2,
    });
  const partitioned = scanMember(kafkaKraft, [
    ...listening(kafkaKraft),
    ...links('from', FIRST, 9093),
    ...links('from', SECOND, 9093),
    ...links('to', SECOND, 9093),
    unansweredTo(FIRST, 45_000),
    unansweredTo(SECOND, 45_001),
  ]);
  assert.equal(partitioned.role, 'looking');
  assert.equal(partitioned.ready, false);
  assert.ok(listCodes(partitioned).includes('peer-connecting'));
});

test('a broker without a vote needs no controller port, only its link to the active controller', () => {
  const members = [...THREE, '10.96.9.12'];
  const rows = [listens('*:9092'), ...links('to', FIRST, 9093, 4)];
  const broker = scanMember(kafkaKraft, rows, members, [POD]);
  assert.equal(broker.role, 'learner');
  assert.equal(broker.ready, true);
  const controller = scanMember(kafkaKraft, rows, members, ['10.96.9.12']);
  assert.equal(controller.ready, false);
  assert.ok(listCodes(controller).includes('peer-port-closed'));
});

test('a running Vault without its cluster port may be sealed, which is named first', () => {
  const { findings } = scanMember(vault, [listens('*:8200')]);
  const closed = findings.find(({ code }) => code === 'peer-port-closed');
  assert.match(closed?.cause ?? '', /vault status/);
});

test('a gossip member may start alone, but is out if all of its links fail', () => {
  const alone = scanMember(cassandra, listening(cassandra));
  assert.equal(alone.ready, true);
  const [silent] = links('to', FIRST, 7000);
  assert.ok(silent);
  const trying = row(`${POD}:45000`, `${SECOND}:7000`, undefined, { state: 'syn_sent' });
  const partitioned = scanMember(cassandra, [
    ...listening(cassandra),
    unanswered(silent, 3),
    trying,
  ]);
  assert.equal(partitioned.ready, false);
  assert.ok(listCodes(partitioned).includes('no-quorum'));
  assert.equal(partitioned.quorum.majority, null);
  const some = scanMember(cassandra, [
    ...listening(cassandra),
    ...bothWays(FIRST, 7000),
    { ...trying },
  ]);
  assert.equal(some.ready, true);
  assert.equal(some.verdict, 'degraded');
});

test('short-lived links are not required and do not count as churn', () => {
  const ended = Array.from({ length: 24 }, (_, index) =>
    row(`${POD}:11443`, `${FIRST}:${50_000 + index}`, undefined, { state: 'time_wait' }),
  );
  const report = scanMember(nifi, [...listening(nifi), ...ended]);
  assert.deepEqual(listCodes(report), []);
  assert.equal(report.ready, true);
  assert.equal(report.verdict, 'healthy');
  assert.deepEqual(
    report.checks.map(({ name }) => name),
    ['client-port', 'cluster-port', 'load-balance-port', 'peers', 'queues', 'server', 'scan'],
  );
});

test('failing short-lived links raise a finding but keep the member ready', () => {
  // The sockets do not show whether the partition isolates this member or the coordinator.
  const trying = row(`${POD}:45000`, `${FIRST}:11443`, undefined, { state: 'syn_sent' });
  const report = scanMember(nifi, [...listening(nifi), trying]);
  assert.equal(report.ready, true);
  assert.equal(report.verdict, 'degraded');
  assert.deepEqual(listCodes(report), ['peer-connecting']);
});

test('the vote count stays within the possible range if failovers move votes', () => {
  const pods = [...THREE, '10.96.9.12', '10.96.5.13', '10.96.4.14'];
  const replicas = pods.slice(3);
  const linkedWith = (peers: readonly string[]): Report =>
    scanMember(
      redisCluster,
      [...listening(redisCluster), ...peers.flatMap((peer) => bothWays(peer, 16_379))],
      pods,
      replicas,
    );
  assert.equal(linkedWith(pods.slice(1)).quorum.votes, 3);
  // The two other configured masters are gone, but two of the five remaining members must be
  // masters.
  assert.equal(linkedWith(replicas).quorum.votes, 1);
  assert.equal(linkedWith([SECOND, ...replicas]).quorum.votes, 2);
  assert.equal(linkedWith([]).ready, false);
});

test('an absent server is reported even if it has only peer ports', () => {
  const report = scanMember(kafkaKraft, []);
  assert.equal(report.role, 'absent');
  assert.match(
    report.findings[0]?.summary ?? '',
    /^Apache Kafka \(KRaft\) is not listening on any of its ports/,
  );
});
