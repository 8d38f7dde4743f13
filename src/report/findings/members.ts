import type { Link } from '../../model/link.ts';
import { formatPodFqdn, isOwnService } from '../../model/names.ts';
import { getQuorumPort } from '../../model/profile.ts';
import { getReadinessOverride } from '../../model/readiness.ts';
import { holdsFor, isOneShot } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { LinkHistory } from '../../quorum/input.ts';
import { getLinksByRole, isLinkSeenTwice } from '../../quorum/links.ts';
import {
  DNS_CONFIRMATION_MS,
  type FormerMember,
  findFormerMember,
  findMemberByAddress,
  listRequiredPorts,
  type Member,
} from '../../quorum/members.ts';
import { countUnmatchedVotes, isListening } from '../../quorum/membership.ts';
import { findUnpublishedSelf } from '../../quorum/readiness.ts';
import { formatEvidence, formatNames, formatRolePorts, truncateList } from '../format.ts';
import type { Detector, FindingDraft } from './finding.ts';

/** Members, or a service, that were named wrong, whose names lead nowhere, or who have other addresses than known. */
export const memberFindings: readonly Detector[] = [
  serviceMismatch,
  notAMember,
  membersUnresolved,
  hiddenUntilReady,
  namesGone,
  staleAddresses,
  membersUnmatched,
];

/** How long names that never resolved are taken for those of members that are still to come. */
const UNRESOLVED_MS = 120_000;
/** How long a name may be without an address: a pod that is replaced gets its own back much sooner. */
const GONE_MS = 120_000;
/** Two rounds of calm lookups: names had the time to follow a pod that moved. */
const STALE_MS = 60_000;
/** Members with what their names resolve to, as evidence. */
function resolved(members: readonly Member[]): string[] {
  return truncateList(
    members.map(({ name, addresses, answer, literal }) => {
      if (literal) return name;
      if (answer?.kind === 'unpublished') return `${name}: no address (ENOTFOUND)`;
      if (answer?.kind === 'failed') return `${name}: ${answer.reason}`;
      return `${name}: ${truncateList(addresses).join(', ') || 'no address'}`;
    }),
  );
}

function serviceMismatch({ settings: { service, identity } }: Evaluation): FindingDraft | null {
  if (service.from !== 'option' || identity.kind === 'unknown') return null;
  if (isOwnService(service.name, identity)) return null;
  return {
    code: 'service-mismatch',
    certainty: 'confirmed',
    summary: `The probe is configured with the service ${service.name}, but this pod belongs to ${identity.service} in the namespace ${identity.namespace}.`,
    evidence: [`/etc/hosts: ${formatPodFqdn(identity)}`, `--service: ${service.name}`],
    cause:
      "The members' names are built from a service under which DNS never publishes them: --service is not the StatefulSet's serviceName.",
    remedy: `Set --service=${identity.service}, or leave it out: with --replicas alone the probe takes it from /etc/hosts. If ${identity.service} is not the headless service that you mean, correct the StatefulSet's serviceName.`,
  };
}

/** Whether a name has no address now and never had one. */
function isUnresolved({ literal, addresses, answer }: Member): boolean {
  return !literal && addresses.length === 0 && answer !== null && answer.kind !== 'published';
}

/** None of the members is this pod, all of them being asked for or given by address. */
function notAMember({ members, sockets, settings, history }: Evaluation): FindingDraft | null {
  const isStranger =
    members.length > 0 &&
    sockets.podAddresses.length > 0 &&
    members.every(({ self, literal, answer }) => !self && (literal || answer !== null));
  // A member without an address yet may be this one.
  const isUnsure = members.some(isUnresolved);
  const neededMs = isUnsure ? UNRESOLVED_MS : history.persistMs;
  if (!isStranger || !holdsFor(history, 'not a member', neededMs)) return null;
  return {
    code: 'not-a-member',
    certainty: isUnsure ? 'suspected' : 'confirmed',
    summary: `This pod, ${formatPodFqdn(settings.identity) ?? settings.podName} (${formatNames(sockets.podAddresses)}), is not in its own list of members.`,
    evidence: resolved(members),
    cause:
      'The list of members belongs to another ensemble, is out of date, or has this pod under a name or address that it does not have.',
    remedy:
      "List the whole ensemble, this pod included, in --members or --members-file. If the list is right, set --pod-name (the pod's name in the list) or --pod-ip.",
  };
}

