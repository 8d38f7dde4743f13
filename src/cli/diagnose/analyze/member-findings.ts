/** Combines the findings of `diagnose` with those of the installed sidecars. */

import { PROXY_CONFIGURATION_EVIDENCE } from '../../../agent/report/findings/mesh/loopback-delivery.ts';
import type { EnvoyPortConfig } from '../../../common/model/evidence.ts';
import { listPeerPorts, type Profile } from '../../../common/model/profile.ts';
import type { ReportedFinding } from '../collect/sidecar-findings.ts';
import { hasTrait } from '../problems/causes.ts';
import { listFindingsWithDialedAddresses } from './dialed-addresses.ts';
import {
  type AnalysisContext,
  type EvaluatedMember,
  isInQuorum,
  isMemberDown,
} from './evaluate-member.ts';
import { applyOutageReason, blocksWrites } from './reported-outages.ts';

type AttributedFinding = ReportedFinding & { readonly isFromSidecar?: boolean };

export interface MemberFinding {
  readonly name: string;
  readonly finding: AttributedFinding;
}

const SIDECAR_EVIDENCE = 'the quorum-probe sidecar reports this finding';

/** Lists the findings of `diagnose` itself, and the sidecars' findings about new connections. */
export function listMemberFindings(context: AnalysisContext): MemberFinding[] {
  const { members, profile } = context;
  const all = members.flatMap((member) => {
    const own: readonly ReportedFinding[] = listFindingsWithDialedAddresses(member, context);
    const reported = listReportedFindings(member, profile).filter(
      (finding) =>
        hasTrait(finding.code, 'breaks-new-connections') &&
        !own.some((one) => covers(one, finding)),
    );
    const kept = own.filter((finding) => !reported.some(({ code }) => code === finding.code));
    return [...reported, ...kept].map((finding) => ({
      name: member.name,
      finding: applyOutageReason(finding, member),
    }));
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
    all.some(
      ({ finding }) =>
        hasTrait(finding.code, 'breaks-new-connections') && isConfirmedByConfig(finding),
    );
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

/** A sidecar's report names the source of a finding only in its evidence. */
function citesProxyConfiguration({ evidence }: ReportedFinding): boolean {
  return evidence.some((row) => row.startsWith(PROXY_CONFIGURATION_EVIDENCE));
}

/** Returns true if the proxy's configuration or a sidecar's test connection shows the finding. */
export function hasDirectMeshEvidence(finding: AttributedFinding): boolean {
  const { code, certainty, isFromSidecar = false } = finding;
  return (
    citesProxyConfiguration(finding) ||
    (hasTrait(code, 'breaks-new-connections') && certainty === 'confirmed' && isFromSidecar)
  );
}

/**
 * Lists the sidecars' remaining findings. A sidecar has the login and the history, so its critical findings and
 * those that block writes count like the findings of `diagnose`. Its other findings about a working member
 * become notes, because many of them outlast a restart or an election by some seconds.
 */
export function listOtherSidecarFindings({ members, profile }: AnalysisContext): MemberFinding[] {
  return members.flatMap((member) => {
    const isOut = member.probe?.verdict === 'broken' || isInQuorum(member) === false;
    return (
      listReportedFindings(member, profile)
        .filter(({ code }) => !hasTrait(code, 'breaks-new-connections'))
        // A pod's separate data server can still run while its voter is down.
        .filter(({ code }) => !isMemberDown(member) || blocksWrites(code, member))
        .map((finding) => applyOutageReason(finding, member))
        .map((finding) => ({
          name: member.name,
          finding: isOut || finding.severity === 'critical' ? finding : convertToNote(finding),
        }))
    );
  });
}

function convertToNote(finding: ReportedFinding): ReportedFinding {
  return { ...finding, severity: 'info', summary: `The sidecar reports: ${finding.summary}` };
}

/** A sidecar cannot see mesh-wide port exclusions, so it may report settings that have no effect. */
function listReportedFindings(member: EvaluatedMember, profile: Profile): AttributedFinding[] {
  const bypassesProxy = listProxyPorts(member, profile).every(
    (port) => port?.mtls === 'not-captured' && port.sending.kind === 'past',
  );
  // A sidecar without a members file cannot see quorum TLS either.
  const isRefuted = (finding: ReportedFinding): boolean =>
    finding.code === 'slow-elections' &&
    (finding.certainty === 'suspected' || citesProxyConfiguration(finding)) &&
    member.details.hasQuorumTls === true;
  return (member.sidecarFindings ?? [])
    .filter((finding) => !isRefuted(finding))
    .filter((finding) => !(bypassesProxy && citesProxyConfiguration(finding)))
    .map((finding) => ({
      ...finding,
      isFromSidecar: true,
      evidence: [...finding.evidence, SIDECAR_EVIDENCE],
    }));
}

/** Returns the proxy's configuration of each peer port, or null for a port if it was not read. */
export function listProxyPorts(
  { envoy }: EvaluatedMember,
  profile: Profile,
): (EnvoyPortConfig | null)[] {
  const ports = envoy?.kind === 'answered' ? envoy.ports : null;
  return listPeerPorts(profile).map((port) => ports?.get(port) ?? null);
}
