import { detectStall } from '../links/stall.ts';
import { groupBy, memoizeByObject } from '../model/collections.ts';
import type { CapturedPeer, Link, ServerSockets } from '../model/link.ts';
import { dialsBothWays, getLinksPerPair, getQuorumPort, type PortSpec } from '../model/profile.ts';
import type { PeerReport } from '../model/report.ts';
import type { Address } from '../model/socket.ts';
import { isOneShot } from './conditions.ts';
import type { EvaluationInput, LinkHistory } from './input.ts';
import {
  getFirstSeenMs,
  getLinksByRole,
  hasHeartbeatTimedOut,
  hasStuckReceiveQueue,
  isConnectUnanswered,
  isLinkSeenTwice,
  isNewer,
  isSeenTwice,
  isUsable,
} from './links.ts';
import { findMemberByAddress, type Member } from './members.ts';

export type PeerStatus = PeerReport['status'];

/** Who is at the other end of a port's links, and how these stand together. */
export interface Peer {
  /** `null` for all whom a mesh hides. */
  readonly address: Link['peer'];
  readonly links: readonly Link[];
  /** How many of them carry. */
  readonly usable: number;
  readonly status: PeerStatus;
}

/** Who is at the other end of the links that carry the quorum. */
export interface QuorumPeers {
  /** Those who count as members, as far as is known. */
  readonly members: readonly Peer[];
  /** Links of clients, as far as is known. */
  readonly clientLinks: readonly Link[];
  /** How many of the others may be members all the same, because nobody said who the members are. */
  readonly ambiguousCount: number;
  /** How the peers behind a proxy's inbound capture port stand, whatever port they serve. */
  readonly captured: readonly (CapturedPeer & { readonly status: PeerStatus })[];
}

/** What the rules of the quorum judge by. */
export interface RuleInput extends EvaluationInput {
  readonly quorumPeers: QuorumPeers;
}

/** Worked out once for each look; votes, missing members and findings count it. */
export function findQuorumPeers(input: EvaluationInput): QuorumPeers {
  const { sockets, history, settings } = input;
  const captured = sockets.capturedPeers.map((peer) => {
    return { ...peer, status: getCapturedPeerStatus(peer, history) };
  });
  const spec = getQuorumPort(settings.profile);
  if (spec === null) return { members: [], clientLinks: [], ambiguousCount: 0, captured };
  const { links, clientLinks: others, ambiguousCount: unsure } = separateMemberLinks(input, spec);
  const asMembers = [...groupBy(links, ({ peer }) => peer)].map(([address, own]): Peer => {
    const usable = own.filter((link) => isUsable(link, history)).length;
    return { address, links: own, usable, status: combineLinkStatus(input, own, spec) };
  });
  return { members: asMembers, clientLinks: others, ambiguousCount: unsure, captured };
}

/** The links of some peers. */
export function listPeerLinks(peers: readonly Peer[]): readonly Link[] {
  return peers.flatMap(({ links }) => links);
}

/** How many links carry whose peers a mesh hides. */
export function countUsableHiddenLinks(peers: readonly Peer[]): number {
  return peers.find(({ address }) => address === null)?.usable ?? 0;
}

/** Members of any kind that are linked with this one; at least 1 where a mesh hides them. */
export function countConnectedPeers(peers: readonly Peer[]): number {
  const named = peers.filter(({ address, status }) => address !== null && status === 'linked');
  return Math.max(named.length, countUsableHiddenLinks(peers) > 0 ? 1 : 0);
}

/**
 * The links with members. Where others connect to the port as well, and where all members are known and one alone is
 * followed, a link is a member's only if its address is one. While members are not known, or a name may have moved, an
 * address that this server itself dials is one too.
 */
