import type {
  Link,
  Listener,
  ListenerBindScope,
  Mesh,
  ServerSockets,
} from '../../common/model/link.ts';
import {
  getObserverRelayPort,
  isPeerPort,
  listPeerPorts,
  listStatusPorts,
  type Profile,
} from '../../common/model/profile.ts';
import {
  type Address,
  createOwnAddressTest,
  formatFourTuple,
  formatReversedFourTuple,
  includesAllListenersOnPort,
  isLoopback,
  isWildcard,
  type Socket,
  type SocketScanCompleteness,
  type SocketTable,
  usesPort,
} from '../../common/model/socket.ts';
import { listTestedPorts, TEST_PAYLOAD } from '../../common/model/test-connection.ts';
import { findMostFrequent } from '../../common/util/pure/collections.ts';
import {
  findInboundPeerConnections,
  findOutboundPeerConnections,
  findPeersConnectedToProxy,
} from './connections.ts';
import { detectMesh, type MeshHints, type SocketTableContext } from './mesh.ts';
import {
  createOtherProcessSocketFilter,
  createSocketProcessClassifier,
  detectServerUnixUser,
  type ServerUserHints,
} from './owners.ts';
import { getLinkState } from './stall.ts';
import { listTunnelProxySockets } from './tunnels.ts';

export interface ServerSocketOptions extends MeshHints {
  readonly profile: Profile;
  /** The pod's own IP addresses, or `null` to infer them from the socket table. */
  readonly podAddresses: readonly Address[] | null;
  /** The IP addresses of all cluster members, or null if no member list is configured. */
  readonly memberAddresses: ReadonlySet<Address> | null;
  readonly owner: ServerUserHints;
}

/**
 * Extracts the local server's listeners and its connections with other members (links) from the
 * pod's socket table. A connection through a mesh proxy consists of several sockets, which are
 * merged into one link.
 */
export function extractServerSockets(
  table: SocketTable,
  options: ServerSocketOptions,
): ServerSockets {
  const { profile, memberAddresses } = options;
  const watchedPorts = new Set(profile.ports.flatMap((spec) => spec.ports));
  const podAddresses = options.podAddresses ?? guessPodAddresses(table, watchedPorts);
  const own = new Set(podAddresses);
  const isOwn = createOwnAddressTest(podAddresses);
  const plain = { table, profile, watchedPorts, peerPorts: new Set(listPeerPorts(profile)) };
  const unmeshed = { ...plain, own, isOwn, memberAddresses };
  const mesh = detectMesh(unmeshed, options);
  const context = { ...unmeshed, mesh };
  const owner = detectServerUnixUser(context, options.owner);
  const isForeign = createOtherProcessSocketFilter(context, owner);
  const watched = table.listeners.filter(({ local }) => watchedPorts.has(local.port));
  const foreign = [...watched, ...table.connections].filter(isForeign);
  const openedByOtherProcesses = new Set(foreign.map(formatReversedFourTuple));
  const testedPorts = listTestedPorts(profile, mesh.kind);
  // Ignore a closing socket that no process holds (inode 0), because the server has already closed
  // it.
  const rows = table.connections.filter(
    (row) =>
      (row.accepted || getLinkState(row) !== 'closing') &&
      !isForeign(row) &&
      !isTestConnection(row, testedPorts) &&
      !openedByOtherProcesses.has(formatFourTuple(row)),
  );
  const classified = { ...context, rows, classifyRow: createSocketProcessClassifier(context) };
  const links = profile.ports
    .filter(isPeerPort)
    .flatMap(({ role, ports }) =>
      ports.flatMap((port) => [
        ...findInboundPeerConnections(classified, { role, port }),
        ...findOutboundPeerConnections(classified, { role, port }),
      ]),
    );
  const clients = countClientLinks(table, profile, mesh);
  return {
    podAddresses,
    mesh,
    listeners: mergeListenersByPort(
      watched.filter((row) => !isForeign(row)),
      context,
    ),
    provenRoles: inferListeningRoles(profile, table.coverage, links, clients),
    // Drop connections that stay within this pod, such as those of a health check, because they do
    // not lead to another member.
    links: links.filter(({ peer }) => peer === null || !isOwn(peer)),
    coverage: table.coverage,
    capturedPeers: mesh.kind === 'none' ? [] : findPeersConnectedToProxy(classified),
    tunnelProxySockets: mesh.kind === 'istio-ambient' ? listTunnelProxySockets(table) : [],
    owner,
    // Report the sockets of other processes, except for connections from within the pod to the
    // server's status port and to the tested port. Those are expected, because this sidecar opens them too.
    foreign: foreign.filter(
      ({ remote }) =>
        !testedPorts.includes(remote.port) &&
        !(isOwn(remote.address) && listStatusPorts(profile).includes(remote.port)),
    ),
    clientLinks: clients,
  };
}

