import type { Observation } from '../model/observation.ts';
import type { Report } from '../model/report.ts';
import type { EvaluationSettings } from '../model/settings.ts';
import { createTcpStateCounts } from '../model/socket.ts';
import { createUnknownHealthSummary } from '../quorum/ensemble/summary.ts';
import { countVoters, getMajoritySize, resolveMembers } from '../quorum/members/resolve-members.ts';
import { buildBaseReportFields } from './base-fields.ts';
import { listCheckNames } from './checks.ts';
import { assignSeveritiesAndSort, type FindingWithoutSeverity } from './findings/finding.ts';

/** Builds the report for a scan that could not read the socket table. */
export function buildFailedScanReport(
  observation: Observation,
  settings: EvaluationSettings,
): Report {
  const { ensemble, podName, profile } = settings;
  const { names, scan } = observation;
  const addresses = [...(observation.podAddresses ?? [])];
  const unknownPeer = { status: 'unknown', reach: 'unknown', vitals: null } as const;
  const blank = {
    ...buildBaseReportFields(observation, settings),
    member: { name: podName, addresses },
    quorum: {
      size: countVoters(ensemble),
      majority: getMajoritySize(settings),
      votes: null,
      margin: null,
    },
    checks: listCheckNames(profile).map((name) => ({
      name,
      status: 'unknown' as const,
      reason: '',
    })),
    ports: profile.ports.flatMap(({ role, ports }) =>
      ports.map((port) => ({
        port,
        role,
        listener: null,
        unreadBytes: 0,
        unackedBytes: 0,
        states: createTcpStateCounts(),
        links: { inbound: 0, outbound: 0, stalled: 0, connecting: 0, expected: null },
      })),
    ),
    links: [],
    peers: resolveMembers(ensemble, names, podName, addresses)
      .filter(({ self }) => !self)
      .map((member) => ({ name: member.name, addresses: [...member.addresses], ...unknownPeer })),
    mesh: { kind: 'unknown', inbound: 'unknown' } as const,
  };
  return { ...blank, ...buildUnknownFields(blank, scan.error, null) };
}

/** Replaces the conclusions of an outdated report with `unknown`. */
export function markReportStale(report: Report, ageMs: number): Report {
  const error = `the newest scan is ${Math.round(ageMs / 1000)} s old`;
  return { ...report, ...buildUnknownFields(report, error, report.at) };
}

/**
 * Returns the report fields for a member whose state is unknown because no recent scan has
 * succeeded. `error` is the reason, or `null` if the first scan is still running.
 */
function buildUnknownFields(
  seen: Pick<Report, 'quorum' | 'peers' | 'checks'>,
  error: string | null,
  since: string | null,
) {
  const reason = error ?? 'the first socket scan has not finished yet';
  const fault: FindingWithoutSeverity = {
    code: 'stale-scan',
    certainty: 'confirmed',
    summary: `quorum-probe cannot see this pod's sockets: ${reason}.`,
    evidence: [reason],
    cause: 'The socket table cannot be read, or quorum-probe gets no CPU time.',
    remedy:
      'Check that /proc is mounted and readable in the quorum-probe container, and check whether that container is throttled by its CPU limit.',
  };
  return {
    role: 'unknown',
    inQuorum: null,
    ready: false,
    readiness: { state: 'unknown', by: null, since, until: null, reason },
    bootstrap: false,
    verdict: 'unknown',
    quorum: { ...seen.quorum, votes: null, margin: null },
    peers: seen.peers.map((peer) => ({ ...peer, status: 'unknown', vitals: null })),
    ensemble: createUnknownHealthSummary(seen.quorum.size),
    checks: seen.checks.map(({ name }) => ({
      name,
      reason,
      status: name === 'scan' && error !== null ? 'fail' : 'unknown',
    })),
    findings: assignSeveritiesAndSort(error === null ? [] : [fault]),
  } satisfies Partial<Report>;
}
