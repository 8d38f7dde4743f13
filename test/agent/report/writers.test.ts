/** Tests which servers count as writers, and pairs each false alarm with the fault that it resembles. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../src/common/model/report.ts';
import { createServerStatus, type Replication } from '../../../src/common/model/server-status.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { listens } from '../connections/rows.ts';
import { createSizedEnsemble, listCodes } from '../quorum/scans.ts';
import {
  ADDRESSES,
  MASTER,
  type PodState,
  REPLICA,
  serve,
  serveSentinel,
  startEnsemble,
} from './running-ensemble.ts';

const STANDALONE = { ...serve({ role: 'standalone' }), rows: [listens('*:2181')] };

function serveMaster(fields: Partial<Replication>): PodState {
  return serveSentinel(
    'primary',
    {},
    { replication: { role: 'primary', problem: null, ...fields } },
  );
}

function countPrimaries(reports: readonly Report[]): number {
  return reports.filter(({ quorum }) => quorum.primary).length;
}

const [OF_A, OF_B] = [serveMaster({ watchedGroup: 'a' }), serveMaster({ watchedGroup: 'b' })];

for (const [state, pods, primaries] of [
  [
    'a loading former master',
    [MASTER, serveSentinel('primary', {}, { refusal: 'loading' }), REPLICA],
    1,
  ],
  [
    'a fenced former master',
    [MASTER, serveSentinel('primary', {}, { refusal: 'replicas-missing' }), REPLICA],
    1,
  ],
  ['one master for each of two groups', [OF_A, OF_B, REPLICA], 0],
  [
    'a master whose sentinel monitors another group',
    [MASTER, serveMaster({ group: 'other' }), REPLICA],
    0,
  ],
  ['a second master in one of two groups', [OF_A, OF_B, OF_B], 2],
  ['a second master whose group is unknown', [MASTER, serveMaster({}), REPLICA], 2],
] as const) {
  test(`${state} is ${primaries > 1 ? 'a' : 'no'} split brain, and blocks no writes`, () => {
    const reports = startEnsemble(redisSentinel).run(35, pods);
    assert.equal(countPrimaries(reports), primaries);
    assert.equal(reports.flatMap(listCodes).includes('multiple-writers'), primaries > 1);
    assert.ok(reports.every(({ quorum }) => !quorum.writesBlocked));
  });
}

test('a master of one of several groups names its group even without the reports of its peers', () => {
  const pods = [OF_A, OF_B, OF_B].map((pod) => ({ ...pod, queryResults: { peers: null } }));
  const reports = startEnsemble(redisSentinel).run(2, pods);
  assert.equal(countPrimaries(reports), 0);
  assert.deepEqual(
    reports.map(({ quorum }) => quorum.primaryOf),
    ['a', 'b', 'b'],
  );
});

test('a tie between the sentinels makes none of them unready', () => {
  const pods = ['a', 'b', 'c'].map((id) => serveSentinel('replica', { id }));
  const reports = startEnsemble(redisSentinel).run(30, pods);
  assert.ok(reports.every(({ ready }) => ready));
  assert.ok(!reports.flatMap(listCodes).includes('primary-lost'));
});

test('standalone servers are independent only if their size is set to one', () => {
  for (const [ensemble, primaries] of [
    [createSizedEnsemble(1), 0],
    [createSizedEnsemble(3), 3],
    [{ kind: 'unset' }, 3],
  ] as const) {
    const reports = startEnsemble(zookeeper, { settings: { ensemble } }).run(2, [
      STANDALONE,
      STANDALONE,
      STANDALONE,
    ]);
    assert.equal(countPrimaries(reports), primaries);
  }
});

test('every remedy of a former member that runs standalone starts with the backup', () => {
  const [report] = startEnsemble(zookeeper).run(2, [STANDALONE, null, null]);
  const [first, ...others] = report?.findings ?? [];
  assert.equal(first?.code, 'accepts-writes-alone');
  assert.match(first.summary, /discard/);
  assert.ok(others.length > 0 && others.every(({ remedy }) => remedy.includes(first.code)));
});

test('a master writes alone after it has lost its peers for a while, but not at the first start', () => {
  const ensemble = startEnsemble(redisSentinel);
  const pods = [serveMaster({ group: 'main', problem: 'has no synced replica' }), null, null];
  const isReportedAfter = (seconds: number) =>
    ensemble.run(seconds, pods).flatMap(listCodes).includes('accepts-writes-alone');
  assert.equal(isReportedAfter(60), false);
  ensemble.run(5, [MASTER, REPLICA, REPLICA]);
  assert.deepEqual([isReportedAfter(20), isReportedAfter(20)], [false, true]);
});

test('a restarted sidecar learns from the sentinel that its master once had peers', () => {
  const master = serve({
    replication: { role: 'primary', problem: 'has no synced replica', group: 'main' },
    failover: { activity: null, ports: [], knownVoters: 3 },
  });
  const reports = startEnsemble(redisSentinel).run(40, [master, null, null]);
  assert.equal(reports.flatMap(listCodes)[0], 'accepts-writes-alone');
});

const FIVE = [...ADDRESSES, '10.0.0.4', '10.0.0.5'];

function serveVoters(voters: readonly string[]): PodState {
  return serve({ members: voters.map((host) => ({ hosts: [host], voter: true, self: false })) });
}

for (const [source, third, isRisk] of [
  ['a sidecar whose server has not started', { rows: [] }, false],
  [
    'a sidecar whose server does not serve yet',
    { status: createServerStatus('not-serving') },
    false,
  ],
  ['a server that stopped before the reconfiguration', { ...serveVoters(FIVE), rows: [] }, false],
  ['a running server', serveVoters(FIVE), true],
] as const) {
  test(`the longer voter list of ${source} is ${isRisk ? 'a' : 'no'} risk of a split brain`, () => {
    const pods = [serveVoters(ADDRESSES), serveVoters(ADDRESSES), third];
    const codes = startEnsemble(zookeeper, { lists: [FIVE, FIVE, FIVE] })
      .run(90, pods)
      .flatMap(listCodes);
    assert.equal(codes.includes('split-brain-risk'), isRisk);
    assert.ok(codes.includes('configured-voters-differ'));
  });
}
