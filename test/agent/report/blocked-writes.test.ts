import assert from 'node:assert/strict';
import { test } from 'node:test';
import { markReportStale } from '../../../src/agent/report/failed-scan.ts';
import { createServerStatus, recordServerStatus } from '../../../src/common/model/server-status.ts';
import { FINDING_CODES } from '../../../src/common/problems/findings.ts';
import { OUTAGE_REASONS } from '../../../src/common/problems/outage-reasons.ts';
import { SERVER_REFUSALS } from '../../../src/common/problems/write-effects.ts';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { redisCluster } from '../../../src/systems/redis-cluster/profile.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { listens, member } from '../connections/rows.ts';
import { listByAddress, listCodes, scanOnce, startScans } from '../quorum/scans.ts';
import { LEADER, LEARNER } from '../quorum/zookeeper-rows.ts';
import {
  ADDRESSES,
  MASTER,
  type Pods,
  REPLICA,
  serve,
  serveSentinel,
  startEnsemble,
  UNSYNCED_REPLICA,
  WATCHES_DEAD_MASTER,
} from './running-ensemble.ts';

const CUT_OFF = LEADER.filter(({ state }) => state === 'listen');
const FULL = { warning: 'the database is full', refusal: 'database-full' } as const;
const NO_PRIMARY = { failover: { activity: 'the master is down', isPrimaryDown: true, ports: [] } };

for (const [state, rows, fields, stalledMs, reason] of [
  ['a full database', LEARNER, FULL, 0, 'database-full'],
  ['a primary that is down', LEARNER, NO_PRIMARY, 0, 'no-primary'],
  [
    'a refusal without a specific reason',
    LEARNER,
    { warning: 'it is full', refusal: 'writes-refused' },
    0,
    'writes-refused',
  ],
  ['a stalled leader', LEADER, {}, 5_000, 'leader-stalled'],
  ['a stalled follower', LEARNER, {}, 5_000, undefined],
  ['a warning about one member', LEARNER, { warning: 'it is in TILT mode' }, 0, undefined],
  ['the refusal of a member that is cut off', CUT_OFF, FULL, 5_000, undefined],
] as const) {
  test(`${state} ${reason ? 'blocks' : 'does not block'} the writes of the ensemble`, () => {
    const commits = { position: '0x1', pending: 1 };
    const status = createServerStatus('serving', { ...fields, commits });
    const server = { ...recordServerStatus(null, status, 0), stalledMs };
    const { quorum, ready } = scanOnce(rows, {}, { queryResults: { server } });
    assert.deepEqual([quorum.writesBlocked, quorum.writesBlockedBy], [reason && true, reason]);
    assert.equal(ready, stalledMs === 0);
  });
}

test('every outage reason has a fault that can set it', () => {
  const effects = [...FINDING_CODES.map(({ writes }) => writes), ...Object.values(SERVER_REFUSALS)];
  const used = effects.flatMap((one) =>
    typeof one === 'object' && 'reason' in one ? one.reason : [],
  );
  assert.deepEqual(new Set(used), new Set(OUTAGE_REASONS));
});

const OOM = { warning: 'it is full', refusal: 'memory-full' } as const;
const LOCKED = { connectionRefusal: { code: 'member-refuses-connections', reason: 'no' } } as const;
const AT_MAXCLIENTS = {
  connectionRefusal: { code: 'primary-refuses-connections', reason: 'maxclients' },
} as const;
const UNREAD = { replication: { role: 'unknown', problem: 'cannot be read' } } as const;

/** A node of a cluster whose list gives a vote to the first `voters` pods. */
function serveShard(self: number, state: 'serving' | 'not-serving', voters = 3) {
  const members = ADDRESSES.map((host, at) => ({
    hosts: [host],
    voter: at < voters,
    self: at === self,
  }));
  return { status: createServerStatus(state, { members }) };
}

/** A pod whose sentinel has stopped beside a master that rejects writes. */
function stopSentinel(problem: string | null) {
  const status = createServerStatus('unknown', {
    ...OOM,
    replication: { role: 'primary', problem },
  });
  return { status, rows: [listens('*:6379')] };
}

function loadMaster(isNamedPrimary: boolean) {
  const replication = { role: 'primary', problem: null, group: 'main', isNamedPrimary } as const;
  return serveSentinel('primary', {}, { refusal: 'loading', replication });
}

