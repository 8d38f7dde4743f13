import { summarizeEnsembleHealth } from '../../src/agent/quorum/ensemble/summary.ts';
import { buildEnsembleView } from '../../src/agent/quorum/ensemble/view.ts';
import {
  HUNG_SERVER_REMEDY,
  ISOLATED_POD_REMEDY,
  SILENT_PEER_REMEDY,
} from '../../src/agent/report/findings/finding.ts';
import type {
  EnsembleMember,
  EnsembleView,
  MemberPairConnection,
} from '../../src/common/model/ensemble.ts';
import type {
  Check,
  Finding,
  PeerReport,
  PortReport,
  Report,
} from '../../src/common/model/report.ts';
import type { FindingCode } from '../../src/common/problems/findings.ts';
import { EMPTY_ENSEMBLE_HISTORY } from '../../src/page/ensemble-history.ts';
import { STATUS_PAGE_SECTIONS } from '../../src/page/render.ts';
import {
  addStatusesToTimeline,
  EMPTY_TIMELINE,
  type MemberStatus,
  type Timeline,
} from '../../src/page/timeline.ts';
import type { PageState } from '../../src/page/view.ts';
import { zookeeper } from '../../src/systems/zookeeper/profile.ts';
import { type ReportWithoutReadiness, withReadiness } from '../agent/http/derived-fields.ts';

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

/** Creates a finding that has placeholders for the texts that `more` does not set. */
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
    evidence: ['ESTABLISHED 10.96.8.10:48836 10.96.8.11:3888 uid=101 recv-q=0 send-q=0'],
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
    createCheck('client-port', 'pass', 'port 2181 listens (wildcard)'),
    createCheck('quorum-port', 'pass', 'port 2888 listens (pod)'),
    createCheck('election-port', 'pass', 'port 3888 listens (pod)'),
    createCheck('quorum-link', 'pass', 'other members connected: 2'),
    createCheck('majority', 'pass', '3 of 3 voters, 2 needed'),
    createCheck('peers', 'pass', '2 of 2 peers are connected'),
    createCheck('queues', 'pass', 'no backlog'),
    createCheck('scan', 'pass', '214 sockets read'),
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
    history: EMPTY_ENSEMBLE_HISTORY,
    ensemble: view,
    probePort: 4888,
    runbookUrl: 'https://example.org/quorum-probe/RUNBOOK.md',
    ...more,
  };
}

/** Returns the checks of the healthy leader, with the given checks replaced by name. */
function replaceChecks(...replacements: readonly Check[]): Check[] {
  return leader.checks.map(
    (check) => replacements.find(({ name }) => name === check.name) ?? check,
  );
}

const NO_LEADER_REASON = 'no connection to a leader (role: looking)';

const closedQuorumPort = createCheck(
  'quorum-port',
  'pass',
  'port 2888 is closed; only the leader listens',
);

const lookingChecks = replaceChecks(
  closedQuorumPort,
  createCheck('quorum-link', 'fail', NO_LEADER_REASON),
  createCheck('majority', 'fail', '1 of 3 voters, 2 needed'),
  createCheck('peers', 'warn', '0 of 2 peers are connected'),
);

