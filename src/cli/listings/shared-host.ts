import type { Observation } from '../../model/observation.ts';
import { listPeerPorts, type Profile } from '../../model/profile.ts';
import type { Report } from '../../model/report.ts';
import { formatOwner, isLoopback, type Socket, type SocketTable } from '../../model/socket.ts';

/**
 * Returns the observation with its connections marked as inconclusive if several members run on its
 * host, as in most tutorials. A pasted listing of such a host is treated in the same way. Returns
 * null if `report`, which was built from the observation, needs no correction.
 */
export function markSharedHost(
  observation: Observation,
  profile: Profile,
  { inQuorum, mesh }: Report,
): Observation | null {
  const { table } = observation;
  // A host also connects to its own peer ports through a mesh proxy, and in the other systems.
  if (inQuorum === true || mesh.kind !== 'none' || profile.quorum.kind !== 'hub') return null;
  if (table?.coverage.kind !== 'whole') return null;
  if (!connectsToItself(table, listPeerPorts(profile))) return null;
  const coverage: SocketTable['coverage'] = {
    kind: 'listing',
    listeners: 'every-port',
    connections: new Set(),
    basis: 'stated',
    isSharedHost: true,
  };
  // The members can reach each other on loopback, so a listener there is not a fault.
  const loopback = table.listeners.map(({ local }) => local.address).filter(isLoopback);
  const podAddresses = [...new Set([...(observation.podAddresses ?? []), ...loopback])];
  return { ...observation, podAddresses, table: { ...table, coverage } };
}

/** Returns true if one user owns both ends of a connection to one of the ports. */
function connectsToItself({ connections }: SocketTable, ports: readonly number[]): boolean {
  const internal = connections.filter(
    ({ state, local, remote }) =>
      state === 'established' && (isLoopback(remote.address) || remote.address === local.address),
  );
  const identify = (client: Socket['local'], server: Socket['local'], { owner }: Socket) =>
    `${client.address} ${client.port} ${server.address} ${server.port} ${formatOwner(owner)}`;
  const accepted = new Set(
    internal
      .filter(({ local }) => ports.includes(local.port))
      .map((socket) => identify(socket.remote, socket.local, socket)),
  );
  return internal.some((socket) => accepted.has(identify(socket.local, socket.remote, socket)));
}
