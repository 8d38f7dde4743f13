import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  EMPTY_TRANSITION_HISTORY,
  recordHealthTransitions,
} from '../../../src/agent/loop/transitions.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { createServerStatus, type ServerStatus } from '../../../src/common/model/server-status.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { groupFindingsByCause } from '../../../src/common/problems/finding-groups.ts';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import {
  APP,
  buildTable,
  listens,
  member,
  orphan,
  PEERS,
  POD,
  row,
  unanswered,
} from '../connections/rows.ts';
import { withTcpInfo } from '../connections/tcp-info.ts';
import { peers, silent } from '../quorum/asked-evidence.ts';
import {
  AGENT,
  createSizedEnsemble,
  getCheckStatus,
  getFinding,
  getLastReport,
  listByAddress,
  listByName,
  listCodes,
  repeatScan,
  runScans,
  type Step,
  scanOnce,
  startScans,
} from '../quorum/scans.ts';
import { simulate } from '../quorum/simulated-ensemble.ts';
import { LEADER, LEARNER, LOOKING, OTHER, PEER } from '../quorum/zookeeper-rows.ts';
import { answered } from './captured-ensemble.ts';

const ELECTING = LEARNER.filter(({ remote }) => remote.port !== 2888);
const SYN = row(`${POD}:40000`, `${PEER}:3888`, APP, { state: 'syn_sent', retransmits: 2 });

function getFirstCode({ findings }: Report): string | undefined {
  return groupFindingsByCause(findings).first?.code;
}

/** Returns the responses of two peers' sidecars that see the given sockets. */
function queryPeers(...tables: (readonly Socket[])[]) {
  const responses = PEERS.map((name, index) => {
    const report = scanOnce(tables[index] ?? []);
    const others = report.peers.map((peer) =>
      peer.name === name ? { ...peer, name: POD, addresses: [POD] } : peer,
    );
    return [
      name,
      answered({ ...report, member: { name, addresses: [name] }, peers: others }),
    ] as const;
  });
  return { queryResults: peers([silent(0, 0), silent(0, 0)], new Map(responses)) };
}

function createClosedSockets(count: number, port: number): Socket[] {
  return Array.from({ length: count }, (_, index) =>
    orphan(row(`${POD}:${41_000 + index}`, `${PEER}:${port}`), 'time_wait'),
  );
}

/** Scans once per second. Each phase is a duration in seconds and the sockets during that time. */
function runPhases(
  phases: readonly (readonly [number, readonly Socket[]])[],
  overrides: Partial<Step> = {},
): Report[] {
  const tables = phases.flatMap(([seconds, rows]) => Array.from({ length: seconds }, () => rows));
  return runScans(tables.map((rows, second) => ({ rows, atMs: second * 1_000, ...overrides })));
}

test('no-quorum is critical at once if the sidecar starts next to a server without peers', () => {
  for (const ensemble of [AGENT.ensemble, { kind: 'unset' } as const]) {
    assert.equal(
      getFinding(startScans({ ensemble }).scan(0, LOOKING), 'no-quorum').severity,
      'critical',
    );
  }
  assert.equal(getFirstCode(startScans().scan(0, [listens('*:2181')])), 'peer-port-closed');
});

test('the startup grace period ends after 30 s, and the escalation is a transition', () => {
  const [before, after] = runPhases([
    [1, []],
    [31, LOOKING],
  ]).slice(-2);
  assert.ok(before && after);
  assert.deepEqual(
    [before, after].map((report) => getFinding(report, 'no-quorum').severity),
    ['info', 'critical'],
  );
  const { fresh } = recordHealthTransitions(
    recordHealthTransitions(EMPTY_TRANSITION_HISTORY, before, 0).memory,
    after,
    1_000,
  );
  assert.deepEqual(
    fresh.map(({ from, to }) => [from, to]),
    [['no-quorum', 'no-quorum']],
  );
});

test('the startup grace period ends when the member has joined', () => {
  assert.equal(
    runPhases([
      [1, []],
      [10, LEARNER],
      [1, LOOKING],
    ])
      .map(getFirstCode)
      .at(-1),
    'no-quorum',
  );
});

