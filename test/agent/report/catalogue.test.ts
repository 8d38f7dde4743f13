import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import type {
  EnvoyPortConfig,
  LoopbackForwardingCause,
} from '../../../src/common/model/evidence.ts';
import { NO_QUERY_RESULTS } from '../../../src/common/model/evidence.ts';
import type { Profile } from '../../../src/common/model/profile.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { createServerStatus, type ServerStatus } from '../../../src/common/model/server-status.ts';
import type { Socket, TcpInfo } from '../../../src/common/model/socket.ts';
import type { PeerReachabilityState } from '../../../src/common/model/vocabulary.ts';
import { FINDING_CODES, type FindingCode } from '../../../src/common/problems/findings.ts';
import { elasticsearch } from '../../../src/systems/elasticsearch/profile.ts';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { redisCluster } from '../../../src/systems/redis-cluster/profile.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { CAPTURES } from '../../support/captures.ts';
import {
  buildTable,
  istioSidecar,
  listens,
  member,
  PEERS,
  POD,
  PROXY,
  row,
  unanswered,
} from '../connections/rows.ts';
import { withTcpInfo } from '../connections/tcp-info.ts';
import { describeProxy } from '../loop/sample-proxy.ts';
import {
  admin,
  createEnvoyEvidence,
  denyPeerPort,
  peers,
  SERVING,
  silent,
  srvr,
} from '../quorum/asked-evidence.ts';
import { counters } from '../quorum/observation.ts';
import {
  AGENT,
  getLastReport,
  listByAddress,
  listCodes,
  ONE_SHOT,
  repeatScan,
  runScans,
  type Step,
  scanCapture,
  scanOnce,
  startScans,
} from '../quorum/scans.ts';
import {
  endsAtProxy,
  LEADER,
  LEARNER,
  LOOKING,
  OTHER,
  PEER,
  PROXIED_LEARNER,
  passthroughClients,
} from '../quorum/zookeeper-rows.ts';
import { answered, capturedReports, PODS } from './captured-ensemble.ts';
import { scanUntilHeartbeatsEnd } from './coordinator-scans.ts';
import { parseCapturedTable, readIstioCaptures } from './istio-captures.ts';
import {
  ADDRESSES,
  MASTER,
  type Pods,
  REPLICA,
  serve,
  serveFailover,
  startEnsemble,
  UNSYNCED_REPLICA,
  WATCHES_DEAD_MASTER,
} from './running-ensemble.ts';

const scanSockets = (rows: readonly Socket[], step: Partial<Step> = {}): Report =>
  getLastReport([{ rows, ...step }], ONE_SHOT);

async function readCapturedReport(moment: string, pod: 0 | 1 | 2): Promise<Report> {
  const report = (await capturedReports(moment))[pod];
  assert.ok(report);
  return report;
}

const MESHED = [
  ...istioSidecar(),
  listens('*:2181'),
  listens(`${POD}:3888`),
  row(`${POD}:3888`, '127.0.0.6:1000'),
  row('127.0.0.6:1000', `${POD}:3888`, PROXY),
];

function createSecondLeaderStep(): Step {
  const own = scanSockets(LEADER);
  const other = { ...own, member: { name: 'zk-1', addresses: [PEER] }, peers: [] };
  return { rows: LEADER, queryResults: peers([silent(0, 0)], new Map([[PEER, answered(other)]])) };
}

/** Both peers reach this member, and neither reaches the other. */
function partitionPeers(): Step {
  const answers = new Map(
    PEERS.map((name, at) => {
      const reach = (other: string): PeerReachabilityState =>
        PEERS[1 - at] === other ? 'probe-unanswered' : 'answered';
      const other = {
        ...scanSockets(LOOKING),
        member: { name, addresses: [name] },
        peers: [POD, ...PEERS]
          .filter((one) => one !== name)
          .map((one) => ({
            name: one,
            addresses: [one],
            status: 'unknown' as const,
            reach: reach(one),
            vitals: null,
          })),
      };
      return [name, answered(other)] as const;
    }),
  );
  return { rows: LOOKING, queryResults: peers([silent(0, 0), silent(0, 0)], answers) };
}

