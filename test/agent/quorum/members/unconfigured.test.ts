// A sidecar without a member list takes the voters from servers that have no lasting list either.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Profile } from '../../../../src/common/model/profile.ts';
import {
  createServerStatus,
  recordServerStatus,
} from '../../../../src/common/model/server-status.ts';
import { elasticsearch } from '../../../../src/systems/elasticsearch/profile.ts';
import { etcd } from '../../../../src/systems/etcd/profile.ts';
import { redisSentinel } from '../../../../src/systems/redis-sentinel/profile.ts';
import { APP, listens, POD, row } from '../../connections/rows.ts';
import { scanOnce } from '../scans.ts';

const [SECOND, THIRD, FOURTH] = ['10.9.0.2', '10.9.0.3', '10.9.0.4'];
const STALLED = { txQueueBytes: 200, retransmits: 5, timer: 'retransmit' } as const;

function scan(
  profile: Profile,
  peers: readonly string[],
  details: Parameters<typeof createServerStatus>[1],
  stalled: readonly string[] = [],
) {
  const spec = profile.ports.find(({ links }) => links.kind === 'pairwise');
  const [port] = spec?.ports ?? [];
  const count = spec?.links.kind === 'pairwise' ? spec.links.perPair.usual : 0;
  const connections = peers.flatMap((peer) =>
    Array.from({ length: count }, (_, index) => [
      row(
        `${POD}:${40_000 + index}`,
        `${peer}:${port}`,
        APP,
        stalled.includes(peer) ? STALLED : {},
      ),
      row(`${POD}:${port}`, `${peer}:${40_000 + index}`),
    ]).flat(),
  );
  const server = recordServerStatus(null, createServerStatus('serving', details), 0);
  const { inQuorum, quorum } = scanOnce(
    [...profile.ports.map(({ ports }) => listens(`*:${ports[0]}`)), ...connections],
    { profile, ensemble: { kind: 'unset' } },
    { queryResults: { server }, podAddresses: [POD] },
  );
  return [inQuorum, quorum.size];
}

test('a Sentinel needs a majority of the Sentinels that it knows', () => {
  assert.deepEqual(scan(redisSentinel, [SECOND], { knownMembers: 3 }), [true, 3]);
  assert.deepEqual(scan(redisSentinel, [SECOND], { knownMembers: 5 }), [false, 5]);
});

test('an Elasticsearch node needs a majority of the voting configuration', () => {
  const status = { knownMembers: 3, activeVoters: [POD, SECOND, null] };
  assert.deepEqual(scan(elasticsearch, [SECOND, FOURTH], status), [true, 3]);
  assert.deepEqual(scan(elasticsearch, [], status), [false, 3]);
});

test('an Elasticsearch node without a vote needs a majority of the voters', () => {
  const status = { knownMembers: 4, activeVoters: [SECOND, THIRD, FOURTH] };
  assert.deepEqual(scan(elasticsearch, [SECOND, THIRD], status), [true, 3]);
  assert.deepEqual(scan(elasticsearch, [SECOND], status), [false, 3]);
});

test('a server that knows no other member proves no size', () => {
  assert.deepEqual(scan(redisSentinel, [], { knownMembers: 1 }), [null, null]);
  assert.deepEqual(scan(elasticsearch, [], { knownMembers: 1, activeVoters: [POD] }), [null, null]);
});

test('an etcd learner, which withholds the member list, is in the quorum while its connections work', () => {
  const learner = { role: 'observer' } as const;
  assert.deepEqual(scan(etcd, [SECOND, THIRD], learner), [true, null]);
  assert.deepEqual(scan(etcd, [SECOND, THIRD], learner, [THIRD]), [null, null]);
  assert.deepEqual(scan(etcd, [], learner), [null, null]);
  assert.deepEqual(scan(etcd, [SECOND, THIRD], { role: 'follower' }), [null, null]);
});
