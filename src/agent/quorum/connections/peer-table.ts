/** Builds the table of peers, from which the votes, the missing peers, the findings and the report are read. */
import type { Link } from '../../../common/model/link.ts';
import { getQuorumPort } from '../../../common/model/profile.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import {
  getPeerStatusFromConnections,
  getPeerStatusFromMeshProxySockets,
  type PeerStatus,
} from './connection-status.ts';
import { findClients, identifyPeer, type PeerIdentity } from './identify-peers.ts';
import { getSocketsFirstSeenMs, isPeerConnectionUsable } from './peer-connections.ts';

/** One remote address, who is there, and whether the connections with it work. */
export interface Peer extends PeerIdentity {
  /** All connections whose source address a mesh proxy hides share one row, whose address is null. */
  readonly address: Link['peer'];
  /** The connections on all peer ports. */
  readonly allLinks: readonly Link[];
  /** The connections on the port that determines the quorum, without those of clients. */
  readonly links: readonly Link[];
  /** The number of those connections that work. */
  readonly usable: number;
  readonly status: PeerStatus;
  /** The status of the peer's connections to the local mesh proxy, which do not show the port that they are meant for. */
  readonly proxyStatus: PeerStatus | undefined;
  /** When the peer's oldest connection was first seen. */
  readonly sinceMs: number;
}

export interface PeerTable {
  readonly rows: readonly Peer[];
  /** The connections on all peer ports, except those that are known to come from clients. */
  readonly links: readonly Link[];
  /** The connections on the port that determines the quorum that are treated as those of clients. */
  readonly clientLinks: ReadonlySet<Link>;
  /** The number of hosts that are treated as clients but could be members, because the member list is incomplete. */
  readonly ambiguousCount: number;
}

/** The data from which the local member's role and quorum membership are inferred. */
export interface QuorumRuleInput extends QuorumEvaluationInput {
  readonly peerTable: PeerTable;
}

export function buildPeerTable(input: QuorumEvaluationInput): PeerTable {
  const { sockets, history, settings } = input;
  const spec = getQuorumPort(settings.profile);
  const { clientLinks, ambiguousCount, areClientsKnown } = findClients(input, spec);
  const linksByAddress = Map.groupBy(sockets.links, ({ peer }) => peer);
  const proxied = new Map(sockets.capturedPeers.map((peer) => [peer.address, peer]));
  const rows = [...new Set([...linksByAddress.keys(), ...proxied.keys()])].map((address): Peer => {
    const allLinks = linksByAddress.get(address) ?? [];
    const links = allLinks.filter((link) => link.role === spec?.role && !clientLinks.has(link));
    const status =
      spec && links.length > 0 ? getPeerStatusFromConnections(input, links, spec) : 'missing';
    const proxy = proxied.get(address ?? '');
    const ownRows = (links.length > 0 ? links : allLinks).flatMap((link) => link.rows);
    const sinceMs = getSocketsFirstSeenMs(
      proxy && status !== 'linked' ? proxy.rows : ownRows,
      history,
    );
    return {
      ...identifyPeer(input, address, allLinks, sinceMs),
      address,
      allLinks,
      links,
      usable: links.filter((link) => isPeerConnectionUsable(link, history)).length,
      status,
      proxyStatus: proxy && getPeerStatusFromMeshProxySockets(proxy, history),
      sinceMs,
    };
  });
  const isShown = (link: Link): boolean =>
    !areClientsKnown || link.direction === 'outbound' || !clientLinks.has(link);
  return { rows, links: sockets.links.filter(isShown), clientLinks, ambiguousCount };
}

export function findPeer(
  peers: readonly Peer[],
  address: Link['peer'] | undefined,
): Peer | undefined {
  return peers.find((peer) => peer.address === address);
}

/** Returns the row of the connections whose source address a mesh proxy hides. */
export function findHiddenPeer(peers: readonly Peer[]): Peer | undefined {
  return findPeer(peers, null);
}

export function listLinkedPeers(peers: readonly Peer[]): Peer[] {
  return peers.filter(({ address, status }) => address !== null && status === 'linked');
}

export function listQuorumLinks({ rows }: PeerTable): Link[] {
  return rows.flatMap(({ links }) => links);
}

/**
 * Counts the connected voters and observers. Connections whose source address a mesh proxy hides
 * prove only that at least one peer is connected, because they may all come from the same pod.
 */
export function countConnectedPeers({ rows }: PeerTable): number {
  return Math.max(listLinkedPeers(rows).length, Math.min(1, findHiddenPeer(rows)?.usable ?? 0));
}
