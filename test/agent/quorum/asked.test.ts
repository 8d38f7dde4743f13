import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PeerQueryHistory } from '../../../src/common/model/evidence.ts';
import { createMemberReport } from '../../../src/common/model/member-report.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { istioSidecar, member, POD, PROXY, row } from '../connections/rows.ts';
import { answered } from '../report/captured-ensemble.ts';
import { peers, SERVING, silent, srvr } from './asked-evidence.ts';
import {
  AGENT,
  getLastReport,
  listByAddress,
  listCodes,
  ONE_SHOT,
  repeatScan,
  runScans,
  type Step,
} from './scans.ts';
import { LEADER, LEARNER, LOOKING, OTHER, PEER } from './zookeeper-rows.ts';

const failing = ({ checks }: Report): string[] =>
  checks.filter(({ status }) => status === 'fail').map(({ name }) => name);

for (const [role, rows] of [
  ['leader', LEADER],
  ['learner', LEARNER],
] as const) {
  const ready = repeatScan(rows, 10);
  const after = (history: readonly PeerQueryHistory[]): Report =>
    getLastReport([...ready, { rows, atMs: 11_000, queryResults: peers(history) }]);

  test(`a ${role} is isolated and unready if requests to most peers time out`, () => {
    assert.equal(getLastReport(ready).ready, true);
    const report = after([silent(10_000, 2), silent(10_000, 2)]);
    assert.equal(report.ready, false);
    assert.equal(report.inQuorum, false);
    assert.equal(report.verdict, 'broken');
    assert.equal(report.role, role);
    assert.equal(report.findings[0]?.code, 'isolated');
    assert.ok(!listCodes(report).includes('no-quorum'), 'the connections are healthy');
    assert.deepEqual(failing(report), ['majority']);
  });

  test(`a ${role} stays ready if few peers time out or their last response is old`, () => {
    const quiet = silent(10_000, 2);
    const connected: readonly (readonly PeerQueryHistory[])[] = [
      [quiet, silent(10_000, 0)],
      [quiet, silent(10_000, 1)],
      [quiet, silent(null, 9)],
      [silent(null, 9), silent(null, 9)],
      [quiet, silent(-19_001, 30)],
    ];
    for (const history of connected) {
      const report = after(history);
      assert.equal(report.ready, true, JSON.stringify(history));
      assert.ok(!listCodes(report).includes('isolated'));
    }
  });
}

test('a follower that reaches its leader stays in the quorum even if other peers time out', () => {
  const [others, silence] = [['10.96.8.1', '10.96.8.2'], silent(10_000, 2)];
  const ensemble = listByAddress(POD, PEER, OTHER, ...others);
  const learns = repeatScan(LEARNER, 10);
  const cutFrom = (...names: readonly string[]): Step => {
    const history = [PEER, OTHER, ...others].map(
      (name) => [name, names.includes(name) ? silence : silent(10_000, 0)] as const,
    );
    const answer = { answers: new Map(), history: new Map(history), reportTimings: new Map() };
    return { rows: LEARNER, atMs: 11_000, queryResults: { peers: { answer, atMs: 11_000 } } };
  };
  const bridged = getLastReport([...learns, cutFrom(OTHER, ...others)], { ensemble });
  assert.equal(bridged.ready, true);
  assert.ok(!listCodes(bridged).includes('isolated'));
  assert.equal(getLastReport([...learns, cutFrom(PEER, ...others)], { ensemble }).ready, false);
});

test('a member settles again after an isolation ends', () => {
  const partitioned = { rows: LEARNER, queryResults: peers([silent(9_000, 2), silent(9_000, 2)]) };
  const all = runScans([
    ...repeatScan(LEARNER, 10),
    { ...partitioned, atMs: 11_000 },
    { rows: LEARNER, atMs: 12_000 },
    { rows: LEARNER, atMs: 16_999 },
    { rows: LEARNER, atMs: 17_000 },
  ]);
  assert.deepEqual(
    all.slice(10).map((report) => report.ready),
    [true, false, false, false, true],
  );
});

