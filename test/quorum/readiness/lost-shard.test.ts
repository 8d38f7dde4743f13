import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DnsAnswer } from '../../../src/model/names.ts';
import { createServerStatus } from '../../../src/model/server-status.ts';
import type { PodManagementPolicy } from '../../../src/model/settings.ts';
import { redisCluster } from '../../../src/profiles/redis-cluster.ts';
import { listens, row } from '../../links/rows.ts';
import { published } from '../observation.ts';
import { listByName, startScans } from '../scans.ts';

const ORDINALS = [0, 1, 2, 3];
const MASTER = 2;
const REPLICA = 3;
const getName = (ordinal: number) => `db-${ordinal}.db`;
const getAddress = (ordinal: number) => `10.0.0.${ordinal + 1}`;
const LOCAL = getAddress(0);

/**
 * Returns the readiness of db-0 in a cluster of three masters and one replica. One pod disappears
 * while db-0 is ready, and the cluster then fails because it has lost the shard of db-2.
 */
function loseShard(missing: number, podManagementPolicy: PodManagementPolicy = 'OrderedReady') {
  const scans = startScans({
    profile: redisCluster,
    ensemble: listByName(...ORDINALS.map(getName)),
    podName: 'db-0',
    podManagementPolicy,
  });
  const members = ORDINALS.map((ordinal) => ({
    hosts: [getAddress(ordinal)],
    voter: ordinal !== REPLICA,
    self: ordinal === 0,
  }));
  const sockets = [
    listens('*:6379'),
    listens('*:16379'),
    row(`${LOCAL}:16379`, `${getAddress(1)}:40000`),
    row(`${LOCAL}:40000`, `${getAddress(1)}:16379`),
  ];
  const lookUp = (ordinal: number, atMs: number): DnsAnswer =>
    ordinal === missing
      ? {
          kind: 'unpublished',
          addresses: [getAddress(ordinal)],
          atMs,
          sinceMs: 0,
          deniedSinceMs: 0,
        }
      : published(atMs, getAddress(ordinal));
  const scan = (atMs: number, status = createServerStatus('serving', { members })) =>
    scans.scan(atMs, sockets, {
      names: new Map(ORDINALS.map((ordinal) => [getName(ordinal), lookUp(ordinal, atMs)])),
      podAddresses: [LOCAL],
      asked: { server: { status, atMs, consecutive: 3, stalledMs: 0 } },
    });
  for (let atMs = 0; atMs < 60_000; atMs += 1_000) scan(atMs);
  assert.equal(scan(60_000).readiness.by, 'server');
  const failed = createServerStatus('not-serving', { members, refusal: 'shard-unavailable' });
  for (let atMs = 61_000; atMs < 90_000; atMs += 1_000) scan(atMs, failed);
  return scan(90_000, failed);
}

test('a node that a lost shard has stopped lets Kubernetes create the pod of its master', () => {
  const { ready, readiness } = loseShard(MASTER);
  assert.deepEqual([ready, readiness.by], [true, 'missing-pod']);
});

test('a scaled-down replica in the member list does not make such a node ready', () => {
  assert.equal(loseShard(REPLICA).ready, false);
});

test('such a node stays unready in a Parallel StatefulSet', () => {
  assert.equal(loseShard(MASTER, 'Parallel').ready, false);
});
