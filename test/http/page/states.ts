import { STATUS_PAGE_SECTIONS } from '../../../src/http/page/render.ts';
import {
  addStatusesToTimeline,
  EMPTY_TIMELINE,
  type MemberStatus,
  type Timeline,
} from '../../../src/http/page/timeline.ts';
import type { PageState } from '../../../src/http/page/view.ts';
import type {
  EnsembleMember,
  EnsembleTopology,
  MemberPairConnection,
} from '../../../src/model/ensemble.ts';
import type { FindingCode } from '../../../src/model/findings.ts';
import type { Check, Finding, PeerReport, PortReport, Report } from '../../../src/model/report.ts';
import { zookeeper } from '../../../src/profiles/zookeeper.ts';
import { summarizeEnsembleHealth } from '../../../src/quorum/ensemble/summary.ts';
import { buildEnsembleView } from '../../../src/quorum/ensemble/view.ts';
import { type ReportWithoutReadiness, withReadiness } from '../derived-fields.ts';

/** A fixed time, so that screenshots and texts are reproducible. */
export const NOW_MS = Date.parse('2026-03-01T03:14:15.000Z');
export const NOW = new Date(NOW_MS).toISOString();

type Link = Report['links'][number];

export function createPeer(n: number, status: PeerReport['status'] = 'linked'): PeerReport {
  return {
    name: `zk-${n}.zk-headless.prod.svc.cluster.local`,
    addresses: [`10.96.8.${10 + n}`],
    status,
    reach: 'unknown',
    vitals: null,
  };
}

export function createLink(
  role: 'quorum' | 'election',
  direction: Link['direction'],
  n: number | null,
  more: Partial<Link> = {},
): Link {
  return {
    role,
    port: role === 'quorum' ? 2888 : 3888,
    direction,
    peer: n === null ? null : createPeer(n).name,
    state: 'up',
    unackedBytes: 0,
    stalledMs: null,
    vitals: null,
    ...more,
  };
}

export function createPort(
  role: 'client' | 'quorum' | 'election',
  more: Partial<PortReport> = {},
): PortReport {
  const number = { client: 2181, quorum: 2888, election: 3888 }[role];
  const reach = role === 'client' ? 'wildcard' : 'pod';
  return {
    port: number,
    role,
    listener: {
      reach,
      addresses: [reach === 'pod' ? '10.96.8.10' : '*'],
      acceptQueue: 0,
      acceptQueueLimit: null,
    },
    links: { inbound: 0, outbound: 0, stalled: 0, connecting: 0, expected: null },
    unreadBytes: 0,
    unackedBytes: 0,
    states: {},
    ...more,
  };
}

export function createCheck(name: string, status: Check['status'], reason: string): Check {
  return { name, status, reason };
}

export function createFinding(
  code: FindingCode,
  severity: Finding['severity'],
  more: Partial<Finding> = {},
): Finding {
  return {
    code,
    severity,
    certainty: 'confirmed',
    summary: `The summary of ${code}.`,
    evidence: ['ESTAB 0 0 10.96.8.10:48836 10.96.8.11:3888 uid:101'],
    cause: 'A cause.',
    remedy: 'A remedy.',
    ...more,
  };
}

type Server = NonNullable<Report['asked']['srvr']>;

/** Creates the responses of the server and of a proxy that requires mutual TLS on the `strict` ports. */
export function createQueryResults(
  server: Pick<Server, 'mode' | 'version'> | null,
  strict: readonly number[] = [],
): Report['asked'] {
  const rest = { zxid: null, outstanding: null, connections: null, latencyMs: null };
  const ports = strict.map(
    (port) =>
      ({
        port,
        delivery: 'original-destination',
        mtls: 'strict',
        sidecar: null,
        causes: [],
      }) as const,
  );
  return {
    srvr: server && { state: 'serving', detail: '', ...server, ...rest },
    envoy: { state: 'answered', detail: '', version: null, ports, connectFailures: [] },
    peers: null,
  };
}

const links = (inbound: number, outbound: number, stalled = 0) => ({
  inbound,
  outbound,
  stalled,
  connecting: 0,
  expected: null,
});

