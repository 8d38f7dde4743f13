import type { Observation } from '../../common/model/observation.ts';
import type { Report } from '../../common/model/report.ts';
import type { EvaluationSettings } from '../../common/model/settings.ts';
import { createTcpStateCounts } from '../../common/model/socket.ts';
import { formatFindingRemedy } from '../../common/problems/finding-remedies.ts';
import { FINDING_SENTENCES } from '../../common/problems/finding-sentences.ts';
import { createUnknownHealthSummary } from '../quorum/ensemble/summary.ts';
import { countVoters, getMajoritySize, resolveMembers } from '../quorum/members/resolve-members.ts';
import { buildBaseReportFields } from './base-fields.ts';
import { listCheckNames } from './checks.ts';
import { assignSeverity, type FindingWithoutSeverity } from './findings/finding.ts';

/** Builds the report for a scan that could not read the socket table, or that lacks the members file or the profile. */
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
  return { ...blank, ...buildUnknownFields(blank, findCause(settings, scan.error), null) };
}

function findCause(
  { missingMembersFile, recognition }: EvaluationSettings,
  scanError: string | null,
): UnknownStateCause {
  if (missingMembersFile !== undefined) return describeMissingMembersFile(missingMembersFile);
  return recognition?.kind === 'unknown'
    ? { reason: `the system is not recognized: ${recognition.reason}` }
    : describeFailedScan(scanError);
}

/** Why nothing is known about the member. There is no finding while the first scan is still running. */
interface UnknownStateCause {
  readonly reason: string;
  readonly finding?: FindingWithoutSeverity;
}

function describeFailedScan(error: string | null): UnknownStateCause {
  if (error === null) return { reason: 'the first socket scan has not finished yet' };
  const finding: FindingWithoutSeverity = {
    code: 'stale-scan',
    certainty: 'confirmed',
    summary: `quorum-probe cannot see this pod's sockets: ${error}.`,
    evidence: [error],
    cause: 'The socket table cannot be read, or quorum-probe gets no CPU time.',
    remedy: formatFindingRemedy('stale-scan'),
  };
  return { reason: error, finding };
}

function describeMissingMembersFile(reason: string): UnknownStateCause {
  const finding: FindingWithoutSeverity = {
    code: 'members-file-missing',
    certainty: 'confirmed',
    summary: `quorum-probe is waiting for the file that --members-file names: ${reason}.`,
    evidence: [reason],
    cause:
      'The server has not written its configuration yet, the path is wrong, or the volume with the file is not mounted in the quorum-probe container.',
    remedy: formatFindingRemedy('members-file-missing'),
  };
  return { reason: `waiting for the members file: ${reason}`, finding };
}

/** Replaces the conclusions of an outdated report with `unknown`. */
export function markReportStale(report: Report, ageMs: number): Report {
  const error = `the newest scan is ${Math.round(ageMs / 1000)} s old`;
  return { ...report, ...buildUnknownFields(report, describeFailedScan(error), report.at) };
}

/** Replaces the conclusions of a report with `unknown`, and keeps its sockets. */
export function markReportUnknown(report: Report, reason: string): Report {
  const { size, majority } = report.quorum;
  const quorum = { size, majority, votes: null, margin: null };
  return { ...report, ...buildUnknownFields({ ...report, quorum }, { reason }, null) };
}

/** Returns the report fields for a member whose state is unknown. */
function buildUnknownFields(
  seen: Pick<Report, 'quorum' | 'peers' | 'checks'>,
  { reason, finding }: UnknownStateCause,
  since: string | null,
) {
  // An outdated claim to be the primary would look like a split brain after the next election.
  const { primary: _primary, primaryOf: _group, causes: _causes, ...quorum } = seen.quorum;
  const sentence = finding && FINDING_SENTENCES[finding.code]?.sentence;
  return {
    role: 'unknown',
    inQuorum: null,
    ready: false,
    readiness: { state: 'unknown', by: null, since, until: null, reason },
    bootstrap: false,
    verdict: 'unknown',
    quorum: {
      ...quorum,
      votes: null,
      margin: null,
      ...(sentence && { causes: [{ code: sentence }] }),
    },
    peers: seen.peers.map((peer) => ({ ...peer, status: 'unknown', vitals: null })),
    ensemble: createUnknownHealthSummary(seen.quorum.size),
    checks: seen.checks.map(({ name }) => ({
      name,
      reason,
      status: name === 'scan' && finding !== undefined ? 'fail' : 'unknown',
    })),
    findings: finding === undefined ? [] : [assignSeverity(finding)],
  } satisfies Partial<Report>;
}
