/** Tests the sidecar that starts after the pods have moved, and so knows none of their earlier addresses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Profile } from '../../../src/common/model/profile.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { createServerStatus, type ServerStatus } from '../../../src/common/model/server-status.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { formatPrimaryFinding } from '../../../src/common/problems/finding-groups.ts';
import { redisCluster } from '../../../src/systems/redis-cluster/profile.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { parseReplication } from '../../../src/systems/shared/redis/status/replication.ts';
import { APP, listens, PEERS, POD, row } from '../connections/rows.ts';
import { published } from '../quorum/observation.ts';
import { getFinding, listByName, listCodes, startScans } from '../quorum/scans.ts';

const CODE = 'stale-peer-address';
const OLD = ['10.96.1.1', '10.96.1.2'] as const;
const ADDRESSES = [POD, ...PEERS];
const NAMES = ['pod.hs', 'one.hs', 'two.hs'];

type Phase = (second: number) => {
  readonly rows?: readonly Socket[];
  readonly status?: ServerStatus;
};

function startMember(profile: Profile = redisCluster) {
  const scans = startScans({ profile, ensemble: listByName(...NAMES) });
  const listeners = profile.ports.map(({ ports }) => listens(`*:${ports[0]}`));
  let atMs = 0;
  return (seconds: number, phase: Phase): Report[] =>
    Array.from({ length: seconds }, (_, second) => {
      atMs += 1_000;
      const { rows = [], status } = phase(second);
      return scans.scan(atMs, [...listeners, ...rows], {
        names: new Map(NAMES.map((name, at) => [name, published(atMs, ADDRESSES[at] ?? '')])),
        queryResults: { server: status ? { status, atMs, consecutive: 3, stalledMs: 0 } : null },
      });
    });
}

const isReported = (report: Report) => listCodes(report).includes(CODE);

/** Each attempt has a new socket, lasts `attemptSeconds`, and is repeated after `periodSeconds`. */
function redial(targets: readonly string[], attemptSeconds: number, periodSeconds: number): Phase {
  return (second) => ({
    rows: (second % periodSeconds < attemptSeconds ? targets : []).map((target) =>
      row(`${POD}:${40_000 + Math.floor(second / periodSeconds)}`, `${target}:16379`, APP, {
        state: 'syn_sent',
        retransmits: 1,
      }),
    ),
  });
}

function connect(peers: readonly string[], port = 16379): Socket[] {
  return peers.flatMap((peer) => [
    row(`${POD}:${port}`, `${peer}:40001`),
    row(`${POD}:40001`, `${peer}:${port}`),
  ]);
}

function listMembers(own: string, others: readonly string[]) {
  return [own, ...others].map((host) => ({ hosts: [host], voter: true, self: host === own }));
}

const listing = (own: string, others: readonly string[]) =>
  createServerStatus('not-serving', { members: listMembers(own, others) });

const OUTAGES: readonly (readonly [string, Phase])[] = [
  ['redials every 15 s', redial(OLD, 15, 15)],
  ['pauses between its attempts', redial(OLD, 5, 35)],
  [
    'lists only old addresses that the network rejects',
    () => ({ status: listing('10.96.1.9', OLD) }),
  ],
  ['lists its own new address among them', () => ({ status: listing(POD, OLD) })],
];

for (const [behavior, phase] of OUTAGES) {
  test(`old addresses are the first cause of a server that ${behavior}`, () => {
    const run = startMember();
    const reports = run(200, phase);
    assert.ok(!reports.slice(0, 59).some(isReported));
    for (const { readiness } of reports.slice(75))
      assert.match(
        readiness.reason,
        /^stale-peer-address: .*10\.96\.1\.1.*Remedy: Run redis-cli CLUSTER MEET/,
      );
    const repaired = run(10, () => ({ rows: connect(PEERS) }));
    assert.ok(!repaired.some(isReported));
  });
}

test('the finding ends if the server dials the new addresses in vain, or stops dialing', () => {
  for (const [phase, withinSeconds] of [
    [redial(PEERS, 15, 15), 1],
    [() => ({}), 76],
  ] as const) {
    const run = startMember();
    run(70, redial(OLD, 15, 15));
    assert.equal(run(withinSeconds, phase).map(isReported).at(-1), false);
  }
});

const LOOK_ALIKES: readonly (readonly [string, Phase])[] = [
  ['a firewall drops the packets to the current addresses', redial(PEERS, 15, 15)],
  ['the servers at the listed addresses are down', () => ({ status: listing(POD, PEERS) })],
  ['the server tried an old address only once', redial(OLD, 10, 1_000)],
  [
    'a listed member outside the StatefulSet is down too',
    () => ({ status: listing(POD, [...PEERS, OLD[0]]) }),
  ],
  [
    'the members announce other addresses, at which they have worked',
    (second) =>
      second < 20
        ? {
            rows: connect(OLD),
            status: createServerStatus('serving', { members: listMembers('10.96.1.9', OLD) }),
          }
        : { status: listing('10.96.1.9', OLD) },
  ],
];

for (const [situation, phase] of LOOK_ALIKES) {
  test(`no address is stale if ${situation}`, () => {
    assert.ok(!startMember()(200, phase).some(isReported));
  });
}

function follow(host: string, syncInProgress = 0) {
  const info = `role:slave\r\nmaster_host:${host}\r\nmaster_link_status:down\r\nmaster_sync_in_progress:${syncInProgress}\r\n`;
  return parseReplication(info) ?? assert.fail();
}

function replicate(replication: ReturnType<typeof follow>): Phase {
  const members = listMembers(POD, PEERS).map((one) => ({ ...one, voter: !one.self }));
  return () => ({
    rows: connect(PEERS),
    status: createServerStatus('not-serving', { members, replication }),
  });
}

test("a replica that dials its master's old address names that cause first", () => {
  const { findings } = startMember()(70, replicate(follow(OLD[0]))).at(-1) ?? assert.fail();
  assert.match(
    formatPrimaryFinding(findings) ?? '',
    /^stale-peer-address: .*10\.96\.1\.1.*Remedy: Check that the master.*CLUSTER REPLICATE/,
  );
});

test('a replica that has not synced for another reason has no stale address', () => {
  for (const replication of [follow(PEERS[0]), follow('master.example'), follow(OLD[0], 1)])
    assert.ok(!startMember()(200, replicate(replication)).some(isReported));
});

test("a sentinel's replica has a stale address only if the sentinel names no working master there", () => {
  const run = (address: string) => {
    const primaries = [
      { group: 'main', id: 'a', address: `${address}:6379`, state: 'working' } as const,
    ];
    const failover = { activity: null, ports: [6379], primaries };
    const status = createServerStatus('serving', { replication: follow(OLD[0]), failover });
    return startMember(redisSentinel)(400, () => ({ rows: connect(PEERS, 26379), status }));
  };
  const last = run(PEERS[0]).at(-1) ?? assert.fail();
  assert.equal(getFinding(last, 'replication-broken').severity, 'warning');
  assert.match(formatPrimaryFinding(last.findings) ?? '', /^stale-peer-address: .*REPLICAOF/);
  assert.ok(!run(OLD[0]).some(isReported));
});