const leader: ReportWithoutReadiness = {
  schemaVersion: 1,
  at: NOW,
  member: { name: createPeer(0).name, addresses: ['10.96.8.10'] },
  profile: 'zookeeper',
  profileBy: null,
  role: 'leader',
  inQuorum: true,
  ready: true,
  bootstrap: false,
  verdict: 'healthy',
  stopping: null,
  quorum: { size: 3, majority: 2, votes: 3, margin: 1 },
  checks: [
    createCheck('client-port', 'pass', '2181 is open on all addresses'),
    createCheck('quorum-port', 'pass', '2888 is open on the pod address, as a leader needs'),
    createCheck('election-port', 'pass', '3888 is open on the pod address'),
    createCheck('quorum-link', 'pass', '2 learners are linked on 2888'),
    createCheck('majority', 'pass', '3 of 3 voters, majority 2'),
    createCheck('peers', 'pass', 'every peer is linked'),
    createCheck('queues', 'pass', 'no queue waits'),
    createCheck('scan', 'pass', 'scanned 0.4 s ago'),
  ],
  findings: [],
  ports: [
    createPort('client', { links: links(12, 0) }),
    createPort('quorum', { links: links(2, 0) }),
    createPort('election', { links: links(0, 2) }),
  ],
  links: [
    createLink('quorum', 'inbound', 1),
    createLink('quorum', 'inbound', 2),
    createLink('election', 'inbound', 1),
    createLink('election', 'outbound', 2),
  ],
  peers: [createPeer(1), createPeer(2)],
  mesh: { kind: 'none', inbound: 'none' },
  counters: {
    activeOpens: 41,
    passiveOpens: 90,
    attemptFails: 2,
    estabResets: 1,
    currEstab: 16,
    retransSegs: 0,
    outRsts: 3,
    listenOverflows: 0,
    listenDrops: 0,
    timeouts: 0,
  },
  asked: { srvr: null, envoy: null, peers: null },
  interfaces: [],
  node: null,
  certificate: null,
  scan: {
    at: new Date(NOW_MS - 400).toISOString(),
    reason: 'max-age',
    source: 'proc',
    durationMs: 1.9,
    cpuMs: 1.1,
    longestHoldMs: 0.7,
    rows: 214,
    malformed: {},
    duplicates: 0,
    truncated: false,
    error: null,
    listing: null,
  },
};

/** Each step has the age in milliseconds at which a status began, the status, and a leader flag. */
type Steps = readonly (readonly [number, MemberStatus, 'leads'?])[];

/** Records a timeline from one report every five seconds. */
export function createTimeline(members: Readonly<Record<string, Steps>>): Timeline {
  let timeline = EMPTY_TIMELINE;
  for (let agoMs = 30 * 60_000; agoMs >= 0; agoMs -= 5_000) {
    const samples = new Map(
      Object.entries(members).flatMap(([name, steps]) => {
        const last = steps.findLast(([beganMs]) => beganMs >= agoMs);
        return last === undefined
          ? []
          : [[name, { status: last[1], isLeader: last[2] === 'leads' }]];
      }),
    );
    if (samples.size > 0) timeline = addStatusesToTimeline(timeline, samples, NOW_MS - agoMs);
  }
  return timeline;
}

/** Creates the page state of a healthy leader, with overrides. */
export function createPageState(report: Partial<Report>, more: Partial<PageState> = {}): PageState {
  const own = withReadiness({ ...leader, ...report });
  const seen = { own, answers: null, profile: zookeeper, observers: new Set<string>() };
  const view = more.ensemble ?? buildEnsembleView(seen);
  const { ensemble } = summarizeEnsembleHealth(view, zookeeper.quorum, own);
  return {
    nowMs: NOW_MS,
    report: { ...own, ensemble },
    profile: zookeeper,
    timeline: createTimeline({ [own.member.name]: [[14 * 60_000, 'ready']] }),
    transitions: [],
    ensemble: view,
    probePort: 4888,
    runbookUrl: 'https://example.org/quorum-probe/RUNBOOK.md',
    ...more,
  };
}

