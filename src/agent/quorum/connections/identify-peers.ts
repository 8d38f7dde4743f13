/** Decides who is at an address. This file has all special cases of that question. */

import type { ConnectionDirection, Link, ServerSockets } from '../../../common/model/link.ts';
import {
  getQuorumPort,
  type PortSpec,
  type Profile,
  requiresConnectionInEachDirection,
} from '../../../common/model/profile.ts';
import { type Address, isIPv6, isLoopback } from '../../../common/model/socket.ts';
import { memoizeByObject } from '../../../common/util/pure/collections.ts';
import { hasReceivedDataRecently } from '../../connections/stall.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import {
  findMemberByAddress,
  hasNeverResolved,
  listNamedPeers,
  type Member,
} from '../members/resolve-members.ts';
import {
  getConnectionsByPortName,
  getSocketsFirstSeenMs,
  isPendingConnect,
} from './peer-connections.ts';

export interface PeerIdentity {
  /** Undefined if the peer is unidentified. */
  readonly member: Member | undefined;
  /**
   * - `listed`: the member list has the address.
   * - `other-network`: the connection uses a network that the member list does not cover.
   * - `new`: the peer appeared after the last DNS lookup, so it may be a replaced pod.
   * - `dialed`: DNS gives no address for a member, and the local server has chosen to connect to this one.
   * - `unresolved`: DNS gives no address for a member, so that member may be at this one.
   * - `none`: nothing links the address to a member.
   */
  readonly evidence: 'listed' | 'other-network' | 'new' | 'dialed' | 'unresolved' | 'none';
}

export function identifyPeer(
  input: QuorumEvaluationInput,
  address: Address | null,
  links: readonly Link[],
  sinceMs: number,
): PeerIdentity {
  const { members } = input;
  const member = findMemberByAddress(members, address ?? '');
  if (member !== undefined) return { member, evidence: 'listed' };
  if (links.some((link) => isOnUnlistedNetwork(input, link)))
    return { member, evidence: 'other-network' };
  if (sinceMs > getOldestLookupMs(members)) return { member, evidence: 'new' };
  if (!members.some(hasNeverResolved)) return { member, evidence: 'none' };
  const isDialed = links.some(({ direction }) => direction === 'outbound');
  return { member, evidence: isDialed ? 'dialed' : 'unresolved' };
}

/** Failed lookups are ignored, so that a DNS failure cannot make a stranger look like a replaced pod. */
const getOldestLookupMs = memoizeByObject((members: readonly Member[]): number =>
  Math.min(
    ...listNamedPeers(members)
      .filter(({ answer }) => answer === null || answer.kind === 'published')
      .map(({ answer }) => answer?.atMs ?? Number.NEGATIVE_INFINITY),
  ),
);

/** Returns true if the list has an address of this pod in the connection's IP family, but neither of its ends. */
function isOnUnlistedNetwork(
  { sockets, members }: QuorumEvaluationInput,
  { peer, rows: [row] }: Link,
): boolean {
  if (peer === null || row === undefined) return false;
  const { address } = row.local;
  const isListed = (one: Address): boolean => findMemberByAddress(members, one) !== undefined;
  if (isLoopback(address) || isListed(address)) return false;
  return sockets.podAddresses.some((own) => isListed(own) && isIPv6(own) === isIPv6(address));
}

export function areAllAddressesKnown({
  members,
  hasServiceAddresses,
}: QuorumEvaluationInput): boolean {
  return (
    !hasServiceAddresses &&
    members.length > 0 &&
    members.every(({ self, addresses }) => self || addresses.length > 0)
  );
}

/**
 * Finds the connections on the quorum port that do not come from members. If the members' addresses are
 * unknown or outdated, the addresses that the server has dialed also count as members.
 */
export function findClients(
  input: QuorumEvaluationInput,
  spec: PortSpec | null,
): { clientLinks: Set<Link>; ambiguousCount: number; areClientsKnown: boolean } {
  const { sockets, settings, members, history, hasServiceAddresses } = input;
  const areMembersKnown = areAllAddressesKnown(input);
  const isShared = spec?.alsoUsedBy !== undefined;
  const isFollowed = areMembersKnown && settings.profile.quorum.kind === 'star';
  if (spec === null || (!isShared && !isFollowed))
    return { clientLinks: new Set(), ambiguousCount: 0, areClientsKnown: false };
  const links = getConnectionsByPortName(sockets, spec.role);
  // A server that dials every peer leaves no doubt, because it never connects to a client.
  const dialsAll = requiresConnectionInEachDirection(spec);
  const dialed = new Set(
    links
      .filter(({ direction }) => direction === 'outbound')
      .filter(
        ({ rows }) =>
          dialsAll ||
          !areMembersKnown ||
          getSocketsFirstSeenMs(rows, history) > getOldestLookupMs(members),
      )
      .map(({ peer }) => peer),
  );
  const isMember = (address: Address): boolean =>
    dialed.has(address) ||
    // If two members dial each other at once, the server may keep only the inbound connection.
    (!areMembersKnown && !dialsAll && history.peerAddresses.has(address)) ||
    findMemberByAddress(members, address) !== undefined;
  // If members have N connections to the mesh proxy, assume that N of the hidden connections are theirs.
  const proxied = sockets.capturedPeers.flatMap(({ address, rows }) =>
    isMember(address) ? rows.filter(({ state }) => state === 'established') : [],
  );
  const unnamed = links.filter(({ peer }) => peer === null).slice(proxied.length);
  const named = links.filter(({ peer }) => peer !== null && !isMember(peer));
  const isListEnough = areMembersKnown && isShared;
  const doubts =
    (isListEnough ? 0 : new Set(named.map(({ peer }) => peer)).size) +
    (isListEnough && includesProxyInboundSockets(sockets) ? 0 : unnamed.length);
  const ambiguousCount = dialsAll ? 0 : doubts;
  const areClientsKnown = isShared && !hasServiceAddresses && ambiguousCount === 0;
  return { clientLinks: new Set([...named, ...unnamed]), ambiguousCount, areClientsKnown };
}

