import type { Socket } from '../../../common/model/socket.ts';
import type { HostSocketList } from './hosts.ts';
import type { ServerPortsByPurpose } from './port-groups.ts';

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
  | 'truncated'
  | 'unread'
  | 'contradicted'
  | 'omitted'
  | 'forwarded'
  | 'several-members'
  | 'possibly-non-voting'
  | 'shifted-client-port'
  | 'fragment'
  | 'mixed-hosts';

/**
 * Removes a port from `completePorts` if the netstat, ss or lsof output evidently omits sockets on
 * that port. This keeps `scan` from reporting an omitted socket as a fault.
 *
 * These inconsistencies reveal an omission:
 * - An inbound connection has no listener.
 * - A member has peer connections but no client listener.
 * - A connection from the host to itself has only one end.
 */
export function excludePortsWithOmittedSockets(
  host: HostSocketList,
  ports: ServerPortsByPurpose,
  origin: { readonly stated: boolean; readonly unfiltered: boolean },
  completePorts: { readonly listeners: Set<number>; readonly connections: Set<number> },
  incompleteReasons: Set<IncompleteOutputReason>,
): void {
  const { sockets } = host;
  // Only netstat and ss reliably print both sockets of a connection from a host to itself.
  // /proc/net/tcp is not read atomically, and lsof may show only one process or user.
  const printsBothEnds = !host.sections.some(({ tools }) => tools.has('proc') || tools.has('lsof'));
  const watched = new Set(ports.all);
  const listening = new Set(
    sockets.filter(({ state }) => state === 'listen').map(({ local }) => local.port),
  );
  const established = sockets.filter(({ state }) => state === 'established');
  const portsMissingListener = [
    ...inferListeningPorts(established, watched, printsBothEnds),
  ].filter((port) => !listening.has(port));
  const portsMissingOneEnd = printsBothEnds ? findLocalConnectionPorts(established).half : [];
  const portsMissingConnections = [
    ...portsMissingOneEnd,
    ...findUndercountedPorts(established, ports),
  ].filter((port) => completePorts.connections.has(port));
  if (portsMissingConnections.length > 0) incompleteReasons.add('contradicted');
  for (const port of portsMissingConnections) completePorts.connections.delete(port);
  // Sockets are missing although the command had no filter such as grep, so the user must have
  // deleted lines. Treat the connections on every port as possibly incomplete.
  if (portsMissingConnections.length > 0 && origin.unfiltered) completePorts.connections.clear();
  const hasPeerConnection = established.some(
    ({ local, remote }) => ports.links.has(local.port) || ports.links.has(remote.port),
  );
  // A server that is connected to its peers always has a listening socket. If the unfiltered output
  // shows none, the user must have deleted lines.
  const lacksAllListeners =
    origin.unfiltered &&
    hasPeerConnection &&
    listening.size === 0 &&
    completePorts.listeners.size > 0;
  const isTrimmed =
    lacksAllListeners || portsMissingListener.some((port) => completePorts.listeners.has(port));
  const clientMissing = ports.requiredClient.some(
    (role) =>
      role.every((port) => completePorts.listeners.has(port)) &&
      !role.some((port) => listening.has(port)),
  );
  // If the output includes sockets of unrelated programs, the user probably did not shorten it. A
  // missing listening socket then means that the port really is closed.
  const isOther = (port: number): boolean => !watched.has(port) || ports.shortLived.has(port);
  const others = sockets.some(({ local, remote }) => isOther(local.port) && isOther(remote.port));
  const isTrusted = origin.stated && (!origin.unfiltered || others);
  if (!isTrimmed && !(hasPeerConnection && clientMissing && !isTrusted)) return;
  incompleteReasons.add('contradicted');
  completePorts.listeners.clear();
  if (origin.stated) {
    // The command should have printed the missing listening sockets, so the user deleted lines.
    // Lines for connections may have been deleted too.
    completePorts.connections.clear();
    return;
  }
  const usedPorts = new Set(sockets.flatMap(({ local, remote }) => [local.port, remote.port]));
  for (const port of completePorts.connections)
    if (!usedPorts.has(port)) completePorts.connections.delete(port);
}

/**
 * Yields the local ports that have accepted a connection and must therefore have a listener. If
 * `printsBothEnds` is true, the client socket of a connection within the host also counts as
 * evidence.
 */
function* inferListeningPorts(
  established: readonly Socket[],
  watched: ReadonlySet<number>,
  printsBothEnds: boolean,
): Generator<number> {
  for (const { local, remote } of established) {
    if (watched.has(local.port) && !watched.has(remote.port)) yield local.port;
    if (
      printsBothEnds &&
      watched.has(remote.port) &&
      isLocalConnection(remote.address, local.address)
    )
      yield remote.port;
  }
}

/**
 * Returns the ports on which a peer has fewer connections than the monitored system always opens.
 * Such a shortfall suggests that lines are missing from the input. Only peers with both inbound and
 * outbound connections are checked.
 */
function findUndercountedPorts(
  established: readonly Socket[],
  { minConnections }: ServerPortsByPurpose,
): number[] {
  const isUndercounted = ([port, minimum]: readonly [number, number]): boolean => {
    const outbound = established.filter(({ remote }) => remote.port === port);
    const accepted = established.filter(({ local }) => local.port === port);
    const peers = new Set(accepted.map(({ remote }) => remote.address));
    return [...Map.groupBy(outbound, ({ remote }) => remote.address)].some(
      ([peer, rows]) => rows.length < minimum && peers.has(peer),
    );
  };
  return [...minConnections].filter(isUndercounted).map(([port]) => port);
}

/**
 * Returns the ports of connections from the host to itself, in two sets. `whole` covers connections
 * with both sockets listed. `half` covers connections with only one socket listed.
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