const learnerReport: Partial<Report> = {
  role: 'learner',
  quorum: { size: 3, majority: 2, votes: null, margin: null },
  checks: leader.checks.map((c) =>
    c.name === 'quorum-link'
      ? createCheck('quorum-link', 'pass', 'the link with the leader zk-2 on 2888 is up')
      : c.name === 'quorum-port'
        ? createCheck('quorum-port', 'pass', '2888 is closed, as on every learner')
        : c,
  ),
  ports: [
    createPort('client', { links: links(7, 0) }),
    createPort('quorum', { listener: null, links: links(0, 1) }),
    createPort('election', { links: links(1, 0) }),
  ],
  links: [createLink('quorum', 'outbound', 2), createLink('election', 'inbound', 2)],
  peers: [createPeer(1, 'unknown'), createPeer(2)],
};

const recovered = createTimeline({
  [createPeer(0).name]: [
    [28 * 60_000, 'ready'],
    [6 * 60_000, 'out'],
    [5.2 * 60_000, 'settling'],
    [5 * 60_000, 'ready'],
  ],
});

const lost = createTimeline({
  [createPeer(0).name]: [
    [12 * 60_000, 'ready'],
    [72_000, 'out'],
  ],
});

function at(beforeMs: number): string {
  return new Date(NOW_MS - beforeMs).toISOString();
}

const loopbackDelivery = createFinding('mesh-loopback-delivery', 'critical', {
  certainty: 'confirmed',
  summary:
    'The istio-sidecar hands peer connections to 127.0.0.1, but ZooKeeper listens on 10.96.8.10:3888 only.',
  evidence: [
    'LISTEN    0   50     10.96.8.10:3888    0.0.0.0:*    uid:101',
    'LISTEN    0   4096   0.0.0.0:15006      0.0.0.0:*    uid:1337',
    'AttemptFails +14 and OutRsts +14 in 10 s',
  ],
  cause: 'The inbound cluster for 3888 is STATIC 127.0.0.1, the way of Istio before 1.10.',
  remedy:
    'Upgrade to Istio 1.10 or newer, or set inboundTrafficPolicy to PASSTHROUGH; until then start ZooKeeper with quorumListenOnAllIPs=true.',
});

/** Creates an entry of the ensemble view. */
export function createEnsembleMember(
  name: string,
  probe: EnsembleMember['probe'],
  role: Report['role'],
  ready: boolean | null = true,
): EnsembleMember {
  const known = {
    inQuorum: true,
    verdict: 'healthy',
    votes: null,
    size: 3,
    voters: null,
    fault: null,
  } as const;
  return {
    name,
    self: probe === 'self',
    syncing: false,
    voter: true,
    pod: name.split('.')[0] ?? null,
    probe,
    rttMs: probe === 'answered' ? 2.4 : null,
    report: { schema: 'same', role, ready, ...known },
  };
}

function ensembleLink(
  role: string,
  [a, b]: readonly [number, number],
  sight: MemberPairConnection['sight'],
  need: MemberPairConnection['need'],
): MemberPairConnection {
  const oneSided = sight.includes('up') && sight.includes('none');
  return { role, between: [createPeer(a).name, createPeer(b).name], sight, oneSided, need };
}

const ensemble: EnsembleTopology = {
  at: at(900),
  asked: true,
  quorum: { size: 3, majority: 2 },
  roles: ['quorum', 'election'],
  members: [
    createEnsembleMember(createPeer(0).name, 'self', 'learner'),
    createEnsembleMember(createPeer(1).name, 'answered', 'learner', false),
    createEnsembleMember(createPeer(2).name, 'answered', 'leader'),
  ],
  links: [
    ensembleLink('quorum', [0, 1], ['none', 'none'], 'not-needed'),
    ensembleLink('quorum', [0, 2], ['up', 'up'], 'needed'),
    ensembleLink('quorum', [1, 2], ['none', 'none'], 'needed'),
    ensembleLink('election', [0, 1], ['up', 'none'], 'not-needed'),
    ensembleLink('election', [0, 2], ['up', 'unknown'], 'not-needed'),
    ensembleLink('election', [1, 2], ['troubled', 'up'], 'not-needed'),
  ],
  leaders: [createPeer(2).name],
  reaches: [],
  mismatches: [],
};