/** Simulates 12 s in which every connection to a peer closes immediately. */
function scanFailingHandshakes(): Report {
  const brief = Array.from({ length: 6 }, (_, at) => ({
    local: { address: POD, port: 40_000 + at },
    remote: { address: PEER, port: 3888 },
    goneMs: at * 2_000,
  }));
  return scanSockets(LOOKING, { atMs: 12_000, table: { ...buildTable(LOOKING), brief } });
}

function createListMismatchStep(): Step {
  const own = scanSockets(LEADER);
  const far = {
    name: '10.96.9.9',
    addresses: ['10.96.9.9'],
    status: 'linked' as const,
    reach: 'unknown' as const,
    vitals: null,
  };
  const other = {
    ...own,
    role: 'learner' as const,
    member: { name: 'zk-1', addresses: [PEER] },
    peers: [far],
  };
  return { rows: LEADER, queryResults: peers([silent(0, 0)], new Map([[PEER, answered(other)]])) };
}

function unpublished(): Report {
  const names = new Map([
    [
      'pod',
      { kind: 'unpublished', addresses: [], atMs: 0, sinceMs: 0, deniedSinceMs: null } as const,
    ],
  ]);
  const members = ['pod', 'zk-1', 'zk-2'].map((name) => ({
    name,
    literal: false,
    observer: false,
  }));
  return getLastReport([{ rows: LOOKING, names }], {
    ...ONE_SHOT,
    ensemble: { kind: 'members', members },
  });
}

function unreadable(): Report {
  const { scan } = scanSockets(LOOKING);
  const error = 'EACCES: permission denied';
  return scanSockets(LOOKING, { table: null, scan: { ...scan, error } });
}

/** A leader whose heartbeats stop after ten seconds. */
function silentLeader(): Report {
  const scans = startScans();
  const scanWith = (nowMs: number, heardMs: number): Report => {
    const table = withTcpInfo(buildTable(LEARNER), () => ({ lastHeardMs: nowMs - heardMs }));
    return scans.scan(nowMs, LEARNER, { table });
  };
  for (let nowMs = 0; nowMs < 10_000; nowMs += 500) scanWith(nowMs, nowMs);
  scanWith(12_600, 10_000);
  return scanWith(12_800, 10_000);
}

/** A leader that sends 20 segments per second, with the given TCP statistics. */
function scanWithTraffic(
  getTcpInfo: (at: { readonly second: number }) => Partial<TcpInfo>,
): Report {
  const scans = startScans();
  const scanWith = (second: number): Report => {
    const sent = { sentSegments: second * 20, sentBytes: second * 20 * 1_448 };
    const table = withTcpInfo(buildTable(LEADER), () => ({ ...sent, ...getTcpInfo({ second }) }));
    return scans.scan(second * 1_000, LEADER, { table });
  };
  for (let second = 0; second < 40; second += 1) scanWith(second);
  return scanWith(40);
}

/** A 90-day certificate that expires one day after these scans. */
const EXPIRING_CERTIFICATE = {
  subject: 'CN=zk-0',
  notBefore: '2025-10-04T00:00:00.000Z',
  notAfter: '2026-01-02T00:00:00.000Z',
};

/** Evaluates a member's sockets that were captured in a real Istio mesh. */
function istio(situation: string, pod: number): Report {
  const [moment] = readIstioCaptures(situation);
  const one = moment?.members[pod];
  assert.ok(one);
  const table = parseCapturedTable(one);
  return scanSockets([], { table, podAddresses: [one.address] });
}

/** A proxy that sends plain text, accepts only mutual TLS and does not retry connections. */
function createMtlsMismatch() {
  const port: EnvoyPortConfig = {
    delivery: { kind: 'original-destination', source: '127.0.0.6' },
    mtls: 'strict',
    causes: [],
    sidecar: null,
    protocol: 'tcp',
    triesAgain: false,
    sending: { kind: 'plain', rule: null },
  };
  return createEnvoyEvidence(new Map([2888, 3888].map((number) => [number, port])));
}

function scanWithStatus(status: ServerStatus, rows = LEADER, stalledMs = 0): Report {
  return scanSockets(rows, {
    queryResults: { server: { status, atMs: 0, consecutive: 3, stalledMs } },
  });
}

function runPods(profile: Profile, pods: Pods): Report {
  const ensemble = startEnsemble(profile);
  ensemble.run(65, pods);
  return ensemble.getReport(0);
}

