import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DnsAnswer } from '../../../../src/common/model/names.ts';
import {
  createServerStatus,
  recordServerStatus,
} from '../../../../src/common/model/server-status.ts';
import type { Ensemble } from '../../../../src/common/model/settings.ts';
import { etcd } from '../../../../src/systems/etcd/profile.ts';
import { hazelcast } from '../../../../src/systems/hazelcast/profile.ts';
import { listens, PEERS, POD } from '../../connections/rows.ts';
import { published, unpublished } from '../observation.ts';
import { createSizedEnsemble, getLastReport, repeatScan } from '../scans.ts';

const identity = {
  kind: 'known',
  pod: 'db-0',
  service: 'db',
  namespace: 'data',
  domain: 'cluster.local',
} as const;
const ALONE = createServerStatus('serving', {
  members: [{ hosts: [POD], voter: true, self: true }],
});

for (const [profile, status] of [
  [etcd, ALONE],
  [hazelcast, null],
] as const) {
  test(`a lone member of ${profile.name} is healthy only if it is the only pod, or is meant to be alone`, () => {
    const scan = (neighbor: DnsAnswer, ensemble: Ensemble = { kind: 'unset' }) =>
      getLastReport(
        repeatScan(
          profile.ports.map(({ ports }) => listens(`*:${ports[0]}`)),
          8,
          {
            names: new Map([['db-1.db.data.svc.cluster.local.', neighbor]]),
            queryResults: { server: status && recordServerStatus(null, status, 0) },
          },
        ),
        { profile, identity, ensemble },
      );
    const beside = scan(published(0, PEERS[0]));
    assert.deepEqual([beside.verdict, beside.inQuorum], ['unknown', null]);
    assert.match(beside.readiness.reason, /--ensemble-size/);
    assert.equal(scan(unpublished(0, 0)).verdict, 'healthy');
    assert.equal(scan(published(0, PEERS[0]), createSizedEnsemble(1)).verdict, 'healthy');
  });
}
