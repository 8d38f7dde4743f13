import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  compareVoterLists,
  preferServerReportedMembers,
} from '../../../../src/agent/quorum/members/server-voters.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import {
  createServerStatus,
  recordServerStatus,
  type ServerState,
  type ServerStatus,
  type TrackedServerStatus,
} from '../../../../src/common/model/server-status.ts';
import type { Ensemble } from '../../../../src/common/model/settings.ts';
import type { TcpInfo } from '../../../../src/common/model/socket.ts';
import { elasticsearch } from '../../../../src/systems/elasticsearch/profile.ts';
import { opensearch } from '../../../../src/systems/opensearch/profile.ts';
import { vault } from '../../../../src/systems/vault/profile.ts';
import { APP, buildTable, listens, member, PEERS, POD, row } from '../../connections/rows.ts';
import { withTcpInfo } from '../../connections/tcp-info.ts';
import { type ObservationOverrides, observe, published } from '../observation.ts';
import { getFinding, listByName, ONE_SHOT, scanOnce, startScans } from '../scans.ts';
import { LEADER, LEARNER, PEER } from '../zookeeper-rows.ts';

function withStatus(
  state: ServerState,
  fields: Partial<ServerStatus> = {},
  evidence: Partial<TrackedServerStatus> = {},
): ObservationOverrides {
  return {
    queryResults: {
      server: { ...recordServerStatus(null, createServerStatus(state, fields), 0), ...evidence },
    },
  };
}

function withVoters(...hosts: string[]): ObservationOverrides {
  return withStatus('serving', {
    members: hosts.map((host) => ({ hosts: [host], voter: true, self: false })),
  });
}

test("only a recent negative status vetoes a connected member's readiness", () => {
  for (const [state, evidence, fault] of [
    ['not-serving', {}, 'not-serving'],
    ['not-serving', { atMs: -11_000 }, undefined],
    ['unresponsive', { consecutive: 2 }, undefined],
    ['unresponsive', { consecutive: 3 }, 'hung'],
    ['unauthorized', { consecutive: 9 }, undefined],
    ['unknown', { consecutive: 9 }, undefined],
    ['serving', { stalledMs: 2_000 }, undefined],
    ['serving', { stalledMs: 3_000 }, 'commits-stalled'],
  ] as const) {
    const { ready, quorum } = scanOnce(LEADER, {}, withStatus(state, {}, evidence));
    assert.deepEqual([ready, quorum.fault], [fault === undefined, fault], state);
  }
});

test('a positive status does not override missing connections', () => {
  assert.equal(
    scanOnce(member(POD, 'leader'), {}, withStatus('serving', { role: 'leader' })).ready,
    false,
  );
});

test('a member becomes ready in the first scan after its server starts serving', () => {
  const scans = startScans();
  for (const atMs of [0, 250])
    assert.equal(scans.scan(atMs, LEARNER, withStatus('not-serving', {}, { atMs })).ready, false);
  assert.equal(scans.scan(500, LEARNER, withStatus('serving', {}, { atMs: 450 })).ready, true);
});

test('both ends recognize a snapshot transfer from byte counters alone', () => {
  const transfer = { sentBytes: 4_000_000, receivedBytes: 64, lastSentMs: 10, lastHeardMs: 5_000 };
  const scanLeader = (changes: Partial<TcpInfo>): Report =>
    scanOnce(
      withTcpInfo(buildTable(LEADER), ({ remote }) =>
        remote.address === PEER ? { ...transfer, ...changes } : {},
      ),
    );
  const leader = scanLeader({});
  assert.deepEqual(
    [leader.quorum.votes, leader.ensemble.spare, leader.peers[0]?.status],
    [2, 0, 'syncing'],
  );
  // The follower answers heartbeats; the heartbeat interval is long; the follower has acknowledged many proposals.
  for (const changes of [{ lastHeardMs: 900 }, { lastSentMs: 5_000 }, { receivedBytes: 100_000 }]) {
    assert.equal(scanLeader(changes).quorum.votes, 3);
  }
  const follower = scanOnce(
    withTcpInfo(buildTable(LEARNER), () => ({
      sentBytes: 64,
      receivedBytes: 4_000_000,
      lastSentMs: 5_000,
      lastHeardMs: 10,
    })),
  );
  assert.deepEqual([follower.ready, follower.quorum.fault], [false, 'syncing']);
});

test("the server's voter list replaces an outdated configuration", () => {
  const rows = [...member(POD, 'leader'), row(`${POD}:2888`, `${PEER}:1`)];
  const grown = scanOnce(rows, {}, withVoters(POD, ...PEERS, '10.0.0.4', '10.0.0.5'));
  assert.equal(grown.ready, false);
  const { causes: _, ...quorum } = grown.quorum;
  assert.deepEqual(quorum, {
    evidence: 'server',
    size: 5,
    majority: 3,
    votes: 2,
    margin: -1,
    source: 'server',
    votersStated: true,
    configuredSize: 3,
  });
  assert.equal(scanOnce(member(POD, 'leader'), {}, withVoters(POD)).ready, true);
  assert.equal(
    scanOnce(rows, { ensemble: { kind: 'unset' } }, withVoters(POD, ...PEERS)).ready,
    true,
  );
});

