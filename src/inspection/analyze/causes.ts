import { SYMPTOM_FINDING_CODES } from '../../model/findings.ts';
import { joinWithAnd } from '../../util/terminal.ts';
import { findDivergedData } from './divergence-causes.ts';
import { type AnalysisContext, createDiagnosedProblem, isInQuorum } from './evaluate-member.ts';
import {
  findDownMembers,
  findFailuresReportedBySidecars,
  findHungMembers,
  groupMemberProblemsByCode,
} from './member-causes.ts';
import {
  findDifferingVoterLists,
  findMembersWithWrongList,
  findScaledDownVoters,
  findSplitBrain,
} from './membership-causes.ts';
import { classifyMeshCauses } from './mesh-causes.ts';
import { findNetworkFailureCauses } from './network-causes.ts';
import { findPlacementRisks } from './placement-causes.ts';
import { findUnreadyPods } from './pod-causes.ts';
import type { DiagnosedProblem } from './schema.ts';
import { findUnreachableSidecars } from './sidecar-causes.ts';

/**
 * The problem codes for Kubernetes misconfigurations that keep the members from resolving each
 * other's DNS names.
 */
const DNS_MISCONFIGURATION_CODES: ReadonlySet<string> = new Set([
  'service-missing',
  'names-of-no-pod',
]);

/**
 * Finds all problems of an ensemble, and sorts them so that root causes come before their symptoms.
 * `podCauses` are the problems already found in container states, events and logs.
 */
export function findRankedFailureCauses(
  context: AnalysisContext,
  podCauses: readonly DiagnosedProblem[],
): DiagnosedProblem[] {
  const down = findDownMembers(context);
  const hung = findHungMembers(context);
  const findings = groupMemberProblemsByCode(context, collectMembers(down));
  const resources = context.surroundings.map((finding) =>
    createDiagnosedProblem({ ...finding, certainty: 'suspected', members: [] }),
  );
  const podRoots = podCauses.filter(({ follows }) => !follows);
  const splitBrain = findSplitBrain(context);
  const scaledDown = findScaledDownVoters(context);
  const wrongList = splitBrain.length > 0 ? [] : findMembersWithWrongList(context);
  const differing =
    splitBrain.length + wrongList.length > 0 ? [] : findDifferingVoterLists(context);
  const explained = collectMembers([...podRoots, ...scaledDown, ...wrongList]);
  const isUnexplained = ({ members }: DiagnosedProblem) =>
    members.some((name) => !explained.has(name));
  const outages = [
    ...down,
    ...hung,
    ...findNetworkFailureCauses(context, collectMembers([...down, ...hung])),
  ];
  const failures = findings.filter(
    (cause) => isWarningOrCritical(cause) && !SYMPTOM_FINDING_CODES.has(cause.code),
  );
  const mesh = classifyMeshCauses(context, failures);
  const classified = new Set([...mesh.proven, ...mesh.suspected, ...mesh.consequences]);
  const otherFailures = failures.filter((cause) => !classified.has(cause));
  const observed = [...outages, ...failures].filter((cause) => !down.includes(cause));
  // A misconfigured Kubernetes object, such as a Service, is considered a possible root cause only
  // if the ensemble has no known quorum, or if it explains the DNS errors in a member's log.
  const suspects = !context.hasQuorum ? resources.filter(isWarningOrCritical) : [];
  const dnsErrors = podCauses.filter(isDnsError);
  const naming =
    dnsErrors.length > 0
      ? resources
          .filter(
            ({ code }) => DNS_MISCONFIGURATION_CODES.has(code) || code === 'service-without-member',
          )
          .map((cause) => addEvidenceOfDnsErrors(cause, dnsErrors))
      : suspects.filter(({ code }) => DNS_MISCONFIGURATION_CODES.has(code));
  const roots = [
    ...splitBrain,
    ...findDivergedData(context),
    // A stopped member may have started the outage, but its return cannot end it in a broken mesh.
    ...mesh.proven,
    ...podRoots.filter((cause) => !isDnsError(cause)),
    ...scaledDown,
    ...wrongList,
    ...naming,
    ...findMembersMissingFromDns(context, resources, podCauses, [
      ...podRoots,
      ...naming,
      ...observed,
    ]),
    ...(naming.length > 0 ? [] : podRoots.filter(isDnsError)),
    ...[...outages, ...differing, ...mesh.suspected, ...otherFailures].filter(isUnexplained),
    ...findUnreadyPods(context),
    ...suspects.filter((cause) => !naming.some(({ code }) => code === cause.code)),
  ];
  const symptoms = [
    ...podCauses,
    ...down,
    ...observed,
    ...findings.filter(({ code }) => SYMPTOM_FINDING_CODES.has(code)),
  ].filter((cause) => !roots.includes(cause));
  const hasExplanation = (cause: DiagnosedProblem) =>
    roots.length > 0 || (podCauses.length > 0 && !podCauses.includes(cause));
  const ranked = [
    ...roots,
    ...symptoms.map((cause) => ({ ...cause, follows: hasExplanation(cause) })),
  ];
  const rest = [...findings, ...resources].filter(
    ({ code }) => !ranked.some((cause) => cause.code === code),
  );
  return [
    ...ranked,
    ...findFailuresReportedBySidecars(context.members, collectMembers(ranked)),
    ...rest.filter(isWarningOrCritical),
    ...findUnreachableSidecars(context),
    ...rest.filter((cause) => !isWarningOrCritical(cause)),
    ...findPlacementRisks(context),
  ];
}