/** The members whose names never resolved, for too long to be still on their way. */
export function lostNames({ members, history }: Evaluation): Member[] {
  return members.filter(
    (member) =>
      isUnresolved(member) && holdsFor(history, `never resolved ${member.name}`, UNRESOLVED_MS),
  );
}

function membersUnresolved(evaluation: Evaluation): FindingDraft | null {
  const lost = lostNames(evaluation);
  if (lost.length === 0) return null;
  const isSilent = lost.every(({ answer }) => answer?.kind === 'failed');
  const full = formatPodFqdn(evaluation.settings.identity);
  return {
    code: 'members-unresolved',
    certainty: isOneShot(evaluation.history) || isSilent ? 'suspected' : 'confirmed',
    summary: `Not resolved to an address since the probe started: ${formatNames(lost.map(({ name }) => name))}.`,
    evidence: resolved(lost),
    cause: isSilent
      ? 'DNS does not answer for these names, so it is not known whether these members exist.'
      : '--members, --members-file, --service or --replicas is wrong, the pods were never created, or the headless service does not publish them.',
    remedy: `Compare with kubectl get pod -o wide and kubectl get service: a pod's DNS name is POD.SERVICE, where SERVICE is the StatefulSet's serviceName${full === null ? '' : `; this pod's own full name is ${full}`}. Correct the list, or create the pods and the Service that it names.`,
  };
}

