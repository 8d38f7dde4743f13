import { groupBy } from '../model/collections.ts';
import type { CapturedPeer, Link } from '../model/link.ts';
import {
  type Address,
  type Endpoint,
  formatFourTuple,
  formatReversedTuple,
  isLoopback,
  isPassthroughSource,
  type Socket,
} from '../model/socket.ts';
import { INBOUND_CAPTURE_PORTS, OUTBOUND_CAPTURE_PORTS } from './mesh.ts';
import type { MeshTableContext, SocketHolder } from './owners.ts';
import {
  compareWorstFirst,
  countUnreadBytes,
  detectStall,
  getLinkState,
  groupByRemoteAddress,
  pickWorseState,
} from './stall.ts';

/** Rows that may be links, and whose end of its connection each of them is. */
interface ClassifiedRows extends MeshTableContext {
  readonly rows: readonly Socket[];
  readonly classifyRow: (row: Socket) => SocketHolder;
}

/** One port of a role between members. */
type Port = Pick<Link, 'role' | 'port'>;

/** A link by the application's own row, and the proxy's row beyond, if there is one: that has the peer's state. */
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
        : pickWorseState(getLinkState(row), getLinkState(proxyRow)),
    stall: detectStall(outer),
    unackedBytes: outer.txQueueBytes,
    unreadBytes: countUnreadBytes(row),
    path,
    rows: proxyRow === null ? [row] : [row, proxyRow],
  };
}

/** Connections that peers opened to a port, a proxy's outer halves folded in where the peer is known. */
export function findInboundLinks(
  { rows, classifyRow, mesh }: ClassifiedRows,
  target: Port,
): Link[] {
  const onPort = rows.filter(
    (row) => row.local.port === target.port && classifyRow(row) !== 'other-pod',
  );
  /** Whose end the other row of an in-pod connection is, by the four-tuple of the accepted row. */
  const dialled = new Map(
    rows
      .filter((row) => row.remote.port === target.port)
      .map((row) => [formatReversedTuple(row), classifyRow(row)] as const),
  );
  // Where the proxy dials with the peer's own source address, it also accepts on the application's port:
  // that row has no partner in the table, the application's has one.
  const isOuterHalf = (row: Socket): boolean =>
    mesh.inbound === 'original-source' &&
    (classifyRow(row) === 'proxy' ||
      (classifyRow(row) === 'unsure' && !dialled.has(formatFourTuple(row))));
  // A proxy stands in for the peer: from its own source, from loopback, or, as Linkerd's, from the pod address.
  const hidesPeer = (row: Socket): boolean => {
    const { address } = row.remote;
    if (mesh.kind === 'none') return false;
    if (isPassthroughSource(address) || isLoopback(address)) return true;
    const dialler = address === row.local.address ? dialled.get(formatFourTuple(row)) : undefined;
    return dialler === 'proxy' || (dialler === 'unsure' && mesh.kind === 'linkerd');
  };
  const proxyRows = groupByRemoteAddress(onPort.filter(isOuterHalf));
  return onPort
    .filter((row) => !isOuterHalf(row) && classifyRow(row) !== 'proxy')
    .map((row) => {
      // Which of several outer halves from one peer belongs to which link is hidden.
      const proxyRow = proxyRows.get(row.remote.address)?.pop() ?? null;
      const isProxied =
        proxyRow !== null ||
        isPassthroughSource(row.remote.address) ||
        dialled.has(formatFourTuple(row));
      return createLink(target, row, proxyRow, {
        direction: 'inbound',
        peer: hidesPeer(row) ? null : row.remote.address,
        path: mesh.kind !== 'none' && isProxied ? 'through-proxy' : 'direct',
      });
    });
}

/** Peers on the proxy's inbound capture ports, each with its rows. */
export function findCapturedPeers({ rows, own }: ClassifiedRows): CapturedPeer[] {
  const captured = rows.filter(
    ({ local, remote }) =>
      INBOUND_CAPTURE_PORTS.has(local.port) &&
      !own.has(remote.address) &&
      !isLoopback(remote.address),
  );
  return [...groupByRemoteAddress(captured)].map(([address, peerRows]) => ({
    address,
    rows: peerRows,
  }));
}

/**
 * Connections that this member opened to a port of its peers. Behind a mesh the application's own row
 * proves only the handshake with the local proxy, so the link has the state of the proxy's row beyond.
 */
