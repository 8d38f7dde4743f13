import { formatPodFqdn, isLocalPodService } from '../../../common/model/names.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatPolicyCommand } from '../../../common/problems/policy-command.ts';
import { formatNameList, truncateList } from '../../../common/util/pure/lists.ts';
import { quoteShellArgument } from '../../../common/util/pure/shell.ts';
import { hasConditionLasted, type TrackedConditionKey } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { countVotersWithUnknownAddress } from '../../quorum/local/in-quorum.ts';
import { countVoters } from '../../quorum/members/resolve-members.ts';
import { formatSocketEvidence } from '../format.ts';
import { getRequiredDurationMs } from './durations.ts';
import type { FindingWithoutSeverity, ProblemDetector } from './finding.ts';
import {
  detectFailedLookups,
  detectUnpublishedPod,
  formatDnsResults,
  isUnresolved,
  listDnsSymptoms,
} from './member-dns.ts';
import { detectStaleAddresses } from './stale-addresses.ts';

/** Detects problems with the configured member list and with the members' DNS names. */
export const MEMBER_DETECTORS: readonly ProblemDetector[] = [
  detectServiceMismatch,
  detectUnlistedPod,
  detectFailedLookups,
  detectUnpublishedPod,
  detectStaleAddresses,
  detectUnmatchedMembers,
  detectVoterDifference,
];

/** An admission policy contains a fixed member list, which does not follow a resize. */
const POLICY_UPDATE_REMEDY = `If an admission policy adds the sidecar, update it with the options of the installation: \`${formatPolicyCommand('OPTIONS')}\`. Then run \`quorum-probe rollout statefulset/NAME --restart\`.`;

export function listMemberListSymptoms(evaluation: Evaluation): TrackedConditionKey[] {
  const conditions = listDnsSymptoms(evaluation);
  if (isPodUnlisted(evaluation)) conditions.push('finding not-a-member self');
  return conditions;
}

function detectServiceMismatch({
  settings: { service, identity },
}: Evaluation): FindingWithoutSeverity | null {
  if (service.from !== 'option' || identity.kind === 'unknown') return null;
  if (isLocalPodService(service.name, identity)) return null;
  return {
    code: 'service-mismatch',
    certainty: 'confirmed',
    summary: `quorum-probe is configured with the service ${service.name}, but this pod belongs to ${identity.service} in the namespace ${identity.namespace}.`,
    evidence: [`/etc/hosts: ${formatPodFqdn(identity)}`, `--service: ${service.name}`],
    cause:
      "--service is not the StatefulSet's serviceName, so DNS does not publish the members under the names that quorum-probe looks up.",
    remedy: formatFindingRemedy('service-mismatch', {
      SERVICE: quoteShellArgument(identity.service),
    }),
  };
}

function isPodUnlisted({ members, sockets }: Evaluation): boolean {
  return (
    members.length > 0 &&
    sockets.podAddresses.length > 0 &&
    members.every(({ self, literal, answer }) => !self && (literal || answer !== null))
  );
}

function detectUnlistedPod(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { members, sockets, settings, history } = evaluation;
  // Wait longer if any member's DNS name does not resolve yet, because that name could turn out to
  // be the local pod's.
  const isUnsure = members.some(isUnresolved);
  const neededMs = getRequiredDurationMs(isUnsure ? 'members-unresolved' : 'not-a-member');
  if (
    !isPodUnlisted(evaluation) ||
    !hasConditionLasted(history, 'finding not-a-member self', neededMs)
  )
    return null;
  return {
    code: 'not-a-member',
    certainty: isUnsure ? 'suspected' : 'confirmed',
    summary: `This pod, ${formatPodFqdn(settings.identity) ?? settings.podName} (${formatNameList(sockets.podAddresses)}), is not in its own list of members.`,
    evidence: formatDnsResults(members),
    cause:
      'The member list is out of date (for example after scaling up), belongs to another ensemble, or has a wrong name or address for this pod.',
    remedy: `${formatFindingRemedy('not-a-member')} ${POLICY_UPDATE_REMEDY}`,
  };
}

/**
 * Detects connections that are counted toward the quorum although their source address matches no
 * configured member, for example because of NAT.
 */
function detectUnmatchedMembers(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { peerTable, members, peers } = evaluation;
  if (countVotersWithUnknownAddress(evaluation.quorumStatus) === 0) return null;
  const rows = peerTable.rows.filter(({ address, member }) => address !== null && !member);
  const links = rows.flatMap((row) => row.links);
  const unlinked = new Set(peers.flatMap(({ name, status }) => (status === 'linked' ? [] : name)));
  const missing = members.filter(({ name }) => unlinked.has(name));
  return {
    code: 'members-unmatched',
    certainty: 'suspected',
    summary: `Peers connect from addresses that match no configured member: ${formatNameList(links.flatMap(({ peer }) => peer ?? []))}. quorum-probe assumes that they are these members and counts their votes: ${formatNameList(unlinked)}.`,
    evidence: [...formatSocketEvidence(links), ...formatDnsResults(missing)],
    cause:
      "The members' names do not resolve to the source addresses of their packets. Common reasons are one ClusterIP Service per pod, NAT between the pods, dual-stack addresses and a wrong name.",
    remedy: formatFindingRemedy('members-unmatched'),
    ...(rows.some(({ evidence }) => evidence === 'other-network') && {
      cause:
        'The peers connect over a network that the member list does not cover, and the sockets do not show which member has which address there.',
      remedy:
        "If the server lists several addresses for each member, add --ask server or set --members-file. Otherwise, list the members' addresses on that network in --members.",
    }),
  };
}

function detectVoterDifference({
  voterListDifference,
  configuredEnsemble,
  size,
  quorumStatus,
}: Evaluation): FindingWithoutSeverity | null {
  // The last list of a stopped server may be outdated.
  if (voterListDifference === null || quorumStatus.role === 'absent') return null;
  const { onlyOnServer, onlyConfigured } = voterListDifference;
  return {
    code: 'configured-voters-differ',
    certainty: 'confirmed',
    summary:
      "The server's voter list differs from quorum-probe's configuration. quorum-probe uses the server's list.",
    evidence: truncateList([
      `voters according to the server: ${size}; configured: ${countVoters(configuredEnsemble)}`,
      ...onlyOnServer.map((name) => `${name} is a voter only in the server's list`),
      ...onlyConfigured.map((name) => `${name} is a voter only in quorum-probe's configuration`),
    ]),
    cause:
      'The ensemble was reconfigured without updating quorum-probe, or the StatefulSet was scaled without reconfiguring the servers.',
    remedy: `${formatFindingRemedy('configured-voters-differ')} ${POLICY_UPDATE_REMEDY}`,
  };
}