const NO_SIDECAR = { hasNoSidecar: true };
const LOCKS_SIDECAR_OUT = { status: createServerStatus('unknown', AT_MAXCLIENTS) };

const STATES: readonly (readonly [string, typeof etcd, Pods, string | undefined])[] = [
  [
    'a master that cannot save',
    redisSentinel,
    [serveSentinel('primary', {}, { refusal: 'save-failed' }), REPLICA, REPLICA],
    'save-failed',
  ],
  [
    'a master with too few replicas',
    redisSentinel,
    [serveSentinel('primary', {}, { refusal: 'replicas-missing' }), REPLICA, REPLICA],
    'replicas-missing',
  ],
  [
    'a loading master beside a stray one',
    redisSentinel,
    [loadMaster(true), MASTER, REPLICA],
    'no-primary',
  ],
  [
    'a loading master that its sentinel has replaced',
    redisSentinel,
    [loadMaster(false), NO_SIDECAR, NO_SIDECAR],
    undefined,
  ],
  [
    'a full master without its sentinel',
    redisSentinel,
    [stopSentinel(null), NO_SIDECAR, NO_SIDECAR],
    'memory-full',
  ],
  [
    'the only master without its sentinel or a synced replica',
    redisSentinel,
    [stopSentinel('has no replica'), REPLICA, REPLICA],
    'memory-full',
  ],
  [
    'a former master without its sentinel',
    redisSentinel,
    [stopSentinel('has no replica'), NO_SIDECAR, REPLICA],
    undefined,
  ],
  [
    'a locked master that only its sentinel identifies',
    redisSentinel,
    [serveSentinel('primary', {}, { ...AT_MAXCLIENTS, ...UNREAD }), NO_SIDECAR, NO_SIDECAR],
    'connections-refused',
  ],
  [
    'a master of a shard that locks its new sidecar out',
    redisCluster,
    [serveShard(0, 'serving'), serveShard(1, 'serving'), LOCKS_SIDECAR_OUT],
    'connections-refused',
  ],
  [
    'a replica of a shard that locks its new sidecar out',
    redisCluster,
    [serveShard(0, 'serving', 2), serveShard(1, 'serving', 2), LOCKS_SIDECAR_OUT],
    undefined,
  ],
  [
    'a cluster that locks all new sidecars out',
    redisCluster,
    [LOCKS_SIDECAR_OUT, LOCKS_SIDECAR_OUT, LOCKS_SIDECAR_OUT],
    'connections-refused',
  ],
  [
    'a full master',
    redisSentinel,
    [serveSentinel('primary', {}, OOM), REPLICA, REPLICA],
    'memory-full',
  ],
  [
    'a full replica',
    redisSentinel,
    [MASTER, serveSentinel('replica', {}, OOM), REPLICA],
    undefined,
  ],
  [
    'a master at maxclients',
    redisSentinel,
    [serveSentinel('primary', {}, AT_MAXCLIENTS), REPLICA, REPLICA],
    'connections-refused',
  ],
  [
    'a master that locks its new sidecar out',
    redisSentinel,
    [serveSentinel('primary', {}, { ...AT_MAXCLIENTS, ...UNREAD }), REPLICA, REPLICA],
    'connections-refused',
  ],
  [
    'a replica at maxclients',
    redisSentinel,
    [MASTER, serveSentinel('replica', {}, AT_MAXCLIENTS), REPLICA],
    undefined,
  ],
  [
    'one sentinel with a dead master',
    redisSentinel,
    [MASTER, REPLICA, WATCHES_DEAD_MASTER],
    undefined,
  ],
  [
    'surviving sentinels without a master',
    redisSentinel,
    [null, WATCHES_DEAD_MASTER, WATCHES_DEAD_MASTER],
    'no-primary',
  ],
  [
    'two sentinels without a master beside one without a sidecar',
    redisSentinel,
    [{ hasNoSidecar: true }, WATCHES_DEAD_MASTER, WATCHES_DEAD_MASTER],
    undefined,
  ],
  ['two members that refuse connections', etcd, [serve(), serve(LOCKED), serve(LOCKED)], undefined],
  [
    'members that all refuse connections',
    etcd,
    [serve(LOCKED), serve(LOCKED), serve(LOCKED)],
    'connections-refused',
  ],
  [
    'survivors that refuse connections',
    etcd,
    [null, serve(LOCKED), serve(LOCKED)],
    'connections-refused',
  ],
  [
    'a busy master of a shard',
    redisCluster,
    [serveShard(0, 'serving'), serveShard(1, 'serving'), serveShard(2, 'not-serving')],
    'shard-unavailable',
  ],
  [
    'a busy replica of a shard',
    redisCluster,
    [serveShard(0, 'serving', 2), serveShard(1, 'serving', 2), serveShard(2, 'not-serving', 2)],
    undefined,
  ],
];

