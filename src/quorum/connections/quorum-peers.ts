import type { Link, PeerConnectionsToProxy, ServerSockets } from '../../model/link.ts';
import {
  getQuorumPort,
  type PortSpec,
  requiresConnectionInEachDirection,
} from '../../model/profile.ts';
import type { Address } from '../../model/socket.ts';
import { groupBy } from '../../util/pure/collections.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { findMemberByAddress, type Member } from '../members/resolve-members.ts';
import {
  getPeerStatusFromConnections,
  getPeerStatusFromMeshProxySockets,
  type PeerStatus,
} from './connection-status.ts';
import {
  getConnectionsByPortName,
  getSocketsFirstSeenMs,
  isPeerConnectionUsable,
} from './peer-connections.ts';

/**
 * The connections with one peer on the port that determines the quorum, and the peer's resulting
 * status.
 */
export interface Peer {
  /**
   * The peer's IP address. All connections whose source address is hidden by a mesh proxy are
   * collected in one entry whose address is null.
   */
  readonly address: Link['peer'];
  readonly links: readonly Link[];
  /** The number of this peer's connections that work and can count toward the quorum. */
  readonly usable: number;
  readonly status: PeerStatus;
}

/**
 * The connections on the port that determines the quorum, split into those with other members and
 * those with clients.
 */
interface QuorumPeers {
  readonly members: readonly Peer[];
  readonly clientLinks: readonly Link[];
  /**
   * The number of remote hosts that are treated as clients but could be members. They cannot be
   * classified if the member list is missing or incomplete.
   */
  readonly ambiguousCount: number;
  /**
   * The remote pods that are connected to the local mesh proxy. All of their connections are
   * redirected to one proxy port, so the sockets do not show which server port they are meant for.
   */
  readonly captured: readonly (PeerConnectionsToProxy & { readonly status: PeerStatus })[];
}

/**
 * The data from which the local member's role and quorum membership are inferred, including its
 * connections grouped by peer.
 */
export interface QuorumRuleInput extends QuorumEvaluationInput {
  readonly quorumPeers: QuorumPeers;
}

/**
 * Finds the peers that are connected on the port that determines the quorum, and computes whether
 * each peer's connections work.
 */
export function findQuorumPeers(input: QuorumEvaluationInput): QuorumPeers {
  const { sockets, history, settings } = input;
  const captured = sockets.capturedPeers.map((peer) => {
    return { ...peer, status: getPeerStatusFromMeshProxySockets(peer, history) };
  });
  const spec = getQuorumPort(settings.profile);
  if (spec === null) return { members: [], clientLinks: [], ambiguousCount: 0, captured };
  const { links, clientLinks, ambiguousCount } = separateMemberLinks(input, spec);
  const members = [...groupBy(links, ({ peer }) => peer)].map(([address, own]): Peer => {
    const usable = own.filter((link) => isPeerConnectionUsable(link, history)).length;
    return { address, links: own, usable, status: getPeerStatusFromConnections(input, own, spec) };
  });
  return { members, clientLinks, ambiguousCount, captured };
}

export function listConnectionsOfPeers(peers: readonly Peer[]): readonly Link[] {
  return peers.flatMap(({ links }) => links);
}

/**
 * Counts the working inbound connections whose source address is hidden by a service mesh proxy.
 */
export function countUsableConnectionsWithoutSourceIp(peers: readonly Peer[]): number {
  return peers.find(({ address }) => address === null)?.usable ?? 0;
}

/**
 * Counts the connected voters and observers. Connections whose source address a mesh proxy hides
 * prove only that at least one peer is connected, because they may all come from the same pod.
 */
export function countConnectedPeers(peers: readonly Peer[]): number {
  const named = peers.filter(({ address, status }) => address !== null && status === 'linked');
  return Math.max(named.length, countUsableConnectionsWithoutSourceIp(peers) > 0 ? 1 : 0);
}

/**
 * Splits the connections on the quorum port into member connections and client connections, by
 * remote address. If the member addresses are unknown or outdated, the targets of outbound
 * connections also count as members.
 */
