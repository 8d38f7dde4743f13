import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Profile } from '../../../src/common/model/profile.ts';
import { createServerStatus, type ServerStatus } from '../../../src/common/model/server-status.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { listens, PEERS, POD, row } from '../connections/rows.ts';
import { getFinding, scanOnce } from '../quorum/scans.ts';

const FOLLOWER = [
  listens('127.0.0.1:2181'),
  listens(`${POD}:3888`),
  row(`${POD}:40000`, `${PEERS[0]}:2888`),
];
const OTHER_UID = 2_000;

function connectLocally(count: number): Socket[] {
  return Array.from({ length: count }, (_, at) =>
    row('127.0.0.1:2181', `127.0.0.1:${41_000 + at}`),
  );
}

function scan(
  rows: readonly Socket[],
  profile: Profile = zookeeper,
  fields: Partial<ServerStatus> = {},
) {
  const server = {
    status: createServerStatus('serving', fields),
    atMs: 0,
    consecutive: 1,
    stalledMs: 0,
  };
  const report = scanOnce(rows, { profile }, { queryResults: { server } });
  return { severity: getFinding(report, 'client-port-loopback').severity, ...report.quorum };
}

test("a client port on loopback refuses all clients, also beside an exporter or the sidecar's own session", () => {
  for (const more of [
    [],
    [listens('*:9141', OTHER_UID), ...connectLocally(2)],
    [listens('*:2020', OTHER_UID), ...connectLocally(1)],
  ]) {
    const { severity, writeFaults, writesBlockedBy } = scan([...FOLLOWER, ...more]);
    assert.deepEqual(
      [severity, writeFaults, writesBlockedBy],
      ['warning', ['connections-refused'], undefined],
    );
  }
});

test('a client port on loopback is only a note while a proxy in the pod connects to it', () => {
  const { severity, writeFaults } = scan([
    ...FOLLOWER,
    listens('*:12181', OTHER_UID),
    ...connectLocally(2),
  ]);
  assert.deepEqual([severity, writeFaults], ['info', undefined]);
});

test('a Redis master on loopback blocks writes, and a replica does not', () => {
  const rows = [
    listens('*:26379'),
    listens('127.0.0.1:6379'),
    ...PEERS.flatMap((peer) => [
      row(`${POD}:26379`, `${peer}:40000`),
      row(`${POD}:40000`, `${peer}:26379`),
    ]),
  ];
  const findReason = (role: 'primary' | 'replica') =>
    scan(rows, redisSentinel, { replication: { role, problem: null } }).writesBlockedBy;
  assert.deepEqual(
    [findReason('primary'), findReason('replica')],
    ['connections-refused', undefined],
  );
});
