import type { Link } from '../../model/link.ts';
import { formatPodFqdn, isLocalPodService } from '../../model/names.ts';
import { getQuorumPort } from '../../model/profile.ts';
import { getReadinessOverride } from '../../model/readiness.ts';
import type { Address } from '../../model/socket.ts';
import { formatFindingRemedy } from '../../problems/finding-remedies.ts';
import { formatPolicyCommand } from '../../problems/policy-command.ts';
import {
  hasConditionLasted,
  isOneShotScan,
  type TrackedConditionKey,
} from '../../quorum/conditions.ts';
import { isOnUnlistedNetwork } from '../../quorum/connections/other-networks.ts';
import {
  getConnectionsByPortName,
  isConnectionSeenInTwoScans,
} from '../../quorum/connections/peer-connections.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { PeerConnectionHistory } from '../../quorum/input.ts';
import { countVotersWithUnknownAddress, isListening } from '../../quorum/local/in-quorum.ts';
import {
  countVoters,
  DNS_RECHECK_DELAY_MS,
  type FormerAddressOwner,
  findFormerAddressOwner,
  findMemberByAddress,
  listRequiredPorts,
  type Member,
} from '../../quorum/members/resolve-members.ts';
import { findLocalMemberMissingFromDns } from '../../quorum/readiness/evaluate-readiness.ts';
import { formatNameList, truncateList } from '../../util/pure/lists.ts';
import { quoteShellArgument } from '../../util/pure/shell.ts';
import { formatPortNumbersForRole, formatSocketEvidence } from '../format.ts';
import {
  ABSENT_PODS_EXPLANATION,
  describeAbsentPods,
  listPodsAbsentFromQuorum,
} from './absent-pods.ts';
import { getRequiredDurationMs, hasSymptomLasted } from './durations.ts';
import type { FindingWithoutSeverity, ProblemDetector } from './finding.ts';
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

/**
 * How long a connected member's DNS name may fail to resolve before this is reported. The name of a
 * replaced pod resolves again much sooner.
 */
const REMOVED_NAME_GRACE_MS = 120_000;

/** An admission policy contains a fixed member list, which does not follow a resize. */
const POLICY_UPDATE_REMEDY = `If an admission policy adds the sidecar, update it with the options of the installation: \`${formatPolicyCommand('OPTIONS')}\`. Then run \`quorum-probe rollout statefulset/NAME --restart\`.`;

export function listMemberListSymptoms(evaluation: Evaluation): TrackedConditionKey[] {
  const conditions: TrackedConditionKey[] = [];
  for (const { name } of evaluation.members.filter(isUnresolved))
    conditions.push(`finding members-unresolved ${name}`);
  for (const { name } of evaluation.members.filter(isLookupFailing))
    conditions.push(`finding quorum-at-risk ${name}`);
  for (const { link } of listLinksToNonMembers(evaluation))
    conditions.push(`finding stale-peer-address ${link.key}`);
  if (isPodUnlisted(evaluation)) conditions.push('finding not-a-member self');
  return conditions;
}

