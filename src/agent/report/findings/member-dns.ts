/** Detects member names that do not resolve. */

import { formatPodFqdn, isAddress, isDnsOutage } from '../../../common/model/names.ts';
import { getReadinessOverride } from '../../../common/model/readiness.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatNameList, truncateList } from '../../../common/util/pure/lists.ts';
import {
  hasConditionLasted,
  isOneShotScan,
  type TrackedConditionKey,
} from '../../quorum/conditions.ts';
import { isPeerUnreachable } from '../../quorum/ensemble/partition.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { isListening } from '../../quorum/local/in-quorum.ts';
import { findOwnNames } from '../../quorum/members/own-names.ts';
import {
  listNamedPeers,
  listRequiredPorts,
  type Member,
} from '../../quorum/members/resolve-members.ts';
import { findLocalMemberMissingFromDns } from '../../quorum/readiness/evaluate-readiness.ts';
import { formatPortNumbersForRole } from '../format.ts';
import {
  ABSENT_PODS_EXPLANATION,
  describeAbsentPods,
  includesPeer,
  listPodsAbsentFromQuorum,
} from './absent-pods.ts';
import { hasSymptomLasted } from './durations.ts';
import type { CauseAndRemedy, FindingWithoutSeverity } from './finding.ts';
import { appearsIsolated } from './peer-facts.ts';

/**
 * How long a connected member's DNS name may fail to resolve before this is reported. The name of a
 * replaced pod resolves again much sooner.
 */
const REMOVED_NAME_GRACE_MS = 120_000;

const FAILING_DNS_EXPLANATION: CauseAndRemedy = {
  cause:
    "This pod's DNS queries get no answer or an error. The cluster's DNS servers are down, or a network policy that isolates egress does not allow DNS.",
  remedy:
    "Check the cluster's DNS pods (kubectl get pod -n kube-system), and allow egress to them on port 53 (5353 on OpenShift), for UDP and TCP, in the network policies of this pod. Restart no member until the names resolve.",
};

export function listDnsSymptoms(evaluation: Evaluation): TrackedConditionKey[] {
  const conditions: TrackedConditionKey[] = [];
  for (const { name } of evaluation.members.filter(isUnresolved))
    conditions.push(`finding members-unresolved ${name}`);
  for (const { name } of evaluation.members.filter(isLookupFailing))
    conditions.push(`finding quorum-at-risk ${name}`);
  return conditions;
}

/** Formats each member's latest DNS result as a line of evidence. */
export function formatDnsResults(members: readonly NamedHost[]): string[] {
  return truncateList(
    members.map(({ name, addresses, answer, literal }) => {
      if (literal) return name;
      if (answer?.kind === 'unpublished') return `${name}: no address (ENOTFOUND)`;
      if (answer?.kind === 'failed') return `${name}: ${answer.reason}`;
      return `${name}: ${truncateList(addresses).join(', ') || 'no address'}`;
    }),
  );
}

/** Returns true if the name has been looked up but has never resolved. */
export function isUnresolved({ literal, addresses, answer }: Member): boolean {
  return !literal && addresses.length === 0 && answer !== null && answer.kind !== 'published';
}

/** Lists the members whose names still have not resolved after the grace period. */
export function listUnresolvedMembers({ members, history }: Evaluation): Member[] {
  return members.filter(
    (member) =>
      isUnresolved(member) && hasSymptomLasted(history, 'members-unresolved', member.name),
  );
}

type NamedHost = Pick<Member, 'name' | 'addresses' | 'answer' | 'literal'>;

/** Returns the pod's own name in the form of a member, if no member list has it. */
function findUnlistedSelf(evaluation: Evaluation): NamedHost | null {
  const own = findOwnNames(evaluation);
  return own && { name: own.name, addresses: own.pod.addresses, answer: own.pod, literal: false };
}

/** Returns the other members, or else this pod, if the lookups of all their names fail repeatedly. */
function listPeersDuringDnsOutage(evaluation: Evaluation): readonly NamedHost[] {
  const { members, peers } = evaluation;
  const self = findUnlistedSelf(evaluation);
  const named = self === null ? listNamedPeers(members) : [self];
  // An isolated pod does not reach DNS either, but DNS is then not at fault.
  const isIsolated =
    (self === null && peers.every(({ reach }) => isPeerUnreachable(reach))) ||
    appearsIsolated(evaluation);
  return !isIsolated && isDnsOutage(named.map(({ answer }) => answer)) ? named : [];
}

/** A new pod's name is published once the pod has an address or is ready, and DNS may cache its absence for 30 s. */
const NEW_NAME_GRACE_MS = 35_000;

function findSelfMissingFromDns(evaluation: Evaluation): NamedHost | null {
  const { members, settings, history } = evaluation;
  const self = findUnlistedSelf(evaluation);
  if (self === null) return findLocalMemberMissingFromDns(members, settings.identity);
  const { answer } = self;
  return answer?.kind === 'unpublished' && history.nowMs - answer.sinceMs >= NEW_NAME_GRACE_MS
    ? self
    : null;
}

