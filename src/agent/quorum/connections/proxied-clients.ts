/** Tells the clients that arrive through a mesh proxy from the members, whose sockets on the proxy look the same. */

import type { ServerSockets } from '../../../common/model/link.ts';
import type { Address } from '../../../common/model/socket.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import {
  type AddressHistory,
  findFormerAddressOwner,
  findMemberByAddress,
} from '../members/resolve-members.ts';
import { listAnonymousLinks, type PeerHeartbeatOutage } from './heartbeat.ts';
import { areAllAddressesKnown } from './identify-peers.ts';

/** Returns the sockets and silences that findings may report, so that a vanished client is no fault of the ensemble. */
export function omitProxiedClients(
  input: QuorumEvaluationInput,
  silences: readonly PeerHeartbeatOutage[],
  addressHistory: AddressHistory,
): { sockets: ServerSockets; silences: PeerHeartbeatOutage[] } {
  const { sockets } = input;
  const clients = listProxiedClients(input, addressHistory);
  // A connection without a known source has no address that a finding could name.
  const unnamed = new Set([...clients, ...listAnonymousLinks(input).map(({ key }) => key)]);
  const capturedPeers = sockets.capturedPeers.filter(({ address }) => !clients.has(address));
  return {
    sockets: clients.size === 0 ? sockets : { ...sockets, capturedPeers },
    silences: silences.filter(({ peers }) => !peers.every((peer) => unnamed.has(peer))),
  };
}

/**
 * Lists the hosts on the proxy that show nothing about a member. That is certain if the address of every member is
 * known, or if the proxy delivers no connection to a peer port.
 */
function listProxiedClients(
  input: QuorumEvaluationInput,
  addressHistory: AddressHistory,
): ReadonlySet<Address> {
  const { sockets, members } = input;
  const mayCarryPeers = sockets.links.some(({ direction }) => direction === 'inbound');
  if (mayCarryPeers && !areAllAddressesKnown(input)) return new Set();
  const isClient = (address: Address): boolean =>
    findMemberByAddress(members, address) === undefined &&
    findFormerAddressOwner(addressHistory, members, address) === null &&
    !sockets.links.some(({ peer }) => peer === address);
  return new Set(sockets.capturedPeers.map(({ address }) => address).filter(isClient));
}
