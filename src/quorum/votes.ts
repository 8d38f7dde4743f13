import { dialsBothWays, getLinksPerPair, type PortSpec } from '../model/profile.ts';
import {
  type Ensemble,
  isQuorum,
  listWeightedVoters,
  type QuorumVerifier,
  type VoteWeights,
} from '../model/settings.ts';
import type { Address, Socket } from '../model/socket.ts';
import type { EvaluationInput } from './input.ts';
import { getFirstSeenMs, isLinkSeenTwice, isPendingConnect } from './links.ts';
import { countObservers, countVoters, findMemberByAddress, type Member } from './members.ts';
import {
  compareWithMajority,
  createUnknownMembership,
  IN_QUORUM,
  type Membership,
  OUT_OF_QUORUM,
} from './membership.ts';
import {
  countConnectedPeers,
  countUsableHiddenLinks,
  getOldestLookupMs,
  type Peer,
  type RuleInput,
  showsCapturePort,
} from './peers.ts';
import { isLeaderByServerStatus } from './reachability.ts';

/** Voters that this member is linked with, as far as their addresses tell. */
interface LinkedVoters {
  /** Members by their addresses, and those that a mesh hides. */
  readonly voters: number;
  /** Addresses that no member is known by, each as often as it may be a member. */
  readonly unknownAddresses: readonly Address[];
  /** Voting members without a link, this one left out. */
  readonly missing: readonly Member[];
  /** Whether more are linked than there are members: then some of them have no vote, and none is counted. */
  readonly tooMany: boolean;
}

/**
 * Voters other than this member among the peers of the port that carries the quorum: those that are linked and are
 * not observers.
 */
function countLinkedVoters(input: RuleInput, peers: readonly Peer[], spec: PortSpec): LinkedVoters {
  const { ensemble } = input.settings;
  const linked = dropTransientPeers(input, listLinkedPeers(peers, spec));
  const named = matchVoters(input, linked);
  // Where each end dials the other, the links that go out show every peer by name.
  const isEachNamed = dialsBothWays(spec);
  const unknownAddresses = linked
    .filter(({ address }) => !isEachNamed && named.unknownAddresses.has(address))
    .flatMap(({ address, pairs }) => Array.from({ length: pairs }, () => address));
  const hidden = isEachNamed ? 0 : countUsableHiddenLinks(peers);
  if (hidden === 0) {
    const tried = spec.alsoUsedBy === undefined ? 0 : countUnansweredPeers(input, peers);
    return {
      ...limitToEnsembleSize(ensemble, named, 0, tried),
      unknownAddresses,
      missing: named.missing,
    };
  }
  const known = new Set(linked.map(({ address }) => address));
  const behind = countHiddenVoters(
    input,
    known,
    Math.ceil(hidden / (getLinksPerPair(spec)?.usual ?? 1)),
  );
  const missing = named.missing.filter((member) => !behind.linked.has(member));
  return { ...limitToEnsembleSize(ensemble, named, behind.voters, 0), unknownAddresses, missing };
}

/**
 * Voters whose links a mesh hides: no more than there are links, and no more than there are distinct peers on the
 * proxy's capture port.
 */
function countHiddenVoters(
  input: RuleInput,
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
      ? located.length + countUnlocated(members)
      : countObservers(settings.ensemble);
  const carried = Math.max(0, links - observers);
  // A crowd on the capture port hides peers too: then the links are all there is.
  const isShown = sockets.coverage.kind !== 'truncated' && showsCapturePort(sockets);
  return { voters: isShown ? Math.min(carried, voters) : carried, linked };
}

/** Observers that any unknown address may be: their names have none. */
function countUnlocated(members: readonly Member[]): number {
  return members.filter(({ observer, addresses }) => observer && addresses.length === 0).length;
}

/**
 * Voters that are seen, and `more` that a mesh hides; who cannot all be members are not counted. Where others listen on
 * the port as well, those that do not answer may be the members, and as many of those that are linked are not.
 */
function limitToEnsembleSize(
  ensemble: Ensemble,
  { voters, tooMany }: VoterMatch,
  more: number,
  tried: number,
): Pick<LinkedVoters, 'voters' | 'tooMany'> {
  if (ensemble.kind !== 'size') return { voters: voters + more, tooMany };
  const others = ensemble.voters - 1;
  if (voters > others) return { voters: 0, tooMany: true };
  if (voters + tried > others) return { voters: Math.max(0, others - tried), tooMany: true };
  return voters + more > others ? { voters, tooMany: true } : { voters: voters + more, tooMany };
}