test('brief role changes do not restart the election grace period', () => {
  assert.equal(
    runPhases([
      [8, ELECTING],
      [2, LEARNER],
      [3, ELECTING],
    ])
      .map(getFirstCode)
      .at(-1),
    'no-quorum',
  );
});

test('a connection timeout stays the first finding while the server backs off', () => {
  const minute = [
    [5, [...LOOKING, SYN]],
    [60, LOOKING],
  ] as const;
  const codes = runPhases([...minute, ...minute, ...minute])
    .slice(1)
    .map(getFirstCode);
  assert.deepEqual(new Set(codes), new Set(['peer-connecting']));
});

for (const [event, seconds, rows] of [
  ['the member recovers', 2, LEARNER],
  ['the peer connects', 2, ELECTING],
  ['the server stops', 1, []],
  ['later attempts do not time out', 152, LOOKING],
] as const) {
  test(`a connection timeout clears if ${event}`, () => {
    const codes = runPhases([
      [5, [...LOOKING, SYN]],
      [seconds, rows],
    ]).map(listCodes);
    assert.deepEqual(
      [codes[4], codes.at(-1)].map((list) => list?.includes('peer-connecting')),
      [true, false],
    );
  });
}

test('a failing handshake stays the first finding while the server backs off', () => {
  const closing = (count: number) => [...LOOKING, ...createClosedSockets(count, 3888)];
  const codes = runPhases(
    [
      [60, closing(5)],
      [200, closing(1)],
      [20, LOOKING],
      [3, LEARNER],
    ],
    queryPeers(LEADER, LEARNER),
  ).map(getFirstCode);
  assert.deepEqual(new Set(codes.slice(30, 280)), new Set(['handshake-fails']));
  assert.equal(codes.at(-1), undefined);
});

test('a member that reaches a working leader is told to check its own disk', () => {
  const report = getLastReport(repeatScan(ELECTING, 11, queryPeers(LEADER, LEARNER)));
  const { first, following } = groupFindingsByCause(report.findings);
  assert.deepEqual(
    [first?.code, following.map(({ code }) => code)],
    ['cannot-join-leader', ['no-quorum']],
  );
  assert.match(first?.cause ?? '', /disk/);
  assert.match(getFinding(report, 'no-quorum').summary, /cannot join the leader/);
});

test("a leader's report from before its crash does not put the blame on this member", () => {
  const report = getLastReport(repeatScan(ELECTING, 2, queryPeers(LEADER, LEARNER)));
  const { summary, cause } = getFinding(report, 'no-quorum');
  assert.match(summary, /looking for a leader/);
  assert.match(cause, /election/);
});

test('a dead follower does not explain why this member cannot join the leader', () => {
  const rows = [...LOOKING, SYN, row(`${POD}:3888`, `${OTHER}:2`)];
  assert.equal(
    getFirstCode(getLastReport(repeatScan(rows, 11, queryPeers([], LEADER)))),
    'cannot-join-leader',
  );
});

test('a rejoin loop is recognized without querying the peers', () => {
  const scanAfter = (attempts: number) =>
    getLastReport(repeatScan([...ELECTING, ...createClosedSockets(attempts, 2888)], 11));
  assert.deepEqual([2, 200].map(scanAfter).map(getFirstCode), ['no-quorum', 'cannot-join-leader']);
});

test('peers whose sidecars report running servers are not described as down', () => {
  for (const evidence of [queryPeers(LEADER, LEARNER), queryPeers(LOOKING, LOOKING)]) {
    const { cause } = getFinding(scanOnce(LOOKING, {}, evidence), 'no-quorum');
    assert.match(cause, /TLS.*SASL.*kubectl logs/);
    assert.doesNotMatch(cause, /\bdown\b/);
  }
});

test('peers whose sidecars report stopped servers are named', () => {
  const { cause } = getFinding(scanOnce(LOOKING, {}, queryPeers([], [])), 'no-quorum');
  assert.match(cause, new RegExp(`not running on ${PEER}, ${OTHER}`));
});

test('a stopped peer is not reported as an idle election connection', () => {
  const rows = LEARNER.filter(({ remote }) => remote.address !== OTHER);
  assert.ok(!listCodes(scanOnce(rows, {}, queryPeers(LEADER, []))).includes('idle-election-links'));
});

test('no finding suggests a mesh if the full table shows none', () => {
  assert.doesNotMatch(JSON.stringify(scanOnce(LOOKING).findings), /mesh/);
});