/**
 * Reports unready members that have no DNS record because the headless Service lacks
 * `publishNotReadyAddresses`. A member outside the quorum is reported in either of two cases:
 * - The member's log shows DNS errors.
 * - The ensemble has no quorum, and no other cause was found.
 */
function findMembersMissingFromDns(
  { members, hasQuorum }: AnalysisContext,
  resources: readonly DiagnosedProblem[],
  podCauses: readonly DiagnosedProblem[],
  otherRoots: readonly DiagnosedProblem[],
): DiagnosedProblem[] {
  const note = resources.find(({ code }) => code === 'service-hides-unready');
  const failing = collectMembers(podCauses.filter((cause) => !cause.follows && !isDnsError(cause)));
  const dnsErrors = podCauses.filter(isDnsError);
  const withDnsErrors = collectMembers(dnsErrors);
  const isUnexplained = !hasQuorum && otherRoots.length === 0;
  const hidden = members
    .filter(
      (member) =>
        member.ready === false && isInQuorum(member) !== true && !failing.has(member.name),
    )
    .filter(({ name, report }) => withDnsErrors.has(name) || (isUnexplained && report !== null))
    .map(({ name }) => name);
  if (note === undefined || hidden.length === 0) return [];
  return [
    {
      ...note,
      severity: 'critical',
      certainty: dnsErrors.length > 0 ? 'confirmed' : 'suspected',
      members: hidden,
      headline: `the headless Service lacks publishNotReadyAddresses, so DNS hides ${joinWithAnd(hidden)}`,
      evidence: [...note.evidence, ...dnsErrors.flatMap(({ evidence }) => evidence)],
    },
  ];
}

function addEvidenceOfDnsErrors(
  cause: DiagnosedProblem,
  dnsErrors: readonly DiagnosedProblem[],
): DiagnosedProblem {
  return {
    ...cause,
    severity: 'critical',
    members: [...collectMembers(dnsErrors)],
    evidence: [...cause.evidence, ...dnsErrors.flatMap(({ evidence }) => evidence)],
  };
}

function isDnsError({ code }: DiagnosedProblem): boolean {
  return code === 'own-name-unresolved' || code === 'peer-name-unresolved';
}

export function isWarningOrCritical({ severity }: DiagnosedProblem): boolean {
  return severity !== 'info';
}

function collectMembers(causes: readonly DiagnosedProblem[]): Set<string> {
  return new Set(causes.flatMap(({ members }) => members));
}