/** Creates the state of a leader that is connected to all other members. */
export function createLeaderState(members: number): PageState {
  const others = Array.from({ length: members - 1 }, (_, i) => i + 1);
  return createPageState({
    quorum: {
      size: members,
      majority: Math.floor(members / 2) + 1,
      votes: members,
      margin: Math.floor((members - 1) / 2),
    },
    peers: others.map((n) => createPeer(n)),
    links: others.flatMap((n) => [
      createLink('quorum', 'inbound', n),
      createLink('election', 'outbound', n),
    ]),
    ports: [
      createPort('client', { links: links(40, 0) }),
      createPort('quorum', { links: links(members - 1, 0) }),
      createPort('election', { links: links(0, members - 1) }),
    ],
  });
}

/** The leader of five members with very long names and IPv6 addresses. */
export const longNames: PageState = (() => {
  const { report } = createLeaderState(5);
  const longer = (name: string) =>
    name.replace(/^zk-/, 'acme-payments-zookeeper-production-bookkeeper-ensemble-');
  const peers = report.peers.map((one, n) => ({
    ...one,
    name: longer(one.name),
    addresses: [`2001:db8:85a3:8d${n}f:1319:8a2e:370:7348`, ...one.addresses],
  }));
  const vitals = {
    rttMs: 123.4,
    lastHeardMs: 61_000,
    lastSentMs: null,
    receivedBytes: null,
    sentBytes: null,
    retransmittedBytes: null,
    pathMtuBytes: null,
    lastAckMs: null,
    sentSegments: null,
    retransmittedSegments: null,
    sackedSegments: null,
    segmentBytes: null,
    windowLimitedMs: null,
    bufferLimitedMs: null,
  };
  return createPageState({
    ...report,
    member: { ...report.member, name: longer(report.member.name) },
    peers,
    links: report.links.map((one) => ({
      ...one,
      peer: one.peer === null ? null : longer(one.peer),
      vitals,
    })),
  });
})();