test('a closed client port is not reported as a broken link to the leader', () => {
  const rows = LEARNER.filter(({ local }) => local.port !== 2181);
  const report = getLastReport(repeatScan(rows, 10));
  assert.equal(report.ready, false);
  assert.deepEqual(listCodes(report), ['client-port-closed', 'keepalive-off']);
});

test('a serving status ends the settling time early', () => {
  const joined = [
    { rows: LOOKING, atMs: 0 },
    { rows: LEARNER, atMs: 1_000 },
    { rows: LEARNER, atMs: 1_200 },
  ];
  assert.equal(getLastReport(joined).ready, false);
  const servingStep = { rows: LEARNER, atMs: 1_400, queryResults: srvr(SERVING, 1_300) };
  assert.equal(getLastReport([...joined, servingStep]).ready, true);
});

test('a status from before the member joined does not grant readiness', () => {
  const report = getLastReport([
    { rows: LOOKING, atMs: 0 },
    { rows: LEARNER, atMs: 1_000 },
    { rows: LEARNER, atMs: 1_200 },
    { rows: LEARNER, atMs: 1_400, queryResults: srvr(SERVING, 1_100) },
  ]);
  assert.equal(report.inQuorum, true);
  assert.equal(report.ready, false);
});

test('a not-serving status blocks readiness while it is recent', () => {
  const steps: Step[] = Array.from({ length: 20 }, (_, second) => ({
    rows: LEARNER,
    atMs: second * 1_000,
    queryResults: srvr({ kind: 'not-serving' }, second * 1_000),
  }));
  assert.ok(runScans(steps).every(({ ready }) => !ready));
  const stale = { rows: LEARNER, queryResults: srvr({ kind: 'not-serving' }, 19_000) };
  const late = [
    { ...stale, atMs: 29_000 },
    { ...stale, atMs: 29_001 },
  ];
  assert.deepEqual(
    runScans([...steps, ...late])
      .slice(-2)
      .map(({ ready }) => ready),
    [false, true],
  );
});

test('an outdated not-serving status raises a finding but no longer blocks readiness', () => {
  const steps = [
    ...repeatScan(LEARNER, 10),
    ...repeatScan(LEARNER, 20, { queryResults: srvr({ kind: 'not-serving' }, 11_000) }).map(
      (step, at) => ({
        ...step,
        atMs: 11_000 + at * 1_000,
      }),
    ),
  ];
  const all = runScans(steps);
  assert.equal(all.at(-1)?.ready, true);
  assert.equal(all.at(-1)?.verdict, 'degraded');
  const first = all.findIndex((report) => listCodes(report).includes('srvr-disagrees'));
  assert.equal(steps[first]?.atMs, 26_000);
});

for (const [title, rows, answer, since] of [
  [
    'the sockets show a follower and the server reports a leader',
    LEARNER,
    { ...SERVING, mode: 'leader' },
    0,
  ],
  ['the sockets show an election but the server reports a follower', LOOKING, SERVING, 0],
  // The link with the leader counts from the second scan on.
  [
    'the sockets show a quorum but the server does not respond',
    LEARNER,
    { kind: 'failed', reason: 'timeout', detail: '' },
    1,
  ],
] as const) {
  test(`${title}: a finding after 15 s, or immediately in a one-shot scan`, () => {
    const queryResults = srvr(answer, 0);
    const all = runScans(repeatScan(rows, 17, { queryResults }));
    const first = all.findIndex((report) => listCodes(report).includes('srvr-disagrees'));
    assert.equal(first, since + 15);
    assert.ok(
      listCodes(getLastReport([{ rows, queryResults }], ONE_SHOT)).includes('srvr-disagrees'),
    );
  });
}