/** Returns false for filtered `ss` or `netstat` output that omits the proxy's sockets, and with them the peers' addresses. */
export function includesProxyInboundSockets({ capturedPeers, mesh }: ServerSockets): boolean {
  return capturedPeers.length > 0 || mesh.proxyOwner.kind === 'uid';
}

/**
 * Counts the `missing` voters that are probably connected from the `unknown` addresses, as with NAT or
 * dual-stack networking. That is assumed if an earlier scan assumed it, if the numbers are equal, or if the
 * `needed` number of missing voters resolve to this pod's address or to another IP family.
 */
export function countTranslatedVoters(
  { sockets, members, confirmedAddresses, hadUnmatchedVotes }: QuorumEvaluationInput,
  unknown: readonly Address[],
  missing: readonly Member[],
  needed: number | null,
): number {
  // NAT is ruled out for a member that has used its own address before, or that is unreachable.
  const attempts = new Set(sockets.links.filter(isPendingConnect).map(({ peer }) => peer));
  const candidates = missing.filter(
    ({ addresses }) => !addresses.some((one) => confirmedAddresses.has(one) || attempts.has(one)),
  );
  const possible = Math.min(unknown.length, candidates.length);
  // If the local pod matches no entry of the member list, one of the missing voters is the pod itself.
  const others = candidates.length - (members.some(({ self }) => self) ? 0 : 1);
  if (hadUnmatchedVotes || unknown.length === others) return possible;
  const families = new Set(unknown.map(isIPv6));
  const mislisted = candidates.filter(
    ({ addresses }) =>
      addresses.length > 0 &&
      (addresses.every((address) => sockets.podAddresses.includes(address)) ||
        addresses.every((address) => !families.has(isIPv6(address)))),
  );
  const minimum = needed ?? possible;
  return minimum > 0 && mislisted.length >= minimum ? possible : 0;
}

/**
 * Some Helm charts give each pod its own Service. A server then dials ClusterIPs, but its peers' connections
 * arrive from pod IPs. Returns true if the member list appears to contain the ClusterIPs: the members have
 * distinct addresses, none of which belongs to this pod or is the source of an inbound connection.
 */
export function areMembersListedByServiceIp(
  members: readonly Member[],
  sockets: ServerSockets,
): boolean {
  if (members.length === 0 || sockets.podAddresses.length === 0) return false;
  if (members.some(({ addresses }) => addresses.length === 0)) return false;
  const addresses = members.flatMap((member) => member.addresses);
  const listed = new Set(addresses);
  return (
    listed.size === addresses.length &&
    !sockets.podAddresses.some((address) => listed.has(address)) &&
    !sockets.capturedPeers.some(({ address }) => listed.has(address)) &&
    !sockets.links.some(({ direction, peer }) => direction === 'inbound' && listed.has(peer ?? ''))
  );
}

/**
 * Replaces the Service IP of an outbound connection with a member's pod IP, so that both directions
 * count for the same member. This is needed if the member list contains pod IPs but the servers
 * connect to each other through one Service per pod.
 *
 * Each working outbound connection to an unknown address is paired with a member that has only
 * inbound connections. The sockets do not show which Service belongs to which pod, so the number of
 * connected members is exact but their names can be swapped.
 */
export function replaceServiceIpsWithPodIps(
  sockets: ServerSockets,
  members: readonly Member[],
  profile: Profile,
): ServerSockets {
  const spec = getQuorumPort(profile);
  if (spec === null || !requiresConnectionInEachDirection(spec)) return sockets;
  const links = getConnectionsByPortName(sockets, spec.role);
  const isMember = (address: Address): boolean =>
    findMemberByAddress(members, address) !== undefined;
  const services = listOneWayPeers(links, 'outbound').filter((address) => !isMember(address));
  if (services.length === 0) return sockets;
  const pods = listOneWayPeers(links, 'inbound').filter(isMember);
  const podByService = new Map(services.map((service, index) => [service, pods[index]]));
  return {
    ...sockets,
    links: sockets.links.map((link) => ({
      ...link,
      peer: podByService.get(link.peer ?? '') ?? link.peer,
    })),
  };
}

/** Lists the peers that are connected in one direction only. Peers that are sending data come first. */
function listOneWayPeers(links: readonly Link[], direction: ConnectionDirection): Address[] {
  return [...Map.groupBy(links, ({ peer }) => peer)]
    .flatMap(([address, own]) => {
      const isOneWay = own.every((link) => link.direction === direction);
      if (address === null || !isOneWay || !own.some(({ state }) => state === 'up')) return [];
      return {
        address,
        isActive: own.some(({ rows }) => rows.some((row) => hasReceivedDataRecently(row))),
      };
    })
    .sort((a, b) => Number(b.isActive) - Number(a.isActive) || a.address.localeCompare(b.address))
    .map(({ address }) => address);
}
