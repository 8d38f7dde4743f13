import type { MonitoredTargets } from '../../../src/agent/http/health.ts';
import type { MetricsInput } from '../../../src/agent/http/metrics/definition.ts';
import { createMetricsRenderer, METRICS } from '../../../src/agent/http/metrics.ts';
import type { SidecarCounters } from '../../../src/common/model/agent-view.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { FINDING_CODES, type FindingCode } from '../../../src/common/problems/findings.ts';
import { createResponses, ENVOY, TCP_INFO } from '../../agent/http/metrics/sample-sources.ts';
import {
  BUILD,
  createCheck,
  createFinding,
  createLeaderReport,
  createLookingReport,
  TOTALS,
  WATCHED,
} from '../../agent/http/sample-report.ts';

export const MEMBERS = ['zk-0', 'zk-1', 'zk-2'] as const;

/** The state of a fake pod that alerts and dashboards depend on. */
export interface PodState {
  readonly member: (typeof MEMBERS)[number];
  readonly role: 'leader' | 'learner' | 'looking' | 'unknown';
  readonly inQuorum: boolean | null;
  readonly verdict?: Report['verdict'];
  readonly ready?: boolean;
  readonly bootstrap?: boolean;
  readonly writesBlocked?: boolean;
  readonly primaryOf?: string;
  readonly margin?: number;
  readonly stalled?: number;
  readonly hasProxy?: boolean;
  readonly findings?: readonly FindingCode[];
  readonly lastScanSecondsAgo?: number;
  readonly certificate?: Report['certificate'];
}

/** The metric values that increase from one scrape to the next. */
export interface IncreasingMetricValues {
  readonly nowSeconds: number;
  readonly cpuSeconds: number;
  readonly scans: number;
  readonly scanErrors: number;
  readonly logLinesDropped: number;
}

/** Renders the first scrape of a pod with the agent's own code. */
export function renderPodMetrics(
  state: PodState,
  growing: IncreasingMetricValues,
): Promise<string> {
  const { render } = createMetricsRenderer(METRICS, () => {
    throw new Error('a metric could not be collected');
  });
  return render(buildMetricsInput(state, growing));
}

function buildMetricsInput(state: PodState, growing: IncreasingMetricValues): MetricsInput {
  const report = buildReport(state, growing);
  const peers = MEMBERS.filter((name) => name !== state.member);
  const watched: MonitoredTargets = { ...WATCHED, peers };
  const totals: SidecarCounters = {
    ...TOTALS,
    scans: { ...TOTALS.scans, change: growing.scans },
    scanErrors: { ...TOTALS.scanErrors, 'names-failed': growing.scanErrors },
  };
  return {
    report,
    ready: report.ready,
    totals,
    watched,
    build: BUILD,
    process: {
      cpuSeconds: growing.cpuSeconds,
      residentBytes: 70_000_000,
      heapUsedBytes: 17_000_000,
      startedAtSeconds: 1_700_000_000,
      eventLoopLagSeconds: 0.01,
    },
    logLinesDropped: growing.logLinesDropped,
  };
}

function buildReport(state: PodState, { nowSeconds }: IncreasingMetricValues): Report {
  const { member, role, inQuorum, margin, bootstrap = false, findings = [] } = state;
  const isLeader = role === 'leader';
  const peers = MEMBERS.filter((name) => name !== member);
  const { ports, scan } = createLeaderReport();
  const at = new Date((nowSeconds - (state.lastScanSecondsAgo ?? 0)) * 1000).toISOString();
  const base = inQuorum === false ? createLookingReport : createLeaderReport;
  return base({
    member: { name: member, addresses: ['10.96.6.11'] },
    role,
    inQuorum,
    bootstrap,
    ready: state.ready ?? (inQuorum === true || bootstrap),
    verdict: state.verdict ?? (inQuorum === true ? 'healthy' : 'broken'),
    quorum: {
      size: 3,
      ...(state.primaryOf !== undefined && { primaryOf: state.primaryOf }),
      majority: 2,
      ...(state.writesBlocked && { writesBlocked: true, writesFailing: 'memory-full' }),
      ...(inQuorum === false && { lost: true }),
      ...(isLeader && { primary: true }),
      votes: isLeader ? 3 : null,
      margin: isLeader ? (margin ?? 1) : null,
    },
    checks: WATCHED.checks.map((name) =>
      name === 'majority' && inQuorum === false
        ? createCheck(name, 'fail', 'no quorum')
        : createCheck(name),
    ),
    findings: FINDING_CODES.filter(({ code }) => findings.includes(code)).map(
      ({ code, severity }) => createFinding(code, severity),
    ),
    ports: ports.map((port) => ({
      ...port,
      links: { ...port.links, stalled: port.role === 'quorum' ? (state.stalled ?? 0) : 0 },
    })),
    peers: peers.map((name, index) => ({
      name,
      addresses: [],
      status: isLeader ? (index < (margin ?? 1) + 1 ? 'linked' : 'missing') : 'unknown',
      reach: 'unknown',
      vitals: TCP_INFO,
    })),
    asked: {
      ...createResponses(isLeader ? 'leader' : 'follower', peers),
      envoy: state.hasProxy ? ENVOY : null,
    },
    certificate: state.certificate ?? null,
    scan: { ...scan, at },
  });
}
