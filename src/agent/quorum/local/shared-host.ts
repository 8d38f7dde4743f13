/** Recognizes a host on which several members run, as in most tutorials. Its socket table mixes their connections. */
import type { Observation } from '../../../common/model/observation.ts';
import { getQuorumPort, listPeerPorts } from '../../../common/model/profile.ts';
import {
  type Address,
  formatFourTuple,
  formatOwner,
  formatReversedFourTuple,
  isLoopback,
  type Socket,
  type SocketTable,
} from '../../../common/model/socket.ts';
import { isOneShotScan } from '../conditions.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { findMemberByAddress, type Member } from '../members/resolve-members.ts';

/**
 * Returns the observation with its connections marked as inconclusive if they cannot be attributed to
 * one member, and otherwise null. A pasted listing of such a host is treated in the same way.
 */
export function markSharedHost(
  input: QuorumEvaluationInput,
  table: SocketTable,
): (Observation & { readonly table: SocketTable }) | null {
  if (!hasMixedConnections(input, table)) return null;
  const { observation } = input;
  const coverage: SocketTable['coverage'] = {
    kind: 'listing',
    listeners: 'every-port',
    connections: new Set(),
    basis: 'stated',
    isSharedHost: true,
  };
  const given = observation.podAddresses ?? [];
  // The members can reach each other on loopback, so a listener there is not a fault.
  const loopback = table.listeners.map(({ local }) => local.address).filter(isLoopback);
  const podAddresses = given.some(isLoopback) ? given : [...new Set([...given, ...loopback])];
  return { ...observation, podAddresses, table: { ...table, coverage } };
}

function hasMixedConnections(
  { settings, sockets, members, history }: QuorumEvaluationInput,
  table: SocketTable,
): boolean {
  const { profile, identity, mayShareHost } = settings;
  if (!mayShareHost || table.coverage.kind !== 'whole') return false;
  // A host also connects to its own peer ports through a mesh proxy, and in the other systems.
  if (sockets.mesh.kind !== 'none' || profile.quorum.kind !== 'hub') return false;
  // The pod of a sidecar has one member, so a connection to itself is a fault there.
  if (identity.kind === 'known' && !isOneShotScan(history)) return false;
  if (!sockets.podAddresses.some(isLoopback)) {
    const addresses = listAddressesOfOnlyLocalMember(members, sockets.podAddresses);
    // A connection to these addresses does not show a second member, because a server with a wrong
    // ID mistakes its own address for a peer's and connects to itself.
    return listInternalConnections(table, listPeerPorts(profile)).some(
      ({ remote }) => !addresses.includes(remote.address),
    );
  }
  // A loopback address selects one member only if each server connects from its own address. Linux
  // uses 127.0.0.1 for a socket that is not bound.
  const followers = listInternalConnections(table, getQuorumPort(profile)?.ports ?? []);
  const [first, second] = followers.filter(({ local }) => local.address === '127.0.0.1');
  if (first === undefined) return false;
  const source = first.local.address;
  return (
    second !== undefined ||
    source === first.remote.address ||
    (members.length > 0 && findMemberByAddress(members, source) === undefined)
  );
}

/**
 * Returns the local member's addresses if it has peers and all of them are known to be on other hosts.
 * Otherwise it returns none. A member whose name is unresolved may be on this host.
 */
function listAddressesOfOnlyLocalMember(
  members: readonly Member[],
  own: readonly Address[],
): readonly Address[] {
  const isLocal = (address: Address): boolean => isLoopback(address) || own.includes(address);
  const candidates = members.filter(
    ({ addresses }) => addresses.length === 0 || addresses.some(isLocal),
  );
  return members.length > 1 && candidates.length === 1
    ? candidates.flatMap(({ addresses }) => addresses)
    : [];
}

/** Lists the client sockets of the connections to these ports whose two ends belong to one user. */
function listInternalConnections({ connections }: SocketTable, ports: readonly number[]): Socket[] {
  const internal = connections.filter(
    ({ state, local, remote }) =>
      state === 'established' && (isLoopback(remote.address) || remote.address === local.address),
  );
  const accepted = new Set(
    internal
      .filter(({ local }) => ports.includes(local.port))
      .map((row) => `${formatReversedFourTuple(row)} ${formatOwner(row.owner)}`),
  );
  return internal.filter((row) =>
    accepted.has(`${formatFourTuple(row)} ${formatOwner(row.owner)}`),
  );
}
