import type { EnvoyResponse } from '../../common/model/evidence.ts';
import type { Mesh, MeshInboundMode, MeshKind } from '../../common/model/link.ts';
import type { Profile } from '../../common/model/profile.ts';
import {
  type Address,
  formatOwner,
  includesAllListenersOnPort,
  isLoopback,
  isMeshProxySourceAddress,
  type Owner,
  type Socket,
  type SocketTable,
} from '../../common/model/socket.ts';

const ISTIO_INBOUND = 15006;
/** The ports on which mesh proxies accept redirected connections from other pods. */
export const MESH_INBOUND_REDIRECT_PORTS: ReadonlySet<number> = new Set([
  ISTIO_INBOUND,
  15008,
  4143,
  20000,
]);
/** The ports on which mesh proxies accept the server's redirected outbound connections. */
export const MESH_OUTBOUND_REDIRECT_PORTS: ReadonlySet<number> = new Set([15001, 4140]);
/**
 * All ports to which a service mesh redirects the pod's traffic. A scan keeps the sockets on these
 * ports, because they show the real state of the connections that pass through the proxy.
 */
export const MESH_REDIRECT_PORTS: readonly number[] = [
  ...MESH_INBOUND_REDIRECT_PORTS,
  ...MESH_OUTBOUND_REDIRECT_PORTS,
];

/** Listeners that only an Istio sidecar's Envoy or pilot-agent opens in a pod. */
const ISTIO_SIDECAR_PORTS: readonly number[] = [15020, 15021, 15090, 15000];
/**
 * The ports that reveal a service mesh other than an Istio sidecar: the admin ports of Kuma's and
 * Linkerd's proxies, and the DNS port of Consul or Istio ambient mode.
 */
const OTHER_MESH_PORTS: readonly number[] = [9901, 4190, 4191, 15003];
/**
 * The well-known ports of service mesh proxies. A listener on one of them shows which mesh the pod
 * uses.
 */
export const MESH_DETECTION_PORTS: readonly number[] = [
  ...ISTIO_SIDECAR_PORTS,
  ...OTHER_MESH_PORTS,
];
const PROXY_PORTS: ReadonlySet<number> = new Set([...MESH_REDIRECT_PORTS, ...MESH_DETECTION_PORTS]);

/** Istio's agent also listens on these ports, for debugging and for DNS. */
const ISTIO_AGENT_PORTS: readonly number[] = [15004, 15053];

export function isMeshProxyPort(port: number): boolean {
  return PROXY_PORTS.has(port) || ISTIO_AGENT_PORTS.includes(port);
}

/** A socket table, and the ports and addresses that are needed to classify its sockets. */
export interface SocketTableContext {
  readonly table: SocketTable;
  readonly profile: Profile;
  readonly watchedPorts: ReadonlySet<number>;
  /** The ports on which the cluster's members connect to each other, as opposed to client ports. */
  readonly peerPorts: ReadonlySet<number>;
  /** The pod's own addresses. */
  readonly own: ReadonlySet<Address>;
  /** Returns true if the address belongs to this pod, which usually includes the loopback addresses. */
  readonly isOwn: (address: Address) => boolean;
  /** The IP addresses of all cluster members, or null if no member list is configured. */
  readonly memberAddresses: ReadonlySet<Address> | null;
}

/** What is known about the mesh from other sources than the current socket table. */
export interface MeshHints {
  readonly mesh: 'auto' | MeshKind;
  /**
   * True if an earlier scan saw inbound connections from 127.0.0.6. Istio's proxy uses this source
   * address when it forwards traffic to the pod's IP address.
   */
  readonly wasPassthrough: boolean;
  /** The proxy's current configuration, if it was requested. */
  readonly envoy?: EnvoyResponse | undefined;
}

/**
 * Detects which service mesh the pod uses from the ports that its proxy listens on, unless `--mesh`
 * names the mesh. Also infers how the proxy forwards inbound traffic to the local server, for
 * example over loopback.
 */