/** Peers that this server dials and none of whose links was answered. */
function countUnansweredPeers({ history }: EvaluationInput, peers: readonly Peer[]): number {
  return peers.filter(
    ({ address, links }) =>
      address !== null &&
      links.every((link) => isPendingConnect(link) && isLinkSeenTwice(link, history)),
  ).length;
}

/**
 * Votes where any member may have become a voter: by configuration, but never fewer than there must be
 * among the linked members, nor more than there can be.
 */
export function estimateVotesAfterFailovers(
  { settings: { ensemble }, quorumPeers }: RuleInput,
  configured: number | null,
): number | null {
  const voters = countVoters(ensemble);
  const observers = countObservers(ensemble);
  if (configured === null || voters === null || observers === 0) return configured;
  const together = 1 + countConnectedPeers(quorumPeers.members);
  return Math.min(Math.max(configured, together - observers), voters, together);
}

interface SeenPeer {
  readonly address: Address;
  readonly rows: readonly Socket[];
}

interface LinkedPeer extends SeenPeer {
  /** As many members as its links may be, as behind NAT. */
  readonly pairs: number;
}

/** Those whom no mesh hides, and whose links are enough and carry. */
function listLinkedPeers(peers: readonly Peer[], spec: PortSpec): LinkedPeer[] {
  return peers.flatMap(({ address, links, usable, status }) => {
    if (address === null || status !== 'linked') return [];
    const pairs = Math.max(1, Math.floor(usable / (getLinksPerPair(spec)?.usual ?? 1)));
    return { address, rows: links.flatMap(({ rows }) => rows), pairs };
  });
}

/**
 * Who comes while all places are taken, as a scanner of ports does, makes nobody's vote doubtful for a moment. One that
 * stays does: it may be a member, and one of the others an observer that nobody told of.
 */
function dropTransientPeers(
  { settings, history }: EvaluationInput,
  linked: LinkedPeer[],
): LinkedPeer[] {
  const { ensemble } = settings;
  if (ensemble.kind !== 'size' || linked.length < ensemble.voters) return linked;
  const { nowMs, persistMs } = history;
  const getArrivalMs = ({ rows }: LinkedPeer): number => getFirstSeenMs(rows, history);
  const inOrder = linked.toSorted((a, b) => getArrivalMs(a) - getArrivalMs(b));
  const taken = inOrder.slice(0, ensemble.voters - 1);
  const lastMs = Math.max(...taken.map(getArrivalMs));
  const areTransient = inOrder
    .slice(taken.length)
    .every((one) => getArrivalMs(one) > lastMs && nowMs - getArrivalMs(one) < persistMs);
  return areTransient ? taken : linked;
}

/** Who of the ensemble is among some addresses. */
interface VoterMatch {
  readonly voters: number;
  readonly linked: ReadonlySet<Member>;
  /** Voters, other than this member, that are not. */
  readonly missing: readonly Member[];
  /** Addresses that no member is known by. */
  readonly unknownAddresses: ReadonlySet<Address>;
  /** Whether more addresses may be members' than there are members without one. */
  readonly tooMany: boolean;
}

/** Distinct voters among the addresses; the ensemble says who may vote. */
function matchVoters(
  { settings: { ensemble }, members, history }: EvaluationInput,
  seen: readonly SeenPeer[],
): VoterMatch {
  const linked = new Set<Member>();
  const unknownAddresses = new Set<Address>();
  if (ensemble.kind !== 'members') {
    const voters = Math.max(0, seen.length - countObservers(ensemble));
    return { voters, linked, missing: [], unknownAddresses, tooMany: false };
  }
  const lookedUpMs = getOldestLookupMs(members);
  let fresh = 0;
  for (const { address, rows } of seen) {
    const member = findMemberByAddress(members, address);
    if (member !== undefined) linked.add(member);
    else if (getFirstSeenMs(rows, history) > lookedUpMs) fresh += 1;
    else unknownAddresses.add(address);
  }
  const others = members.filter(({ observer, self }) => !observer && !self);
  const missing = others.filter((member) => !linked.has(member));
  const missingByName = missing.filter(({ literal }) => !literal).length;
  const observers = countUnlocated(members);
  const mayVote = Math.max(0, fresh - observers);
  const tooMany = missingByName > 0 && mayVote > missingByName;
  const voters = others.length - missing.length + (tooMany ? 0 : Math.min(mayVote, missingByName));
  const left = [...unknownAddresses].slice(Math.max(0, observers - fresh));
  return { voters, linked, missing, unknownAddresses: new Set(left), tooMany };
}

/** Votes, how many of them are from addresses that no member is known by, and what they come to. */
interface Votes {
  readonly votes: number | null;
  readonly unmatched: number;
  readonly inQuorum: Membership;
}