/** One page state for each situation that an operator can encounter. */
export const STATES = {
  leader: createPageState({}, { timeline: recovered }),
  learner: createPageState(
    { ...learnerReport, asked: createQueryResults({ mode: 'follower', version: '3.8.4' }) },
    {
      timeline: recovered,
      transitions: [
        {
          at: at(360_000),
          kind: 'role',
          from: 'learner',
          to: 'looking',
          lastedMs: 86_400_000,
          detail: '',
        },
        {
          at: at(359_000),
          kind: 'ready',
          from: 'ready',
          to: 'not ready',
          lastedMs: 86_300_000,
          detail: 'quorum-link failed',
        },
        {
          at: at(320_000),
          kind: 'role',
          from: 'looking',
          to: 'learner',
          lastedMs: 39_800,
          detail: '',
        },
        {
          at: at(312_000),
          kind: 'ready',
          from: 'not ready',
          to: 'ready',
          lastedMs: 47_000,
          detail: '',
        },
      ],
    },
  ),
  looking: createPageState(
    {
      role: 'looking',
      inQuorum: false,
      ready: false,
      verdict: 'broken',
      quorum: { size: 3, majority: 2, votes: 1, margin: -1 },
      checks: [
        createCheck('client-port', 'pass', '2181 is open on all addresses'),
        createCheck('quorum-port', 'unknown', 'nobody leads'),
        createCheck('election-port', 'pass', '3888 is open on the pod address'),
        createCheck('quorum-link', 'fail', 'no link on 2888'),
        createCheck('majority', 'fail', '1 of 3 voters, majority 2'),
        createCheck('peers', 'fail', 'zk-1 and zk-2 are not linked'),
        createCheck('queues', 'pass', 'no queue waits'),
        createCheck('scan', 'pass', 'scanned 0.4 s ago'),
      ],
      findings: [
        createFinding('no-quorum', 'critical', {
          summary: 'zk-0 finds no leader: neither 10.96.8.11 nor 10.96.8.12 answers on 3888.',
          evidence: ['SYN-SENT  0   1     10.96.8.10:41822     10.96.8.11:3888   uid:101'],
          cause: 'Both peers are down, or the network between the pods is cut.',
          remedy:
            'See whether zk-1 and zk-2 run, and whether a network policy allows 2888 and 3888.',
        }),
        createFinding('idle-election-links', 'info'),
      ],
      ports: [
        createPort('client', { links: links(0, 0) }),
        createPort('quorum', { listener: null }),
        createPort('election'),
      ],
      links: [createLink('election', 'outbound', 1, { state: 'connecting' })],
      peers: [createPeer(1, 'connecting'), createPeer(2, 'missing')],
    },
    {
      timeline: lost,
      transitions: [
        {
          at: at(72_000),
          kind: 'role',
          from: 'learner',
          to: 'looking',
          lastedMs: 4_000_000,
          detail: '',
        },
        {
          at: at(72_000),
          kind: 'ready',
          from: 'ready',
          to: 'not ready',
          lastedMs: 4_000_000,
          detail: 'quorum-link failed',
        },
        {
          at: at(71_000),
          kind: 'finding',
          from: 'none',
          to: 'no-quorum',
          lastedMs: null,
          detail: '',
        },
      ],
    },
  ),
  stalled: createPageState(
    {
      verdict: 'degraded',
      quorum: { size: 3, majority: 2, votes: 2, margin: 0 },
      checks: leader.checks.map((c) =>
        c.name === 'peers' ? createCheck('peers', 'warn', 'the link with zk-1 is stalled') : c,
      ),
      findings: [
        createFinding('stalled-link', 'warning', {
          summary: 'The quorum link with zk-1 (10.96.8.11) has not answered for 12 s.',
          evidence: [
            'ESTAB     0   468   10.96.8.10:2888      10.96.8.11:51334  uid:101 timer:(on,3.1s,5)',
          ],
          cause: 'The peer or the network to it is gone without closing the connection.',
          remedy:
            'Look at the node of zk-1; ZooKeeper itself drops the link after tickTime × syncLimit.',
        }),
      ],
      links: [
        createLink('quorum', 'inbound', 1, {
          state: 'stalled',
          unackedBytes: 468,
          stalledMs: 12_300,
        }),
        createLink('quorum', 'inbound', 2),
        createLink('election', 'outbound', 2),
      ],
      peers: [createPeer(1, 'stalled'), createPeer(2)],
      ports: [
        createPort('client', { links: links(12, 0) }),
        createPort('quorum', { links: links(2, 0, 1) }),
        createPort('election', { links: links(0, 1) }),
      ],
    },
    { timeline: recovered },
  ),
  mesh: createPageState(
    {
      mesh: { kind: 'istio-sidecar', inbound: 'passthrough' },
      asked: createQueryResults({ mode: 'leader', version: '3.9.3' }, [2888, 3888]),
      links: [
        createLink('quorum', 'inbound', null),
        createLink('quorum', 'inbound', null),
        createLink('election', 'outbound', 1),
        createLink('election', 'outbound', 2),
      ],
    },
    {
      timeline: recovered,
    },
  ),
  broken: createPageState(
    {
      role: 'looking',
      inQuorum: false,
      ready: false,
      verdict: 'broken',
      quorum: { size: 3, majority: 2, votes: 1, margin: -1 },
      mesh: { kind: 'istio-sidecar', inbound: 'loopback' },
      asked: createQueryResults(null, [2888, 3888]),
      checks: [
        createCheck('client-port', 'pass', '2181 is open on all addresses'),
        createCheck('quorum-port', 'unknown', 'nobody leads'),
        createCheck('election-port', 'pass', '3888 is open on the pod address'),
        createCheck('quorum-link', 'fail', 'no link on 2888'),
        createCheck('majority', 'fail', '1 of 3 voters, majority 2'),
        createCheck('peers', 'fail', 'zk-1 and zk-2 are not linked'),
        createCheck('queues', 'pass', 'no queue waits'),
        createCheck('scan', 'pass', 'scanned 0.4 s ago'),
      ],
      findings: [
        loopbackDelivery,
        createFinding('no-quorum', 'critical', { summary: 'This member is looking for a leader.' }),
        createFinding('peer-missing', 'warning', { summary: 'zk-1 and zk-2 are not linked.' }),
      ],
      ports: [
        createPort('client'),
        createPort('quorum', { listener: null }),
        createPort('election'),
      ],
      links: [],
      peers: [createPeer(1, 'missing'), createPeer(2, 'missing')],
    },
    {
      timeline: lost,
      transitions: [
        {
          at: at(72_000),
          kind: 'mesh',
          from: 'none/none',
          to: 'istio-sidecar/loopback',
          lastedMs: null,
          detail: '',
        },
        {
          at: at(72_000),
          kind: 'role',
          from: 'learner',
          to: 'looking',
          lastedMs: 640_000,
          detail: '',
        },
        {
          at: at(70_000),
          kind: 'finding',
          from: 'none',
          to: 'mesh-loopback-delivery',
          lastedMs: null,
          detail: '',
        },
      ],
    },
  ),
  hung: createPageState({
    verdict: 'degraded',
    checks: leader.checks.map((c) =>
      c.name === 'queues'
        ? createCheck('queues', 'warn', '51 connections wait on 2181 since 34 s')
        : c,
    ),
    findings: [
      createFinding('accept-queue-backlog', 'critical', {
        summary: 'ZooKeeper accepts nothing: 51 connections wait on *:2181 since 34 s.',
        cause: 'The process hangs: a long garbage collection, a stopped process, or a full disk.',
        remedy: 'Take a thread dump of the server, then restart it.',
      }),
      createFinding('unread-bytes', 'warning', {
        summary: '8.4 KiB from 10.96.8.11 lie unread on 10.96.8.10:2888 since 34 s.',
      }),
    ],
    ports: [
      createPort('client', {
        listener: { reach: 'wildcard', addresses: ['*'], acceptQueue: 51, acceptQueueLimit: null },
        links: links(51, 0),
      }),
      createPort('quorum', { links: links(2, 0), unreadBytes: 8_600 }),
      createPort('election', { links: links(1, 1) }),
    ],
  }),
  unknown: createPageState(
    {
      role: 'unknown',
      inQuorum: null,
      ready: false,
      verdict: 'unknown',
      quorum: { size: 3, majority: 2, votes: null, margin: null },
      checks: [createCheck('scan', 'fail', 'the last good scan is 41 s old')],
      findings: [],
      ports: [],
      links: [],
      peers: [createPeer(1, 'unknown'), createPeer(2, 'unknown')],
      scan: {
        ...leader.scan,
        error: '/proc/net/tcp: permission denied; mount /proc readable for the probe’s user',
      },
    },
    { timeline: lost },
  ),
  asked: createPageState(learnerReport, { ensemble }),
  settling: createPageState({ ...learnerReport, ready: false }, { timeline: recovered }),
  starting: createPageState(
    {
      role: 'unknown',
      inQuorum: null,
      ready: false,
      verdict: 'unknown',
      quorum: { size: 3, majority: 2, votes: null, margin: null },
      checks: leader.checks.map(({ name }) =>
        createCheck(name, 'unknown', 'the first scan is under way'),
      ),
      ports: leader.ports.map((one) => ({ ...one, listener: null, links: links(0, 0) })),
      links: [],
      peers: [createPeer(1, 'unknown'), createPeer(2, 'unknown')],
      mesh: { kind: 'unknown', inbound: 'unknown' },
      scan: { ...leader.scan, at: null, rows: 0, durationMs: 0, cpuMs: 0 },
    },
    { timeline: EMPTY_TIMELINE },
  ),
  electing: createPageState(
    {
      role: 'looking',
      inQuorum: false,
      ready: false,
      verdict: 'broken',
      readiness: {
        state: 'out',
        by: null,
        since: at(3_000),
        until: null,
        reason: 'This member is looking for a leader; 2 of 2 peers are linked for the election.',
      },
      quorum: { size: 3, majority: 2, votes: null, margin: null },
      checks: leader.checks.map((c) =>
        c.name === 'quorum-link' ? createCheck(c.name, 'fail', 'no link to a leader (looking)') : c,
      ),
      findings: [createFinding('no-quorum', 'info')],
      ports: [
        createPort('client'),
        createPort('quorum', { listener: null }),
        createPort('election'),
      ],
      links: [createLink('election', 'inbound', 1), createLink('election', 'outbound', 2)],
    },
    { timeline: recovered },
  ),
} as const satisfies Record<string, PageState>;

/** Returns the HTML of one section of the page. */
export function renderSection(state: PageState, id: keyof typeof STATUS_PAGE_SECTIONS): string {
  return STATUS_PAGE_SECTIONS[id].render(state).text;
}
