import {
  getConnectionsPerMemberPair,
  type PortSpec,
  requiresConnectionInEachDirection,
} from '../../model/profile.ts';
import type { Ensemble } from '../../model/settings.ts';
import { type Address, isIPv6, type Socket } from '../../model/socket.ts';
import { listPeersOnUnlistedNetwork } from '../connections/other-networks.ts';
import {
  getSocketsFirstSeenMs,
  isConnectionSeenInTwoScans,
  isPendingConnect,
} from '../connections/peer-connections.ts';
import {
  countUsableConnectionsWithoutSourceIp,
  getOldestDnsLookupTimeMs,
  includesProxyInboundSockets,
  type Peer,
  type QuorumRuleInput,
} from '../connections/quorum-peers.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { countObservers, findMemberByAddress, type Member } from '../members/resolve-members.ts';
import {
  createUnknownMembership,
  decideQuorumFromVoteCount,
  IN_QUORUM,
  type QuorumMembership,
} from './in-quorum.ts';
import { isLeaderByServerStatus } from './server-faults.ts';

interface LinkedVoters {
  /** The number of connected voters, including those behind a mesh proxy. */
  readonly voters: number;
  /**
   * The IP addresses of connected peers that match no known member. An address is repeated if
   * several members may share it through NAT.
   */
  readonly unknownAddresses: readonly Address[];
  /** The other voters that have no working connection with the local member. */
  readonly missing: readonly Member[];
  /** True if more peers are connected than the ensemble has voters, so that some of them cannot be voters. */
  readonly tooMany: boolean;
}

/**
 * Counts the other voting members that have a working connection with the local server on the given
 * port.
 */
function countLinkedVoters(
  input: QuorumRuleInput,
  peers: readonly Peer[],
  spec: PortSpec,
): LinkedVoters {
  const { ensemble } = input.settings;
  const linked = dropTransientPeers(input, listLinkedPeers(peers, spec));
  const named = matchVoters(input, linked);
  // If both members of a pair open connections, the outbound connections show every peer's address.
  // Inbound connections with an unknown or hidden source can then be ignored.
  const isEachNamed = requiresConnectionInEachDirection(spec);
  const unknownAddresses = linked
    .filter(({ address }) => !isEachNamed && named.unknownAddresses.has(address))
    .flatMap(({ address, pairs }) => Array.from({ length: pairs }, () => address));
  const hidden = isEachNamed ? 0 : countUsableConnectionsWithoutSourceIp(peers);
  if (hidden === 0) {
    const unanswered = spec.alsoUsedBy === undefined ? 0 : countUnansweredPeers(input, peers);
    return {
      ...limitToEnsembleSize(ensemble, named, 0, unanswered),
      unknownAddresses,
      missing: named.missing,
    };
  }
  const known = new Set(linked.map(({ address }) => address));
  const behind = countHiddenVoters(
    input,
    known,
    Math.ceil(hidden / (getConnectionsPerMemberPair(spec)?.usual ?? 1)),
  );
  const missing = named.missing.filter((member) => !behind.linked.has(member));
  return { ...limitToEnsembleSize(ensemble, named, behind.voters, 0), unknownAddresses, missing };
}

/**
 * Counts the voters that connect through a mesh proxy that hides their source address. The count
 * cannot exceed the number of connections that reach the server, or the number of distinct pods
 * that are connected to the proxy.
 */
function countHiddenVoters(
  input: QuorumRuleInput,
  known: ReadonlySet<Address>,
  links: number,
): Pick<VoterMatch, 'voters' | 'linked'> {
  const { sockets, settings, members, quorumPeers } = input;
  const captured = quorumPeers.captured.filter(
    ({ address, status }) => status === 'linked' && !known.has(address),
  );
  const { voters, linked } = matchVoters(input, captured);
  const located = captured.filter(
    ({ address }) => findMemberByAddress(members, address)?.observer === true,
  );
  const observers =
    settings.ensemble.kind === 'members'
      ? located.length + countUnresolvedObservers(members)
      : countObservers(settings.ensemble);
  const voterLinks = Math.max(0, links - observers);
  // If the socket data omits some of the mesh proxy's inbound sockets, the distinct pods cannot be
  // counted, so the number of connections to the server is used alone.
  const isShown = sockets.coverage.kind !== 'truncated' && includesProxyInboundSockets(sockets);
  return { voters: isShown ? Math.min(voterLinks, voters) : voterLinks, linked };
}

/**
 * Counts the non-voting members whose DNS names do not resolve. Callers subtract this number from
 * the unidentified peers, so that an observer is not counted as a voter.
 */
function countUnresolvedObservers(members: readonly Member[]): number {
  return members.filter(({ observer, addresses }) => observer && addresses.length === 0).length;
}

/**
 * Returns the total number of connected voters, limited by the configured cluster size. If there
 * are more peers than voters, the function sets `tooMany` and does not count the doubtful peers.
 * Unreachable peers count toward the limit, because they may be the real voters.
 */
