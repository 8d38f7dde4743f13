import type { MonitoredTargets } from '../../../src/agent/http/health.ts';
import {
  SCAN_ERRORS,
  type SidecarCounters,
  type SidecarStateReader,
} from '../../../src/common/model/agent-view.ts';
import type { Check, Finding, PortReport, Report } from '../../../src/common/model/report.ts';
import type { FindingCode } from '../../../src/common/problems/findings.ts';
import { createZeroCounts } from '../../../src/common/util/pure/collections.ts';
import { withReadiness } from './derived-fields.ts';

export const PEERS = ['zk-0.zk', 'zk-1.zk', 'zk-3.zk', 'zk-4.zk'];

/** The ports, checks and peers of zk-2 in a five-member ZooKeeper ensemble. */
export const WATCHED: MonitoredTargets = {
  ports: [
    { port: 2181, role: 'client' },
    { port: 2281, role: 'client' },
    { port: 2888, role: 'quorum' },
    { port: 3888, role: 'election' },
  ],
  checks: [
    'client-port',
    'quorum-port',
    'election-port',
    'quorum-link',
    'majority',
    'peers',
    'queues',
    'scan',
  ],
  peers: PEERS,
};

export const BUILD = { version: '1.2.3', node: 'v20.20.2' };

/** The reason that a healthy leader of five members reports for each check. */
const PASSING_REASONS: Readonly<Record<string, string>> = {
  'client-port': 'port 2181 listens (wildcard)',
  'quorum-port': 'port 2888 listens (wildcard)',
  'election-port': 'port 3888 listens (wildcard)',
  'quorum-link': 'other members connected: 4',
  majority: '5 of 5 voters, 3 needed',
  peers: '4 of 4 peers are connected',
  queues: 'no backlog',
  scan: '31 sockets read',
};

/** Creates the report of a healthy leader of five members. */
export function createLeaderReport(changes: Partial<Report> = {}): Report {
  return withReadiness({
    schemaVersion: 1,
    at: '2026-11-22T10:00:01.000Z',
    member: { name: 'zk-2', addresses: ['10.96.6.11'] },
    profile: 'zookeeper',
    profileBy: null,
    role: 'leader',
    inQuorum: true,
    ready: true,
    bootstrap: false,
    verdict: 'healthy',
    stopping: null,
    quorum: { size: 5, majority: 3, votes: 5, margin: 2 },
    checks: WATCHED.checks.map((name) => createCheck(name)),
    findings: [],
    ports: [
      port(2181, 'client', { inbound: 3, states: { listen: 1, established: 3, time_wait: 12 } }),
      { ...port(2281, 'client', {}), listener: null },
      port(2888, 'quorum', { inbound: 4, expected: 4, states: { listen: 1, established: 4 } }),
      port(3888, 'election', { inbound: 2, outbound: 2, states: { listen: 1, established: 4 } }),
    ],
    links: PEERS.map((peer) => ({
      role: 'quorum',
      port: 2888,
      direction: 'inbound',
      peer,
      state: 'up',
      unackedBytes: 0,
      stalledMs: null,
      vitals: null,
    })),
    peers: PEERS.map((name, index) => ({
      name,
      addresses: [`10.96.8.${index}`],
      status: 'linked',
      reach: 'unknown',
      vitals: null,
    })),
    mesh: { kind: 'istio-sidecar', inbound: 'passthrough' },
    counters: {
      activeOpens: 40,
      passiveOpens: 50,
      attemptFails: 1,
      estabResets: 2,
      currEstab: 11,
      retransSegs: 3,
      outRsts: 4,
      listenOverflows: 5,
      listenDrops: 6,
      timeouts: 7,
    },
    asked: { srvr: null, envoy: null, peers: null },
    certificate: null,
    node: { load: 1.2, cpus: 4, availableBytes: 2 ** 33, memoryBytes: 2 ** 34 },
    interfaces: [
      {
        name: 'lo',
        addresses: ['127.0.0.1'],
        mtu: 65536,
        state: 'unknown',
        receive: { bytes: 1, errors: 0, drops: 0 },
        transmit: { bytes: 1, errors: 0, drops: 0 },
      },
      {
        name: 'eth0',
        addresses: ['10.96.6.11'],
        mtu: 1450,
        state: 'up',
        receive: { bytes: 123456789012, errors: 1, drops: 2 },
        transmit: { bytes: 987654, errors: 3, drops: 4 },
      },
    ],
    scan: {
      at: '2026-11-22T10:00:00.500Z',
      reason: 'change',
      source: 'proc',
      durationMs: 4.5,
      cpuMs: 3.9,
      longestHoldMs: 2,
      rows: 31,
      malformed: {},
      duplicates: 0,
      truncated: false,
      error: null,
      listing: null,
    },
    ...changes,
  });
}