export function detectMesh(context: SocketTableContext, hints: MeshHints): Mesh {
  const { table } = context;
  const isPassthrough = hasPassthroughSocket(context, [...table.connections, ...table.timeWaits]);
  const recognised = detectMeshKind(table.listeners);
  // Istio's source address 127.0.0.6 is weak evidence of a proxy, because any process can use it.
  // Rely on this address only if the socket data may omit the proxy's listener.
  const named = table.listeners.some(({ owner }) => owner.kind === 'uid');
  const isCommandOutput = table.coverage.kind === 'listing';
  const mayBeHidden =
    !named || (isCommandOutput && !includesAllListenersOnPort(table.coverage, ISTIO_INBOUND));
  const detectedKind =
    recognised === 'none' && isPassthrough && mayBeHidden ? 'unknown' : recognised;
  const kind = hints.mesh === 'auto' ? detectedKind : hints.mesh;
  if (kind === 'none') return { kind, inbound: 'none', proxyOwner: { kind: 'unknown' } };
  const proxy = { kind, proxyOwner: findProxyOwner(table.listeners) };
  return { ...proxy, inbound: detectInboundMode(context, proxy, hints) };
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
 * Identifies the mesh proxy's user or process as the one that listens on the most well-known proxy
 * ports. Istio's default uid 1337 cannot be assumed, because TPROXY mode and OpenShift use other
 * uids.
 */
function findProxyOwner(listeners: readonly Socket[]): Owner {
  const held = listeners.filter(
    ({ local, owner }) => PROXY_PORTS.has(local.port) && formatOwner(owner) !== null,
  );
  const listPorts = (rows: readonly Socket[]) => new Set(rows.map(({ local }) => local.port));
  const [most] = [...Map.groupBy(held, ({ owner }) => formatOwner(owner)).values()]
    .filter((rows) => rows.some(({ local }) => MESH_REDIRECT_PORTS.includes(local.port)))
    .sort((a, b) => listPorts(b).size - listPorts(a).size);
  return most?.[0]?.owner ?? { kind: 'unknown' };
}

/**
 * Determines how the proxy forwards peer traffic. A change of the mesh configuration can alter that
 * while the proxy runs, so newer evidence takes precedence: first the proxy's configuration, then
 * open connections, then closed connections, and last the result of the previous scan.
 */
function detectInboundMode(
  context: SocketTableContext,
  { kind, proxyOwner }: Omit<Mesh, 'inbound'>,
  { envoy, wasPassthrough }: MeshHints,
): MeshInboundMode {
  const { table, peerPorts, own, isOwn } = context;
  const toPeerPort = [...table.connections, ...table.timeWaits].filter(({ remote }) =>
    peerPorts.has(remote.port),
  );
  // A transparent proxy keeps the peer's source address whatever the destination is.
  const isTransparent = toPeerPort.some((row) => isBoundToNonPodAddress(row, own));
  if (!isTransparent && isConfiguredForLoopback(envoy, peerPorts)) return 'loopback';
  if (hasPassthroughSocket(context, table.connections)) return 'passthrough';
  const overLoopback = toPeerPort.filter(({ local, remote }) =>
    [local, remote].every(({ address }) => isLoopback(address) && isOwn(address)),
  );
  // A health check in the pod can connect over loopback too, so only the proxy's own sockets
  // outweigh earlier evidence.
  const proxy = formatOwner(proxyOwner);
  const isProxyOnLoopback = overLoopback.some(
    ({ state, owner }) => state === 'established' && proxy !== null && formatOwner(owner) === proxy,
  );
  if (isProxyOnLoopback && !isTransparent) return 'loopback';
  if (wasPassthrough || hasPassthroughSocket(context, table.timeWaits)) return 'passthrough';
  if (isTransparent) return 'original-source';
  if (overLoopback.length > 0) return 'loopback';
  return kind === 'istio-ambient' ? 'original-source' : 'unknown';
}

function hasPassthroughSocket({ peerPorts }: SocketTableContext, rows: readonly Socket[]): boolean {
  return rows.some(
    ({ local, remote }) =>
      (peerPorts.has(local.port) && isMeshProxySourceAddress(remote.address)) ||
      (peerPorts.has(remote.port) && isMeshProxySourceAddress(local.address)),
  );
}

/** Returns true if Envoy forwards a peer port to loopback, and none to the pod's address. */
function isConfiguredForLoopback(
  envoy: EnvoyResponse | undefined,
  peerPorts: ReadonlySet<number>,
): boolean {
  if (envoy?.kind !== 'answered') return false;
  const kinds = new Set([...peerPorts].map((port) => envoy.ports.get(port)?.delivery.kind));
  return kinds.has('loopback') && !kinds.has('original-destination') && !kinds.has('fixed-address');
}

/**
 * Returns true if the socket's local address does not belong to this pod. This happens if a
 * transparent proxy connects to the local server with the remote peer's address as the source.
 */
export function isBoundToNonPodAddress({ local }: Socket, own: ReadonlySet<Address>): boolean {
  return !own.has(local.address) && !isLoopback(local.address);
}
