import type { Link, PeerConnectionsToProxy } from '../../common/model/link.ts';
import {
  type Address,
  type Endpoint,
  formatFourTuple,
  formatReversedFourTuple,
  isLoopback,
  isMeshProxySourceAddress,
  type Socket,
} from '../../common/model/socket.ts';
import { AMBIENT_TUNNEL_PORT } from '../../common/problems/mesh-advice.ts';
import { MESH_INBOUND_REDIRECT_PORTS, MESH_OUTBOUND_REDIRECT_PORTS } from './mesh.ts';
import type { SocketOwningProcess, SocketTableWithMesh } from './owners.ts';
import {
  compareSocketsByHealth,
  countUnreadBytes,
  detectTcpStall,
  getLinkState,
  groupByRemoteAddress,
  pickWorseLinkState,
} from './stall.ts';
import { chooseTunnel } from './tunnels.ts';

/**
 * The sockets that may be connections with other members, and a function that tells whether each
 * socket belongs to the local server or to the service mesh proxy.
 */
interface ClassifiedSockets extends SocketTableWithMesh {
  readonly rows: readonly Socket[];
  readonly classifyRow: (row: Socket) => SocketOwningProcess;
}

type Port = Pick<Link, 'role' | 'port'>;

/**
 * Creates a link, which is one logical connection between the local server and another member.
 * `row` is the server's socket. In a service mesh, `proxyRow` is the proxy's socket that carries
 * the connection on to the other pod.
 */
function createLink(
  { role, port }: Port,
  row: Socket,
  proxyRow: Socket | null,
  { direction, peer, path }: Pick<Link, 'direction' | 'peer' | 'path'>,
): Link {
  const outer = proxyRow ?? row;
  return {
    key: formatFourTuple(row),
    role,
    port,
    direction,
    peer,
    state:
      proxyRow === null
        ? getLinkState(row)
        : pickWorseLinkState(getLinkState(row), getLinkState(proxyRow)),
    stall: detectTcpStall(outer),
    unackedBytes: outer.txQueueBytes,
    unreadBytes: countUnreadBytes(row),
    path,
    rows: proxyRow === null ? [row] : [row, proxyRow],
  };
}

/**
 * Finds the connections that other members opened to one port of the local server. If a mesh proxy
 * preserves the source address, each result also includes the proxy's socket with that member.
 */
export function findInboundPeerConnections(
  { rows, classifyRow, mesh, isOwn }: ClassifiedSockets,
  target: Port,
): Link[] {
  const onPort = rows.filter(
    (row) => row.local.port === target.port && classifyRow(row) !== 'other-pod',
  );
  /**
   * For a connection whose two ends are both in this pod, this map tells which process opened it.
   * The key is the addresses and ports of the socket that accepted the connection.
   */
  const dialled = new Map(
    rows
      .filter((row) => row.remote.port === target.port)
      .map((row) => [formatReversedFourTuple(row), classifyRow(row)] as const),
  );
  // A transparent mesh proxy creates two connections on the server's port: peer to proxy, and proxy
  // to server. Only the proxy-to-server connection has both ends in this pod's socket table.
  const isPeerToProxySocket = (row: Socket): boolean =>
    mesh.inbound === 'original-source' &&
    (classifyRow(row) === 'proxy' ||
      (classifyRow(row) === 'unsure' && !dialled.has(formatFourTuple(row))));
  // The server's socket does not show the real peer address if the mesh proxy connects from
  // 127.0.0.6, from loopback or, like Linkerd, from the pod's own address.
  const hidesPeer = (row: Socket): boolean => {
    const { address } = row.remote;
    if (mesh.kind === 'none') return false;
    if (isMeshProxySourceAddress(address) || (isLoopback(address) && isOwn(address))) return true;
    const dialler = address === row.local.address ? dialled.get(formatFourTuple(row)) : undefined;
    return dialler === 'proxy' || (dialler === 'unsure' && mesh.kind === 'linkerd');
  };
  const proxyRows = groupByRemoteAddress(onPort.filter(isPeerToProxySocket));
  const tunnels = groupByRemoteAddress(
    mesh.kind === 'istio-ambient'
      ? rows.filter(({ local }) => local.port === AMBIENT_TUNNEL_PORT)
      : [],
  );
  return onPort
    .filter((row) => !isPeerToProxySocket(row) && classifyRow(row) !== 'proxy')
    .map((row) => {
      // If one peer has several connections, the socket table does not show which proxy socket
      // belongs to which server socket. Take the healthiest proxy socket that is still unassigned.
      const proxyRow = proxyRows.get(row.remote.address)?.pop() ?? null;
      const isProxied =
        proxyRow !== null ||
        isMeshProxySourceAddress(row.remote.address) ||
        dialled.has(formatFourTuple(row));
      const tunnel = isProxied ? chooseTunnel(row, tunnels.get(row.remote.address)) : undefined;
      return createLink(target, row, proxyRow ?? tunnel ?? null, {
        direction: 'inbound',
        peer: hidesPeer(row) ? null : row.remote.address,
        path: mesh.kind !== 'none' && isProxied ? 'through-proxy' : 'direct',
      });
    });
}