/**
 * Recognizes either end of a sidecar's test connection by its size, because a member's handshake is
 * longer. The kernel counts a received FIN as one byte.
 */
function isTestConnection(row: Socket, testedPorts: readonly number[]): boolean {
  const { state, tcpInfo } = row;
  if (!tcpInfo || !usesPort(row, testedPorts)) return false;
  const bytes = (tcpInfo.sentBytes ?? 0) + (tcpInfo.receivedBytes ?? 0);
  return bytes === TEST_PAYLOAD.length + (state === 'close_wait' ? 1 : 0);
}

/** Counts the established connections on each client port, excluding the mesh proxy's sockets. */
function countClientLinks(table: SocketTable, { ports }: Profile, mesh: Mesh): Map<number, number> {
  const proxy = mesh.proxyOwner.kind === 'uid' ? mesh.proxyOwner.uid : null;
  const countLinks = (port: number): number => {
    const byUid = [...(table.ports.get(port)?.inboundByUid ?? [])];
    const own = byUid.filter(([uid]) => uid !== proxy || byUid.length === 1);
    return own.reduce((sum, [, rows]) => sum + rows, 0);
  };
  const clients = ports.filter((spec) => !isPeerPort(spec)).flatMap((spec) => spec.ports);
  return new Map(clients.map((port) => [port, countLinks(port)]));
}

/**
 * Returns the roles (such as `client`) of the ports that must be open because they have an inbound
 * connection. This inference is needed if the input omits listening sockets, as the output of
 * `netstat` without `-a` does.
 */
function inferListeningRoles(
  profile: Profile,
  coverage: SocketScanCompleteness,
  links: readonly Link[],
  clients: ReadonlyMap<number, number>,
): ReadonlySet<string> {
  if (coverage.kind === 'whole') return new Set();
  const used = new Set(
    links.filter(({ direction }) => direction === 'inbound').map(({ port }) => port),
  );
  for (const [port, count] of clients) if (count > 0) used.add(port);
  const isProven = (port: number): boolean =>
    used.has(port) &&
    port !== getObserverRelayPort(profile.quorum) &&
    !includesAllListenersOnPort(coverage, port);
  return new Set(profile.ports.filter(({ ports }) => ports.some(isProven)).map(({ role }) => role));
}

/**
 * Merges the local server's listening sockets into one entry per monitored port. For example, a
 * port can have one IPv4 socket and one IPv6 socket.
 */
function mergeListenersByPort(
  rows: readonly Socket[],
  { profile, own, isOwn }: SocketTableContext,
): Listener[] {
  return profile.ports.flatMap(({ role, ports }) =>
    ports.flatMap((port): Listener[] => {
      const here = rows.filter(
        ({ local }) => local.port === port && (isWildcard(local.address) || isOwn(local.address)),
      );
      if (here.length === 0) return [];
      const limits = here.flatMap(({ acceptQueueLimit }) => acceptQueueLimit ?? []);
      return [
        {
          port,
          role,
          reach: getBindScope(here, own),
          rows: here,
          addresses: here.map(({ local }) => local.address),
          acceptQueue: addUp(here.map(({ rxQueueBytes }) => rxQueueBytes)),
          acceptQueueLimit: limits.length === here.length ? addUp(limits) : null,
        },
      ];
    }),
  );
}

function addUp(numbers: readonly number[]): number {
  return numbers.reduce((sum, one) => sum + one, 0);
}

/**
 * Returns whether a port is bound to all addresses, to the pod's address, or only to loopback. If
 * the port has several listening sockets, the most widely reachable one determines the result.
 */
function getBindScope(rows: readonly Socket[], own: ReadonlySet<Address>): ListenerBindScope {
  const addresses = rows.map(({ local }) => local.address);
  if (addresses.some(isWildcard)) return 'wildcard';
  return addresses.some((address) => own.has(address) || !isLoopback(address)) ? 'pod' : 'loopback';
}

/**
 * Infers the pod's IP addresses from the addresses that the local server listens on. If the server
 * listens only on wildcard or loopback addresses, the function returns the most frequent local
 * address of the pod's connections.
 */
function guessPodAddresses(
  { listeners, connections }: SocketTable,
  watchedPorts: ReadonlySet<number>,
): Address[] {
  const listSpecificAddresses = (rows: readonly Socket[]): Address[] =>
    rows
      .map(({ local }) => local.address)
      .filter((address) => !isWildcard(address) && !isLoopback(address));
  const listening = listSpecificAddresses(
    listeners.filter(({ local }) => watchedPorts.has(local.port)),
  );
  if (listening.length > 0) return [...new Set(listening)];
  return findMostFrequent(listSpecificAddresses(connections)).slice(0, 1);
}
