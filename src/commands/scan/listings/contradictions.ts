import { groupBy } from '../../../model/collections.ts';
import type { Socket } from '../../../model/socket.ts';
import type { HostSocketList } from './hosts.ts';
import type { PortGroups } from './port-groups.ts';

/**
 * A reason why pasted netstat, ss or lsof output may lack some of a host's sockets. For example,
 * `filtered` means that a command such as grep removed rows. `notes.ts` has the message that the
 * user sees for each reason.
 */
export type IncompleteOutputReason =
  | 'no-listeners'
  | 'no-connections'
  | 'filtered'
  | 'filter-unknown'
  | 'one-family'
  | 'some-processes'
  | 'names'
  | 'cut'
  | 'unread'
  | 'contradicted'
  | 'omitted'
  | 'forwarded'
  | 'several-members'
  | 'no-voter'
  | 'moved'
  | 'fragment'
  | 'parted';

/**
 * Checks pasted netstat, ss or lsof output for signs that sockets were left out. `extents` holds
 * the ports for which the output is believed to be complete, and this function removes the affected
 * ports from it, so that a missing socket is not reported as a fault.
 *
 * Complete output has a listener for every inbound connection, a client listener if the member is
 * connected to peers, and both ends of every connection from the host to itself.
 */
export function excludePortsWithOmittedSockets(
  host: HostSocketList,
  ports: PortGroups,
  origin: { readonly stated: boolean; readonly unfiltered: boolean },
  extents: { readonly listeners: Set<number>; readonly connections: Set<number> },
  gaps: Set<IncompleteOutputReason>,
): void {
  const { sockets } = host;
  // Both rows of a local connection are not guaranteed in /proc/net/tcp, which is not read
  // atomically, or in lsof, which may show only one process or user.
  const pairs = !host.sections.some(({ tools }) => tools.has('proc') || tools.has('lsof'));
  const watched = new Set(ports.all);
  const listening = new Set(
    sockets.filter(({ state }) => state === 'listen').map(({ local }) => local.port),
  );
  const established = sockets.filter(({ state }) => state === 'established');
  const proven = [...inferListeningPorts(established, watched, pairs)].filter(
    (port) => !listening.has(port),
  );
  const halves = pairs ? findLocalConnectionPorts(established).half : [];
  const lacking = [...halves, ...findUndercountedPorts(established, ports)].filter((port) =>
    extents.connections.has(port),
  );
  if (lacking.length > 0) gaps.add('contradicted');
  for (const port of lacking) extents.connections.delete(port);
  // If no filter explains the missing rows, someone removed them by hand and may have removed
  // others.
  if (lacking.length > 0 && origin.unfiltered) extents.connections.clear();
  const linked = established.some(
    ({ local, remote }) => ports.links.has(local.port) || ports.links.has(remote.port),
  );
  // A connected member has at least one listener, so a listing without any has been trimmed.
  const bare = origin.unfiltered && linked && listening.size === 0 && extents.listeners.size > 0;
  const isTrimmed = bare || proven.some((port) => extents.listeners.has(port));
  const clientMissing = ports.requiredClient.some(
    (role) =>
      role.every((port) => extents.listeners.has(port)) &&
      !role.some((port) => listening.has(port)),
  );
  // Rows of other programs suggest that the listing is complete, so a missing listener is really
  // closed.
  const isOther = (port: number): boolean => !watched.has(port) || ports.shortLived.has(port);
  const others = sockets.some(({ local, remote }) => isOther(local.port) && isOther(remote.port));
  const isTrusted = origin.stated && (!origin.unfiltered || others);
  if (!isTrimmed && !(linked && clientMissing && !isTrusted)) return;
  gaps.add('contradicted');
  extents.listeners.clear();
  if (origin.stated) {
    // Someone who removed listeners by hand may also have removed connections.
    extents.connections.clear();
    return;
  }
  const touched = new Set(sockets.flatMap(({ local, remote }) => [local.port, remote.port]));
  for (const port of extents.connections) if (!touched.has(port)) extents.connections.delete(port);
}

/**
 * Yields the ports that must have a listener because they have an inbound connection. `pairs` is
 * true if the tool always prints both ends of a connection from the host to itself. The destination
 * ports of such connections are then yielded too.
 */
function* inferListeningPorts(
  established: readonly Socket[],
  watched: ReadonlySet<number>,
  pairs: boolean,
): Generator<number> {
  for (const { local, remote } of established) {
    if (watched.has(local.port) && !watched.has(remote.port)) yield local.port;
    if (pairs && watched.has(remote.port) && isLocalConnection(remote.address, local.address))
      yield remote.port;
  }
}

/**
 * Returns the ports on which a peer is connected in both directions, but with fewer connections
 * than the system always opens.
 */
function findUndercountedPorts(
  established: readonly Socket[],
  { minConnections }: PortGroups,
): number[] {
  const isUndercounted = ([port, minimum]: readonly [number, number]): boolean => {
    const dialled = established.filter(({ remote }) => remote.port === port);
    const accepted = established.filter(({ local }) => local.port === port);
    const peers = new Set(accepted.map(({ remote }) => remote.address));
    return [...groupBy(dialled, ({ remote }) => remote.address)].some(
      ([peer, rows]) => rows.length < minimum && peers.has(peer),
    );
  };
  return [...minConnections].filter(isUndercounted).map(([port]) => port);
}

/**
 * Returns the ports of the connections from the host to itself. Such a connection has two sockets.
 * Its ports are in `whole` if `established` contains both sockets, and in `half` if it contains
 * only one.
 */
export function findLocalConnectionPorts(
  established: readonly Socket[],
): Readonly<Record<'whole' | 'half', ReadonlySet<number>>> {
  const ends = new Set(established.map(({ local, remote }) => `${local.port} ${remote.port}`));
  const ports = { whole: new Set<number>(), half: new Set<number>() };
  for (const { local, remote } of established) {
    if (!isLocalConnection(remote.address, local.address)) continue;
    const found = ends.has(`${remote.port} ${local.port}`) ? ports.whole : ports.half;
    found.add(local.port).add(remote.port);
  }
  return ports;
}

/** Returns whether the addresses indicate a connection from the host to itself. */
function isLocalConnection(remote: string, local: string): boolean {
  return (
    remote === local || (remote.startsWith('127.') && local.startsWith('127.')) || remote === '::1'
  );
}
