/** Tests that the first finding uses what the local server has said, and where it listens. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../src/common/model/report.ts';
import {
  createServerStatus,
  recordServerStatus,
  type ServerStatus,
  type TrackedServerStatus,
} from '../../../src/common/model/server-status.ts';
import type { EvaluationSettings } from '../../../src/common/model/settings.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { redisCluster } from '../../../src/systems/redis-cluster/profile.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { APP, istioSidecar, listens, member, PEERS, POD, row } from '../connections/rows.ts';
import { SERVING as SERVING_SRVR, srvr } from '../quorum/asked-evidence.ts';
import { getFinding, listCodes, startScans } from '../quorum/scans.ts';
import { ADDRESSES, serve, startEnsemble } from './running-ensemble.ts';

function startMember(settings: Partial<EvaluationSettings>) {
  const scans = startScans({ sidecarPorts: [4888], ...settings });
  let nowMs = 0;
  let server: TrackedServerStatus | null = null;
  return (seconds: number, rows: readonly Socket[], status?: ServerStatus): Report => {
    for (let second = 0; second < seconds; second += 1, nowMs += 1_000) {
      server = status ? recordServerStatus(server, status, nowMs) : null;
      scans.scan(nowMs, rows, { queryResults: { server } });
    }
    return scans.last().report;
  };
}

const [SERVING, HUNG, UNKNOWN] = (['serving', 'unresponsive', 'unknown'] as const).map((state) =>
  createServerStatus(state),
);
const ETCD = [
  listens('*:2379'),
  listens('*:2380'),
  ...PEERS.flatMap((peer) => [
    row(`${POD}:2380`, `${peer}:40000`),
    row(`${POD}:40000`, `${peer}:2380`),
  ]),
];
const NEVER_JOINED = /^server-unresponsive: .*never answered.*Remedy: Read the server's log/;
const HANGS = /^server-unresponsive: .*Remedy: Check this process for CPU/;

test('a server that has never answered leads to its log, and one that stopped answering is hung', () => {
  assert.match(startMember({ profile: etcd })(10, ETCD, HUNG).readiness.reason, NEVER_JOINED);
  const run = startMember({ profile: etcd });
  run(5, ETCD, SERVING);
  assert.match(run(60, ETCD, HUNG).readiness.reason, HANGS);
  run(2, [], UNKNOWN);
  assert.match(run(10, ETCD, HUNG).readiness.reason, NEVER_JOINED, 'after a restart');
});

const ALONE = createServerStatus('not-serving', { isAlone: true });
for (const [profile, status, remedy] of [
  [redisCluster, ALONE, /add-node/],
  [redisSentinel, ALONE, /GET-MASTER-ADDR-BY-NAME/],
  [etcd, ALONE, /initial-cluster/],
] as const) {
  test(`a server of ${profile.title} that knows no other member is told how to join`, () => {
    const rows = profile.ports.map(({ ports }) => listens(`*:${ports[0]}`));
    const { reason } = startMember({ profile })(40, rows, status).readiness;
    assert.match(reason, /Remedy: The server says that it knows no other member/);
    assert.match(reason, remedy);
    const lost = startMember({ profile })(40, rows, createServerStatus('not-serving'));
    assert.match(lost.readiness.reason, /Remedy: Check that the other members are running/);
  });
}

test('a server that cannot reach its seeds is not blamed for knowing no other member', () => {
  const rows = [
    listens('*:26379'),
    row(`${POD}:40000`, `${PEERS[0]}:6379`, APP, { state: 'syn_sent', retransmits: 3 }),
  ];
  const { reason } = startMember({ profile: redisSentinel })(40, rows, ALONE).readiness;
  assert.match(reason, /Remedy: Check the server at .* and the network policies/);
});

const STANDALONE = createServerStatus('serving', { role: 'standalone' });
const CLIENT_PORT = [listens('*:2181')];

test('a standalone server needs no election port while it hangs or rejects the sidecar', () => {
  const run = startMember({ ensemble: { kind: 'unset' } });
  assert.equal(run(10, CLIENT_PORT, STANDALONE).ready, true);
  const limited = run(60, CLIENT_PORT, UNKNOWN);
  assert.deepEqual([limited.ready, listCodes(limited)], [true, ['server-status-lost']]);
  const frozen = run(60, CLIENT_PORT, HUNG);
  assert.deepEqual([frozen.ready, listCodes(frozen)], [false, ['server-unresponsive']]);
});

for (const [change, rows] of [
  ['has stopped', []],
  ['has opened its election port', member(POD, 'other')],
] as const) {
  test(`a server no longer counts as standalone after it ${change}`, () => {
    const run = startMember({ ensemble: { kind: 'unset' } });
    run(10, CLIENT_PORT, STANDALONE);
    run(1, rows, UNKNOWN);
    const report = run(20, CLIENT_PORT, UNKNOWN);
    assert.deepEqual([report.ready, report.quorum.size], [false, null]);
  });
}

const FOLLOWER = [listens(`${POD}:3888`), row(`${POD}:40000`, `${PEERS[0]}:2888`)];
const BYSTANDERS = [listens('*:4888'), listens('127.0.0.1:7199'), ...istioSidecar()];

for (const [situation, settings, rows, ports] of [
  ['client port', {}, [...FOLLOWER, listens('*:3181'), listens('*:9141', 2000)], '3181'],
  ['election port', {}, [listens('*:2181'), listens(`${POD}:13888`)], '13888'],
  [
    'pair of ports',
    { profile: redisCluster },
    [listens('*:7000'), listens('*:17000')],
    '7000, 17000',
  ],
] as const) {
  test(`the first finding names another ${situation} of the server`, () => {
    const { reason } = startMember(settings)(20, [...rows, ...BYSTANDERS]).readiness;
    assert.equal(/does not watch: (.*?)\. Remedy: .*--ports/.exec(reason)?.[1], ports);
  });
}

test('a leader on another quorum port is not taken for an election', () => {
  const rows = [
    ...member(POD, 'other'),
    listens(`${POD}:12888`),
    ...PEERS.map((peer) => row(`${POD}:3888`, `${peer}:40000`)),
  ];
  const scans = startScans({ sidecarPorts: [4888] });
  for (let nowMs = 0; nowMs < 30_000; nowMs += 1_000)
    scans.scan(nowMs, rows, { queryResults: srvr({ ...SERVING_SRVR, mode: 'leader' }, nowMs) });
  assert.match(scans.last().report.readiness.reason, /^srvr-disagrees: .*12888.*--ports/);
});

test('the ports of other programs are not offered for a server that has stopped', () => {
  const run = startMember({});
  const others = [...BYSTANDERS, listens('*:9141', 2000)];
  assert.equal(run(10, [listens('*:2181'), ...FOLLOWER, ...others]).ready, true);
  assert.doesNotMatch(run(5, others).readiness.reason, /does not watch/);
});

test('a server that knows no other member is not taken for a stuck resize', () => {
  const ensemble = startEnsemble(redisCluster, {
    lists: [ADDRESSES, ADDRESSES, [...ADDRESSES, '10.0.0.4']],
  });
  ensemble.run(20, [serve(), serve(), { status: ALONE }]);
  const report = ensemble.getReport(2);
  for (const code of ['server-not-serving', 'member-list-mismatch'])
    assert.match(getFinding(report, code).remedy, /^The server says that it knows no other member/);
});
