import assert from 'node:assert/strict';
import { test } from 'node:test';
import { STATE_BEFORE_FIRST_SCAN } from '../../../src/agent/quorum/state.ts';
import { assessMemberHealth } from '../../../src/agent/report/assess.ts';
import { markReportStale } from '../../../src/agent/report/failed-scan.ts';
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
} from '../connections/rows.ts';
import { observe } from '../quorum/observation.ts';
import {
  AGENT,
  createSizedEnsemble,
  getCheckStatus,
  scanOnce,
  startScans,
} from '../quorum/scans.ts';

const [PEER, OTHER] = PEERS;
const ALONE = member(POD, 'other');
const LEARNER = [...ALONE, row(`${POD}:40000`, `${PEER}:2888`)];

test('a member in a quorum with only informational findings is healthy', () => {
  assert.equal(scanOnce(LEARNER).verdict, 'healthy');
});

test('a member outside the quorum is broken', () => {
  assert.equal(scanOnce(ALONE).verdict, 'broken');
});

test('a warning finding makes a member degraded', () => {
  const stalled = unanswered(row(`${POD}:3888`, `${OTHER}:9`), 4);
  const report = scanOnce([...LEARNER, stalled]);
  assert.deepEqual([report.verdict, report.ready], ['degraded', true]);
});

test('a check that warns makes a member degraded', () => {
  const report = scanOnce([
    ...istioSidecar(),
    ...LEARNER,
    row('127.0.0.1:15001', `${POD}:40000`, PROXY),
  ]);
  assert.deepEqual([report.verdict, getCheckStatus(report, 'quorum-link')], ['degraded', 'warn']);
});

test('the scan check warns about malformed socket entries', () => {
  const table = { ...buildTable(LEARNER), malformed: { short: 2 } };
  const report = scanOnce(table);
  assert.deepEqual([report.verdict, getCheckStatus(report, 'scan')], ['degraded', 'warn']);
});

test('the verdict of a leader is unknown if the ensemble size is unknown', () => {
  const report = scanOnce(member(POD, 'leader'), { ensemble: { kind: 'unset' } });
  assert.deepEqual([report.verdict, report.inQuorum, report.ready], ['unknown', null, false]);
  assert.equal(getCheckStatus(report, 'majority'), 'unknown');
  assert.equal(getCheckStatus(report, 'quorum-link'), 'unknown');
});

test('an unreadable table gives an unknown verdict and preserves the state', () => {
  const zk = startScans();
  zk.scan(0, LEARNER);
  zk.scan(1_000, LEARNER);
  const { state: memory } = zk.last();
  const seen = observe(LEARNER);
  const blind = assessMemberHealth(
    { ...seen, table: null, scan: { ...seen.scan, error: 'EACCES: permission denied' } },
    memory,
    AGENT,
  );
  assert.equal(blind.report.verdict, 'unknown');
  assert.match(blind.report.findings[0]?.summary ?? '', /EACCES/);
  assert.equal(blind.state, memory);
});

test('all checks of an outdated report are unknown', () => {
  const old = markReportStale(scanOnce(LEARNER), 31_400);
  assert.deepEqual(
    [old.verdict, old.ready, old.inQuorum, old.role],
    ['unknown', false, null, 'unknown'],
  );
  assert.ok(old.checks.every((check) => check.status === 'unknown' || check.name === 'scan'));
  assert.match(old.findings[0]?.summary ?? '', /31 s old/);
});

test('every report has the same list of checks', () => {
  const names = [
    'client-port',
    'quorum-port',
    'election-port',
    'quorum-link',
    'majority',
    'peers',
    'queues',
    'server',
    'scan',
  ];
  for (const rows of [LEARNER, [], member(POD, 'leader')]) {
    assert.deepEqual(
      scanOnce(rows).checks.map(({ name }) => name),
      names,
    );
  }
});

test('the expected number of connections depends on the role', () => {
  const expected = (rows: Parameters<typeof scanOnce>[0], port: number) =>
    scanOnce(rows, { ensemble: createSizedEnsemble(3, 1) }).ports.find((one) => one.port === port)
      ?.links.expected;
  assert.equal(expected(member(POD, 'leader'), 2888), 3);
  assert.equal(expected(LEARNER, 2888), 1);
  assert.equal(expected(ALONE, 2888), null);
  assert.equal(expected(LEARNER, 2181), null);
});

test('the state forgets sockets that have closed', () => {
  const zk = startScans();
  const crowd = Array.from({ length: 500 }, (_, index) =>
    row(`${POD}:3888`, `10.97.0.1:${index + 1}`),
  );
  zk.scan(0, [...LEARNER, ...crowd]);
  assert.ok(zk.last().state.conditions.size >= 500);
  zk.scan(1_000, LEARNER);
  assert.ok(zk.last().state.conditions.size < 10);
  for (let second = 2; second < 600; second += 1) zk.scan(second * 1_000, LEARNER);
  assert.ok(zk.last().state.counterSamples.length <= 61);
});

test('the list of links is capped and has unhealthy links first', () => {
  const crowd = Array.from({ length: 300 }, (_, index) =>
    row(`${POD}:3888`, `10.97.0.1:${index + 1}`),
  );
  const report = scanOnce([...ALONE, ...crowd, unanswered(row(`${POD}:40000`, `${PEER}:2888`), 3)]);
  assert.equal(report.links.length, 200);
  assert.equal(report.links[0]?.state, 'stalled');
});

test('a listener on an address of another host is ignored', () => {
  assert.equal(scanOnce([listens('10.1.2.3:2181')]).role, 'absent');
  assert.equal(
    assessMemberHealth(observe([]), STATE_BEFORE_FIRST_SCAN, AGENT).report.role,
    'absent',
  );
});
