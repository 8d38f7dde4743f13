import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createServerStatus, type ServerState } from '../../../src/common/model/server-status.ts';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { redisCluster } from '../../../src/systems/redis-cluster/profile.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { listens, row } from '../connections/rows.ts';
import { startScans } from '../quorum/scans.ts';

const LOCAL = '10.0.0.1';

/** Returns the report of a member of three that has had this many peers for a minute. */
function watch(peerCount: number, state: ServerState, profile = redisCluster) {
  const [clientPort, peerPort] = profile.ports.map(({ ports }) => ports[0]);
  const scans = startScans({
    profile,
    ensemble: { kind: 'size', voters: 3, observers: 0 },
    isStatusOptional: true,
  });
  const rows = [
    listens(`*:${clientPort}`),
    listens(`*:${peerPort}`),
    ...['10.0.0.2', '10.0.0.3']
      .slice(0, peerCount)
      .flatMap((peer, index) => [
        row(`${LOCAL}:${peerPort}`, `${peer}:40000`),
        row(`${LOCAL}:${40_000 + index}`, `${peer}:${peerPort}`),
      ]),
  ];
  for (let atMs = 0; atMs <= 60_000; atMs += 1_000) {
    const server = { status: createServerStatus(state), atMs, consecutive: 9, stalledMs: 0 };
    scans.scan(atMs, rows, { podAddresses: [LOCAL], queryResults: { server } });
  }
  return scans.last().report;
}

test('a missing member of a sharded cluster behind a password makes the quorum unknown, but not the readiness', () => {
  const { inQuorum, verdict, ready, checks } = watch(1, 'unauthorized');
  assert.deepEqual(
    { inQuorum, verdict, ready },
    { inQuorum: null, verdict: 'unknown', ready: true },
  );
  assert.match(checks.find(({ name }) => name === 'server')?.reason ?? '', /every shard.*login/);
});

test('a complete cluster behind a password is healthy', () => {
  const { inQuorum, verdict } = watch(2, 'unauthorized');
  assert.deepEqual({ inQuorum, verdict }, { inQuorum: true, verdict: 'healthy' });
});

test('a missing member raises no doubt if the server says that it serves, or if a majority suffices', () => {
  assert.equal(watch(1, 'serving').inQuorum, true);
  assert.equal(watch(1, 'unauthorized', etcd).inQuorum, true);
});

/** Returns the report of a sentinel of three that is connected to this many Redis servers. */
function watchSentinel(dataServerCount: number, state: ServerState, hasRedis = true) {
  const scans = startScans({
    profile: redisSentinel,
    ensemble: { kind: 'size', voters: 3, observers: 0 },
    isStatusOptional: true,
  });
  const peers = ['10.0.0.2', '10.0.0.3'];
  const rows = [
    listens('*:26379'),
    ...(hasRedis ? [listens('*:6379')] : []),
    ...peers.flatMap((peer) => [
      row(`${LOCAL}:26379`, `${peer}:40000`),
      row(`${LOCAL}:40000`, `${peer}:26379`),
    ]),
    ...[LOCAL, ...peers]
      .slice(0, dataServerCount)
      .flatMap((host) =>
        [50_000, 50_001].flatMap((source) => [
          row(`${LOCAL}:${source}`, `${host}:6379`),
          ...(hasRedis ? [row(`${LOCAL}:6379`, `${host}:${source + 10}`)] : []),
        ]),
      ),
  ];
  const status = createServerStatus(
    state,
    hasRedis ? { replication: { role: 'unknown', problem: 'denies' } } : {},
  );
  for (let atMs = 0; atMs <= 20_000; atMs += 1_000)
    scans.scan(atMs, rows, {
      podAddresses: [LOCAL],
      queryResults: { server: { status, atMs, consecutive: 9, stalledMs: 0 } },
    });
  return scans.last().report;
}

test('behind a password, a lost Redis server makes the quorum of the sentinels unknown, but not the readiness', () => {
  const { inQuorum, ready, checks } = watchSentinel(2, 'unauthorized');
  assert.deepEqual({ inQuorum, ready }, { inQuorum: null, ready: true });
  assert.match(checks.find(({ name }) => name === 'server')?.reason ?? '', /SERVER_PASSWORD/);
});

test('a sentinel raises no doubt if it reaches all Redis servers, can be read, or runs without one', () => {
  assert.equal(watchSentinel(3, 'unauthorized').verdict, 'healthy');
  assert.equal(watchSentinel(2, 'serving').inQuorum, true);
  assert.equal(watchSentinel(1, 'unauthorized', false).inQuorum, true);
});
