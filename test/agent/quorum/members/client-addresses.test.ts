import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_QUERY_RESULTS } from '../../../../src/common/model/evidence.ts';
import {
  createServerStatus,
  recordServerStatus,
} from '../../../../src/common/model/server-status.ts';
import type { Ensemble } from '../../../../src/common/model/settings.ts';
import { redisCluster } from '../../../../src/systems/redis-cluster/profile.ts';
import { listens, PEERS, POD, row } from '../../connections/rows.ts';
import { listByAddress, scanOnce } from '../scans.ts';

const ANNOUNCED = ['192.0.2.2', '192.0.2.3'];

/** Scans a master whose server lists itself first, and that has bus connections to `connected`. */
function scanMaster(ensemble: Ensemble, listed: readonly string[], connected: readonly string[]) {
  const members = listed.map((host, index) => ({ hosts: [host], voter: true, self: index === 0 }));
  const server = recordServerStatus(null, createServerStatus('serving', { members }), 0);
  const rows = connected.flatMap((peer) => [
    row(`${POD}:40000`, `${peer}:16379`),
    row(`${POD}:16379`, `${peer}:40000`),
  ]);
  return scanOnce(
    [listens('*:6379'), listens('*:16379'), ...rows],
    { profile: redisCluster, ensemble },
    { queryResults: { ...NO_QUERY_RESULTS, server } },
  );
}

for (const ensemble of [
  listByAddress(POD, ...PEERS),
  { kind: 'size', voters: 3, observers: 0 },
] satisfies Ensemble[]) {
  test(`the configured ${ensemble.kind} and the connections decide if Valkey lists client addresses`, () => {
    for (const self of [POD, '192.0.2.1']) {
      const readiness = [PEERS, [PEERS[0]], []].map(
        (connected) => scanMaster(ensemble, [self, ...ANNOUNCED], connected).ready,
      );
      assert.deepEqual(readiness, [true, true, false]);
    }
  });

  test(`the server's list replaces the configured ${ensemble.kind} if listed masters are down`, () => {
    const { ready, quorum } = scanMaster(ensemble, [POD, ...PEERS, ...ANNOUNCED], [PEERS[0]]);
    assert.deepEqual([ready, quorum.size], [false, 5]);
  });

  test(`the server's list replaces the configured ${ensemble.kind} while a new node joins`, () => {
    const { quorum } = scanMaster(ensemble, [POD, ...PEERS], [...PEERS, '10.96.9.9']);
    assert.equal(quorum.source, 'server');
  });
}
