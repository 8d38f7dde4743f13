/** Combines the findings of `diagnose` with those of the installed sidecars. */
import type { EnvoyPortConfig } from '../../model/evidence.ts';
import type { FindingCode } from '../../model/findings.ts';
import { listPeerPorts, type Profile } from '../../model/profile.ts';
import { PROXY_CONFIGURATION_EVIDENCE } from '../../report/findings/loopback-delivery.ts';
import type { ReportedFinding } from '../collect/sidecar-findings.ts';
import {
  type AnalysisContext,
  type EvaluatedMember,
  isInQuorum,
  isMemberDown,
} from './evaluate-member.ts';

export interface MemberFinding {
  readonly name: string;
  readonly finding: ReportedFinding;
}

/** The faults that break new connections, and that working connections therefore cannot disprove. */
const PATH_FAULT_CODES: ReadonlySet<string> = new Set<FindingCode>([
  'mesh-path-failed',
  'quorum-at-risk',
  'mesh-refuses-peers',
  'mesh-loopback-delivery',
]);

const SIDECAR_EVIDENCE = 'the quorum-probe sidecar reports this finding';

/** Lists the findings of `diagnose` itself, and the sidecars' findings about new connections. */
export function listMemberFindings({ members, profile }: AnalysisContext): MemberFinding[] {
  const all = members.flatMap((member) => {
    const own: readonly ReportedFinding[] = member.report?.findings ?? [];
    const reported = listReportedFindings(member, profile).filter(
      (finding) => PATH_FAULT_CODES.has(finding.code) && !own.some((one) => covers(one, finding)),
    );
    const kept = own.filter((finding) => !reported.some(({ code }) => code === finding.code));
    return [...reported, ...kept].map((finding) => ({ name: member.name, finding }));
  });
  // Failed connections only suggest loopback delivery. The members share their mesh configuration,
  // so better evidence from any of them replaces that suspicion.
  const deliveries = members
    .flatMap((member) => listProxyPorts(member, profile))
    .flatMap((port) =>
      port === null || port.delivery.kind === 'unknown' ? [] : port.delivery.kind,
    );
  const isLoopbackRefuted =
    (deliveries.length > 0 && !deliveries.includes('loopback')) ||
    all.some(({ finding }) => PATH_FAULT_CODES.has(finding.code) && isConfirmedByConfig(finding));
  return all.filter(({ finding }) => !(isLoopbackRefuted && isLoopbackGuess(finding)));
}

function covers(own: ReportedFinding, reported: ReportedFinding): boolean {
  return (
    own.code === reported.code &&
    (own.certainty === 'confirmed' || reported.certainty === 'suspected')
  );
}

function isLoopbackGuess(finding: ReportedFinding): boolean {
  return finding.code === 'mesh-loopback-delivery' && !citesProxyConfiguration(finding);
}

function isConfirmedByConfig(finding: ReportedFinding): boolean {
  return finding.certainty === 'confirmed' && citesProxyConfiguration(finding);
}

function citesProxyConfiguration({ evidence }: ReportedFinding): boolean {
  return evidence.some((row) => row.startsWith(PROXY_CONFIGURATION_EVIDENCE));
}

/** Returns true if the proxy's configuration or a sidecar's test connection shows the finding. */
export function hasDirectMeshEvidence(finding: ReportedFinding): boolean {
  const { code, certainty, evidence } = finding;
  return (
    citesProxyConfiguration(finding) ||
    (PATH_FAULT_CODES.has(code) && certainty === 'confirmed' && evidence.includes(SIDECAR_EVIDENCE))
  );
}

/**
 * Lists the sidecars' remaining findings. Those about a member that works become notes, because many
 * of them outlast a restart or an election by some seconds. Diverged data does not heal by itself.
 */
export function listOtherSidecarFindings({ members, profile }: AnalysisContext): MemberFinding[] {
  return members
    .filter((member) => !isMemberDown(member))
    .flatMap((member) => {
      const isOut = member.probe?.verdict === 'broken' || isInQuorum(member) === false;
      return listReportedFindings(member, profile)
        .filter(({ code }) => !PATH_FAULT_CODES.has(code))
        .map((finding) => ({
          name: member.name,
          finding: isOut || isConfirmedDivergence(finding) ? finding : convertToNote(finding),
        }));
    });
}

function isConfirmedDivergence({ code, certainty }: ReportedFinding): boolean {
  return code === 'data-diverged' && certainty === 'confirmed';
}

function convertToNote(finding: ReportedFinding): ReportedFinding {
  return { ...finding, severity: 'info', summary: `The sidecar reports: ${finding.summary}` };
}

/** A sidecar cannot see mesh-wide port exclusions, so it may report settings that have no effect. */
function listReportedFindings(member: EvaluatedMember, profile: Profile): ReportedFinding[] {
  const bypassesProxy = listProxyPorts(member, profile).every(
    (port) => port?.mtls === 'not-captured' && port.sending.kind === 'past',
  );
  return (member.sidecarFindings ?? [])
    .filter((finding) => !(bypassesProxy && citesProxyConfiguration(finding)))
    .map((finding) => ({ ...finding, evidence: [...finding.evidence, SIDECAR_EVIDENCE] }));
}

/** Returns the proxy's configuration of each peer port, or null for a port if it was not read. */
export function listProxyPorts(
  { envoy }: EvaluatedMember,
  profile: Profile,
): (EnvoyPortConfig | null)[] {
  const ports = envoy?.kind === 'answered' ? envoy.ports : null;
  return listPeerPorts(profile).map((port) => ports?.get(port) ?? null);
}
