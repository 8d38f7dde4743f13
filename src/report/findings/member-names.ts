import type { Link } from '../../model/link.ts';
import { formatPodFqdn, isLocalPodService } from '../../model/names.ts';
import { getQuorumPort } from '../../model/profile.ts';
import type { Address } from '../../model/socket.ts';
import { formatFindingRemedy } from '../../problems/finding-remedies.ts';
import { formatPolicyCommand } from '../../problems/policy-command.ts';
import { hasConditionLasted, type TrackedConditionKey } from '../../quorum/conditions.ts';
import { isOnUnlistedNetwork } from '../../quorum/connections/other-networks.ts';
import {
  getConnectionsByPortName,
  isConnectionSeenInTwoScans,
} from '../../quorum/connections/peer-connections.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { PeerConnectionHistory } from '../../quorum/input.ts';
import { countVotersWithUnknownAddress } from '../../quorum/local/in-quorum.ts';
import {
  countVoters,
  DNS_RECHECK_DELAY_MS,
  type FormerAddressOwner,
  findFormerAddressOwner,
  findMemberByAddress,
} from '../../quorum/members/resolve-members.ts';
import { formatNameList, truncateList } from '../../util/pure/lists.ts';
import { quoteShellArgument } from '../../util/pure/shell.ts';
import { formatSocketEvidence } from '../format.ts';
import { getRequiredDurationMs, hasSymptomLasted } from './durations.ts';
import type { FindingWithoutSeverity, ProblemDetector } from './finding.ts';
import {
  detectRemovedNames,
  detectUnpublishedPod,
  detectUnresolvedMembers,
  formatDnsResults,
  isUnresolved,
  listDnsSymptoms,
} from './member-dns.ts';
import { isTargetSuperseded } from './peer-facts.ts';

/** Detects problems with the configured member list and with the members' DNS names. */
export const MEMBER_DETECTORS: readonly ProblemDetector[] = [
  detectServiceMismatch,
  detectUnlistedPod,
  detectUnresolvedMembers,
  detectUnpublishedPod,
  detectRemovedNames,
  detectStaleAddresses,
  detectUnmatchedMembers,
  detectVoterDifference,
];

/** An admission policy contains a fixed member list, which does not follow a resize. */
const POLICY_UPDATE_REMEDY = `If an admission policy adds the sidecar, update it with the options of the installation: \`${formatPolicyCommand('OPTIONS')}\`. Then run \`quorum-probe rollout statefulset/NAME --restart\`.`;

export function listMemberListSymptoms(evaluation: Evaluation): TrackedConditionKey[] {
  const conditions = listDnsSymptoms(evaluation);
  for (const { link } of listLinksToNonMembers(evaluation))
    conditions.push(`finding stale-peer-address ${link.key}`);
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
 * Lists the outbound connections to addresses that belong to no member. The list is empty while any
 * member's name is unresolved, because that member could have any address.
 */
function listLinksToNonMembers({
  members,
  sockets,
}: Evaluation): { link: Link; address: Address }[] {
  const allKnown = members.every(
    ({ literal, self, answer }) => literal || self || answer?.kind === 'published',
  );
  if (members.length === 0 || !allKnown) return [];
  return sockets.links.flatMap((link) => {
    const { direction, peer: address } = link;
    if (direction === 'inbound' || address === null) return [];
    if (sockets.podAddresses.includes(address) || findMemberByAddress(members, address)) return [];
    return { link, address };
  });
}

/** Detects outbound connections to addresses that no longer belong to any member. */
function detectStaleAddresses(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { members, addressHistory, history, settings } = evaluation;
  const { resolvesNames, staleAddress } = settings.profile.advice;
  const stale = listLinksToNonMembers(evaluation).flatMap(({ link, address }) => {
    if (link.state !== 'up' && isTargetSuperseded(evaluation, { address, port: link.port }))
      return [];
    const former = findFormerAddressOwner(addressHistory, members, address);
    if (former === null && isOnUnlistedNetwork(evaluation, link)) return [];
    if (!isPeerAddressStale(link, former, history) || !isConnectionSeenInTwoScans(link, history))
      return [];
    const now =
      former === null
        ? null
        : `${former.member.name} is ${formatNameList(former.member.addresses)} now`;
    return [{ rows: link.rows, former, text: now === null ? address : `${address} (${now})` }];
  });
  if (stale.length === 0) return null;
  return {
    code: 'stale-peer-address',
    certainty: 'confirmed',
    summary: `This member is connected, or connecting, to addresses that no member has: ${formatNameList(stale.map(({ text }) => text))}.`,
    evidence: [...formatSocketEvidence(stale), ...formatDnsResults(members)],
    cause: `The peer's pod was replaced and got another address, and this server still uses the one it resolved before${stale.every(({ former }) => former !== null) ? '' : "; or quorum-probe's list of members is out of date"}.`,
    remedy: `${formatFindingRemedy('stale-peer-address', { NOTE: resolvesNames })}${staleAddress === null ? '' : ` ${staleAddress}`}`,
  };
}

/**
 * Returns true if a connection goes to an outdated peer address. Either two DNS lookups have
 * confirmed that the peer has a new address, or the address has matched no member for the whole
 * grace period.
 */
function isPeerAddressStale(
  link: Link,
  former: FormerAddressOwner | null,
  history: PeerConnectionHistory,
): boolean {
  // Accept a working connection to an address that no member ever had, because it probably reaches
  // a member through a ClusterIP, NAT or a mesh.
  if (former === null && link.state === 'up') return false;
  if (hasSymptomLasted(history, 'stale-peer-address', link.key)) return true;
  const answer = former?.member.answer;
  return (
    answer?.kind === 'published' && answer.atMs >= (former?.leftMs ?? 0) + DNS_RECHECK_DELAY_MS
  );
}

/**
 * Detects connections that are counted toward the quorum although their source address matches no
 * configured member, for example because of NAT.
 */
function detectUnmatchedMembers(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { sockets, members, peers } = evaluation;
  const port = getQuorumPort(evaluation.settings.profile);
  if (countVotersWithUnknownAddress(evaluation.quorumStatus) === 0 || port === null) return null;
  const links = getConnectionsByPortName(sockets, port.role).filter(
    ({ peer }) => peer !== null && findMemberByAddress(members, peer) === undefined,
  );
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
    ...(links.some((link) => isOnUnlistedNetwork(evaluation, link)) && {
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
}: Evaluation): FindingWithoutSeverity | null {
  if (voterListDifference === null) return null;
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