/** Explains the silence of these peers if DNS has neither their names nor this pod's. Their last addresses then prove nothing. */
export function explainHiddenNames(
  evaluation: Evaluation,
  peers: readonly string[],
): CauseAndRemedy | null {
  const { members, history } = evaluation;
  // An isolation makes every pod unready, and a Service may then hide them all.
  if (isOneShotScan(history) || appearsIsolated(evaluation)) return null;
  const hidden = members.filter(({ answer }) => answer?.kind === 'unpublished');
  const areHidden =
    members.length === 0 || (peers.length > 0 && peers.every((peer) => includesPeer(hidden, peer)));
  if (!areHidden || findSelfMissingFromDns(evaluation) === null) return null;
  return {
    cause:
      "DNS does not publish this pod's name or those of its peers, so the servers cannot find each other's current addresses.",
    remedy: formatFindingRemedy('bootstrap-unpublished'),
    sentence: { id: 'names-missing' },
  };
}

/** Explains a missing quorum without a member list, if the headless Service has no address but this pod's. */
export function explainOnlyPod(evaluation: Evaluation): CauseAndRemedy | null {
  const service = findOwnNames(evaluation)?.service;
  const { podAddresses, links } = evaluation.sockets;
  if (service?.kind !== 'published' || links.length > 0) return null;
  if (!service.addresses.every((address) => podAddresses.includes(address))) return null;
  const { cause, remedy } = ABSENT_PODS_EXPLANATION;
  return {
    cause,
    remedy: `DNS lists no other pod in this pod's headless Service. ${remedy}`,
    sentence: { id: 'only-pod' },
  };
}

/** Explains why a server without a quorum does not connect to its peers. */
export function explainDnsOutage(evaluation: Evaluation): CauseAndRemedy | null {
  // A server that has stored the members' addresses needs no lookup to dial them.
  const hosts = evaluation.observation.queryResults.server?.status.members?.flatMap(
    (one) => one.hosts,
  );
  const dialsAddresses = hosts !== undefined && hosts.length > 1 && hosts.every(isAddress);
  return dialsAddresses || listPeersDuringDnsOutage(evaluation).length === 0
    ? null
    : { ...FAILING_DNS_EXPLANATION, sentence: { id: 'dns-down' } };
}

/** An outage of DNS gets no grace period, because the replacement of a pod does not cause one. */
function detectDnsOutage(evaluation: Evaluation): FindingWithoutSeverity | null {
  const failing = listPeersDuringDnsOutage(evaluation);
  if (failing.length === 0) return null;
  const isIn = evaluation.quorumStatus.inQuorum.kind === 'in';
  return {
    code: isIn ? 'quorum-at-risk' : 'members-unresolved',
    certainty: 'confirmed',
    summary: `The DNS lookups of ${evaluation.members.length > 0 ? 'all other members' : "the pods' names"} fail, so ${isIn ? 'a restarted server could not rejoin' : 'the server cannot find them by name'}: ${formatNameList(failing.map(({ name }) => name))}.`,
    evidence: formatDnsResults(failing),
    ...FAILING_DNS_EXPLANATION,
    sentence: isIn ? null : (explainDnsOutage(evaluation)?.sentence ?? null),
  };
}

/** Reports an outage of DNS, or else the single names that do not resolve. */
export function detectFailedLookups(evaluation: Evaluation): FindingWithoutSeverity[] {
  const outage = detectDnsOutage(evaluation);
  if (outage !== null) return [outage];
  return [detectUnresolvedMembers(evaluation), detectRemovedNames(evaluation)].filter(
    (finding) => finding !== null,
  );
}

function detectUnresolvedMembers(evaluation: Evaluation): FindingWithoutSeverity | null {
  const absent = listPodsAbsentFromQuorum(evaluation);
  const sentence = { id: 'pods-absent', peers: absent.map(({ name }) => name) } as const;
  // A name that has resolved before is spelled correctly and its pod has existed, so no grace period applies.
  if (absent.some(({ addresses }) => addresses.length > 0))
    return {
      code: 'members-unresolved',
      certainty: 'suspected',
      summary: describeAbsentPods(absent),
      evidence: formatDnsResults(absent),
      ...ABSENT_PODS_EXPLANATION,
      sentence,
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
    ...(absent.length > 0 && { sentence }),
    cause: isDnsFailing
      ? 'DNS lookups of these names fail, so quorum-probe cannot tell whether the members exist.'
      : '--members, --members-file, --service or --replicas is wrong, the pods were never created, or the headless service does not publish them.',
    remedy: formatFindingRemedy('members-unresolved', {
      NOTE: full && `this pod's own full name is ${full}`,
    }),
  };
}

/** Detects the deadlock in which DNS hides unready pods, but pods need DNS to become ready. */
export function detectUnpublishedPod(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { readiness, members, quorumStatus, settings, sockets } = evaluation;
  const bootstrap = getReadinessOverride(readiness)?.by === 'bootstrap';
  const { identity, profile } = settings;
  // With `--bootstrap`, the pod's name resolves only because the sidecar forces readiness. Keep
  // reporting the problem, because the Service is still misconfigured.
  const self = bootstrap
    ? members.find((member) => member.self)
    : findSelfMissingFromDns(evaluation);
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
    ...(gone.every(({ answer }) => answer?.kind === 'failed') && FAILING_DNS_EXPLANATION),
  };
}