for (const [state, profile, pods, reason] of STATES) {
  test(`${state} sets ${reason ?? 'no reason'} after a minute`, () => {
    const ensemble = startEnsemble(profile);
    const listReasons = (seconds: number) => [
      ...new Set(ensemble.run(seconds, pods).flatMap(({ quorum }) => quorum.writesFailing ?? [])),
    ];
    assert.deepEqual(listReasons(59), []);
    assert.deepEqual(listReasons(10), reason === undefined ? [] : [reason]);
  });
}

test('refused connections do not affect readiness', () => {
  const reports = startEnsemble(etcd).run(70, [serve(LOCKED), serve(LOCKED), serve(LOCKED)]);
  assert.ok(reports.every(({ ready }) => ready));
});

test('a sentinel that names a dead master is unready, and does not count toward the margin', () => {
  const ensemble = startEnsemble(redisSentinel);
  const reports = ensemble.run(10, [MASTER, REPLICA, WATCHES_DEAD_MASTER]);
  assert.deepEqual(
    reports.map(({ ready }) => ready),
    [true, true, false],
  );
  assert.deepEqual(
    reports.map(({ quorum }) => quorum.margin),
    [0, 0, 0],
  );
  assert.equal(listCodes(ensemble.getReport(2))[0], 'primary-lost');
  assert.equal(ensemble.decideStop(1).kind, 'held');
  assert.ok(
    ensemble.run(10, [MASTER, REPLICA, REPLICA]).every(({ verdict }) => verdict === 'healthy'),
  );
  assert.equal(ensemble.decideStop(1).release, null);
});

test('the sentinels stay ready if none of them has a working master', () => {
  const reports = startEnsemble(redisSentinel).run(70, Array(3).fill(WATCHES_DEAD_MASTER));
  assert.ok(reports.every(({ ready, quorum }) => ready && quorum.writesFailing === 'no-primary'));
});

test('a sentinel that most peers contradict becomes unready only after a failover would have ended', () => {
  const ensemble = startEnsemble(redisSentinel);
  const pods = [MASTER, REPLICA, serveSentinel('replica', { id: 'b' })];
  assert.ok(ensemble.run(12, pods).every(({ verdict }) => verdict === 'healthy'));
  assert.deepEqual(
    ensemble.run(10, pods).map(({ ready }) => ready),
    [true, true, false],
  );
});

test('a replica that cannot sync is no spare copy, but may itself stop', () => {
  const ensemble = startEnsemble(redisSentinel);
  ensemble.run(30, [MASTER, REPLICA, UNSYNCED_REPLICA]);
  assert.deepEqual(
    [1, 2].map((self) => ensemble.decideStop(self).kind),
    ['held', 'allowed'],
  );
});

test('two masters are a split brain only if they outlast a failover', () => {
  const ensemble = startEnsemble(redisSentinel);
  const pods = [MASTER, REPLICA, MASTER];
  assert.ok(ensemble.run(25, pods).every(({ verdict }) => verdict === 'healthy'));
  const reports = ensemble.run(10, pods);
  assert.deepEqual(
    reports.map(({ quorum }) => quorum.primary),
    [true, undefined, true],
  );
  assert.ok(reports.every((report) => listCodes(report)[0] === 'multiple-writers'));
});

test('standalone servers of one ensemble get no advice to rejoin', () => {
  const alone = { ...serve({ role: 'standalone' }), rows: [listens('*:2181')] };
  for (const { findings, quorum } of startEnsemble(zookeeper).run(40, [alone, alone, alone])) {
    const [first, ...others] = findings;
    assert.deepEqual(
      [first?.code, first?.certainty, quorum.primary],
      ['multiple-writers', 'confirmed', true],
    );
    assert.ok(
      others.length > 0 && others.every(({ remedy }) => remedy.includes('multiple-writers')),
    );
  }
});