function limitToEnsembleSize(
  ensemble: Ensemble,
  { voters, tooMany }: VoterMatch,
  hidden: number,
  unanswered: number,
): Pick<LinkedVoters, 'voters' | 'tooMany'> {
  if (ensemble.kind !== 'size') return { voters: voters + hidden, tooMany };
  const others = ensemble.voters - 1;
  if (voters > others) return { voters: 0, tooMany: true };
  if (voters + unanswered > others)
    return { voters: Math.max(0, others - unanswered), tooMany: true };
  return voters + hidden > others
    ? { voters, tooMany: true }
    : { voters: voters + hidden, tooMany };
}

/** Counts the peers that have only pending connection attempts. */
function countUnansweredPeers({ history }: QuorumEvaluationInput, peers: readonly Peer[]): number {
  return peers.filter(
    ({ address, links }) =>
      address !== null &&
      links.every((link) => isPendingConnect(link) && isConnectionSeenInTwoScans(link, history)),
  ).length;
}

interface SeenPeer {
  readonly address: Address;
  readonly rows: readonly Socket[];
}

interface LinkedPeer extends SeenPeer {
  /**
   * The number of members that may be behind this address, estimated from its number of
   * connections. It exceeds 1 if members share an address through NAT.
   */
  readonly pairs: number;
}

/** Lists the connected peers, except those whose address is hidden by a service mesh proxy. */
function listLinkedPeers(peers: readonly Peer[], spec: PortSpec): LinkedPeer[] {
  return peers.flatMap(({ address, links, usable, status }) => {
    if (address === null || status !== 'linked') return [];
    const pairs = Math.max(1, Math.floor(usable / (getConnectionsPerMemberPair(spec)?.usual ?? 1)));
    return { address, rows: links.flatMap(({ rows }) => rows), pairs };
  });
}

/**
 * Ignores an extra peer, such as a port scanner, if all voters are already connected. The extra
 * peer is no longer ignored after `persistMs`, because it may be a real voter.
 */
function dropTransientPeers(
  { settings, history }: QuorumEvaluationInput,
  linked: LinkedPeer[],
): LinkedPeer[] {
  const { ensemble } = settings;
  if (ensemble.kind !== 'size' || linked.length < ensemble.voters) return linked;
  const { nowMs, persistMs } = history;
  const getArrivalMs = ({ rows }: LinkedPeer): number => getSocketsFirstSeenMs(rows, history);
  const inOrder = linked.toSorted((a, b) => getArrivalMs(a) - getArrivalMs(b));
  const taken = inOrder.slice(0, ensemble.voters - 1);
  const lastMs = Math.max(...taken.map(getArrivalMs));
  const areTransient = inOrder
    .slice(taken.length)
    .every((one) => getArrivalMs(one) > lastMs && nowMs - getArrivalMs(one) < persistMs);
  return areTransient ? taken : linked;
}

/** The result of matching peer addresses against the member list. */
interface VoterMatch {
  readonly voters: number;
  readonly linked: ReadonlySet<Member>;
  /** The other voters that no address matched. */
  readonly missing: readonly Member[];
  readonly unknownAddresses: ReadonlySet<Address>;
  /**
   * True if new unknown addresses outnumber the missing voters. Pod replacements then cannot
   * explain all of the new addresses.
   */
  readonly tooMany: boolean;
}

/** Counts the distinct voters among the connected peers. */
function matchVoters(
  { settings: { ensemble }, members, history, hasServiceAddresses }: QuorumEvaluationInput,
  seen: readonly SeenPeer[],
): VoterMatch {
  const linked = new Set<Member>();
  const unknownAddresses = new Set<Address>();
  if (ensemble.kind !== 'members') {
    const voters = Math.max(0, seen.length - countObservers(ensemble));
    return { voters, linked, missing: [], unknownAddresses, tooMany: false };
  }
  const lookedUpMs = getOldestDnsLookupTimeMs(members);
  let fresh = 0;
  for (const { address, rows } of seen) {
    const member = findMemberByAddress(members, address);
    if (member !== undefined) linked.add(member);
    else if (getSocketsFirstSeenMs(rows, history) > lookedUpMs) fresh += 1;
    else unknownAddresses.add(address);
  }
  const others = members.filter(({ observer, self }) => !observer && !self);
  const missing = others.filter((member) => !linked.has(member));
  if (hasServiceAddresses) {
    // The member list contains Service IPs, but connections arrive from pod IPs. The peers cannot
    // be identified, so count the distinct source addresses instead.
    const unlinkedObservers = members.filter(
      (member) => member.observer && !member.self && !linked.has(member),
    ).length;
    const translated = Math.max(0, fresh + unknownAddresses.size - unlinkedObservers);
    const maxVoters = others.length - (members.some(({ self }) => self) ? 0 : 1);
    const voters = Math.min(maxVoters, others.length - missing.length + translated);
    return { voters, linked, missing, unknownAddresses: new Set(), tooMany: false };
  }
  const missingByName = missing.filter(({ literal }) => !literal).length;
  const observers = countUnresolvedObservers(members);
  const mayVote = Math.max(0, fresh - observers);
  const tooMany = missingByName > 0 && mayVote > missingByName;
  const voters = others.length - missing.length + (tooMany ? 0 : Math.min(mayVote, missingByName));
  const left = [...unknownAddresses].slice(Math.max(0, observers - fresh));
  return { voters, linked, missing, unknownAddresses: new Set(left), tooMany };
}

