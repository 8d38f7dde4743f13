import assert from 'node:assert/strict';
import { test } from 'node:test';
import { STATE_BEFORE_FIRST_SCAN } from '../../../../src/agent/quorum/state.ts';
import { assessMemberHealth } from '../../../../src/agent/report/assess.ts';
import type { Profile } from '../../../../src/common/model/profile.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import type { EvaluationSettings } from '../../../../src/common/model/settings.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { kafkaKraft } from '../../../../src/systems/kafka-kraft/profile.ts';
import {
  buildTable,
  istioSidecar,
  listens,
  member,
  PEERS,
  POD,
  PROXY,
  row,
  unanswered,
} from '../../connections/rows.ts';
import { withTcpInfo } from '../../connections/tcp-info.ts';
import { observe } from '../observation.ts';
import {
  createSizedEnsemble,
  listByName,
  listCodes,
  ONE_SHOT,
  scanOnce,
  startScans,
} from '../scans.ts';
import { LEARNER, LOOKING, PEER } from '../zookeeper-rows.ts';

const [FIRST, SECOND] = PEERS;
const THIRD = '10.96.5.12';

/** Creates inbound links whose source the mesh proxy hides. */
const hidden = (port: number, count: number): Socket[] =>
  Array.from({ length: count }, (_, index) => 50_000 + index).flatMap((source) => [
    row(`${POD}:${port}`, `127.0.0.6:${source}`),
    row(`127.0.0.6:${source}`, `${POD}:${port}`, PROXY),
  ]);
const captured = (peer: string, changes: Partial<Socket> = {}): Socket =>
  row(`${POD}:15006`, `${peer}:40000`, PROXY, changes);

const ensemble = createSizedEnsemble(5);
const LEADER = [
  ...member(POD, 'leader'),
  ...istioSidecar(),
  ...hidden(2888, 3),
  ...[FIRST, SECOND, THIRD].map((peer) => captured(peer)),
];

test('a missing voter is counted behind a mesh regardless of clients', () => {
  const leaving = captured('10.96.9.99', { state: 'close_wait' });
  for (const rows of [LEADER, [...LEADER, leaving]]) {
    assert.ok(listCodes(scanOnce(rows, { ensemble })).includes('peer-missing'));
  }
  const agent = startScans({ ensemble });
  const reports = Array.from({ length: 20 }, (_, second) =>
    agent.scan(second * 1000, [...LEADER, captured(`10.96.9.${50 + second}`)]),
  );
  assert.ok(listCodes(reports.at(-1) ?? assert.fail()).includes('peer-missing'));
});

test('hidden links are not attributed to peers that do not answer connection attempts', () => {
  const dialling = [FIRST, SECOND].flatMap((peer, index) => [
    row(`${POD}:${43_000 + index}`, `${peer}:9093`),
    row('127.0.0.1:15001', `${POD}:${43_000 + index}`, PROXY),
    row(`${POD}:${44_000 + index}`, `${peer}:9093`, PROXY, { state: 'syn_sent', retransmits: 2 }),
  ]);
  const report = scanSockets(
    kafkaKraft,
    [
      ...[listens('*:9092'), listens('*:9093'), ...istioSidecar()],
      ...[...hidden(9093, 1), captured(FIRST), ...dialling],
    ],
    ONE_SHOT,
  );
  assert.deepEqual([report.role, report.ready], ['looking', false]);
});

test('a controller that reaches one of four peers is looking, whichever side dials', () => {
  const silent = [THIRD, '10.96.4.13', '10.96.3.14'].map((peer, index) =>
    row(`${POD}:${44_000 + index}`, `${peer}:9093`, undefined, {
      state: 'syn_sent',
      retransmits: 2,
    }),
  );
  const company = [1, 2].map((index) => row(`${POD}:${45_000 + index}`, `${FIRST}:9093`));
  const report = scanSockets(
    kafkaKraft,
    [listens('*:9092'), listens('*:9093'), ...company, ...silent],
    {
      ...ONE_SHOT,
      ensemble,
    },
  );
  assert.deepEqual([report.role, report.ready], ['looking', false]);
});

test('an unread stray connection does not invalidate the link to the leader', () => {
  const stray = (peer: string): Socket =>
    row(`${POD}:2888`, `${peer}:60001`, undefined, { rxQueueBytes: 3 });
  const rows = [
    ...member(POD, 'leader'),
    ...[FIRST, SECOND].flatMap((peer) => [row(`${POD}:2888`, `${peer}:45001`), stray(peer)]),
  ];
  const agent = startScans({});
  const reports = Array.from({ length: 15 }, (_, second) => agent.scan(second * 1000, rows));
  const last = reports.at(-1) ?? assert.fail();
  assert.equal(last.ready, true);
  assert.ok(listCodes(last).includes('unread-bytes'));
});

