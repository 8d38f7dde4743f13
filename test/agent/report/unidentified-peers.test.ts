/** An unidentified peer is unknown and not absent, and a client is not a peer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DnsAnswer } from '../../../src/common/model/names.ts';
import { createServerStatus } from '../../../src/common/model/server-status.ts';
import type { Ensemble } from '../../../src/common/model/settings.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { hazelcast } from '../../../src/systems/hazelcast/profile.ts';
import { redisCluster } from '../../../src/systems/redis-cluster/profile.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { listens, member, POD, row } from '../connections/rows.ts';
import { unpublished } from '../quorum/observation.ts';
import {
  createSizedEnsemble,
  getFinding,
  getLastReport,
  listByName,
  listCodes,
  repeatScan,
  type Step,
} from '../quorum/scans.ts';

const FAILED: DnsAnswer = {
  kind: 'failed',
  addresses: [],
  atMs: 0,
  reason: 'EAI_AGAIN',
  isRepeated: true,
};

function listPeers(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `10.0.0.${index + 1}`);
}

function nameMembers(size: number, answer: DnsAnswer) {
  const others = Array.from({ length: size - 1 }, (_, index) => `db-${index + 1}.db`);
  return {
    ensemble: listByName('pod.db', ...others),
    names: new Map(others.map((name) => [name, answer])),
  };
}

function connectBothWays(port: number, peers: readonly string[]): Socket[] {
  return peers.flatMap((peer, index) => [
    row(`${POD}:${port}`, `${peer}:40000`),
    row(`${POD}:${41_000 + index}`, `${peer}:${port}`),
  ]);
}

function watchRedis(connected: number, answer = FAILED, hasServerList = false) {
  const { ensemble, names } = nameMembers(6, answer);
  const rows = [
    listens('*:6379'),
    listens('*:16379'),
    ...connectBothWays(16379, listPeers(connected)),
  ];
  const members = [POD, ...listPeers(5)].map((host, index) => ({
    hosts: [host],
    self: index === 0,
    voter: index < 3,
  }));
  const status = createServerStatus('serving', { members });
  const steps = repeatScan(rows, 90, { names }).map((step): Step => {
    const server = { status, atMs: step.atMs ?? 0, consecutive: 9, stalledMs: 0 };
    return hasServerList ? { ...step, queryResults: { server } } : step;
  });
  return getLastReport(steps, { profile: redisCluster, ensemble });
}

test('a Redis node stays in the quorum if its sidecar has never had DNS', () => {
  const { inQuorum, ready, quorum } = watchRedis(5);
  assert.deepEqual(
    { inQuorum, ready, votes: quorum.votes },
    { inQuorum: true, ready: true, votes: 6 },
  );
});

test("without DNS, the server's own list names the voters, and is no mismatch", () => {
  const report = watchRedis(5, FAILED, true);
  assert.deepEqual([report.inQuorum, report.quorum.size, report.quorum.votes], [true, 3, 3]);
  assert.deepEqual(
    report.peers.map(({ status }) => status),
    Array(5).fill('linked'),
  );
  assert.deepEqual(
    listCodes(report).filter((code) => code.includes('differ') || code.includes('mismatch')),
    [],
  );
});

test('a failure of DNS gives no vote to a peer that is missing, or whose pod does not exist', () => {
  assert.equal(watchRedis(1).inQuorum, false);
  assert.equal(watchRedis(0, FAILED, true).inQuorum, false);
  assert.equal(watchRedis(5, unpublished(0, 0)).inQuorum, false);
});

test('without DNS, a Sentinel counts the peers that it has dialed, and none of its clients', () => {
  const { ensemble, names } = nameMembers(3, FAILED);
  const clients = ['10.9.0.1', '10.9.0.2', '10.9.0.3'].map((host) =>
    row(`${POD}:26379`, `${host}:50000`),
  );
  const watch = (connected: number) =>
    getLastReport(
      repeatScan(
        [listens('*:26379'), ...clients, ...connectBothWays(26379, listPeers(connected))],
        90,
        { names },
      ),
      { profile: redisSentinel, ensemble },
    );
  assert.deepEqual([watch(2).inQuorum, watch(2).quorum.votes], [true, 3]);
  assert.deepEqual([watch(0).inQuorum, watch(0).quorum.votes], [false, 1]);
});

test('without DNS, a leader with enough unidentified followers is unknown, and one with too few is out', () => {
  const { ensemble, names } = nameMembers(5, FAILED);
  const watch = (connected: number) => {
    const followers = listPeers(connected).map((peer) => row(`${POD}:2888`, `${peer}:1`));
    return getLastReport(repeatScan([...member(POD, 'leader'), ...followers], 30, { names }), {
      ensemble,
    });
  };
  assert.deepEqual(
    [1, 2, 3].map((count) => watch(count).inQuorum),
    [false, null, null],
  );
});

const CLIENTS = [
  listens('*:5701'),
  ...[1, 2, 3, 4, 5].map((host) => row(`${POD}:5701`, `10.9.0.${host}:50000`)),
];
const DIALED = listPeers(2).map((peer, index) => row(`${POD}:${41_000 + index}`, `${peer}:5701`));

/** Scans a Hazelcast member once a second. Each phase is its peers' sockets, and lasts `seconds`. */
function watchHazelcast(ensemble: Ensemble, phases: readonly (readonly Socket[])[], seconds = 75) {
  const tables = phases.flatMap((rows) =>
    Array.from({ length: seconds }, () => [...CLIENTS, ...rows]),
  );
  const steps = tables.map((rows, second) => ({ rows, atMs: second * 1_000 }));
  return getLastReport(steps, { profile: hazelcast, ensemble });
}

for (const ensemble of [createSizedEnsemble(3), { kind: 'unset' } as const]) {
  test(`clients do not keep a Hazelcast member healthy after it has lost its peers (${ensemble.kind})`, () => {
    const report = watchHazelcast(ensemble, [DIALED, []]);
    assert.equal(report.verdict, 'degraded');
    assert.match(getFinding(report, 'peer-missing').summary, /at least 1 of the other members/);
  });

  test(`a Hazelcast member whose peers connect to it has lost none (${ensemble.kind})`, () => {
    const connectFrom = (...hosts: string[]) =>
      hosts.map((host) => row(`${POD}:5701`, `${host}:40000`));
    const histories = {
      'the first member': [connectFrom(...listPeers(2))],
      'replaced peers': [DIALED, [], connectFrom('10.0.1.1', '10.0.1.2')],
      'duplicate connections': [
        [...DIALED, ...connectFrom(...listPeers(2))],
        connectFrom(...listPeers(2)),
      ],
    };
    for (const [name, phases] of Object.entries(histories))
      assert.ok(!listCodes(watchHazelcast(ensemble, phases)).includes('peer-missing'), name);
  });
}

test('without a size, the last member of a Hazelcast cluster recovers from a scale-down', () => {
  assert.ok(
    !listCodes(watchHazelcast({ kind: 'unset' }, [DIALED, []], 310)).includes('peer-missing'),
  );
});