test('the peers check does not pass without a connected peer', () => {
  for (const ensemble of [
    createSizedEnsemble(3),
    listByName('pod', 'zk-1', 'zk-2'),
    AGENT.ensemble,
  ]) {
    for (const rows of [LOOKING, member(POD, 'leader'), [listens('*:2181')]]) {
      assert.notEqual(getCheckStatus(startScans({ ensemble }).scan(0, rows), 'peers'), 'pass');
    }
  }
});

test('a stuck accept queue means exhausted descriptors only while the server still sends', () => {
  const rows = [listens('*:2181', APP, 51), ...LEARNER.slice(1)];
  const scanWith = (lastSentMs: number) =>
    getLastReport(
      repeatScan(rows, 11, { table: withTcpInfo(buildTable(rows), () => ({ lastSentMs })) }),
    );
  assert.deepEqual([500, 11_000].map(scanWith).map(getFirstCode), [
    'file-descriptors-exhausted',
    'accept-queue-backlog',
  ]);
});

function reportStatus(status: ServerStatus, atMs: number, stalledMs = 0) {
  return { queryResults: { server: { status, atMs, consecutive: 3, stalledMs } } };
}

test('stalled commits stay the first finding after the member leaves the quorum, until it recovers', () => {
  const scans = startScans();
  const stalled = createServerStatus('serving', { commits: { position: '0x10', pending: 3 } });
  scans.scan(0, LEARNER);
  assert.equal(
    getFirstCode(scans.scan(5_000, LEARNER, reportStatus(stalled, 5_000, 5_000))),
    'commits-stalled',
  );
  for (const atMs of [10_000, 300_000])
    assert.equal(getFirstCode(scans.scan(atMs, ELECTING)), 'commits-stalled');
  for (let atMs = 301_000; atMs < 310_000; atMs += 1_000) scans.scan(atMs, LEARNER);
  assert.ok(!listCodes(scans.scan(310_000, ELECTING)).includes('commits-stalled'));
});

test('commits that stall right after a join are blamed on a silent leader, and otherwise on a disk', () => {
  const stalled = createServerStatus('serving', { commits: { position: '0x10', pending: 3 } });
  for (const [isSilent, first, afterwards] of [
    [true, 'silent-peer', 'silent-peer'],
    [false, 'commits-stalled', 'commits-stalled'],
  ] as const) {
    const scans = startScans();
    const scan = (atMs: number, rows: readonly Socket[]) => {
      const table = withTcpInfo(buildTable(rows), ({ remote }) => ({
        lastHeardMs: isSilent || remote.port !== 2888 ? atMs : 0,
      }));
      return scans.scan(atMs, table, rows === LEARNER ? reportStatus(stalled, atMs, atMs) : {});
    };
    for (let atMs = 0; atMs < 5_000; atMs += 1_000) scan(atMs, LEARNER);
    assert.equal(getFirstCode(scan(5_000, LEARNER)), first);
    assert.equal(getFirstCode(scan(20_000, ELECTING)), afterwards);
  }
});

test("a finding about a closed port includes the server's own reason", () => {
  const sealed = createServerStatus('not-serving', { reason: 'the server is sealed' });
  assert.match(
    scanOnce([listens('*:2181')], {}, reportStatus(sealed, 0)).readiness.reason,
    /sealed/,
  );
});

test('a rejected login is a warning and leaves the member ready', () => {
  const report = scanOnce(LEARNER, {}, reportStatus(createServerStatus('unauthorized'), 0));
  assert.deepEqual(
    [report.ready, getFirstCode(report), report.asked.server?.state],
    [true, 'server-login-rejected', 'unauthorized'],
  );
});

for (const [counts, limit, isReported] of [
  [[60], undefined, true],
  [[59, 59], undefined, false],
  [[60, 200], undefined, false],
  [[60], 100, false],
  [[100, 60], 100, true],
  [[60], 0, false],
] as const) {
  test(`clients with ${counts.join(' and ')} connections are ${isReported ? 'at' : 'not at'} maxClientCnxns=${limit ?? 'default'}`, () => {
    const clients = counts.flatMap((length, client) =>
      Array.from({ length }, (_, index) =>
        row(`${POD}:2181`, `10.9.9.${client + 1}:${40_000 + index}`),
      ),
    );
    const ensemble = {
      ...AGENT.ensemble,
      ...(limit !== undefined && { maxClientConnections: limit }),
    };
    const report = scanOnce([...LEARNER, ...clients], { ensemble });
    assert.deepEqual(
      [report.ready, getFirstCode(report)],
      [true, isReported ? 'client-connection-limit' : undefined],
    );
  });
}