/** A scenario that triggers each finding. Real captures are used if they exist. */
const CASES: Readonly<Record<FindingCode, () => Report | Promise<Report>>> = {
  'stale-scan': unreadable,
  'members-file-missing': () => scanOnce(LEADER, { missingMembersFile: 'zoo.cfg does not exist' }),
  'multiple-writers': () => runPods(redisSentinel, [MASTER, MASTER, REPLICA]),
  'accepts-writes-alone': () =>
    runPods(zookeeper, [
      { ...serve({ role: 'standalone' }), rows: [listens('*:2181')] },
      null,
      null,
    ]),
  'no-failover-candidate': () =>
    runPods(redisSentinel, [serveFailover({ obstacles: ['it has no replica'] }), {}, {}]),
  'former-voters': () => runPods(redisSentinel, [serveFailover({ knownVoters: 4 }), {}, {}]),
  'primary-lost': () => runPods(redisSentinel, [WATCHES_DEAD_MASTER, MASTER, REPLICA]),
  'replication-broken': () => runPods(redisSentinel, [UNSYNCED_REPLICA, MASTER, REPLICA]),
  'shard-without-primary': () => {
    const members = ADDRESSES.map((host, at) => ({ hosts: [host], voter: true, self: at === 0 }));
    const busy = { status: createServerStatus('not-serving', { members }) };
    return runPods(redisCluster, [busy, {}, {}]);
  },
  'members-down': () => runPods(etcd, [serve({ downPeers: [ADDRESSES[1]] }), {}, {}]),
  'stop-unsafe': () => runPods(etcd, [serve({ stopRisk: 'it has the last copy' }), {}, {}]),
  'server-status-incomplete': () =>
    runPods(etcd, [serve({ unreadRefusal: 'the server has not returned /status' }), {}, {}]),
  'server-rejects-connections': () => {
    const connectionRefusal = { code: 'member-refuses-connections', reason: 'it is full' } as const;
    return scanWithStatus(createServerStatus('serving', { connectionRefusal }));
  },
  'election-port-blocked': () =>
    scanSockets(LEARNER, { queryResults: { blockedElectionPorts: [PEER] } }),
  'unlisted-followers': () => scanOnce(LEADER, { ensemble: listByAddress(POD) }),
  'server-keeps-exiting': () =>
    getLastReport(
      [LOOKING, [], LOOKING, [], LOOKING].map((rows, at) => ({ rows, atMs: at * 1_000 })),
    ),
  'client-port-closed': () => readCapturedReport('none-basic/follower-down-3s', 0),
  'peer-port-closed': () => scanSockets([listens('*:2181')]),
  'mesh-loopback-delivery': () => readCapturedReport('loopback-podip/16s', 1),
  'mesh-refuses-peers': () => istio('excluded-inbound-only', 0),
  'client-port-loopback': () => scanSockets([listens('127.0.0.1:2181'), listens('*:3888')]),
  'loopback-only-listener': () => scanSockets([listens('*:2181'), listens('127.0.0.1:3888')]),
  'listener-address-mismatch': () =>
    scanSockets([listens('*:2181'), listens('192.168.7.1:3888')], {
      podAddresses: [POD, '192.168.7.1'],
    }),
  'exhausted-passthrough-ports': () => scanSockets([...MESHED, ...passthroughClients(25_500)]),
  'ztunnel-down': () =>
    scanSockets([
      listens('*:2181'),
      listens('*:3888'),
      listens('*:15001'),
      { ...listens('*:15008'), rxQueueBytes: 3 },
    ]),
  isolated: () => scanSockets(LEARNER, { queryResults: peers([silent(0, 2), silent(0, 2)]) }),
  'partial-partition': () => getLastReport([partitionPeers()], ONE_SHOT),
  'handshake-fails': () => scanFailingHandshakes(),
  'duplicate-leader': () => getLastReport([createSecondLeaderStep()], ONE_SHOT),
  'leader-without-quorum': () =>
    scanSockets(LEADER.filter(({ local, state }) => local.port !== 2888 || state === 'listen')),
  'no-quorum': () => readCapturedReport('none-basic/two-down-12', 0),
  'quorum-at-risk': () => scanSockets(PROXIED_LEARNER, { queryResults: createMtlsMismatch() }),
  'mesh-path-failed': () =>
    scanSockets([...istioSidecar(), ...LEARNER], {
      queryResults: { meshTest: { failedPeers: [PEER] } },
    }),
  'service-mismatch': () =>
    getLastReport([{ rows: LEARNER }], {
      ...ONE_SHOT,
      service: { from: 'option', name: 'zok' },
      identity: { kind: 'known', pod: 'zk-0', service: 'zk', namespace: 'data', domain: 'local' },
    }),
  'not-a-member': () =>
    getLastReport([{ rows: LEARNER }], { ...ONE_SHOT, ensemble: listByAddress(PEER) }),
  'members-unresolved': unpublished,
  'bootstrap-unpublished': unpublished,
  'stalled-link': () => readCapturedReport('none-cut-follower/cut-4', 2),
  'silent-peer': silentLeader,
  'server-unresponsive': () => scanWithStatus(createServerStatus('unresponsive')),
  'server-not-serving': () =>
    scanWithStatus(createServerStatus('not-serving', { reason: 'the server is sealed' })),
  'commits-stalled': () =>
    scanWithStatus(
      createServerStatus('serving', { commits: { position: '0x10', pending: 3 } }),
      LEADER,
      5_000,
    ),
  'member-syncing': () => scanWithStatus(createServerStatus('not-serving'), LEARNER),
  'server-rejects-work': () =>
    scanWithStatus(createServerStatus('serving', { warning: 'the database is full' })),
  'server-login-rejected': () => scanWithStatus(createServerStatus('unauthorized')),
  'server-status-lost': () => {
    const status = createServerStatus('unknown');
    const server = { status, atMs: 0, consecutive: 3, stalledMs: 0, wasReadable: true };
    return scanSockets(LEADER, { queryResults: { server } });
  },
  'marked-down': () => scanWithStatus(createServerStatus('serving', { isMarkedDown: true })),
  'coordinator-missing': () => scanUntilHeartbeatsEnd(20),
  'data-not-compared': () => {
    const peer = scanOnce(member(PEER, 'other'), { podName: PEER }, { podAddresses: [PEER] });
    const reports = peers([silent(0, 0)], new Map([[PEER, answered(peer)]]));
    return getLastReport(
      [0, 300_000].map((atMs) => ({
        rows: LEADER,
        atMs,
        queryResults: { ...reports, ...srvr(SERVING, atMs) },
      })),
    );
  },
  'quorum-not-used': () =>
    scanWithStatus(createServerStatus('serving', { noQuorum: 'the server uses external storage' })),
  'server-status-unknown': () => scanWithStatus(createServerStatus('unknown')),
  'configured-voters-differ': () => {
    const members = [POD, PEER].map((host) => ({ hosts: [host], voter: true, self: false }));
    return scanWithStatus(createServerStatus('serving', { members }));
  },
  'data-diverged': () => {
    const buildStatus = (entries: number) => {
      const shared = { position: '0x5', entries };
      const status = createServerStatus('serving', { commits: { ...shared, pending: 0 } });
      const data = { stable: [shared], shared, sharedAtMs: 0 };
      return { server: { status, atMs: 0, consecutive: 3, stalledMs: 0, data } };
    };
    const peer = scanOnce(
      member(PEER, 'other'),
      { podName: PEER },
      { podAddresses: [PEER], queryResults: { ...NO_QUERY_RESULTS, ...buildStatus(12) } },
    );
    return scanSockets(LEADER, {
      queryResults: {
        ...buildStatus(5),
        ...peers([silent(0, 0)], new Map([[PEER, answered(peer)]])),
      },
    });
  },
  'split-brain-risk': () => {
    const lists = [[...ADDRESSES, '10.0.0.4', '10.0.0.5']];
    const ensemble = startEnsemble(zookeeper, { lists, settings: { hasMembersFile: true } });
    ensemble.run(2, [{}, {}, {}]);
    return ensemble.getReport(0);
  },
  'client-connection-limit': () => scanSockets([...MESHED, ...passthroughClients(60)]),
  'peers-refuse-connections': () =>
    getLastReport(
      repeatScan(LOOKING, 40).map((step, second) => ({
        ...step,
        counters: counters({ attemptFails: second }),
      })),
    ),
  'cannot-join-leader': () =>
    scanSockets(LOOKING, { queryResults: createSecondLeaderStep().queryResults ?? {} }),
  'file-descriptors-exhausted': () => {
    const rows = [listens('*:2181', 1001, 51), ...LEARNER.slice(1)];
    return getLastReport(
      repeatScan(rows, 11, { table: withTcpInfo(buildTable(rows), () => ({})) }),
    );
  },
  'mtu-black-hole': () => {
    const rows = [...LOOKING, unanswered(row(`${POD}:40000`, `${PEER}:2888`), 4, 5_000)];
    return scanSockets(rows, {
      table: withTcpInfo(buildTable(rows), () => ({ sackedSegments: 1 })),
    });
  },
  'lossy-link': () =>
    scanWithTraffic(({ second }) => ({
      retransmittedSegments: second,
      retransmittedBytes: second * 1_448,
    })),
  'slow-peer': () => scanWithTraffic(({ second }) => ({ windowLimitedMs: second * 800 })),
  'peer-connecting': () =>
    scanSockets([...LOOKING, row(`${POD}:40000`, `${PEER}:3888`, 1001, { state: 'syn_sent' })]),
  'peer-missing': () => readCapturedReport('none-basic/follower-down-3s', 2),
  'port-in-no-service': () => scanSockets(LOOPED, { queryResults: admin({ kind: 'catch-all' }) }),
  'proxy-missing-upstream': () => scanSockets(endsAtProxy()),
  'accept-queue-backlog': () => scanSockets([listens('*:2181', 1001, 3), ...LEARNER.slice(1)]),
  'unread-bytes': () => readCapturedReport('none-hung/stopped-6', 0),
  'srvr-disagrees': () =>
    scanSockets(LEARNER, { queryResults: srvr({ ...SERVING, mode: 'leader' }, 0) }),
  'member-list-mismatch': () => getLastReport([createListMismatchStep()], ONE_SHOT),
  'stale-peer-address': () =>
    scanSockets([...LEARNER, row(`${POD}:40001`, '10.96.9.9:3888', 1001, { state: 'syn_sent' })]),
  'certificate-expiring': () => scanSockets(LEARNER, { certificate: EXPIRING_CERTIFICATE }),
  'members-unmatched': () =>
    scanSockets([
      ...member(POD, 'leader'),
      ...['10.9.9.1', '10.9.9.2'].map((peer) => row(`${POD}:2888`, `${peer}:1`)),
    ]),
  'mixed-owners': () =>
    scanSockets([...member(POD, 'other', 0), row(`${POD}:40000`, `${PEER}:2888`, 1001)]),
  'foreign-sockets': () => scanSockets([...LEARNER, row(`${POD}:40001`, `${OTHER}:2888`, 2000)]),
  'peer-sidecars-unreachable': () =>
    scanSockets(LEARNER, {
      queryResults: peers([], new Map([[PEER, { kind: 'reset', reason: 'connection reset' }]])),
    }),
  'mesh-policy-unverified': () =>
    scanSockets([...istioSidecar(), ...LEARNER], {
      queryResults: denyPeerPort({ certainty: 'suspected' }),
    }),
  'slow-elections': () => scanSockets(PROXIED_LEARNER, { queryResults: createMtlsMismatch() }),
  'connection-churn': () =>
    scanSockets([
      ...LEARNER,
      ...Array.from({ length: 10 }, (_, at) =>
        row(`${POD}:3888`, `${PEER}:${5000 + at}`, 0, { state: 'time_wait', accepted: false }),
      ),
    ]),
  'idle-election-links': () => readCapturedReport('passthrough-idle/links-cut', 0),
  'keepalive-off': () => scanSockets(LEARNER),
};

