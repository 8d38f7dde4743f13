/** Counts the votes in the table of peers. */
import {
  getConnectionsPerMemberPair,
  getPortSpec,
  type PortSpec,
  requiresConnectionInEachDirection,
} from '../../../common/model/profile.ts';
import {
  countTranslatedVoters,
  includesProxyInboundSockets,
} from '../connections/identify-peers.ts';
import { isConnectionSeenInTwoScans, isPendingConnect } from '../connections/peer-connections.ts';
import {
  findHiddenPeer,
  listLinkedPeers,
  type Peer,
  type QuorumRuleInput,
} from '../connections/peer-table.ts';
import { countObservers, hasNeverResolved, type Member } from '../members/resolve-members.ts';
import {
  createUnknownMembership,
  decideQuorumFromVoteCount,
  IN_QUORUM,
  type QuorumMembership,
} from './in-quorum.ts';
import { isLeaderByServerStatus } from './server-faults.ts';

/** `unmatched` is the number of the votes that come from addresses of no known member. */
interface Votes {
  readonly votes: number | null;
  readonly unmatched: number;
  readonly inQuorum: QuorumMembership;
}

interface VoterMatch {
  /** The number of other voters that are connected. */
  readonly voters: number;
  /** The other voters that no peer was matched with. */
  readonly missing: readonly Member[];
  /** The unidentified peers that were not counted. */
  readonly strangers: readonly Peer[];
  /** True if more peers are connected than the ensemble has voters, so that some of them cannot be voters. */
  readonly tooMany: boolean;
}

/** Counts the voters among `peers` plus the local member's own vote, and decides whether they form a quorum. */
export function countVotesAndCheckQuorum(
  input: QuorumRuleInput,
  peers: readonly Peer[],
  role: string,
  ownVote: number,
): Votes {
  const { majority } = input;
  const spec = getPortSpec(input.settings.profile, role);
  const { voters, missing, strangers, tooMany } = countLinkedVoters(input, peers, spec);
  const matched = ownVote + voters;
  const needed = majority === null ? null : majority - matched;
  const lacksVotes = needed === null || needed > 0;
  const leads = isLeaderByServerStatus(input) === true;
  if (tooMany && lacksVotes) {
    const inQuorum = leads ? IN_QUORUM : createUnknownMembership('too-many');
    return { votes: null, unmatched: 0, inQuorum };
  }
  // If both members of a pair open connections, the outbound ones show every peer's address.
  const candidates = requiresConnectionInEachDirection(spec) ? [] : strangers;
  // Members can share an address through NAT, which the number of connections shows.
  const unknown = candidates.flatMap(({ address, usable }) =>
    Array.from(
      { length: Math.max(1, Math.floor(usable / countPerPair(spec))) },
      () => address ?? '',
    ),
  );
  // A serving leader has a majority, so some of the unknown addresses must be voters.
  const translated =
    leads && lacksVotes ? unknown.length : countTranslatedVoters(input, unknown, missing, needed);
  // A member can move to another network, so the earlier use of its listed address rules nothing out.
  const moved = candidates.filter(({ evidence }) => evidence === 'other-network').length;
  const unmatched = Math.min(missing.length, Math.max(translated, moved));
  const votes = matched + unmatched;
  const inQuorum = decideQuorumFromVoteCount(votes, majority);
  const unresolved = Math.min(
    strangers.filter(({ evidence }) => evidence === 'unresolved').length,
    missing.filter(hasNeverResolved).length,
  );
  return inQuorum.kind === 'out' && unresolved >= (needed ?? 0)
    ? { votes: null, unmatched: 0, inQuorum: createUnknownMembership('unresolved') }
    : { votes, unmatched, inQuorum };
}

export function recheckQuorumWithVoteCount(
  count: Votes,
  votes: number | null,
  majority: number | null,
): Votes {
  if (votes === null || votes === count.votes) return { ...count, votes };
  return { ...count, votes, inQuorum: decideQuorumFromVoteCount(votes, majority) };
}

function countPerPair(spec: PortSpec): number {
  return getConnectionsPerMemberPair(spec)?.usual ?? 1;
}

/** If only the ensemble's size is known and more peers than that are connected, the doubtful ones are not counted. */
function countLinkedVoters(
  input: QuorumRuleInput,
  peers: readonly Peer[],
  spec: PortSpec,
): VoterMatch {
  const { settings, history } = input;
  const others = settings.ensemble.kind === 'size' ? settings.ensemble.voters - 1 : Infinity;
  const linked = dropTransientPeers(input, listLinkedPeers(peers), others);
  const named = matchVoters(input, linked);
  if (named.voters > others) return { ...named, voters: 0, tooMany: true };
  const hidden = requiresConnectionInEachDirection(spec) ? 0 : (findHiddenPeer(peers)?.usable ?? 0);
  if (hidden > 0) {
    const behind = countHiddenVoters(input, linked, Math.ceil(hidden / countPerPair(spec)));
    const missing = named.missing.filter((member) => behind.missing.includes(member));
    const voters = named.voters + behind.voters;
    return voters > others ? { ...named, missing, tooMany: true } : { ...named, missing, voters };
  }
  // Unreachable peers count toward the size, because they may be the real voters and the others clients.
  const unanswered = peers.filter(
    ({ address, links }) =>
      address !== null &&
      links.length > 0 &&
      links.every((link) => isPendingConnect(link) && isConnectionSeenInTwoScans(link, history)),
  ).length;
  return spec.alsoUsedBy !== undefined && named.voters + unanswered > others
    ? { ...named, voters: Math.max(0, others - unanswered), tooMany: true }
    : named;
}