/** Formats each member's latest DNS result as a line of evidence. */
function formatDnsResults(members: readonly Member[]): string[] {
  return truncateList(
    members.map(({ name, addresses, answer, literal }) => {
      if (literal) return name;
      if (answer?.kind === 'unpublished') return `${name}: no address (ENOTFOUND)`;
      if (answer?.kind === 'failed') return `${name}: ${answer.reason}`;
      return `${name}: ${truncateList(addresses).join(', ') || 'no address'}`;
    }),
  );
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

/** Returns true if the name has been looked up but has never resolved. */
function isUnresolved({ literal, addresses, answer }: Member): boolean {
  return !literal && addresses.length === 0 && answer !== null && answer.kind !== 'published';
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

/** Lists the members whose names still have not resolved after the grace period. */
export function listUnresolvedMembers({ members, history }: Evaluation): Member[] {
  return members.filter(
    (member) =>
      isUnresolved(member) && hasSymptomLasted(history, 'members-unresolved', member.name),
  );
}

function detectUnresolvedMembers(evaluation: Evaluation): FindingWithoutSeverity | null {
  const absent = listPodsAbsentFromQuorum(evaluation);
  // A name that has resolved before is spelled correctly and its pod has existed, so no grace period applies.
  if (absent.some(({ addresses }) => addresses.length > 0))
    return {
      code: 'members-unresolved',
      certainty: 'suspected',
      summary: describeAbsentPods(absent),
      evidence: formatDnsResults(absent),
      ...ABSENT_PODS_EXPLANATION,
    };
  const unresolved = listUnresolvedMembers(evaluation);
  if (unresolved.length === 0) return null;
  const isDnsFailing = unresolved.every(({ answer }) => answer?.kind === 'failed');
  const full = formatPodFqdn(evaluation.settings.identity);
  return {
    code: 'members-unresolved',
    certainty: isOneShotScan(evaluation.history) || isDnsFailing ? 'suspected' : 'confirmed',
    summary: `These member names have not resolved${isOneShotScan(evaluation.history) ? '' : ' since quorum-probe started'}: ${formatNameList(unresolved.map(({ name }) => name))}.`,
    evidence: formatDnsResults(unresolved),
    cause: isDnsFailing
      ? 'DNS lookups of these names fail, so quorum-probe cannot tell whether the members exist.'
      : '--members, --members-file, --service or --replicas is wrong, the pods were never created, or the headless service does not publish them.',
    remedy: formatFindingRemedy('members-unresolved', {
      NOTE: full && `this pod's own full name is ${full}`,
    }),
  };
}

/** Detects the deadlock in which DNS hides unready pods, but pods need DNS to become ready. */
function detectUnpublishedPod(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { readiness, members, quorumStatus, settings, sockets } = evaluation;
  const bootstrap = getReadinessOverride(readiness)?.by === 'bootstrap';
  const { identity, profile } = settings;
  // With `--bootstrap`, the pod's name resolves only because the sidecar forces readiness. Keep
  // reporting the problem, because the Service is still misconfigured.
  const self = bootstrap
    ? members.find((member) => member.self)
    : findLocalMemberMissingFromDns(members, identity);
  if ((!bootstrap && quorumStatus.inQuorum.kind === 'in') || self == null) return null;
  const hidden = members.filter(({ answer }) => answer?.kind === 'unpublished');
  const required = listRequiredPorts(profile, members);
  const closed = required.find(({ role }) => !isListening(sockets, role));
  // Some servers cannot bind their peer port until their own name resolves.
  const cannotBind =
    closed === undefined || bootstrap
      ? ''
      : ` Nothing listens on port ${formatPortNumbersForRole(evaluation, closed.role)}, so quorum-probe cannot break the deadlock by reporting the pod as ready (--bootstrap). A server cannot bind to its own name until that name resolves. If you cannot change the Service, use the members' full names (${formatPodFqdn(identity) ?? "see the pod's /etc/hosts"}), or set ${profile.advice.listenEverywhere}.`;
  return {
    code: 'bootstrap-unpublished',
    certainty: bootstrap ? 'confirmed' : 'suspected',
    summary: bootstrap
      ? `quorum-probe reports this member as ready without a stable quorum (--bootstrap), because DNS did not publish its name ${self.name} and its peers could not find it otherwise.`
      : `This pod's DNS name ${self.name} does not resolve, so its peers cannot find it while it is not ready.`,
    evidence: formatDnsResults(hidden.length === 0 ? [self] : hidden),
    cause: `The headless Service publishes only ready pods, but no pod can become ready before it finds the others. DNS also returns NXDOMAIN if the Service does not exist${identity.kind === 'unknown' ? '' : ` (the StatefulSet's serviceName is ${identity.service})`}.`,
    remedy: `${formatFindingRemedy('bootstrap-unpublished')}${cannotBind}`,
  };
}

/**
 * The lookup fails only if the server's would too. glibc still returns the address, though late, if
 * only the AAAA query or the queries for other search domains get no answer.
 */
function isLookupFailing({ answer }: Member): boolean {
  return answer !== null && answer.kind !== 'published';
}

/** Detects connected members whose names no longer resolve, because they are missing or DNS does not answer. */
function detectRemovedNames({
  members,
  peers,
  quorumStatus,
  history,
}: Evaluation): FindingWithoutSeverity | null {
  if (isOneShotScan(history)) return null;
  const linked = peers.flatMap(({ name, status }) => (status === 'linked' ? [name] : []));
  const gone = members.filter(
    (member) =>
      isLookupFailing(member) &&
      hasConditionLasted(history, `finding quorum-at-risk ${member.name}`, REMOVED_NAME_GRACE_MS) &&
      linked.includes(member.name),
  );
  if (gone.length === 0 || quorumStatus.inQuorum.kind !== 'in') return null;
  return {
    code: 'quorum-at-risk',
    certainty: 'confirmed',
    summary: `The names of these connected members no longer resolve, so reconnecting after a restart or an election may fail: ${formatNameList(gone.map(({ name }) => name))}.`,
    evidence: formatDnsResults(gone),
    cause:
      'The headless Service was deleted, its selector no longer matches these pods, or it does not publish unready pods.',
    remedy:
      'Compare the selector of the headless Service with the labels of the pods (kubectl get endpointslices), and set publishNotReadyAddresses: true on it.',
    ...(gone.every(({ answer }) => answer?.kind === 'failed') && {
      cause:
        "This pod's DNS queries get no answer or an error. The cluster's DNS servers are down, or a network policy that isolates egress does not allow DNS.",
      remedy:
        "Restart no member until the names resolve. Check the cluster's DNS pods (kubectl get pod -n kube-system), and allow egress to them on port 53, for UDP and TCP, in the network policies of this pod.",
    }),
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