for (const [title, rows, answer] of [
  ['the server of a learner reports an observer', LEARNER, { ...SERVING, mode: 'observer' }],
  ['both the sockets and the server show a leader', LEADER, { ...SERVING, mode: 'leader' }],
  ['a server without a quorum reports that it is not serving', LOOKING, { kind: 'not-serving' }],
  ['a server without a quorum may serve readers', LOOKING, { ...SERVING, mode: 'read-only' }],
  ['srvr may not be whitelisted', LEARNER, { kind: 'not-whitelisted' }],
  [
    'the server may use a different client port',
    LEARNER,
    { kind: 'failed', reason: 'refused', detail: 'ECONNREFUSED' },
  ],
] as const) {
  test(`${title}, which is not a disagreement`, () => {
    const report = getLastReport(repeatScan(rows, 40, { queryResults: srvr(answer, 0) }));
    assert.ok(!listCodes(report).includes('srvr-disagrees'));
  });
}

test('reports of peers reveal a second leader and a different member list', () => {
  const own = getLastReport([{ rows: LEADER }], ONE_SHOT);
  const second = {
    ...own,
    member: { name: 'zk-1', addresses: [PEER] },
    peers: [
      ...own.peers.filter(({ name }) => name !== PEER),
      {
        name: '10.96.8.10',
        addresses: ['10.96.8.10'],
        status: 'linked' as const,
        reach: 'unknown' as const,
        vitals: null,
      },
      {
        name: '10.96.9.9',
        addresses: ['10.96.9.9'],
        status: 'missing' as const,
        reach: 'unknown' as const,
        vitals: null,
      },
    ],
  };
  const queryResults = peers([silent(0, 0)], new Map([[PEER, answered(second)]]));
  const report = getLastReport([
    ...repeatScan(LEADER, 10),
    { rows: LEADER, atMs: 11_000, queryResults },
  ]);
  assert.deepEqual(listCodes(report), [
    'duplicate-leader',
    'member-list-mismatch',
    'keepalive-off',
  ]);
  assert.match(report.findings[0]?.summary ?? '', /10\.96\.6\.11, pod/);
  assert.match(report.findings[1]?.evidence[0] ?? '', /10\.96\.6\.11.*10\.96\.9\.9/);
  assert.equal(report.ready, true);
  assert.equal(report.verdict, 'degraded');
});

test('no queried source improves the verdict of the sockets', () => {
  const serving = srvr(SERVING, 0);
  assert.equal(getLastReport(repeatScan(LOOKING, 20, { queryResults: serving })).ready, false);
  assert.equal(getLastReport(repeatScan(LOOKING, 20, { queryResults: serving })).verdict, 'broken');
  const unread = { table: null, queryResults: serving };
  assert.equal(getLastReport(repeatScan(LEARNER, 20, unread), AGENT).verdict, 'unknown');
});

test("a leader's votes agree with its summary if a mesh hides a silent follower", () => {
  const followers = [1, 2].flatMap((port) => [
    row(`${POD}:2888`, `127.0.0.6:${port}`),
    row(`127.0.0.6:${port}`, `${POD}:2888`, PROXY),
    // With a client, more pods reach the proxy than the server has followers.
    ...[PEER, OTHER, '10.96.9.9'].map((peer) => row(`${POD}:15006`, `${peer}:${port}`, PROXY)),
  ]);
  const rows = [...istioSidecar(), ...member(POD, 'leader'), ...followers];
  const report = createMemberReport({
    member: { name: PEER, addresses: [PEER] },
    role: 'learner',
    inQuorum: true,
    verdict: 'healthy',
  });
  const queryResults = peers(
    [silent(10_000, 0), silent(10_000, 1)],
    new Map([[PEER, { kind: 'answered', rttMs: 1, report }]]),
  );
  const { quorum, ensemble, ready } = getLastReport(
    [...repeatScan(rows, 10), { rows, atMs: 11_000, queryResults }],
    { ensemble: listByAddress(POD, PEER, OTHER) },
  );
  assert.match(ensemble.summary, /^at least 2 of 3/);
  assert.deepEqual([quorum.votes, quorum.margin, ready], [2, 0, true]);
});
