import type { Link } from '../model/link.ts';
import {
  dialsBothWays,
  getElectionPort,
  getQuorumPort,
  isPeerPort,
  needsMajority,
  type PortSpec,
  type Profile,
} from '../model/profile.ts';
import type { PeerReport } from '../model/report.ts';
import { coversListener } from '../model/socket.ts';
import type { EvaluationInput } from './input.ts';
import { getLinksByRole, isLinkSeenTwice, isPendingConnect, isUsable } from './links.ts';
import { listServingPorts, type Member } from './members.ts';
import {
  coversAllConnections,
  createUnknownMembership,
  getListenerState,
  getVotes,
  type ListenerState,
  type Membership,
  markUnknownIfRowsMissing,
  OUT_OF_QUORUM,
  type RuleResult,
} from './membership.ts';
import {
  combineLinkStatus,
  listPeerLinks,
  type PeerStatus,
  type RuleInput,
  showsCapturePort,
} from './peers.ts';
import { getReceiveQueueKey, isQueueStuck, MIN_BACKLOG_BYTES } from './queues.ts';
import { evaluateIsolation, type Isolation } from './reachability.ts';
import { applyQuorumRule } from './rules/index.ts';

/** Where this member stands. */
export type QuorumStatus = RuleResult & {
  /** Membership by the links alone: a closed port or a cut network may yet take it away. */
  readonly inQuorumByLinks: Membership;
  /** Whether the ports without which it does not serve are open. */
  readonly serving: ListenerState;
  /** Whether its peers stopped answering, before its own sockets notice. */
  readonly isolation: Isolation;
};

/** Role and membership in the quorum by the profile's quorum rule, as far as what was read can tell. */
export function evaluateQuorumStatus(input: RuleInput): QuorumStatus {
  const { sockets } = input;
  const result = markUnknownIfTimersMissing(
    input,
    markUnknownIfRowsMissing(input, markUnknownIfPeersAmbiguous(input, applyQuorumRule(input))),
  );
  // Whether the connections may be taken for the server's own.
  const isOwned = sockets.owner.kind !== 'unproven' || sockets.owner.trusted;
  const serving = checkServingPorts(input);
  const isKnown = serving === 'closed' || isOwned || result.inQuorum.kind === 'out';
  const inQuorumByLinks = isKnown ? result.inQuorum : createUnknownMembership('owner');
  // A member that is cut off from its peers is in no quorum, however quiet its own sockets still are.
  const isolation = evaluateIsolation(input, result);
  const isCutOff = inQuorumByLinks.kind === 'in' && isolation.kind === 'isolated';
  const inQuorum = serving === 'closed' || isCutOff ? OUT_OF_QUORUM : inQuorumByLinks;
  return { ...result, inQuorum, inQuorumByLinks, serving, isolation };
}

/**
 * Whether it is in a quorum is unknown where a listing leaves too few members without those on whose links something waits.
 * What is not acknowledged is sent again by a timer, which a listing may lack; what is not read, in the one look there is,
 * may be just come.
 */
function markUnknownIfTimersMissing(
  { sockets, quorumPeers, majority, history, settings }: RuleInput,
  result: RuleResult,
): RuleResult {
  if (sockets.coverage.kind !== 'listing' || result.inQuorum.kind !== 'in') return result;
  const readsOften = settings.profile.quorum.kind === 'pairwise';
  const linked = quorumPeers.members.filter(({ status }) => status === 'linked');
  const waiting = linked.filter(({ links }) =>
    links.some(
      (link) =>
        (readsOften && isQueueStuck(history, getReceiveQueueKey(link))) ||
        link.rows.some(
          ({ timer, txQueueBytes }) => timer === 'none' && txQueueBytes >= MIN_BACKLOG_BYTES,
        ),
    ),
  ).length;
  const mayStandStill = waiting > 0 && 1 + linked.length - waiting < (majority ?? 2);
  return mayStandStill ? { ...result, inQuorum: createUnknownMembership('waiting') } : result;
}

/**
 * Whoever connected may be a member or a client: where it would be in a quorum with those who may be members,
 * it is not known whether it is in one.
 */
function markUnknownIfPeersAmbiguous(
  { quorumPeers, majority, settings }: RuleInput,
  result: RuleResult,
): RuleResult {
  const { ambiguousCount: unsure } = quorumPeers;
  if (result.inQuorum.kind !== 'out' || unsure === 0) return result;
  const { quorum } = settings.profile;
  const votes = getVotes(result) ?? 1;
  const isLed = quorum.kind === 'star' && quorum.dials === 'leader';
  if (majority !== null && !isLed && votes + unsure < majority) return result;
  const inQuorum = createUnknownMembership('who-connects');
  return result.role === 'leader' || result.role === 'member'
    ? { ...result, inQuorum, votes: null }
    : { role: 'unknown', inQuorum, basis: 'none' };
}

