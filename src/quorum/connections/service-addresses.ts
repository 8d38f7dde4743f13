import { hasReceivedDataRecently } from '../../links/stall.ts';
import type { ConnectionDirection, Link, ServerSockets } from '../../model/link.ts';
import {
  getQuorumPort,
  type Profile,
  requiresConnectionInEachDirection,
} from '../../model/profile.ts';
import type { Address } from '../../model/socket.ts';
import { groupBy } from '../../util/pure/collections.ts';
import { findMemberByAddress, type Member } from '../members/resolve-members.ts';
import { getConnectionsByPortName } from './peer-connections.ts';

// This module handles Helm charts that give each pod its own Service. A server then connects to the
// ClusterIPs of its peers, but their connections arrive from pod IPs. The member list contains only
// one of these two addresses for each member.

/**
 * Returns true if the member list appears to contain Service addresses: the members have distinct addresses, none of
 * which belongs to this pod or is the source of an inbound connection.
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
  return [...groupBy(links, ({ peer }) => peer)]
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