const learnerReport: Partial<Report> = {
  role: 'learner',
  quorum: { size: 3, majority: 2, votes: null, margin: null },
  checks: replaceChecks(
    closedQuorumPort,
    createCheck('quorum-link', 'pass', 'connection to 10.96.8.12:2888 is up'),
    createCheck('majority', 'pass', 'part of a majority of the voters (role: follower)'),
    createCheck('peers', 'pass', 'the leader is connected'),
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

function formatPeer(ordinal: number): string {
  const { name, addresses } = createPeer(ordinal);
  return `${name} (${addresses.join(', ')})`;
}

function summarizeElection(connectedPeers: number): string {
  return `This member is looking for a leader and has no connection to one on port 2888. Peers connected for the election: ${connectedPeers} of 2.`;
}

const SCAN_ERROR = "EACCES: permission denied, open '/proc/net/tcp'";
const ELECTION_LISTENER = 'LISTEN 10.96.8.10:3888 uid=101 waiting=0';

const loopbackDelivery = createFinding('mesh-loopback-delivery', 'critical', {
  summary:
    'The mesh proxy delivers peer traffic to 127.0.0.1, where nothing listens: the server listens only on 10.96.8.10:3888, so no peer can reach it through the proxy.',
  evidence: [
    ELECTION_LISTENER,
    'no connection comes from 127.0.0.6, which the mesh proxy would use as its source address if it forwarded traffic to the pod IP',
    "the kernel's TCP counter AttemptFails rose by 14 and OutRsts by 14 in the last 10 s",
    "the proxy's admin interface: the inbound Envoy clusters of these ports have the static endpoint 127.0.0.1",
  ],
  cause: 'Istiod is older than Istio 1.10.',
  remedy: 'Upgrade Istiod to Istio 1.10 or later.',
});

const peersUnreachable = createFinding('no-quorum', 'critical', {
  summary: summarizeElection(0),
  evidence: [
    ELECTION_LISTENER,
    'SYN_SENT 10.96.8.10:41822 10.96.8.11:3888 uid=101 recv-q=0 send-q=1',
  ],
  cause:
    'None of the other members responds. A network partition that isolates this pod is more likely than a failure of all of them at once.',
  remedy: ISOLATED_POD_REMEDY,
});

const electionInProgress = createFinding('no-quorum', 'info', {
  summary: summarizeElection(2),
  cause:
    'This member cannot serve until it has a leader. It reaches enough voters to elect one, so either an election is in progress, or this member cannot complete it, for example because a disk is full or stalled.',
  remedy:
    "An election normally takes a few seconds. If this lasts longer, read the servers' logs, check their disks, and check that the members reach each other on the quorum port 2888 and election port 3888.",
});

const idleElectionLinks = createFinding('idle-election-links', 'info', {
  summary:
    '0 of 2 connections on the election port 3888 are open. The other peers have stopped, or their idle connections were closed.',
  evidence: ['no connection on port 3888'],
  cause:
    'A member has left since the last election, or a proxy closed idle connections (Envoy does after one hour).',
  remedy:
    'No action is needed if all members are running. The servers reopen these connections for each election.',
});

const stalledLink = createFinding('stalled-link', 'warning', {
  summary: `Established connections get no response from ${formatPeer(1)}. 468 bytes of data are being retransmitted.`,
  evidence: [
    'ESTABLISHED 10.96.8.10:2888 10.96.8.11:51334 uid=101 recv-q=0 send-q=468 retransmits=5',
  ],
  cause:
    'Packets between the pods are dropped without a reset, because of a network partition or because the peer or its node has failed. A server without its own timeout waits about 15 minutes for the kernel to give up (net.ipv4.tcp_retries2).',
  remedy: SILENT_PEER_REMEDY,
});

const acceptQueueBacklog = createFinding('accept-queue-backlog', 'critical', {
  summary: 'Connections are waiting to be accepted: 51 on the client port 2181.',
  evidence: ['LISTEN *:2181 uid=101 waiting=51'],
  cause:
    'The server does not accept connections because it is hung, starved of CPU, in a long garbage collection pause, or out of file descriptors. Once the queue is full, the kernel drops new connections.',
  remedy: HUNG_SERVER_REMEDY,
});

const unreadBytes = createFinding('unread-bytes', 'warning', {
  summary: `The server has not read 8600 bytes that ${formatPeer(1)} sent.`,
  evidence: ['ESTABLISHED 10.96.8.10:2888 10.96.8.11:51334 uid=101 recv-q=8600 send-q=0'],
  cause:
    'The server is hung, starved of CPU, in a long garbage collection pause, or blocked on its disk.',
  remedy: HUNG_SERVER_REMEDY,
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

const ensemble: EnsembleView = {
  reports: new Map(),
  resolveName: (name) => name,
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
function createHungFollowerState(): PageState {
  const report: Partial<Report> = {
    ...learnerReport,
    verdict: 'broken',
    ready: false,
    inQuorum: false,
    quorum: { size: 3, majority: 2, votes: null, margin: null, fault: 'hung' },
    findings: [createFinding('server-unresponsive', 'critical')],
    peers: [createPeer(1, 'unknown'), createPeer(2, 'stalled')],
  };
  const members = ensemble.members.map((member) =>
    member.self && member.report !== null
      ? {
          ...member,
          report: {
            ...member.report,
            inQuorum: false,
            ready: false,
            verdict: 'broken' as const,
            fault: 'hung' as const,
          },
        }
      : member,
  );
  const links = [
    ensembleLink('quorum', [0, 2], ['troubled', 'up'], 'needed'),
    ensembleLink('quorum', [1, 2], ['up', 'up'], 'needed'),
    ensembleLink('election', [0, 2], ['up', 'up'], 'not-needed'),
  ];
  return createPageState(report, { ensemble: { ...ensemble, members, links } });
}

export const STATES = {
  leader: createPageState({}, { timeline: recovered }),
  writesBlocked: createPageState({
    verdict: 'degraded',
    quorum: { ...leader.quorum, writesBlocked: true, writesBlockedBy: 'memory-full' },
  }),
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
          to: 'not-ready',
          lastedMs: 86_300_000,
          detail: `quorum-link: ${NO_LEADER_REASON}`,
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
          from: 'not-ready',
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
      checks: lookingChecks,
      findings: [peersUnreachable, idleElectionLinks],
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
          to: 'not-ready',
          lastedMs: 4_000_000,
          detail: `quorum-link: ${NO_LEADER_REASON}`,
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
      checks: replaceChecks(createCheck('peers', 'warn', stalledLink.summary)),
      findings: [stalledLink],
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
      checks: lookingChecks,
      findings: [
        loopbackDelivery,
        createFinding('no-quorum', 'critical', { summary: summarizeElection(0) }),
        createFinding('peer-missing', 'warning', {
          summary: `These peers are missing from the quorum: ${formatPeer(1)}, ${formatPeer(2)}.`,
        }),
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
    checks: replaceChecks(createCheck('queues', 'warn', acceptQueueBacklog.summary)),
    findings: [acceptQueueBacklog, unreadBytes],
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
      checks: [createCheck('scan', 'fail', SCAN_ERROR)],
      findings: [],
      ports: [],
      links: [],
      peers: [createPeer(1, 'unknown'), createPeer(2, 'unknown')],
      scan: {
        ...leader.scan,
        error: SCAN_ERROR,
      },
    },
    { timeline: lost },
  ),
  asked: createPageState(learnerReport, { ensemble }),
  /** The local server hangs. Its connection to the working leader is still up for TCP. */
  hungFollower: createHungFollowerState(),
  settling: createPageState({ ...learnerReport, ready: false }, { timeline: recovered }),
  starting: createPageState(
    {
      role: 'unknown',
      inQuorum: null,
      ready: false,
      verdict: 'unknown',
      quorum: { size: 3, majority: 2, votes: null, margin: null },
      checks: leader.checks.map(({ name }) =>
        createCheck(name, 'unknown', 'the first socket scan has not finished yet'),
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
        reason: electionInProgress.summary,
      },
      quorum: { size: 3, majority: 2, votes: null, margin: null },
      checks: replaceChecks(
        closedQuorumPort,
        createCheck('quorum-link', 'fail', NO_LEADER_REASON),
        createCheck('majority', 'fail', 'not part of a majority of the voters (role: looking)'),
      ),
      findings: [electionInProgress],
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
