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

/** One peer's links on the quorum port, and their combined status. */
export interface Peer {
  /** Null for the single entry that holds all links whose source a mesh hides. */
  readonly address: Link['peer'];
  readonly links: readonly Link[];
  /** The number of usable links. */
  readonly usable: number;
  readonly status: PeerStatus;
}

/** The links on the quorum port, divided into members and clients. */
export interface QuorumPeers {
  readonly members: readonly Peer[];
  readonly clientLinks: readonly Link[];
  /** The number of presumed clients that could be members, because the member list is missing or incomplete. */
  readonly ambiguousCount: number;
  /** The peers on the mesh proxy's inbound capture port. The sockets do not show which server port they use. */
  readonly captured: readonly (CapturedPeer & { readonly status: PeerStatus })[];
}

/** The input of a quorum rule. */
export interface RuleInput extends EvaluationInput {
  readonly quorumPeers: QuorumPeers;
}

/** Groups the links on the quorum port by peer, and computes each peer's status. */
export function findQuorumPeers(input: EvaluationInput): QuorumPeers {
  const { sockets, history, settings } = input;
  const captured = sockets.capturedPeers.map((peer) => {
    return { ...peer, status: getCapturedPeerStatus(peer, history) };
  });
  const spec = getQuorumPort(settings.profile);
  if (spec === null) return { members: [], clientLinks: [], ambiguousCount: 0, captured };
  const { links, clientLinks, ambiguousCount } = separateMemberLinks(input, spec);
  const members = [...groupBy(links, ({ peer }) => peer)].map(([address, own]): Peer => {
    const usable = own.filter((link) => isUsable(link, history)).length;
    return { address, links: own, usable, status: combineLinkStatus(input, own, spec) };
  });
  return { members, clientLinks, ambiguousCount, captured };
}

export function listPeerLinks(peers: readonly Peer[]): readonly Link[] {
  return peers.flatMap(({ links }) => links);
}

/** Counts the usable links whose source address a mesh hides. */
export function countUsableHiddenLinks(peers: readonly Peer[]): number {
  return peers.find(({ address }) => address === null)?.usable ?? 0;
}

/** Counts the connected voters and observers. Links with a hidden source prove only one peer. */
export function countConnectedPeers(peers: readonly Peer[]): number {
  const named = peers.filter(({ address, status }) => address !== null && status === 'linked');
  return Math.max(named.length, countUsableHiddenLinks(peers) > 0 ? 1 : 0);
}

/**
 * Separates the links of members from those of clients. If clients share the port, or if the `star` rule applies
 * and all members are known, a link needs a member's address. An address that the local server dials also counts
 * while the members are unknown or a DNS answer may be outdated.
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
  // If members dial each other, a peer needs an outbound link, so a client can never count as a member.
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
  // Behind a mesh, the members' connections to the proxy limit how many hidden links can belong to members.
  const hidden = links.filter(({ peer }) => peer === null);
  const hiddenMembers = new Set(hidden.slice(0, byMembers.length));
  const isKnown = (link: Link): boolean =>
    link.peer === null ? hiddenMembers.has(link) : isMember(link.peer);
  const clientLinks = links.filter((link) => !isKnown(link));
  const named = new Set(clientLinks.flatMap(({ peer }) => peer ?? [])).size;
  const unnamed = hidden.length - hiddenMembers.size;
  const ambiguousCount =
    membersAreKnown && isShared ? (showsCapturePort(sockets) ? 0 : unnamed) : named + unnamed;
  return { links: links.filter(isKnown), clientLinks, ambiguousCount };
}

/** Returns false if a listing omits the capture port, so that the peers behind the proxy cannot be identified. */
export function showsCapturePort({ capturedPeers, mesh }: ServerSockets): boolean {
  return capturedPeers.length > 0 || mesh.proxyOwner.kind === 'uid';
}

/**
 * Returns the time of the oldest lookup among the names that resolve. An unknown address that appeared later may
 * be a member's new address. Names that do not resolve are ignored, so they never give an unknown address a vote.
 */
export function getOldestLookupMs(members: readonly Member[]): number {
  return Math.min(
    ...members
      .filter(({ literal, self }) => !literal && !self)
      .filter(({ answer }) => answer === null || answer.kind === 'published')
      .map(({ answer }) => answer?.atMs ?? Number.NEGATIVE_INFINITY),
  );
}

/** Computes the status of a peer from its connections to the mesh proxy's inbound capture port. */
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