for (const { code, severity } of FINDING_CODES) {
  test(`${code} is reported as ${severity} with evidence, a cause and a remedy`, async () => {
    const report = await CASES[code]();
    const finding = report.findings.find((one) => one.code === code);
    assert.ok(finding, listCodes(report).join());
    assert.equal(finding.severity, severity);
    assert.ok(finding.evidence.length > 0);
    for (const text of [finding.summary, finding.cause, finding.remedy, ...finding.evidence]) {
      assert.ok(text.length > 3);
      assert.doesNotMatch(text, /undefined|null|NaN|\[object|,\s*,| {2,}\S* {2}/);
    }
    if (severity !== 'info') assert.notEqual(report.verdict, 'healthy');
  });
}

const HEALTHY = /\/(healthy|links-cut|follower-back|leader-back|healed|resumed)$/;
const ZOOKEEPER = `${CAPTURES}/zookeeper/`;
const moments = readdirSync(ZOOKEEPER)
  .flatMap((name) => readdirSync(`${ZOOKEEPER}${name}`).map((moment) => `${name}/${moment}`))
  .filter((moment) => HEALTHY.test(moment));

test('healthy ZooKeeper captures have only informational findings', async () => {
  assert.ok(moments.length >= 9, moments.join());
  for (const moment of moments) {
    for (const report of await capturedReports(moment)) assertHealthy(report, moment);
  }
});

for (const profile of [elasticsearch, etcd, redisCluster, redisSentinel]) {
  test(`healthy ${profile.title} captures have only informational findings`, async () => {
    for (const [pod, address] of PODS.entries()) {
      const root = `${CAPTURES}/others/${profile.name}/healthy/${pod}`;
      assertHealthy(await scanCapture(root, address, { profile }), address);
    }
  });
}

function assertHealthy({ findings, verdict }: Report, where: string): void {
  const problems = findings.filter(({ severity }) => severity !== 'info');
  assert.deepEqual(problems, [], where);
  assert.equal(verdict, 'healthy', where);
}

const LOOPED = [...istioSidecar(), ...LOOKING];
const FAILING = { attemptFails: 9, outRsts: 12 };

function scanWithResets(step: Partial<Step> = {}): Report {
  return scanSockets(LOOPED, { counters: counters(FAILING), ...step });
}

const toLoopback = { kind: 'loopback', address: '127.0.0.1', port: 3888 } as const;

test("delivery to loopback is suspected by the kernel's counters alone", () => {
  const finding = scanWithResets().findings.find(({ code }) => code === 'mesh-loopback-delivery');
  assert.equal(finding?.certainty, 'suspected');
  assert.match(
    finding.remedy,
    /Istio setting .*1\.10.*quorumListenOnAllIPs=true.*excludeInboundPorts/,
  );
});

for (const [cause, way, remedy] of [
  [
    'istio-before-1.10',
    /Istiod is older than Istio 1\.10/,
    /Upgrade Istiod to Istio 1\.10 or later/,
  ],
  [
    'inbound-passthrough-disabled',
    /PILOT_ENABLE_INBOUND_PASSTHROUGH=false/,
    /Remove PILOT_ENABLE_INBOUND_PASSTHROUGH=false/,
  ],
  ['inbound-traffic-policy-localhost', /LOCALHOST/, /inboundTrafficPolicy\.mode to PASSTHROUGH/],
  ['sidecar-default-endpoint', /defaultEndpoint/, /Remove defaultEndpoint/],
] as const satisfies readonly (readonly [LoopbackForwardingCause, RegExp, RegExp])[]) {
  test(`Envoy's admin interface confirms loopback delivery caused by ${cause}`, () => {
    const queryResults = admin(toLoopback, [cause]);
    for (const report of [
      scanWithResets({ queryResults }),
      scanSockets(LOOPED, { queryResults }),
    ]) {
      const finding = report.findings.find(({ code }) => code === 'mesh-loopback-delivery');
      assert.equal(finding?.certainty, 'confirmed');
      assert.match(finding.cause, way);
      assert.match(finding.remedy, remedy);
    }
  });
}

test('loopback delivery is not reported if Envoy forwards to the original destination', () => {
  for (const delivery of [
    { kind: 'original-destination', source: '127.0.0.6' },
    { kind: 'catch-all' },
  ] as const) {
    assert.ok(
      !listCodes(scanWithResets({ queryResults: admin(delivery) })).includes(
        'mesh-loopback-delivery',
      ),
    );
  }
});

test('the counters decide if Envoy gives no usable response', () => {
  const failed = { envoy: { answer: { kind: 'failed', reason: 'refused' }, atMs: 0 } } as const;
  for (const queryResults of [admin({ kind: 'unknown' }), failed]) {
    const finding = scanWithResets({ queryResults }).findings.find(
      ({ code }) => code === 'mesh-loopback-delivery',
    );
    assert.equal(finding?.certainty, 'suspected');
  }
});

test('connecting to an unknown address for a minute is reported as a stale address', () => {
  const rows = [...LEARNER, row(`${POD}:40001`, '10.96.9.9:3888', 1001, { state: 'syn_sent' })];
  const all = runScans(repeatScan(rows, 61), AGENT);
  assert.equal(
    all.findIndex((report) => listCodes(report).includes('stale-peer-address')),
    60,
  );
  const finding = all[60]?.findings.find(({ code }) => code === 'stale-peer-address');
  assert.match(finding?.summary ?? '', /10\.96\.9\.9/);
});

test('no address is stale while a member name is unpublished', () => {
  const rows = [...LEARNER, row(`${POD}:40001`, '10.96.9.9:3888', 1001, { state: 'syn_sent' })];
  const names = new Map([
    ['zk-1', { kind: 'published', addresses: [PEER], atMs: 0 } as const],
    [
      'zk-2',
      {
        kind: 'unpublished',
        addresses: [OTHER],
        atMs: 0,
        sinceMs: 0,
        deniedSinceMs: null,
      } as const,
    ],
  ]);
  const members = [
    { name: POD, literal: true, observer: false },
    { name: 'zk-1', literal: false, observer: false },
    { name: 'zk-2', literal: false, observer: false },
  ];
  const settings = { ...AGENT, ensemble: { kind: 'members', members } } as const;
  const all = runScans(repeatScan(rows, 90, { names }), settings);
  assert.ok(all.every((report) => !listCodes(report).includes('stale-peer-address')));
});

test('a missing upstream is suspected after 10 s and confirmed by connect failures', () => {
  const all = runScans(repeatScan(endsAtProxy(), 12), AGENT);
  const first = all.findIndex((report) => listCodes(report).includes('proxy-missing-upstream'));
  assert.equal(first, 10);
  const { findings } = scanSockets(endsAtProxy(), { queryResults: admin({ kind: 'catch-all' }) });
  const confirmed = findings.find(({ code }) => code === 'proxy-missing-upstream');
  assert.equal(confirmed?.certainty, 'confirmed');
  assert.ok(confirmed.evidence.includes(`proxy: 7 failed connects to ${PEER}:2888`));
});

test('moderate use of passthrough source ports is not reported', () => {
  const some = scanSockets([...MESHED, ...passthroughClients(2_000)]);
  assert.equal(some.mesh.inbound, 'passthrough');
  assert.ok(!listCodes(some).includes('exhausted-passthrough-ports'));
});

test('failed test connections put a member at risk only if it cannot reach a majority, and leave it ready', () => {
  for (const [failedPeers, code, atRisk] of [
    [['zk-1'], 'mesh-path-failed', undefined],
    [['zk-1', 'zk-2'], 'quorum-at-risk', true],
  ] as const) {
    const queryResults = { meshTest: { failedPeers } };
    const { findings, quorum, ready } = scanSockets([...istioSidecar(), ...LEARNER], {
      queryResults,
    });
    assert.deepEqual([findings[0]?.code, quorum.atRisk, ready], [code, atRisk, true]);
    assert.deepEqual(quorum.meshPaths, { configuration: 'unknown', failedPeers });
  }
});

test('an unknown setting on the untested port is a suspected fault, which names its resource', () => {
  const resources = [{ kind: 'VirtualService', namespace: 'data', name: 'route' }];
  const answer = describeProxy({ isPathComplete: false, pathDigest: 'other', resources });
  const queryResults = { envoy: { answer, atMs: 0 }, meshTest: { failedPeers: [] } };
  const [first] = scanSockets(PROXIED_LEARNER, { queryResults }).findings;
  assert.deepEqual([first?.code, first?.certainty], ['mesh-path-failed', 'suspected']);
  assert.match(first?.summary ?? '', /port 2888 .*VirtualService data\/route/);
});

test('the first failed test connection withdraws the passed result, but raises no finding', () => {
  const envoy = { answer: describeProxy(), atMs: 0 };
  const [passing, failing] = [false, true].map((hasUnconfirmedFailure) =>
    scanSockets(PROXIED_LEARNER, {
      queryResults: { envoy, meshTest: { failedPeers: [], hasUnconfirmedFailure } },
    }),
  );
  assert.equal(passing?.quorum.meshPaths?.configuration, 'passed');
  assert.equal(failing?.quorum.meshPaths?.configuration, 'unknown');
  assert.deepEqual(failing?.findings, passing?.findings);
});
