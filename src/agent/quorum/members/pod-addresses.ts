import type { Observation } from '../../../common/model/observation.ts';
import { listPeerPorts, type Profile } from '../../../common/model/profile.ts';
import type { EvaluationSettings } from '../../../common/model/settings.ts';
import {
  type Address,
  formatFourTuple,
  formatReversedFourTuple,
  isLoopback,
  isWildcard,
  type Socket,
  type SocketTable,
} from '../../../common/model/socket.ts';
import { type Member, resolveMembers } from './resolve-members.ts';

// Kubernetes lists only the addresses of a pod's default network in `status.podIPs`, from which the
// manifests set `--pod-ip`. A server can also use another interface, such as one that Multus adds.
// On a host with several servers, however, `--pod-ip` selects one of them. Another address therefore
// counts as the member's own only if there is evidence that it belongs to the same server.

/** What is known about a network namespace apart from its sockets. */
interface NetworkContext {
  readonly profile: Profile;
  readonly members: readonly Member[];
  /** True if the namespace is known to be a pod's own, so that all its addresses belong to that pod. */
  readonly hasOwnNetwork: boolean;
  readonly interfaces: Observation['interfaces'];
}

/**
 * Returns the observation's pod addresses and the secondary addresses that the local server uses.
 * Returns null if the observation has no pod addresses.
 */
export function listPodAddresses(
  table: SocketTable,
  { podAddresses, names, interfaces, scan }: Observation,
  { profile, ensemble, podName, identity }: EvaluationSettings,
): readonly Address[] | null {
  // A pasted listing can come from another machine or combine the sockets of several hosts.
  if (podAddresses === null || scan.source === 'listing') return podAddresses;
  return addSecondaryAddresses(podAddresses, table, {
    profile,
    members: resolveMembers(ensemble, names, podName, podAddresses),
    hasOwnNetwork: identity.kind === 'known',
    interfaces,
  });
}

/**
 * Appends the other addresses that the local server uses to the `primary` ones. An address is added
 * in these cases, unless several members run in the namespace:
 * - The namespace is a pod's own.
 * - The member list names the address for the local member.
 * - The server listens on a primary or wildcard address, and the address has no port that is also
 *   open on another address. A second server would need the same ports as the first.
 */
export function addSecondaryAddresses(
  primary: readonly Address[],
  table: SocketTable,
  { profile, members, hasOwnNetwork, interfaces }: NetworkContext,
): readonly Address[] {
  if (primary.some(isLoopback)) return primary;
  const watchedPorts = new Set(profile.ports.flatMap(({ ports }) => ports));
  const listeners = table.listeners.filter(
    ({ local }) => watchedPorts.has(local.port) && !isLoopback(local.address),
  );
  // A socket keeps its address after the address has been removed from the interface.
  const assigned = new Set(interfaces.flatMap(({ addresses }) => addresses));
  const candidates = listOtherLocalAddresses(primary, listeners, table, profile).filter(
    (address) => assigned.size === 0 || assigned.has(address),
  );
  if (candidates.length === 0) return primary;
  const local = new Set([...primary, ...candidates]);
  const localMembers = members.filter(({ addresses }) => addresses.some((one) => local.has(one)));
  if (localMembers.length > 1) return primary;
  if (hasOwnNetwork) return [...local];
  const listed = new Set(localMembers.flatMap(({ self, addresses }) => (self ? addresses : [])));
  const isListening = listeners.some(
    ({ local: { address } }) => isWildcard(address) || primary.includes(address),
  );
  const sharingPort = findAddressesThatSharePort(listeners);
  const isOwn = (address: Address): boolean =>
    listed.has(address) || (isListening && !sharingPort.has(address));
  return [...primary, ...candidates.filter(isOwn)];
}

/** Lists the local addresses of the listeners and the peer connections, except the `primary` ones. */
function listOtherLocalAddresses(
  primary: readonly Address[],
  listeners: readonly Socket[],
  { connections }: SocketTable,
  profile: Profile,
): Address[] {
  const isOther = (address: Address): boolean =>
    !isWildcard(address) && !isLoopback(address) && !primary.includes(address);
  const listening = new Set(listeners.map(({ local }) => local.address).filter(isOther));
  const peerPorts = new Set(listPeerPorts(profile));
  const rows = connections.filter(
    ({ local, remote }) =>
      isOther(local.address) &&
      isOther(remote.address) &&
      !listening.has(remote.address) &&
      (peerPorts.has(local.port) || peerPorts.has(remote.port)),
  );
  // A connection within the namespace shows no local address, because a transparent mesh proxy
  // connects to the server from the address of the peer.
  const tuples = new Set(rows.map(formatFourTuple));
  const external = rows.filter((row) => !tuples.has(formatReversedFourTuple(row)));
  return [...new Set([...listening, ...external.map(({ local }) => local.address)])];
}

function findAddressesThatSharePort(listeners: readonly Socket[]): ReadonlySet<Address> {
  return new Set(
    [...Map.groupBy(listeners, ({ local }) => local.port).values()].flatMap((rows) => {
      const addresses = new Set(rows.map(({ local }) => local.address));
      return addresses.size > 1 ? [...addresses] : [];
    }),
  );
}