/** Whether every port without which this member does not serve is open, and within reach of its peers. */
function checkServingPorts({ sockets, settings, members, size }: EvaluationInput): ListenerState {
  const isAlone = size === 1 || size === null;
  const { listeners, provenRoles, mesh } = sockets;
  // Not where it listens on loopback, unless a mesh delivers there.
  const isReachable = ({ role }: PortSpec): boolean =>
    mesh.inbound === 'loopback' ||
    provenRoles.has(role) ||
    listeners.some((listener) => listener.role === role && listener.reach !== 'loopback');
  const listening = listServingPorts(settings.profile, members).map((spec) => {
    const own = getListenerState(sockets, spec);
    const isHidden = own === 'open' && !isAlone && isPeerPort(spec) && !isReachable(spec);
    if (!isHidden) return own;
    return spec.ports.every((port) => coversListener(sockets.coverage, port))
      ? 'closed'
      : 'not-seen';
  });
  if (listening.includes('closed')) return 'closed';
  return listening.includes('not-seen') ? 'not-seen' : 'open';
}

/** A configured peer as its links stand. */
export type ConfiguredPeer = Omit<PeerReport, 'vitals' | 'reach'>;

/** How each configured peer stands with this member, on the port that matters for its role. */
export function evaluateConfiguredPeers(
  input: RuleInput,
  quorumStatus: QuorumStatus,
): ConfiguredPeer[] {
  const spec = getRelevantPort(input.settings.profile, quorumStatus);
  const statusOf =
    spec === null ? (): PeerStatus => 'unknown' : statusOn(input, spec, quorumStatus);
  return input.members
    .filter(({ self }) => !self)
    .map((member) => ({
      name: member.name,
      addresses: [...member.addresses],
      status: statusOf(member),
    }));
}

/** The quorum port, or the election port while there is no leader to be linked with. */
export function getRelevantPort(profile: Profile, { role }: QuorumStatus): PortSpec | null {
  if (role === 'looking') return getElectionPort(profile);
  return role === 'leader' || role === 'learner' || role === 'member'
    ? getQuorumPort(profile)
    : null;
}

/** Tells how a member stands with this one on a port, by what is seen of all peers there. */
function statusOn(
  input: RuleInput,
  spec: PortSpec,
  { role }: QuorumStatus,
): (member: Member) => PeerStatus {
  const { sockets, history, quorumPeers } = input;
  const links = getLinksByRole(sockets, spec.role);
  const hidden = links.filter(({ peer }) => peer === null);
  const carrying = hidden.filter((link) => isUsable(link, history)).length;
  const captured = new Map(quorumPeers.captured.map(({ address, status }) => [address, status]));
  const behindProxy = [...captured.values()].filter((status) => status === 'linked').length;
  // A peer without a link is missing only where every connection of the port was read.
  const missing: PeerStatus = coversAllConnections(sockets, spec) ? 'missing' : 'unknown';
  return ({ addresses, literal }) => {
    const own = links.filter(({ peer }) => peer !== null && addresses.includes(peer));
    if (own.length > 0) {
      const status = combineLinkStatus(input, own, spec);
      return status === 'missing' ? missing : status;
    }
    // A learner needs its leader alone; what it has with the others is not to be judged.
    if (role === 'learner') return 'unknown';
    // Where each end dials the other, a link that goes out would show this peer by its address.
    const [status] = dialsBothWays(spec) ? [] : addresses.flatMap((one) => captured.get(one) ?? []);
    if (status === undefined) {
      const mayBeHidden = !dialsBothWays(spec) && carrying > 0 && !showsCapturePort(sockets);
      return mayBeHidden || (addresses.length === 0 && !literal) ? 'unknown' : missing;
    }
    if (status !== 'linked') return status === 'missing' ? missing : status;
    if (carrying === 0) return missing;
    // Fewer links than peers behind the proxy: which of them lacks its link is hidden.
    return carrying >= behindProxy ? 'linked' : 'unknown';
  };
}

/**
 * How many of the other voters have no link with this member, by their number alone. One whose link is
 * in trouble is not missing: the trouble is told by itself.
 */
export function countMissingVoters(input: RuleInput, quorumStatus: QuorumStatus): number {
  const { sockets, history, settings, size, quorumPeers } = input;
  const { profile } = settings;
  const spec = getQuorumPort(profile);
  if (spec === null || size === null || !coversAllConnections(sockets, spec)) return 0;
  if (!needsMajority(profile.quorum)) {
    // Where there are no votes to count, a member with no link at all still lacks every other one.
    const isAlone =
      quorumPeers.ambiguousCount === 0 &&
      quorumPeers.members.every(({ status }) => status === 'missing');
    return quorumStatus.role === 'member' && isAlone ? size - 1 : 0;
  }
  const votes = getVotes(quorumStatus);
  if (votes === null) return 0;
  const named = quorumPeers.members.filter(({ address }) => address !== null);
  // The leader of a star does not count a follower that it has to dial.
  const isDialled = (link: Link): boolean =>
    profile.quorum.kind === 'star' && isPendingConnect(link) && isLinkSeenTwice(link, history);
  const inTrouble = named.filter(
    ({ links, status }) => status === 'stalled' || status === 'connecting' || links.some(isDialled),
  ).length;
  const byName = named.filter(
    ({ links, status }) => status === 'linked' && !links.some(isDialled),
  ).length;
  // Where each end dials the other, the links that go out show every peer by name.
  const hidden = dialsBothWays(spec)
    ? 0
    : listPeerLinks(quorumPeers.members.filter(({ address }) => address === null)).length;
  const uncounted = Math.max(0, hidden - (votes - 1 - byName));
  const stalled = quorumPeers.captured.filter(({ status }) => status === 'stalled').length;
  return Math.max(0, size - votes - inTrouble - Math.min(stalled, uncounted));
}