test('members keep their configured names, and an unrelated server list is ignored', () => {
  const ensemble = listByName('pod.zk', 'a.zk', 'b.zk');
  const names = new Map([['a.zk', published(0, PEER)]]);
  const apply = (...hosts: string[]): Ensemble =>
    preferServerReportedMembers(ensemble, 'pod', observe([], { names, ...withVoters(...hosts) }));
  assert.deepEqual(apply('pod.zk.prod.svc', PEER), listByName('pod.zk', 'a.zk'));
  assert.deepEqual(compareVoterLists({ ...ONE_SHOT, ensemble }, apply('pod', PEER), names), {
    onlyOnServer: [],
    onlyConfigured: ['b.zk'],
  });
  assert.equal(apply('10.100.0.1', '10.100.0.2', '10.100.0.3'), ensemble);
});

test('an outbound link to one voter does not make a Vault server the leader unless the server confirms it', () => {
  const rows = [listens('*:8200'), listens('*:8201'), row(`${POD}:40000`, `${PEER}:8201`)];
  const statuses = [
    {},
    withStatus('not-serving'),
    withStatus('serving', { leader: POD }),
    withStatus('serving', { leader: PEER }),
  ];
  assert.deepEqual(
    statuses.map((status) => scanOnce(rows, { profile: vault }, status).role),
    ['member', 'looking', 'leader', 'learner'],
  );
});

test('an unlisted follower does not replace a lost voter of a leader that still has a majority', () => {
  const scans = startScans();
  const status = withStatus('serving', { role: 'leader' });
  const rows = [...LEADER, row(`${POD}:2888`, '10.0.0.4:1')];
  scans.scan(0, rows, status);
  assert.equal(
    scans.scan(
      1_000,
      rows.filter(({ remote }) => remote.address !== PEER),
      status,
    ).quorum.votes,
    2,
  );
});

test('an Elasticsearch node that reaches a majority is unready if it cannot reach its master', () => {
  const stalled = { txQueueBytes: 200, retransmits: 5, timer: 'retransmit' } as const;
  const connections = PEERS.flatMap((peer) =>
    [40_000, 40_001, 40_002].flatMap((port) => [
      row(`${POD}:${port}`, `${peer}:9300`, APP, peer === PEER ? stalled : {}),
      row(`${POD}:9300`, `${peer}:${port}`),
    ]),
  );
  const rows = [listens('*:9200'), listens('*:9300'), ...connections];
  for (const leader of [POD, ...PEERS]) {
    const { ready, role, checks } = scanOnce(
      rows,
      { profile: elasticsearch },
      withStatus('serving', { leader }),
    );
    assert.equal(role, 'member');
    assert.equal(
      checks.find(({ name }) => name === 'quorum-link')?.status,
      ready ? 'pass' : 'fail',
    );
    assert.equal(ready, leader !== PEER, `the master is ${leader}`);
  }
});

test('an unreadable status degrades the verdict only if it was readable before', () => {
  for (const [states, verdict] of [
    [['unknown', 'unknown', 'unknown'], 'healthy'],
    [['serving', 'unknown'], 'healthy'],
    [['not-serving', 'unknown', 'unknown'], 'degraded'],
    [['serving', 'unresponsive', 'unknown', 'unknown'], 'degraded'],
    [['serving', 'unknown', 'unknown', 'serving'], 'healthy'],
  ] as const) {
    let server: TrackedServerStatus | null = null;
    for (const state of states) server = recordServerStatus(server, createServerStatus(state), 0);
    const report = scanOnce(LEADER, {}, { queryResults: { server } });
    assert.deepEqual([report.ready, report.verdict], [true, verdict], states.join());
  }
});

test('a denied request for details is reported, and the member stays ready', () => {
  const { ready, findings } = scanOnce(LEADER, {}, withStatus('serving', { deniedRequest: '/a' }));
  assert.deepEqual([ready, findings[0]?.code], [true, 'server-login-rejected']);
});

test('an active server without a quorum in its configuration is healthy without connections', () => {
  const noQuorum = 'the server uses external storage';
  const status = withStatus('serving', { role: 'leader', noQuorum });
  const { ready, verdict, findings } = scanOnce([listens('*:8200')], { profile: vault }, status);
  assert.deepEqual(
    [ready, verdict, findings.map(({ code }) => code)],
    [true, 'healthy', ['quorum-not-used']],
  );
  const sealed = recordServerStatus(
    status.queryResults?.server ?? null,
    createServerStatus('not-serving'),
    0,
  );
  assert.equal(sealed.status.noQuorum, noQuorum);
  assert.equal(
    scanOnce([listens('*:8200')], { profile: vault }, { queryResults: { server: sealed } }).ready,
    false,
  );
});

test('a rejected login leaves a node ready, and only the advice for Elasticsearch names the file realm', () => {
  const connections = PEERS.flatMap((peer) =>
    [40_000, 40_001, 40_002].flatMap((port) => [
      row(`${POD}:${port}`, `${peer}:9300`),
      row(`${POD}:9300`, `${peer}:${port}`),
    ]),
  );
  const rows = [listens('*:9200'), listens('*:9300'), ...connections];
  for (const profile of [elasticsearch, opensearch]) {
    const report = scanOnce(rows, { profile }, withStatus('unauthorized'));
    assert.deepEqual([report.ready, report.verdict], [true, 'degraded']);
    const { remedy } = getFinding(report, 'server-login-rejected');
    assert.equal(remedy.includes('file realm'), profile === elasticsearch);
  }
});