/**
 * The number of votes, and whether they form a quorum. `unmatched` is the number of those votes
 * that come from addresses of no known member.
 */
interface Votes {
  readonly votes: number | null;
  readonly unmatched: number;
  readonly inQuorum: QuorumMembership;
}

export function recheckQuorumWithVoteCount(
  count: Votes,
  votes: number | null,
  majority: number | null,
): Votes {
  if (votes === null || votes === count.votes) return { ...count, votes };
  return { ...count, votes, inQuorum: decideQuorumFromVoteCount(votes, majority) };
}

/**
 * Counts the connected voters plus the local member's vote (`ownVote`), and decides whether they
 * form a quorum. A peer whose IP address matches no member counts as a voter only in these cases:
 * - Only the cluster size is configured.
 * - The peer appeared after the last DNS lookup and may be a replaced pod.
 * - The local server confirms that it is the leader.
 * - The members appear to be behind NAT.
 * - The peer is connected over a network that the member list does not cover.
 */
export function countVotesAndCheckQuorum(
  input: QuorumRuleInput,
  peers: readonly Peer[],
  spec: PortSpec,
  ownVote: number,
): Votes {
  const { majority, confirmedAddresses, sockets } = input;
  const leads = isLeaderByServerStatus(input) === true;
  const linked = countLinkedVoters(input, peers, spec);
  const matched = ownVote + linked.voters;
  if (linked.tooMany && (majority === null || matched < majority)) {
    return {
      votes: null,
      unmatched: 0,
      inQuorum: leads ? IN_QUORUM : createUnknownMembership('too-many'),
    };
  }
  // A missing member may be connected from an unknown address through NAT. NAT is ruled out if the
  // member has used its own address before, or if the member is unreachable.
  const dialled = new Set(sockets.links.filter(isPendingConnect).map(({ peer }) => peer));
  const isAccountedFor = (address: Address): boolean =>
    confirmedAddresses.has(address) || dialled.has(address);
  // If the local server reports that it is a serving leader, it must have a majority. If too few
  // known voters are connected for that, some of the unknown addresses must be voters.
  const hasUnknownVoters = leads && (majority === null || matched < majority);
  const missing = hasUnknownVoters
    ? linked.missing
    : linked.missing.filter(({ addresses }) => !addresses.some(isAccountedFor));
  const possible = Math.min(linked.unknownAddresses.length, missing.length);
  const needed = majority === null ? possible : majority - matched;
  const isUnmatched =
    possible > 0 &&
    (hasUnknownVoters || areAddressesTranslated(input, { ...linked, missing }, needed));
  // A member can move to another network, so the earlier use of its listed address rules nothing out.
  const elsewhere = listPeersOnUnlistedNetwork(input, spec.role);
  const moved = new Set(linked.unknownAddresses.filter((address) => elsewhere.has(address))).size;
  const unmatched = Math.max(isUnmatched ? possible : 0, Math.min(moved, linked.missing.length));
  const votes = matched + unmatched;
  return { votes, unmatched, inQuorum: decideQuorumFromVoteCount(votes, majority) };
}

/**
 * Returns true if unknown source addresses probably belong to members, as with NAT or dual-stack
 * networking. One of these conditions must hold:
 * - An earlier scan reached the same conclusion.
 * - The number of unknown addresses equals the number of missing voters.
 * - At least `needed` missing voters resolve to this pod's address or to another IP family.
 */
function areAddressesTranslated(
  { sockets, members, hadUnmatchedVotes }: QuorumEvaluationInput,
  { unknownAddresses, missing }: LinkedVoters,
  needed: number,
): boolean {
  // If the local pod matches no entry of the member list, one of the missing voters is the pod itself.
  const others = missing.length - (members.some(({ self }) => self) ? 0 : 1);
  if (hadUnmatchedVotes || unknownAddresses.length === others) return true;
  const own = new Set(sockets.podAddresses);
  const families = new Set(unknownAddresses.map(isIPv6));
  const wrong = missing.filter(
    ({ addresses }) =>
      addresses.length > 0 &&
      (addresses.every((address) => own.has(address)) ||
        addresses.every((address) => !families.has(isIPv6(address)))),
  );
  return needed > 0 && wrong.length >= needed;
}
