import { groupBy } from '../model/collections.ts';
import type { Mesh, MeshInbound, MeshKind } from '../model/link.ts';
import type { Profile } from '../model/profile.ts';
import {
  type Address,
  coversListener,
  formatOwner,
  isLoopback,
  isPassthroughSource,
  type Owner,
  type Socket,
  type SocketTable,
} from '../model/socket.ts';

const ISTIO_INBOUND = 15006;
/** Where proxies take in redirected connections from other pods. */
export const INBOUND_CAPTURE_PORTS: ReadonlySet<number> = new Set([
  ISTIO_INBOUND,
  15008,
  4143,
  20000,
]);
/** Where proxies take in the application's own redirected connections. */
export const OUTBOUND_CAPTURE_PORTS: ReadonlySet<number> = new Set([15001, 4140]);
/** Ports on which a proxy's rows are worth keeping. */
export const CAPTURE_PORTS: readonly number[] = [
  ...INBOUND_CAPTURE_PORTS,
  ...OUTBOUND_CAPTURE_PORTS,
];

/** Listeners that only an Istio sidecar's Envoy or pilot-agent opens in a pod. */
const ISTIO_SIDECAR_PORTS: readonly number[] = [15020, 15021, 15090, 15000];
/** The admin ports of Kuma's Envoy and of Linkerd's proxy, and Consul's or ambient's DNS. */
const OTHER_MARKERS: readonly number[] = [9901, 4190, 4191, 15003];
/** Ports whose listeners tell which mesh there is, beside those that take connections in. */
export const MESH_MARKER_PORTS: readonly number[] = [...ISTIO_SIDECAR_PORTS, ...OTHER_MARKERS];
const PROXY_PORTS: ReadonlySet<number> = new Set([...CAPTURE_PORTS, ...MESH_MARKER_PORTS]);

/** One reading of the tables, with what tells its rows apart. */
export interface TableContext {
  readonly table: SocketTable;
  readonly profile: Profile;
  readonly watchedPorts: ReadonlySet<number>;
  /** Those among them between members. */
  readonly peerPorts: ReadonlySet<number>;
  /** The pod's own addresses. */
  readonly own: ReadonlySet<Address>;
  /** Whether an address is one of this pod. A pod that is itself a loopback address owns no other. */
  readonly isOwn: (address: Address) => boolean;
  /** The members' addresses; `null` where members are not known by address. */
  readonly memberAddresses: ReadonlySet<Address> | null;
}

/**
 * Recognises the mesh proxy of this pod by its listeners, or takes the configured kind, and tells how
 * it hands inbound connections to the application by the rows it left.
 */
export function detectMesh(
  context: TableContext,
  configured: 'auto' | MeshKind,
  wasPassthrough: boolean,
): Mesh {
  const { table, peerPorts } = context;
  const rows = [...table.connections, ...table.timeWaits];
  const isPassthrough = rows.some(
    ({ local, remote }) =>
      (peerPorts.has(local.port) && isPassthroughSource(remote.address)) ||
      (peerPorts.has(remote.port) && isPassthroughSource(local.address)),
  );
  const recognised = detectMeshKind(table.listeners);
  // A proxy dials from an address of its own, but only a listener that takes connections in makes it one.
  // A listing may leave that listener out; the kernel's table, which names owners, does not.
  const named = table.listeners.some(({ owner }) => owner.kind === 'uid');
  const isListing = table.coverage.kind === 'listing';
  const mayBeHidden = !named || (isListing && !coversListener(table.coverage, ISTIO_INBOUND));
  const byRows = recognised === 'none' && isPassthrough && mayBeHidden ? 'unknown' : recognised;
  const kind = configured === 'auto' ? byRows : configured;
  if (kind === 'none') return { kind, inbound: 'none', proxyOwner: { kind: 'unknown' } };
  // A proxy keeps its way of delivery for as long as it lives, also while no peer is connected.
  const usesPassthrough = isPassthrough || wasPassthrough;
  const inbound = usesPassthrough ? 'passthrough' : detectInboundMode(context, rows, kind);
  return { kind, inbound, proxyOwner: findProxyOwner(table.listeners) };
}

function detectMeshKind(listeners: readonly Socket[]): MeshKind {
  const ports = new Set(listeners.map((row) => row.local.port));
  const any = (...wanted: readonly number[]): boolean => wanted.some((port) => ports.has(port));
  if (any(4143) && any(4140, 4190, 4191)) return 'linkerd';
  if (any(15001, 15006)) {
    if (any(9901) && !any(15020)) return 'kuma';
    if (any(...ISTIO_SIDECAR_PORTS)) return 'istio-sidecar';
    if (any(15008)) return 'istio-ambient';
    return any(20000) ? 'consul' : 'unknown';
  }
  return any(15008, 15003) ? 'unknown' : 'none';
}

/**
 * The proxy is its capture listeners' owner: uid 1337 by default, but not under TPROXY or OpenShift. Another
 * process may listen on one of these ports too: the proxy is who holds most of them.
 */
function findProxyOwner(listeners: readonly Socket[]): Owner {
  const held = listeners.filter(
    ({ local, owner }) => PROXY_PORTS.has(local.port) && formatOwner(owner) !== null,
  );
  const listPorts = (rows: readonly Socket[]) => new Set(rows.map(({ local }) => local.port));
  const [most] = [...groupBy(held, ({ owner }) => formatOwner(owner)).values()]
    .filter((rows) => rows.some(({ local }) => CAPTURE_PORTS.includes(local.port)))
    .sort((a, b) => listPorts(b).size - listPorts(a).size);
  return most?.[0]?.owner ?? { kind: 'unknown' };
}

function detectInboundMode(
  { peerPorts, own }: TableContext,
  rows: readonly Socket[],
  kind: MeshKind,
): MeshInbound {
  const toPeerPort = rows.filter((row) => peerPorts.has(row.remote.port));
  if (toPeerPort.some((row) => hasForeignLocalAddress(row, own))) return 'original-source';
  const isWithin = ({ local, remote }: Socket): boolean =>
    isLoopback(local.address) && isLoopback(remote.address);
  if (toPeerPort.some(isWithin)) return 'loopback';
  return kind === 'istio-ambient' ? 'original-source' : 'unknown';
}

/** A row whose local address is not the pod's: a proxy that dials with the peer's own source address. */
export function hasForeignLocalAddress({ local }: Socket, own: ReadonlySet<Address>): boolean {
  return !own.has(local.address) && !isLoopback(local.address);
}