test('only the leader is the primary, and no master of a shard is', () => {
  const [leader, ...followers] = startEnsemble(zookeeper).run(2, [{}, {}, {}]);
  assert.ok(leader?.quorum.primary && followers.every(({ quorum }) => !quorum.primary));
  assert.equal(markReportStale(leader, 60_000).quorum.primary, undefined);
  const shards = [0, 1, 2].map((self) => serveShard(self, 'serving'));
  assert.ok(
    startEnsemble(redisCluster)
      .run(2, shards)
      .every(({ quorum }) => !quorum.primary),
  );
});

test('a member without a quorum declares it lost after a minute, and recovers at once', () => {
  const ensemble = startEnsemble(zookeeper);
  const alone = [{ rows: member(ADDRESSES[0], 'other') }, null, null];
  assert.equal(ensemble.run(60, alone)[0]?.quorum.lost, undefined);
  assert.equal(ensemble.run(1, alone)[0]?.quorum.lost, true);
  assert.equal(ensemble.run(3, [{}, {}, {}])[0]?.quorum.lost, undefined);
});

test('a stopped server declares the quorum lost only if it is the only voter', () => {
  for (const [voters, lost] of [
    [ADDRESSES, undefined],
    [[ADDRESSES[0]], true],
  ] as const) {
    const scans = startScans({ ensemble: listByAddress(...voters) });
    scans.scan(0, [listens('*:4888')]);
    assert.equal(scans.scan(70_000, [listens('*:4888')]).quorum.lost, lost);
  }
});

test('a crash loop declares the quorum lost, but the crashes of a first start do not', () => {
  const stopped = { rows: [listens('*:4888')] };
  for (const hadQuorum of [true, false]) {
    const ensemble = startEnsemble(zookeeper);
    if (hadQuorum) ensemble.run(10, [{}, {}, {}]);
    ensemble.run(55, [stopped, stopped, stopped]);
    ensemble.run(10, [{}, {}, {}]);
    const reports = ensemble.run(45, [stopped, stopped, stopped]);
    assert.deepEqual(
      reports.map(({ quorum }) => quorum.lost === true),
      [hadQuorum, hadQuorum, hadQuorum],
    );
  }
});

test('the reason bridges the pauses between repeated failures', () => {
  const ensemble = startEnsemble(etcd);
  for (let failure = 0; failure < 3; failure += 1) {
    ensemble.run(40, [serve(FULL), serve(), serve()]);
    ensemble.run(10, [serve(), serve(), serve()]);
  }
  const { writesBlockedBy, writesFailing } = ensemble.getReport(0).quorum;
  assert.deepEqual([writesBlockedBy, writesFailing], [undefined, 'database-full']);
});

test('a cluster that a loading master has stopped names the shard instead of a lost quorum', () => {
  const replication = { role: 'primary', problem: null } as const;
  const down = [0, 1].map((self) => ({
    status: {
      ...serveShard(self, 'not-serving').status,
      replication,
      refusal: 'shard-unavailable',
    } as const,
  }));
  const reports = startEnsemble(redisCluster).run(70, [
    ...down,
    { status: createServerStatus('not-serving') },
  ]);
  assert.equal(reports[0]?.quorum.writesFailing, 'shard-unavailable');
  assert.ok(reports.every(({ quorum }) => !quorum.lost));
  const minority = { status: { ...serveShard(0, 'not-serving').status, replication } };
  assert.equal(startEnsemble(redisCluster).run(70, [minority, null, null])[0]?.quorum.lost, true);
});

test('a member that cannot confirm its quorum declares it lost only if it once had one', () => {
  const ensemble = {
    ...listByAddress(ADDRESSES[0], ADDRESSES[1]),
    verifier: { kind: 'oracle' },
  } as const;
  for (const hadQuorum of [true, false]) {
    const pods = startEnsemble(zookeeper, { settings: { ensemble } });
    if (hadQuorum) pods.run(10, [{}, {}, null]);
    const [report] = pods.run(70, [{}, null, null]);
    assert.deepEqual([report?.inQuorum, report?.quorum.lost ?? false], [null, hadQuorum]);
  }
});