/**
 * Finds the connections from other pods that were redirected to the local mesh proxy, such as those
 * on Istio's port 15006, and groups them by source address.
 */
export function findPeersConnectedToProxy({
  rows,
  own,
}: ClassifiedSockets): PeerConnectionsToProxy[] {
  const captured = rows.filter(
    ({ local, remote }) =>
      MESH_INBOUND_REDIRECT_PORTS.has(local.port) &&
      !own.has(remote.address) &&
      !isLoopback(remote.address),
  );
  return [...groupByRemoteAddress(captured)].map(([address, peerRows]) => ({
    address,
    rows: peerRows,
  }));
}

/**
 * Finds the connections that the local server opened to one port of the other members. In a service
 * mesh, the server's socket only reaches the local proxy, so each result also reflects the state of
 * the proxy's socket to the other pod.
 */
export function findOutboundPeerConnections(classified: ClassifiedSockets, target: Port): Link[] {
  const { rows, classifyRow, mesh, table, watchedPorts, isOwn } = classified;
  const outbound = (row: Socket, proxyRow: Socket | null, path: Link['path']): Link =>
    createLink(target, row, proxyRow, {
      direction: 'outbound',
      peer: (proxyRow ?? row).remote.address,
      path,
    });
  const toPort = rows.filter(
    (row) =>
      row.remote.port === target.port &&
      // Skip a socket whose local port is one of the server's own ports. It is an inbound
      // connection whose source port only happens to equal the target port.
      !watchedPorts.has(row.local.port) &&
      classifyRow(row) !== 'other-pod' &&
      !isOwn(row.remote.address),
  );
  if (mesh.kind === 'none') return toPort.map((row) => outbound(row, null, 'direct'));
  // These are the local endpoints of the server's sockets that were redirected to the proxy.
  const captured = new Set(
    rows
      .filter(
        ({ local }) => MESH_OUTBOUND_REDIRECT_PORTS.has(local.port) && isLoopback(local.address),
      )
      .map(({ remote }) => toEndpointKey(remote)),
  );
  const includesRedirectedSockets = table.coverage.kind === 'whole' && !table.captureCrowd;
  const { application, proxied } = splitByOwner(toPort, classifyRow, captured);
  const proxyRows = groupByRemoteAddress(proxied);
  const tunnels = groupByRemoteAddress(
    rows.filter((row) => MESH_INBOUND_REDIRECT_PORTS.has(row.remote.port)),
  );
  const dialledAddresses = new Set(application.map((row) => row.remote.address));
  const elsewhere = [...proxyRows]
    .flatMap(([peer, rowsThere]) => (dialledAddresses.has(peer) ? [] : rowsThere))
    .sort(compareSocketsByHealth);
  const unclaimedTunnels = [...tunnels]
    .flatMap(([peer, toPeer]) => (dialledAddresses.has(peer) ? [] : toPeer))
    .slice(0, MAX_UNCLAIMED_TUNNELS);
  return application.map((row) => {
    const isCaptured = captured.has(toEndpointKey(row.local));
    // Check the socket's uid, because addresses alone do not prove that the local server, and not
    // the mesh proxy, owns the socket.
    const isServerSocket = row.owner.kind === 'uid' && classifyRow(row) === 'application';
    // If the connection was not redirected to the mesh proxy, it leads directly to the peer and
    // there is no proxy socket to look for.
    if (!isCaptured && includesRedirectedSockets && isServerSocket)
      return outbound(row, null, 'direct');
    const peer = row.remote.address;
    const proxyRow =
      proxyRows.get(peer)?.pop() ??
      elsewhere.pop() ??
      (mesh.kind === 'istio-ambient'
        ? chooseTunnel(row, tunnels.get(peer))
        : tunnels.get(peer)?.at(-1)) ??
      null;
    if (proxyRow !== null) return outbound(row, proxyRow, 'through-proxy');
    if (!isCaptured) return outbound(row, null, 'direct');
    const tunnel = pickTunnel(row, unclaimedTunnels, classified.memberAddresses);
    if (tunnel === undefined) return outbound(row, null, 'unattributed');
    return createLink(target, row, tunnel, { direction: 'outbound', peer, path: 'through-proxy' });
  });
}