test('a firewall is suspected if sidecars that used to respond refuse connections', () => {
  const refused = new Map(
    PEERS.map((name) => [name, { kind: 'refused', reason: 'refused' } as const]),
  );
  const explain = (lastAnswerMs: number | null): string => {
    const queryResults = peers(
      PEERS.map(() => silent(lastAnswerMs, 0)),
      refused,
    );
    return getFinding(scanOnce(LOOKING, {}, { queryResults }), 'no-quorum').cause;
  };
  assert.match(explain(0), /firewall/);
  assert.doesNotMatch(explain(null), /firewall/);
});

test('the findings explain every unready member and agree with the responses of its peers', async () => {
  const index = fc.nat(2);
  const scenarios = fc.record({
    conditions: fc.array(fc.constantFrom('healthy', 'healthy', 'dead', 'looking', 'not-serving'), {
      minLength: 3,
      maxLength: 3,
    }),
    stalls: fc.array(fc.tuple(index, index), { maxLength: 2 }),
  });
  await fc.assert(
    fc.property(scenarios, index, (scenario, self) => {
      const { report } = simulate(scenario)(self);
      const { first } = groupFindingsByCause(report.findings);
      assert.ok(report.ready || first !== null, 'an unready member has a finding');
      assert.equal(
        report.checks.some(({ status }) => status === 'fail'),
        !report.ready,
      );
      const text = `${first?.summary} ${first?.cause}`;
      const responses = report.asked.peers ?? [];
      if (responses.some(({ role, ready }) => role === 'leader' && ready))
        assert.doesNotMatch(text, /looking for a leader|election is in progress/);
      if (responses.every(({ role }) => role !== 'absent')) assert.doesNotMatch(text, /\bdown\b/);
    }),
    { seed: 1, numRuns: 150 },
  );
});

test('an observer does not count toward an election majority', () => {
  const rows = [
    ...LOOKING,
    row(`${POD}:3888`, '10.96.9.9:1'),
    unanswered(row(`${POD}:3888`, `${PEER}:1`), 5),
  ];
  const report = getLastReport(repeatScan(rows, 2), {
    ensemble: listByAddress(POD, ...PEERS, '*10.96.9.9'),
  });
  assert.deepEqual(
    [getFirstCode(report), getFinding(report, 'no-quorum').severity],
    ['stalled-link', 'critical'],
  );
});

test('a partitioned leader gets no election grace period, and its disk is not blamed', () => {
  const rows = LEADER.map((socket) =>
    socket.local.port === 2888 && socket.state !== 'listen' ? unanswered(socket, 5) : socket,
  );
  const stalled = createServerStatus('serving', { commits: { position: '0x10', pending: 3 } });
  const report = getLastReport(repeatScan(rows, 2, reportStatus(stalled, 0, 5_000)));
  assert.equal(getFinding(report, 'leader-without-quorum').severity, 'critical');
  assert.ok(!listCodes(report).includes('commits-stalled'));
});

test('an etcd member that has accepted no client yet is not out of descriptors', () => {
  const links = PEERS.flatMap((peer) =>
    [1, 2].flatMap((index) => [
      row(`${POD}:2380`, `${peer}:5000${index}`),
      row(`${POD}:4000${index}`, `${peer}:2380`),
    ]),
  );
  const client = row(`${POD}:2379`, '10.9.9.9:1');
  const isReported = (socket: Socket): boolean => {
    const rows = [listens('*:2379', APP, 5), listens('*:2380'), ...links, socket];
    const table = withTcpInfo(buildTable(rows, 4_096, etcd), () => ({}));
    return listCodes(getLastReport(repeatScan(rows, 11, { table }), { profile: etcd })).includes(
      'file-descriptors-exhausted',
    );
  };
  assert.deepEqual([orphan(client, 'established'), client].map(isReported), [false, true]);
});
