import type { Link } from '../../model/link.ts';
import { type Address, isIPv6, isLoopback } from '../../model/socket.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { findMemberByAddress } from '../members/resolve-members.ts';

// Members can be connected over several networks although the member list has their addresses on only
// one of them. The sockets then show that a connection uses another network, but not which member is
// at its other end.

type NetworkInput = Pick<QuorumEvaluationInput, 'sockets' | 'members'>;

/**
 * Returns true if a connection uses a network that the member list does not cover. That is the case if
 * the list has an address of this pod in the same IP family, but has neither end of the connection.
 */
export function isOnUnlistedNetwork(
  { sockets, members }: NetworkInput,
  { peer, rows: [row] }: Link,
): boolean {
  if (peer === null || row === undefined) return false;
  const { address } = row.local;
  const isListed = (one: Address): boolean => findMemberByAddress(members, one) !== undefined;
  if (isLoopback(address) || isListed(address) || isListed(peer)) return false;
  return sockets.podAddresses.some((own) => isListed(own) && isIPv6(own) === isIPv6(address));
}

/** Lists the peers that are connected on the port `role` over a network that the member list does not cover. */
export function listPeersOnUnlistedNetwork(input: NetworkInput, role: string): Set<Address> {
  const links = input.sockets.links.filter(
    (link) => link.role === role && link.state === 'up' && isOnUnlistedNetwork(input, link),
  );
  return new Set(links.flatMap(({ peer }) => peer ?? []));
}