/**
 * The maximum number of mesh proxy tunnels that are considered as the carrier of one outbound
 * connection. The limit bounds the CPU time of a scan if the proxy has very many tunnels.
 */
const MAX_UNCLAIMED_TUNNELS = 64;

/**
 * Guesses which mesh proxy tunnel carries an outbound connection, by comparing when each socket
 * last received data. Addresses cannot be compared, because a tunnel for a Service IP leads to a
 * pod or an Istio waypoint.
 */
function pickTunnel(
  row: Socket,
  tunnels: readonly Socket[],
  members: ReadonlySet<Address> | null,
): Socket | undefined {
  const isMember = ({ remote }: Socket): boolean => members?.has(remote.address) ?? false;
  const measureGapMs = ({ tcpInfo }: Socket): number =>
    Math.abs((tcpInfo?.lastHeardMs ?? 0) - (row.tcpInfo?.lastHeardMs ?? 0));
  // If the server connects to a member's address, exclude the tunnels that lead to other members,
  // because they cannot carry this connection.
  return tunnels
    .filter((tunnel) => !isMember(row) || !isMember(tunnel))
    .sort((a, b) => measureGapMs(a) - measureGapMs(b) || compareSocketsByHealth(b, a))[0];
}

function toEndpointKey({ address, port }: Endpoint): string {
  return `${address}|${port}`;
}

/** Splits outbound sockets into those of the local server and those of the service mesh proxy. */
function splitByOwner(
  rows: readonly Socket[],
  classifyRow: (row: Socket) => SocketOwningProcess,
  captured: ReadonlySet<string>,
): { readonly application: readonly Socket[]; readonly proxied: readonly Socket[] } {
  const classified = Map.groupBy(rows, (row) =>
    captured.has(toEndpointKey(row.local)) ? 'application' : classifyRow(row),
  );
  const application = [...(classified.get('application') ?? [])];
  const proxied = [...(classified.get('proxy') ?? [])];
  const known = groupByRemoteAddress(application);
  for (const [peer, toPeer] of groupByRemoteAddress(classified.get('unsure') ?? [])) {
    const knownToPeer = known.get(peer)?.length ?? 0;
    // The server and the proxy each own half of these sockets. Assign the healthiest sockets to the
    // server, because network faults affect only the proxy's sockets.
    const wanted = Math.max(0, Math.ceil((toPeer.length + knownToPeer) / 2) - knownToPeer);
    const others = toPeer.length - wanted;
    application.push(...toPeer.slice(others));
    proxied.push(...toPeer.slice(0, others));
  }
  return { application, proxied };
}