export function findOutboundLinks(classified: ClassifiedRows, target: Port): Link[] {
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
      // A connection on a watched port came in, whatever port the other end dialled from.
      !watchedPorts.has(row.local.port) &&
      classifyRow(row) !== 'other-pod' &&
      !isOwn(row.remote.address),
  );
  if (mesh.kind === 'none') return toPort.map((row) => outbound(row, null, 'direct'));
  // Local ends of the application's sockets that the proxy's outbound capture port holds the other end of.
  const captured = new Set(
    rows
      .filter(({ local }) => OUTBOUND_CAPTURE_PORTS.has(local.port) && isLoopback(local.address))
      .map(({ remote }) => toEndpointKey(remote)),
  );
  const showsCaptured = table.coverage.kind === 'whole' && !table.captureCrowd;
  const { application, proxied } = splitByOwner(toPort, classifyRow, captured);
  const proxyRows = groupByRemoteAddress(proxied);
  const tunnels = groupByRemoteAddress(
    rows.filter((row) => INBOUND_CAPTURE_PORTS.has(row.remote.port)),
  );
  const dialledAddresses = new Set(application.map((row) => row.remote.address));
  const elsewhere = [...proxyRows]
    .flatMap(([peer, rowsThere]) => (dialledAddresses.has(peer) ? [] : rowsThere))
    .sort(compareWorstFirst);
  const unclaimedTunnels = [...tunnels]
    .flatMap(([peer, toPeer]) => (dialledAddresses.has(peer) ? [] : toPeer))
    .slice(0, MAX_UNCLAIMED_TUNNELS);
  return application.map((row) => {
    const isCaptured = captured.has(toEndpointKey(row.local));
    // By its owner, and not by the shape of its addresses alone.
    const isApplications = row.owner.kind === 'uid' && classifyRow(row) === 'application';
    // A connection that the proxy does not hold goes past it: none of the proxy's is its other half.
    if (!isCaptured && showsCaptured && isApplications) return outbound(row, null, 'direct');
    const peer = row.remote.address;
    const proxyRow =
      proxyRows.get(peer)?.pop() ?? elsewhere.pop() ?? tunnels.get(peer)?.at(-1) ?? null;
    if (proxyRow !== null) return outbound(row, proxyRow, 'through-proxy');
    if (!isCaptured) return outbound(row, null, 'direct');
    const tunnel = pickTunnel(row, unclaimedTunnels, classified.memberAddresses);
    if (tunnel === undefined) return outbound(row, null, 'unattributed');
    return createLink(target, row, tunnel, { direction: 'outbound', peer, path: 'through-proxy' });
  });
}

/** Limits the work for each link if the proxy has very many tunnels. */
const MAX_UNCLAIMED_TUNNELS = 64;

/**
 * If the server dials a Service, the proxy's tunnel leads to a pod or a waypoint with another address. The most likely
 * tunnel is the one that last received data at the same time as the server's socket.
 */
function pickTunnel(
  row: Socket,
  tunnels: readonly Socket[],
  members: ReadonlySet<Address> | null,
): Socket | undefined {
  const isMember = ({ remote }: Socket): boolean => members?.has(remote.address) ?? false;
  const measureGapMs = ({ vitals }: Socket): number =>
    Math.abs((vitals?.lastHeardMs ?? 0) - (row.vitals?.lastHeardMs ?? 0));
  // A connection to one member never uses the tunnel to another member.
  return tunnels
    .filter((tunnel) => !isMember(row) || !isMember(tunnel))
    .sort((a, b) => measureGapMs(a) - measureGapMs(b) || compareWorstFirst(b, a))[0];
}

function toEndpointKey({ address, port }: Endpoint): string {
  return `${address}|${port}`;
}

/** Parts the rows to one port into the application's and the proxy's. */
function splitByOwner(
  rows: readonly Socket[],
  classifyRow: (row: Socket) => SocketHolder,
  captured: ReadonlySet<string>,
): { readonly application: readonly Socket[]; readonly proxied: readonly Socket[] } {
  const classified = groupBy(rows, (row) =>
    captured.has(toEndpointKey(row.local)) ? 'application' : classifyRow(row),
  );
  const application = [...(classified.get('application') ?? [])];
  const proxied = [...(classified.get('proxy') ?? [])];
  const known = groupByRemoteAddress(application);
  for (const [peer, toPeer] of groupByRemoteAddress(classified.get('unsure') ?? [])) {
    const knownToPeer = known.get(peer)?.length ?? 0;
    // Each link stands in the table twice, so of n rows ⌈n/2⌉ are the application's: the best, since
    // the local proxy answers at once.
    const wanted = Math.max(0, Math.ceil((toPeer.length + knownToPeer) / 2) - knownToPeer);
    const others = toPeer.length - wanted;
    application.push(...toPeer.slice(others));
    proxied.push(...toPeer.slice(0, others));
  }
  return { application, proxied };
}