/**
 * Counts the voters that connect through a mesh proxy that hides their source address. The count cannot exceed
 * the number of `links` that reach the server, or the number of pods that are connected to the proxy.
 */
function countHiddenVoters(
  input: QuorumRuleInput,
  linked: readonly Peer[],
  links: number,
): VoterMatch {
  const { sockets, settings, members, peerTable } = input;
  const proxied = peerTable.rows.filter(
    (peer) => peer.proxyStatus === 'linked' && !linked.includes(peer),
  );
  const match = matchVoters(input, proxied);
  const observers =
    settings.ensemble.kind === 'members'
      ? proxied.filter(({ member }) => member?.observer).length + countUnresolvedObservers(members)
      : countObservers(settings.ensemble);
  const voterLinks = Math.max(0, links - observers);
  // If some of the proxy's inbound sockets are omitted, the pods cannot be counted.
  const isShown = sockets.coverage.kind !== 'truncated' && includesProxyInboundSockets(sockets);
  if (!isShown) return { ...match, voters: voterLinks };
  // A new address can be a client's, so it needs a connection beyond those of the members that have stalled.
  const stalled = peerTable.rows.filter(
    ({ member, proxyStatus }) => member?.observer === false && proxyStatus === 'stalled',
  );
  if (stalled.length === 0) return { ...match, voters: Math.min(voterLinks, match.voters) };
  const listed = matchVoters(
    input,
    proxied.filter(({ member }) => member !== undefined),
  );
  const voters = Math.min(match.voters, Math.max(listed.voters, voterLinks - stalled.length));
  return { ...match, voters: Math.min(voterLinks, voters) };
}

/** An observer whose name does not resolve may be any unidentified peer, and must not be counted as a voter. */
function countUnresolvedObservers(members: readonly Member[]): number {
  return members.filter(({ observer, addresses }) => observer && addresses.length === 0).length;
}

/**
 * Ignores an extra peer, such as a port scanner, if all `others` are already connected. The extra
 * peer is no longer ignored after `persistMs`, because it may be a real voter.
 */
function dropTransientPeers({ history }: QuorumRuleInput, linked: Peer[], others: number): Peer[] {
  const inOrder = linked.toSorted((a, b) => a.sinceMs - b.sinceMs);
  const taken = inOrder.slice(0, others);
  const lastMs = Math.max(...taken.map(({ sinceMs }) => sinceMs));
  const areTransient = inOrder
    .slice(others)
    .every(({ sinceMs }) => sinceMs > lastMs && history.nowMs - sinceMs < history.persistMs);
  return areTransient ? taken : linked;
}

/** Counts the distinct voters among connected peers. Without a member list, every peer may be one. */
function matchVoters(
  { settings: { ensemble }, members, hasServiceAddresses }: QuorumRuleInput,
  peers: readonly Peer[],
): VoterMatch {
  if (ensemble.kind !== 'members') {
    const voters = Math.max(0, peers.length - countObservers(ensemble));
    return { voters, missing: [], strangers: [], tooMany: false };
  }
  const linked = new Set(peers.map(({ member }) => member));
  const unlinked = members.filter((member) => !member.self && !linked.has(member));
  const missing = unlinked.filter(({ observer }) => !observer);
  const others = members.filter(({ observer, self }) => !observer && !self).length;
  const listed = others - missing.length;
  const unidentified = peers.filter(({ member }) => member === undefined);
  if (hasServiceAddresses) {
    // No peer can be identified by its pod IP, so the distinct addresses are counted.
    const translated = Math.max(0, unidentified.length - (unlinked.length - missing.length));
    const maxVoters = others - (members.some(({ self }) => self) ? 0 : 1);
    const voters = Math.min(maxVoters, listed + translated);
    return { voters, missing, strangers: [], tooMany: false };
  }
  const strangers = unidentified.filter(
    ({ evidence }) => evidence !== 'new' && evidence !== 'dialed',
  );
  const surplus = unidentified.length - strangers.length - countUnresolvedObservers(members);
  const missingByName = missing.filter(({ literal }) => !literal).length;
  // Replaced pods cannot explain more new addresses than there are missing voters.
  const tooMany = missingByName > 0 && surplus > missingByName;
  const voters = listed + (tooMany ? 0 : Math.min(Math.max(0, surplus), missingByName));
  return { voters, missing, strangers: strangers.slice(Math.max(0, -surplus)), tooMany };
}