function scanSockets(
  profile: Profile,
  rows: readonly Socket[],
  settings: EvaluationSettings,
): Report {
  const observation = observe(buildTable(rows, 4096, profile));
  return assessMemberHealth(observation, STATE_BEFORE_FIRST_SCAN, { ...settings, profile }).report;
}

test('the delivery mode is remembered without peers and forgotten when the mesh disappears', () => {
  const scans = startScans();
  const mesh = [...LOOKING, ...istioSidecar()];
  const learner = [...mesh, row(`${POD}:40000`, `${PEER}:2888`)];
  const election = row(`${POD}:3888`, '127.0.0.6:40001');
  // Only a member in the quorum remembers the mode, and a connection through a proxy counts from its second scan.
  const joining = [...learner, election];
  const inbound = [joining, joining, learner, learner, LEARNER].map(
    (rows, at) => scans.scan(at * 1_000, rows).mesh.inbound,
  );
  assert.deepEqual(inbound, ['passthrough', 'passthrough', 'passthrough', 'passthrough', 'none']);
});

const BEHIND_PROXY = [...member(POD, 'leader'), ...istioSidecar(), ...hidden(2888, 2)];
const CLIENTS = ['10.96.9.1', '10.96.9.2', '10.96.9.3'];

/** Scans a leader of three whose followers stop answering after 20 s, while idle clients stay connected. */
function scanSilentFollowers(silentPorts: readonly number[], heartbeatMs = 1_000): Report[] {
  const agent = startScans({ ensemble: createSizedEnsemble(3) });
  const table = buildTable([...BEHIND_PROXY, ...CLIENTS.map((client) => captured(client))]);
  return Array.from({ length: 40 }, (_, second) => {
    const nowMs = second * 1_000;
    const scanned = withTcpInfo(table, ({ local, remote }) => {
      if (local.port !== 2888) return { lastHeardMs: 60_000 + nowMs };
      const isSilent = silentPorts.includes(remote.port) && nowMs > 20_000;
      return { lastHeardMs: isSilent ? nowMs - 20_000 : nowMs % heartbeatMs };
    });
    return agent.scan(nowMs, scanned);
  });
}

test('idle clients behind a proxy do not replace the votes of silent followers', () => {
  const [both, one] = [scanSilentFollowers([50_000, 50_001]), scanSilentFollowers([50_000])];
  assert.deepEqual([both[20]?.ready, both[29]?.inQuorum], [true, false]);
  assert.deepEqual([one[29]?.ready, one[29]?.quorum.votes], [true, 2]);
  assert.doesNotMatch(JSON.stringify(both.at(-1)?.findings.map(({ summary }) => summary)), /50000/);
});

test('followers behind a proxy keep their votes if they answer, however long the tick is', () => {
  for (const heartbeatMs of [1_000, 10_000]) {
    const reports = scanSilentFollowers([], heartbeatMs).slice(10);
    assert.ok(reports.every(({ verdict }) => verdict === 'healthy'));
  }
});

test('a vanished client behind a proxy is no fault if all members are known, but a vanished member is', () => {
  const scanStalled = (host: string, changes: Partial<EvaluationSettings> = {}) => {
    const agent = startScans(changes);
    const hosts = [...PEERS, ...CLIENTS].map((one) => captured(one));
    const stalled = hosts.map((one) => (one.remote.address === host ? unanswered(one, 6) : one));
    for (let second = 0; second < 20; second += 1)
      agent.scan(second * 1_000, [...BEHIND_PROXY, ...(second < 10 ? hosts : stalled)]);
    return agent.last().report;
  };
  assert.equal(scanStalled('10.96.9.1').verdict, 'healthy');
  assert.ok(listCodes(scanStalled(FIRST)).includes('stalled-link'));
  const withoutList = scanStalled('10.96.9.1', { ensemble: createSizedEnsemble(3) });
  assert.ok(listCodes(withoutList).includes('stalled-link'));
});

test('a new client at the proxy does not get the vote of a stalled follower, and a replaced pod does', () => {
  const hosts = ['zk-0.zk', 'zk-1.zk', 'zk-2.zk'];
  const names = new Map(
    [POD, FIRST, SECOND].map((address, at) => [
      hosts[at] ?? '',
      { kind: 'published', addresses: [address], atMs: 0 } as const,
    ]),
  );
  const stalled = [FIRST, SECOND].map((peer) => unanswered(captured(peer), 5));
  const countVotes = (links: number) => {
    const scans = startScans({ ensemble: listByName(...hosts), podName: 'zk-0' });
    const rows = [...member(POD, 'leader'), ...istioSidecar(), ...hidden(2888, links), ...stalled];
    for (const atMs of [1_000, 2_000, 3_000])
      scans.scan(atMs, [...rows, captured(THIRD)], { names });
    return scans.last().report.quorum.votes;
  };
  assert.equal(countVotes(2), 1);
  assert.equal(countVotes(3), 2);
});
