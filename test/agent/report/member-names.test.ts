/** Tests what the members' DNS answers add to the findings, beside the faults that look alike. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PeerResponse } from '../../../src/common/model/evidence.ts';
import type { DnsAnswer } from '../../../src/common/model/names.ts';
import type { Report } from '../../../src/common/model/report.ts';
import type { EvaluationSettings } from '../../../src/common/model/settings.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { groupFindingsByCause } from '../../../src/common/problems/finding-groups.ts';
import { cassandra } from '../../../src/systems/cassandra/profile.ts';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { redisCluster } from '../../../src/systems/redis-cluster/profile.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { APP, listens, member, PEERS, POD, row, unanswered } from '../connections/rows.ts';
import { silent } from '../quorum/asked-evidence.ts';
import { getCheckStatus, getFinding, listByName, listCodes, startScans } from '../quorum/scans.ts';

const NAMES = ['pod.hs', 'one.hs', 'two.hs'] as const;
type Lookup = 'published' | 'missing' | 'never' | 'failed';
type Lookups = readonly [Lookup, Lookup, Lookup];
const INTACT: Lookups = ['published', 'published', 'published'];
const SCALED_DOWN: Lookups = ['published', 'missing', 'missing'];

function answer(lookup: Lookup, address: string, atMs: number): DnsAnswer {
  const addresses = lookup === 'never' ? [] : [address];
  if (lookup === 'published') return { kind: 'published', addresses, atMs };
  if (lookup === 'failed') return { kind: 'failed', addresses, atMs, reason: 'EAI_AGAIN' };
  return { kind: 'unpublished', addresses, atMs, sinceMs: 0, deniedSinceMs: 0 };
}

function startMember(settings: Partial<EvaluationSettings> = {}) {
  const scans = startScans({
    ensemble: listByName(...NAMES),
    podManagementPolicy: 'Parallel',
    ...settings,
  });
  let nowMs = 0;
  return (
    seconds: number,
    rows: readonly Socket[],
    lookups: Lookups,
    queryResults = {},
  ): Report => {
    for (let second = 0; second < seconds; second += 1, nowMs += 1_000) {
      const names = new Map([
        [NAMES[0], answer(lookups[0], POD, nowMs)],
        [NAMES[1], answer(lookups[1], PEERS[0], nowMs)],
        [NAMES[2], answer(lookups[2], PEERS[1], nowMs)],
      ]);
      scans.scan(nowMs, rows, { names, queryResults });
    }
    return scans.last().report;
  };
}

const dial = (peer: string, port: number) =>
  row(`${POD}:40000`, `${peer}:${port}`, APP, { state: 'syn_sent', retransmits: 3 });
const getFirst = ({ findings }: Report) => groupFindingsByCause(findings).first;
const FOLLOWERS = PEERS.map((peer) => row(`${POD}:2888`, `${peer}:40000`));
const LEADING = [...member(POD, 'leader'), ...FOLLOWERS];
const DIALLING = [...member(POD, 'other'), ...PEERS.map((peer) => dial(peer, 3888))];

test('deleted pods are the first finding, and nothing blames the network', () => {
  const run = startMember();
  run(10, LEADING, INTACT);
  const report = run(5, DIALLING, SCALED_DOWN);
  assert.deepEqual(listCodes(report), ['members-unresolved', 'no-quorum']);
  assert.match(report.readiness.reason, /^members-unresolved: .*do not exist: one.hs, two.hs/);
  for (const { remedy } of report.findings) assert.doesNotMatch(remedy, /network/);
});

for (const [profile, port] of [
  [etcd, 2380],
  [redisCluster, 16379],
  [redisSentinel, 26379],
  [cassandra, 7000],
] as const) {
  test(`deleted pods of ${profile.title} are told from a partition`, () => {
    const listeners = profile.ports.map(({ ports }) => listens(`*:${ports[0]}`));
    const connections = PEERS.flatMap((peer) => [
      row(`${POD}:${port}`, `${peer}:40001`),
      row(`${POD}:40001`, `${peer}:${port}`),
    ]);
    const [deleted, partitioned] = [SCALED_DOWN, INTACT].map((lookups) => {
      const run = startMember({ profile });
      assert.equal(run(10, [...listeners, ...connections], INTACT).ready, true);
      return getFirst(run(40, [...listeners, ...PEERS.map((peer) => dial(peer, port))], lookups));
    });
    assert.deepEqual([deleted?.code, partitioned?.code], ['members-unresolved', 'peer-connecting']);
  });
}

for (const [situation, lookups] of [
  ['DNS still has the names', INTACT],
  ['DNS is cut off too', ['failed', 'failed', 'failed']],
  ['only one of the two pods is gone', ['published', 'missing', 'published']],
] as const) {
  test(`a partition remains a partition if ${situation}`, () => {
    const run = startMember();
    run(10, LEADING, INTACT);
    const first = getFirst(run(40, DIALLING, lookups));
    assert.equal(first?.code, 'peer-connecting');
    assert.match(first.remedy, /^Check the network policies/);
  });
}

test('a deleted Service does not count as deleted pods', () => {
  const run = startMember();
  run(10, LEADING, INTACT);
  const report = run(40, member(POD, 'other'), ['missing', 'missing', 'missing']);
  assert.equal(getFirst(report)?.code, 'bootstrap-unpublished');
  assert.doesNotMatch(JSON.stringify(report.findings), /do not exist/);
});

test('a leader whose followers were deleted is unready without being called isolated', () => {
  const history = new Map(NAMES.slice(1).map((name) => [name, silent(9_000, 3)]));
  const answers = new Map<string, PeerResponse>();
  const queryResults = {
    peers: { answer: { answers, history, reportTimings: new Map() }, atMs: 0 },
  };
  const [deleted, partitioned] = [SCALED_DOWN, INTACT].map((lookups) => {
    const run = startMember();
    run(10, LEADING, INTACT);
    const report = run(5, LEADING, lookups, queryResults);
    assert.deepEqual([report.ready, getCheckStatus(report, 'majority')], [false, 'fail']);
    return getFirst(report)?.code;
  });
  assert.deepEqual([deleted, partitioned], ['members-unresolved', 'isolated']);
});

test('one deleted pod keeps its usual findings, with the remedy for a missing pod', () => {
  const rows = LEADING.map((one) => (one.remote.address === PEERS[1] ? unanswered(one, 5) : one));
  const [published = '', mayBeHidden = ''] = [false, true].map((bootstrap) => {
    const run = startMember({ bootstrap });
    run(10, LEADING, INTACT);
    const report = run(20, rows, ['published', 'published', 'missing']);
    assert.deepEqual([report.ready, getFirst(report)?.code], [true, 'stalled-link']);
    return getFinding(report, 'stalled-link').remedy;
  });
  assert.match(published, /do not exist: two.hs/);
  assert.doesNotMatch(mayBeHidden, /do not exist/);
});

test('pods that were never created explain the missing quorum before their names count as wrong', () => {
  const report = startMember()(40, member(POD, 'other'), ['published', 'never', 'never']);
  assert.deepEqual(listCodes(report), ['no-quorum']);
  assert.match(report.readiness.reason, /do not exist: one.hs, two.hs/);
});

for (const [lookup, remedy] of [
  ['failed', /port 53/],
  ['missing', /headless Service/],
] as const) {
  test(`names that stay ${lookup} put a working quorum at risk`, () => {
    const run = startMember();
    run(10, LEADING, INTACT);
    assert.equal(run(110, LEADING, [lookup, lookup, lookup]).verdict, 'healthy');
    const report = run(15, LEADING, [lookup, lookup, lookup]);
    assert.deepEqual([report.ready, report.quorum.atRisk], [true, true]);
    assert.match(getFinding(report, 'quorum-at-risk').remedy, remedy);
    assert.equal(run(1, LEADING, INTACT).verdict, 'healthy');
  });
}

test('lookups that fail only at times are no risk', () => {
  const run = startMember();
  for (let round = 0; round < 3; round += 1) {
    run(30, LEADING, INTACT);
    assert.equal(run(90, LEADING, ['failed', 'failed', 'failed']).verdict, 'healthy');
  }
});