/** Readiness that waits for peers which name resolution hides until they are ready. */
function hiddenUntilReady(evaluation: Evaluation): FindingDraft | null {
  const { readiness, members, quorumStatus, settings, sockets } = evaluation;
  const bootstrap = getReadinessOverride(readiness)?.by === 'bootstrap';
  const { identity, profile } = settings;
  // Being ready publishes the name: the rule goes on, and so does what it says.
  const self = bootstrap
    ? members.find((member) => member.self)
    : findUnpublishedSelf(members, identity);
  if ((!bootstrap && quorumStatus.inQuorum.kind === 'in') || self == null) return null;
  const hidden = members.filter(({ answer }) => answer?.kind === 'unpublished');
  const required = listRequiredPorts(profile, members);
  const closed = required.find(({ role }) => !isListening(sockets, role));
  // A server that waits for its own name before it listens for the others.
  const cannotBind =
    closed === undefined || bootstrap
      ? ''
      : ` Nothing listens on port ${formatRolePorts(evaluation, closed.role)}, so the bootstrap rule does not apply: a server that binds to its own name cannot do so while that name is not published. If the service must stay as it is, use the members' full names (${formatPodFqdn(identity) ?? "the pod's stands in its /etc/hosts"}), or set ${profile.advice.listenEverywhere}.`;
  return {
    code: 'bootstrap-unpublished',
    certainty: bootstrap ? 'confirmed' : 'suspected',
    summary: bootstrap
      ? `This member is reported as ready without a settled quorum (bootstrap): its own name ${self.name} was not published, so the members could not find each other otherwise.`
      : `This pod's DNS name ${self.name} does not resolve: its peers cannot find it while it is not ready.`,
    evidence: resolved(hidden.length === 0 ? [self] : hidden),
    cause: `The headless service publishes only ready pods, and no pod can become ready before it finds the others. Or there is no Service of that name: DNS answers the same${identity.kind === 'unknown' ? '' : ` (the StatefulSet's serviceName is ${identity.service})`}.`,
    remedy: `Set publishNotReadyAddresses: true on the headless service that gives the members their names, and make sure that it exists (kubectl get service).${cannotBind}`,
  };
}

/** Members that are linked, and whose names lead nowhere any more. */
function namesGone({
  members,
  peers,
  quorumStatus,
  observation: { nowMs },
}: Evaluation): FindingDraft | null {
  const linked = peers.flatMap(({ name, status }) => (status === 'linked' ? [name] : []));
  const gone = members.filter(
    ({ name, answer }) =>
      answer?.kind === 'unpublished' && nowMs - answer.sinceMs >= GONE_MS && linked.includes(name),
  );
  if (gone.length === 0 || quorumStatus.inQuorum.kind !== 'in') return null;
  return {
    code: 'quorum-at-risk',
    certainty: 'confirmed',
    summary: `The next restart or election may not find these members, which are linked now and whose names no longer resolve: ${formatNames(gone.map(({ name }) => name))}.`,
    evidence: resolved(gone),
    cause:
      'The headless Service was deleted, selects other labels than these pods have, or hides pods that are not ready.',
    remedy:
      'Compare the selector of the headless Service with the labels of the pods (kubectl get endpointslices), and set publishNotReadyAddresses: true on it.',
  };
}

/** Links that go out to addresses that no member has any more, all of them being known. */
function staleAddresses(evaluation: Evaluation): FindingDraft | null {
  const { members, sockets, addressHistory: named, history, settings } = evaluation;
  const { resolvesNames, staleAddress } = settings.profile.advice;
  const allKnown = members.every(
    ({ literal, self, answer }) => literal || self || answer?.kind === 'published',
  );
  if (members.length === 0 || !allKnown) return null;
  const stale = sockets.links.flatMap((link) => {
    const { direction, peer: address } = link;
    if (direction === 'inbound' || address === null) return [];
    if (sockets.podAddresses.includes(address) || findMemberByAddress(members, address)) return [];
    const former = findFormerMember(named, members, address);
    if (!isStale(link, former, history) || !isLinkSeenTwice(link, history)) return [];
    const now =
      former === null
        ? null
        : `${former.member.name} is ${formatNames(former.member.addresses)} now`;
    return [{ rows: link.rows, former, text: now === null ? address : `${address} (${now})` }];
  });
  if (stale.length === 0) return null;
  return {
    code: 'stale-peer-address',
    certainty: 'confirmed',
    summary: `This member is connected, or connecting, to addresses that no member has: ${formatNames(stale.map(({ text }) => text))}.`,
    evidence: [...formatEvidence(stale), ...resolved(members)],
    cause: `The peer's pod was replaced and got another address, and this server still uses the one it resolved before${stale.every(({ former }) => former !== null) ? '' : "; or the probe's list of members is out of date"}.`,
    remedy: `Compare with kubectl get pod -o wide; restart this member's server if it keeps using an old address${resolvesNames === null ? '' : ` (${resolvesNames})`}, or correct --members.${staleAddress === null ? '' : ` ${staleAddress}`}`,
  };
}

/** What two lookups say of a member is sure; an address of which nothing was known must last longer. */
function isStale(link: Link, former: FormerMember | null, history: LinkHistory): boolean {
  if (holdsFor(history, `stranger ${link.key}`, STALE_MS)) return true;
  const answer = former?.member.answer;
  return answer?.kind === 'published' && answer.atMs >= (former?.leftMs ?? 0) + DNS_CONFIRMATION_MS;
}

/** Peers come from other addresses than the list of members has. */
function membersUnmatched(evaluation: Evaluation): FindingDraft | null {
  const { history, sockets, members, peers } = evaluation;
  const port = getQuorumPort(evaluation.settings.profile);
  if (countUnmatchedVotes(evaluation.quorumStatus) === 0 || port === null) return null;
  if (!holdsFor(history, 'members unmatched', history.persistMs)) return null;
  const links = getLinksByRole(sockets, port.role).filter(
    ({ peer }) => peer !== null && findMemberByAddress(members, peer) === undefined,
  );
  const unlinked = new Set(peers.flatMap(({ name, status }) => (status === 'linked' ? [] : name)));
  const missing = members.filter(({ name }) => unlinked.has(name));
  return {
    code: 'members-unmatched',
    certainty: 'suspected',
    summary: `Votes by links from addresses that no known member has: ${formatNames(links.flatMap(({ peer }) => peer ?? []))}. The probe counts them for the members without a link: ${formatNames(unlinked)}.`,
    evidence: [...formatEvidence(links), ...resolved(missing)],
    cause:
      "The members' names resolve to addresses that differ from those in the peers' packets: a service with a ClusterIP for each pod, NAT between the pods, the other address family, or a wrong name.",
    remedy:
      "Configure names that resolve to each member's own pod address (the headless service of the StatefulSet), or the pod addresses themselves.",
  };
}