/** The same with another number of votes. */
export function replaceVoteCount(
  count: Votes,
  votes: number | null,
  majority: number | null,
): Votes {
  if (votes === null || votes === count.votes) return { ...count, votes };
  return { ...count, votes, inQuorum: compareWithMajority(votes, majority) };
}

/**
 * What the linked voters come to, together with `base` votes that need no link. An address that is no member's gives a vote
 * - where only the number of members is known;
 * - where it appeared after the names were last looked up, while a member given by name has no link: its pod may have moved;
 * - where the names are at fault, as with a ClusterIP for each pod, NAT or the other address family (`areUnmatched`).
 */
export function countVotes(
  input: RuleInput,
  peers: readonly Peer[],
  spec: PortSpec,
  base: number,
): Votes {
  const { majority, confirmedAddresses, sockets, observation } = input;
  const leads = isLeaderByServerStatus(observation);
  const linked = countLinkedVoters(input, peers, spec);
  const matched = base + linked.voters;
  if (linked.tooMany && (majority === null || matched < majority)) {
    return {
      votes: null,
      unmatched: 0,
      inQuorum: leads ? IN_QUORUM : createUnknownMembership('too-many'),
    };
  }
  // A member that came in from its own address before, or that this server dials there in vain, is not to be looked for
  // behind another one.
  const dialled = new Set(sockets.links.filter(isPendingConnect).map(({ peer }) => peer));
  const isAccountedFor = (address: Address): boolean =>
    confirmedAddresses.has(address) || dialled.has(address);
  const missing = leads
    ? linked.missing
    : linked.missing.filter(({ addresses }) => !addresses.some(isAccountedFor));
  const possible = Math.min(linked.unknownAddresses.length, missing.length);
  const needed = majority === null ? possible : majority - matched;
  const isUnmatched = possible > 0 && areAddressesTranslated(input, { ...linked, missing }, needed);
  const unmatched = isUnmatched ? possible : 0;
  const votes = matched + unmatched;
  return { votes, unmatched, inQuorum: compareWithMajority(votes, majority) };
}

/**
 * Whether the names are at fault, and not a stranger at the door: there are exactly as many as members
 * without a link (more of them are somebody else's); or as many as are `needed` have an address that cannot
 * be theirs; or it was so before; or the server itself says that it leads.
 */
function areAddressesTranslated(
  { sockets, members, hadUnmatchedVotes, observation }: EvaluationInput,
  { unknownAddresses, missing }: LinkedVoters,
  needed: number,
): boolean {
  // Where this pod is not found in the list by name or address either, one of the missing is itself.
  const others = missing.length - (members.some(({ self }) => self) ? 0 : 1);
  if (
    hadUnmatchedVotes ||
    isLeaderByServerStatus(observation) ||
    unknownAddresses.length === others
  )
    return true;
  const own = new Set(sockets.podAddresses);
  const isIpv6 = (address: Address): boolean => address.includes(':');
  const families = new Set(unknownAddresses.map(isIpv6));
  const wrong = missing.filter(
    ({ addresses }) =>
      addresses.length > 0 &&
      (addresses.every((address) => own.has(address)) ||
        addresses.every((address) => !families.has(isIpv6(address)))),
  );
  return needed > 0 && wrong.length >= needed;
}

/** Whether a leader with these votes is in a quorum by the ensemble's own rule. */
export function verifiedMembership(
  input: RuleInput,
  verifier: QuorumVerifier,
  votes: number,
): Membership {
  if (verifier.kind === 'weights') return weighedMembership(input, verifier);
  return votes >= 2 ? IN_QUORUM : createUnknownMembership('oracle');
}

/**
 * Whether a leader and the voters linked with it make a quorum where votes have weights. It needs to know
 * whose links they are: where a mesh hides that, or an address is no member's, it may be unknown.
 */
function weighedMembership({ members, quorumPeers }: RuleInput, weights: VoteWeights): Membership {
  const self = members.find((member) => member.self);
  const linked = quorumPeers.members
    .filter(({ status }) => status === 'linked')
    .flatMap(({ address }) => (address === null ? [] : [findMemberByAddress(members, address)]));
  const named = [self, ...linked].flatMap((member) => member?.name ?? []);
  if (isQuorum(weights, new Set(named))) return IN_QUORUM;
  if (self === undefined) return createUnknownMembership('whose-votes');
  const isUnnamed = linked.includes(undefined) || countUsableHiddenLinks(quorumPeers.members) > 0;
  return isUnnamed && isQuorum(weights, new Set(listWeightedVoters(weights)))
    ? createUnknownMembership('whose-votes')
    : OUT_OF_QUORUM;
}
