import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createServerStatus, type ServerState } from '../../src/model/server-status.ts';
import { etcd } from '../../src/profiles/etcd.ts';
import { redisCluster } from '../../src/profiles/redis-cluster.ts';
import { listens, row } from '../links/rows.ts';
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
    scans.scan(atMs, rows, { podAddresses: [LOCAL], asked: { server } });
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