function separateMemberLinks(
  { sockets, settings, members, history }: EvaluationInput,
  spec: PortSpec,
): Pick<QuorumPeers, 'clientLinks' | 'ambiguousCount'> & { readonly links: readonly Link[] } {
  const links = getLinksByRole(sockets, spec.role);
  const membersAreKnown =
    members.length > 0 && members.every(({ self, addresses }) => self || addresses.length > 0);
  const isShared = spec.alsoUsedBy !== undefined;
  const isFollowed = membersAreKnown && settings.profile.quorum.kind === 'star';
  // A pair that dials both ways is linked by what this server dialled, whoever else connects.
  if ((!isShared && !isFollowed) || dialsBothWays(spec))
    return { links, clientLinks: [], ambiguousCount: 0 };
  const lookedUpMs = getOldestLookupMs(members);
  const dialled = new Set(
    links
      .filter(({ direction }) => direction === 'outbound')
      .filter(({ rows }) => !membersAreKnown || getFirstSeenMs(rows, history) > lookedUpMs)
      .map(({ peer }) => peer),
  );
  const isMember = (address: Address): boolean =>
    dialled.has(address) || findMemberByAddress(members, address) !== undefined;
  const byMembers = sockets.capturedPeers.flatMap(({ address, rows }) =>
    isMember(address) ? rows.filter(({ state }) => state === 'established') : [],
  );
  // Behind a mesh no more of them are members' than members are connected with the proxy.
  const hidden = links.filter(({ peer }) => peer === null);
  const hiddenMembers = new Set(hidden.slice(0, byMembers.length));
  const isKnown = (link: Link): boolean =>
    link.peer === null ? hiddenMembers.has(link) : isMember(link.peer);
  const others = links.filter((link) => !isKnown(link));
  const named = new Set(others.flatMap(({ peer }) => peer ?? [])).size;
  const unnamed = hidden.length - hiddenMembers.size;
  const unsure =
    membersAreKnown && isShared ? (showsCapturePort(sockets) ? 0 : unnamed) : named + unnamed;
  return { links: links.filter(isKnown), clientLinks: others, ambiguousCount: unsure };
}

/** A listing cut down to the watched ports shows no capture port, and so not who the hidden peers are. */
export function showsCapturePort({ capturedPeers, mesh }: ServerSockets): boolean {
  return capturedPeers.length > 0 || mesh.proxyOwner.kind === 'uid';
}

/**
 * When the names that are published were last looked up: an address that appeared after that, and that
 * none of them has, may be a member's new one until they are looked up again. A name that is not
 * published makes no member of a stranger.
 */
export function getOldestLookupMs(members: readonly Member[]): number {
  return Math.min(
    ...members
      .filter(({ literal, self }) => !literal && !self)
      .filter(({ answer }) => answer === null || answer.kind === 'published')
      .map(({ answer }) => answer?.atMs ?? Number.NEGATIVE_INFINITY),
  );
}

/** How a peer behind the proxy's inbound capture port stands, whatever port it serves. */
function getCapturedPeerStatus(peer: CapturedPeer, history: LinkHistory): PeerStatus {
  const settled = peer.rows.filter(
    (row) => row.state === 'established' && isSeenTwice(row, history),
  );
  if (settled.length === 0) return peer.rows.length > 0 ? 'connecting' : 'missing';
  if (history.timedOutPeers.has(peer.address)) return 'stalled';
  const stalled = settled.filter((row) => detectStall(row) === 'retransmission');
  // A peer that dialled anew after the stall began is back; its old connection only lingers.
  const back = settled.some((row) => !stalled.includes(row) && isNewer(row, stalled, history));
  return stalled.length === 0 || back ? 'linked' : 'stalled';
}

/**
 * How one peer's links on a port stand together. One link on which data, or the first segment, goes
 * unanswered condemns the others: those that carry nothing just now cannot show that the way is gone.
 * So does one that a process which stands still leaves unread: on the others there is nothing to read.
 */