function separateMemberLinks(
  { sockets, settings, members, history, hasServiceAddresses }: QuorumEvaluationInput,
  spec: PortSpec,
): Pick<QuorumPeers, 'clientLinks' | 'ambiguousCount'> & { readonly links: readonly Link[] } {
  const links = getConnectionsByPortName(sockets, spec.role);
  const membersAreKnown =
    !hasServiceAddresses &&
    members.length > 0 &&
    members.every(({ self, addresses }) => self || addresses.length > 0);
  const isShared = spec.alsoUsedBy !== undefined;
  const isFollowed = membersAreKnown && settings.profile.quorum.kind === 'star';
  // Clients need no filtering if members must connect in both directions, because the local server
  // never connects to a client.
  if ((!isShared && !isFollowed) || requiresConnectionInEachDirection(spec))
    return { links, clientLinks: [], ambiguousCount: 0 };
  const lookedUpMs = getOldestDnsLookupTimeMs(members);
  const dialled = new Set(
    links
      .filter(({ direction }) => direction === 'outbound')
      .filter(({ rows }) => !membersAreKnown || getSocketsFirstSeenMs(rows, history) > lookedUpMs)
      .map(({ peer }) => peer),
  );
  const isMember = (address: Address): boolean =>
    dialled.has(address) || findMemberByAddress(members, address) !== undefined;
  const byMembers = sockets.capturedPeers.flatMap(({ address, rows }) =>
    isMember(address) ? rows.filter(({ state }) => state === 'established') : [],
  );
  // A mesh proxy hides the source address of these connections. If members have N connections to
  // the proxy, assume that N of the hidden connections come from members.
  const hidden = links.filter(({ peer }) => peer === null);
  const hiddenMembers = new Set(hidden.slice(0, byMembers.length));
  const isKnown = (link: Link): boolean =>
    link.peer === null ? hiddenMembers.has(link) : isMember(link.peer);
  const clientLinks = links.filter((link) => !isKnown(link));
  const named = new Set(clientLinks.flatMap(({ peer }) => peer ?? [])).size;
  const unnamed = hidden.length - hiddenMembers.size;
  const ambiguousCount =
    membersAreKnown && isShared
      ? includesProxyInboundSockets(sockets)
        ? 0
        : unnamed
      : named + unnamed;
  return { links: links.filter(isKnown), clientLinks, ambiguousCount };
}

/** Lists the connections on all peer ports, except those that are known to come from clients. */
export function listLinksWithoutClients(input: QuorumRuleInput): readonly Link[] {
  const { sockets, settings, members, quorumPeers, hasServiceAddresses } = input;
  const spec = getQuorumPort(settings.profile);
  if (spec?.alsoUsedBy === undefined || hasServiceAddresses || quorumPeers.ambiguousCount > 0)
    return sockets.links;
  const clients = new Set(quorumPeers.clientLinks);
  const dialled = new Set(
    sockets.links.filter(({ direction }) => direction === 'outbound').map(({ peer }) => peer),
  );
  const isClient = (link: Link): boolean =>
    link.peer === null
      ? clients.has(link)
      : !dialled.has(link.peer) && findMemberByAddress(members, link.peer) === undefined;
  return sockets.links.filter((link) => link.role !== spec.role || !isClient(link));
}

/**
 * Returns true if the socket data includes the mesh proxy's inbound sockets, which show the real
 * peer addresses. Filtered `ss` or `netstat` output may omit them.
 */
export function includesProxyInboundSockets({ capturedPeers, mesh }: ServerSockets): boolean {
  return capturedPeers.length > 0 || mesh.proxyOwner.kind === 'uid';
}

/**
 * Returns the time of the oldest DNS result for any peer. A connection from an unknown address
 * after this time may come from a replaced pod. Failed lookups are ignored, so a DNS failure cannot
 * turn an unknown address into a voter.
 */
export function getOldestDnsLookupTimeMs(members: readonly Member[]): number {
  return Math.min(
    ...members
      .filter(({ literal, self }) => !literal && !self)
      .filter(({ answer }) => answer === null || answer.kind === 'published')
      .map(({ answer }) => answer?.atMs ?? Number.NEGATIVE_INFINITY),
  );
}