/** Creates the report of a member that has lost its leader. */
export function createLookingReport(changes: Partial<Report> = {}): Report {
  return createLeaderReport({
    role: 'looking',
    inQuorum: false,
    ready: false,
    verdict: 'broken',
    quorum: { size: 5, majority: 3, votes: null, margin: null },
    checks: WATCHED.checks.map((name) =>
      name === 'quorum-link'
        ? createCheck(name, 'fail', 'no connection to a leader (role: looking)')
        : createCheck(name),
    ),
    findings: [createFinding('peer-connecting', 'warning'), createFinding('no-quorum', 'critical')],
    peers: PEERS.map((name) => ({
      name,
      addresses: [],
      status: 'unknown',
      reach: 'unknown',
      vitals: null,
    })),
    ...changes,
  });
}

/** Creates the report from before the first scan. */
export function createBlankReport(): Report {
  const { readiness: _, ...blank } = createLeaderReport();
  return withReadiness({
    ...blank,
    role: 'unknown',
    inQuorum: null,
    ready: false,
    verdict: 'unknown',
    quorum: { size: 5, majority: 3, votes: null, margin: null },
    checks: [],
    ports: [],
    links: [],
    peers: [],
    mesh: { kind: 'unknown', inbound: 'unknown' },
    counters: {
      activeOpens: null,
      passiveOpens: null,
      attemptFails: null,
      estabResets: null,
      currEstab: null,
      retransSegs: null,
      outRsts: null,
      listenOverflows: null,
      listenDrops: null,
      timeouts: null,
    },
    interfaces: [],
    scan: { ...blank.scan, at: null, reason: 'start', durationMs: 0, rows: 0 },
  });
}

export function createCheck(
  name: string,
  status: Check['status'] = 'pass',
  reason = (status === 'pass' ? PASSING_REASONS[name] : undefined) ?? `the reason for ${name}`,
): Check {
  return { name, status, reason };
}

/** Creates a finding whose texts are placeholders that name its code. */
export function createFinding(code: FindingCode, severity: Finding['severity']): Finding {
  return {
    code,
    severity,
    certainty: 'confirmed',
    summary: `The summary of ${code}.`,
    evidence: ['LISTEN 10.96.6.11:3888 uid=101 waiting=0'],
    cause: `The cause of ${code}.`,
    remedy: `The remedy for ${code}.`,
  };
}

interface PortFigures {
  readonly inbound?: number;
  readonly outbound?: number;
  readonly expected?: number;
  readonly states?: Readonly<Record<string, number>>;
}

function port(number: number, role: string, figures: PortFigures): PortReport {
  const { inbound = 0, outbound = 0, expected = null, states = {} } = figures;
  return {
    port: number,
    role,
    listener: { reach: 'wildcard', addresses: ['*'], acceptQueue: 0, acceptQueueLimit: null },
    links: { inbound, outbound, stalled: 0, connecting: 0, expected },
    unreadBytes: 0,
    unackedBytes: 0,
    states: { ...states },
  };
}

export const TOTALS: SidecarCounters = {
  scans: { start: 1, change: 20, 'max-age': 300, confirm: 2 },
  scanErrors: createZeroCounts(SCAN_ERRORS),
  linksOpened: new Map([[2888, 9]]),
  linksLost: new Map([[2888, 5]]),
  verdictChanges: new Map([['healthy degraded', 2]]),
  quorumLosses: 1,
  failedConnects: new Map(),
};

/** An agent view whose values a test can change while the server runs. */
export interface FakeView extends SidecarStateReader {
  current: Report;
  isAlive: boolean;
  isStopping: boolean;
  readonly errors: string[];
}

export function createFakeView(report: Report = createLeaderReport()): FakeView {
  const view: FakeView = {
    current: report,
    isAlive: true,
    isStopping: false,
    errors: [],
    report: () => view.current,
    totals: () => TOTALS,
    alive: () => view.isAlive,
    stopping: () => view.isStopping,
    refresh: () => Promise.resolve(),
    recordKubeletProbe() {},
    countError: (error) => {
      view.errors.push(error);
    },
  };
  return view;
}