export function combineLinkStatus(
  input: EvaluationInput,
  links: readonly Link[],
  spec: PortSpec,
): PeerStatus {
  const { history } = input;
  const silent = new Set(
    links.filter(
      (link) =>
        isLinkSeenTwice(link, history) &&
        (link.stall === 'retransmission' || isDoubtful(input, link, spec)),
    ),
  );
  const readsNothing =
    history.isServerHung &&
    (getLinksPerPair(spec)?.usual ?? 1) > 1 &&
    links.some((link) => link.state !== 'closing' && hasStuckReceiveQueue(link, history));
  if (readsNothing) return 'stalled';
  const usable = links.filter((link) => isUsable(link, history) && !silent.has(link));
  if (silent.size > 0 && !isBack(usable, [...silent], spec, history)) return 'stalled';
  if (links.some((link) => isConnectUnanswered(link, history))) return 'connecting';
  if (areEnough(input, usable, spec)) return 'linked';
  const isHeldUp = (link: Link): boolean =>
    link.state === 'stalled' ||
    hasStuckReceiveQueue(link, history) ||
    hasHeartbeatTimedOut(link, history);
  if (links.some(isHeldUp)) return 'stalled';
  // One direction alone, with nothing on its way in the other, is not about to become a whole pair: the
  // peer may have given up long ago what this end still holds open.
  const isOpening = (link: Link): boolean =>
    link.state === 'connecting' || (link.state === 'up' && !isLinkSeenTwice(link, history));
  return links.some(isOpening) ? 'connecting' : 'missing';
}

/** Links on which data has gone unanswered for long; asked for of each link of a crowd. */
const stalledByRole = memoizeByObject(({ links }: ServerSockets) =>
  groupBy(
    links.filter(({ stall }) => stall === 'retransmission'),
    ({ role }) => role,
  ),
);

/** Time-outs in a row that tell, while another peer is silent already: loss seldom meets two at once. */
const DOUBTFUL_RETRANSMITS = 2;

/**
 * Whether data on the link goes unanswered while another peer's does for longer: then this member is
 * cut off more likely than both are. Only where each end dials the other: such members speak to one peer
 * after another, so that the links stall one by one; a leader speaks to all of its learners at once.
 */
function isDoubtful({ sockets }: EvaluationInput, { peer, rows }: Link, spec: PortSpec): boolean {
  return (
    dialsBothWays(spec) &&
    rows.some((row) => row.txQueueBytes > 0 && row.retransmits >= DOUBTFUL_RETRANSMITS) &&
    (stalledByRole(sockets).get(spec.role) ?? []).some((other) => other.peer !== peer)
  );
}

/** A peer that dialled anew after the silence began is back; its old connection only lingers. */
function isBack(
  usable: readonly Link[],
  silent: readonly Link[],
  spec: PortSpec,
  history: LinkHistory,
): boolean {
  const rows = silent.flatMap((link) => link.rows);
  // A single scan knows no order of events, only that a pair which holds one link at a time has two.
  const isRedialled = ({ direction }: Link): boolean =>
    isOneShot(history) &&
    getLinksPerPair(spec)?.usual === 1 &&
    silent.every((link) => link.direction === direction);
  return usable.some(
    (link) => isRedialled(link) || link.rows.some((row) => isNewer(row, rows, history)),
  );
}

/** The roles of ports whose peers a mesh hides; asked for each peer of a crowd. */
const rolesWithHiddenPeers = memoizeByObject(({ links }: ServerSockets): ReadonlySet<string> => {
  return new Set(links.filter(({ peer }) => peer === null).map(({ role }) => role));
});

/** Whether a pair holds as many links as it needs, of each direction where each end dials the other. */
function areEnough({ sockets }: EvaluationInput, usable: readonly Link[], spec: PortSpec): boolean {
  const least = getLinksPerPair(spec)?.least ?? 1;
  if (!dialsBothWays(spec)) return usable.length >= least;
  const inbound = usable.filter(({ direction }) => direction === 'inbound').length;
  const hasPair = inbound >= least || rolesWithHiddenPeers(sockets).has(spec.role);
  return usable.length - inbound >= least && hasPair;
}
