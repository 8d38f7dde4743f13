/** Tests the reports during changes that take several scans, in which a wrong state could show briefly. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { STATE_BEFORE_FIRST_SCAN } from '../../../src/agent/quorum/state.ts';
import { assessMemberHealth } from '../../../src/agent/report/assess.ts';
import { createServerStatus } from '../../../src/common/model/server-status.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { APP, buildTable, istioSidecar, listens, member, POD, row } from '../connections/rows.ts';
import { withTcpInfo } from '../connections/tcp-info.ts';
import { observe } from '../quorum/observation.ts';
import {
  AGENT,
  getFinding,
  listByAddress,
  listCodes,
  repeatScan,
  runScans,
  scanOnce,
  startScans,
} from '../quorum/scans.ts';
import { LEADER, LEARNER, PEER } from '../quorum/zookeeper-rows.ts';
import { ADDRESSES, startEnsemble } from './running-ensemble.ts';

test('a proxy that starts beside a working member leaves it in the quorum', () => {
  for (const rows of [LEADER, LEARNER])
    for (const proxy of [istioSidecar(), istioSidecar(APP)])
      assert.equal(scanOnce([...rows, ...proxy]).inQuorum, true);
});

test("a proxy does not make a member count its neighbors' sockets on other loopback addresses", () => {
  const [leader, own, other] = ['127.0.0.12', '127.0.0.11', '127.0.0.13'];
  const rows = [
    ...member(leader, 'leader'),
    ...[own, other].flatMap((address) => [
      listens(`${address}:3888`),
      row(`${address}:40000`, `${leader}:2888`),
      row(`${leader}:2888`, `${address}:40000`),
    ]),
    ...istioSidecar(APP),
  ];
  const ensemble = listByAddress(own, leader, other);
  const [follower, leading] = [own, leader].map((address) =>
    scanOnce(rows, { ensemble }, { podAddresses: [address] }),
  );
  assert.deepEqual([follower?.inQuorum, follower?.links.length], [true, 1]);
  assert.deepEqual([leading?.inQuorum, leading?.quorum.votes], [true, 3]);
});

test('a leader stays degraded when its server drops a silent follower', () => {
  const scans = startScans();
  const verdicts = Array.from({ length: 40 }, (_, second) => {
    const silentSeconds = Math.max(0, second - 20);
    const rows = LEADER.filter(({ remote }) => silentSeconds <= 7 || remote.address !== PEER);
    const table = withTcpInfo(buildTable(rows), ({ remote }) => {
      const quiet = remote.address === PEER ? silentSeconds : 0;
      return { lastHeardMs: quiet * 1_000, receivedBytes: 1_000 * (1 + second - quiet) };
    });
    return scans.scan(second * 1_000, table).verdict;
  });
  const first = verdicts.indexOf('degraded', 20);
  assert.ok(first > 20 && first <= 27, verdicts.join());
  assert.deepEqual(new Set(verdicts.slice(first)), new Set(['degraded']));
});

test('a leader that waits for its followers counts its own vote', () => {
  const status = createServerStatus('not-serving');
  const pods = ADDRESSES.map((address, at) => ({
    status,
    rows: member(address, at === 0 ? 'leader' : 'other'),
  }));
  const [leader] = startEnsemble(zookeeper).run(5, pods);
  assert.deepEqual([leader?.quorum.votes, leader?.quorum.margin], [1, -1]);
});

test('quorum TLS in the members file counts only after the server has restarted', () => {
  const ztunnel = [listens('*:15001'), listens('*:15008')];
  const plain = listByAddress(POD, PEER);
  let state = STATE_BEFORE_FIRST_SCAN;
  const steps = [
    [LEARNER, false],
    [LEARNER, true],
    [[], true],
    [LEARNER, true],
  ] as const;
  const reported = steps.map(([rows, hasQuorumTls], second) => {
    const observation = observe([...rows, ...ztunnel], { nowMs: second * 1_000 });
    const settings = { ...AGENT, ensemble: { ...plain, hasQuorumTls } };
    const result = assessMemberHealth(observation, state, settings);
    state = result.state;
    return listCodes(result.report).includes('slow-elections');
  });
  assert.deepEqual(reported, [true, true, true, false]);
});

test('a server that may run alone is no critical fault before its first status could arrive', () => {
  const reports = runScans(repeatScan([listens('*:2181')], 4), { ensemble: { kind: 'unset' } });
  const severities = reports.map((report) => getFinding(report, 'peer-port-closed').severity);
  assert.deepEqual([severities[0], severities.at(-1)], ['info', 'critical']);
});

test('a default status request without a login does not degrade a healthy member', () => {
  const server = {
    status: createServerStatus('unauthorized'),
    atMs: 0,
    consecutive: 3,
    stalledMs: 0,
  };
  for (const [isStatusOptional, verdict] of [
    [true, 'healthy'],
    [false, 'degraded'],
  ] as const) {
    const report = scanOnce(LEADER, { isStatusOptional }, { queryResults: { server } });
    assert.equal(report.verdict, verdict);
    assert.ok(listCodes(report).includes('server-login-rejected'));
  }
});
