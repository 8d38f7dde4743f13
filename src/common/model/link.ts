import type { Address, Owner, Socket, SocketScanCompleteness } from './socket.ts';

/**
 * The states of a TCP connection between members. `stalled` means that the connection is
 * ESTABLISHED but makes no progress, because data is being retransmitted or the receiver's window
 * is full.
 */
export const LINK_STATES = ['up', 'connecting', 'stalled', 'closing'] as const;
export type LinkState = (typeof LINK_STATES)[number];

export type ConnectionDirection = 'inbound' | 'outbound';

/**
 * Why a TCP connection makes no progress. `retransmission`: the peer does not acknowledge repeated
 * data or keepalive probes. `zero-window`: the peer's receive buffer is full.
 */
export type TcpStallReason = 'retransmission' | 'zero-window';

/**
 * One logical TCP connection between the local server and a peer. A mesh proxy splits such a
 * connection into several sockets, which together count as one link.
 */
export interface Link {
  /** The TCP four-tuple of the local server's socket. It identifies the connection across scans. */
  readonly key: string;
  readonly role: string;
  readonly port: number;
  readonly direction: ConnectionDirection;
  /** The peer's address, or `null` if a mesh proxy hides it. */
  readonly peer: Address | null;
  readonly state: LinkState;
  readonly stall: TcpStallReason | null;
  readonly unackedBytes: number;
  readonly unreadBytes: number;
  /**
   * Whether the connection passes through a mesh proxy. `unattributed` means that it reaches the
   * proxy in this pod, but no matching connection from the proxy to the peer was found.
   */
  readonly path: 'direct' | 'through-proxy' | 'unattributed';
  /**
   * The sockets that form this connection: the local server's socket, followed by any sockets of
   * the mesh proxy.
   */
  readonly rows: readonly Socket[];
}

/** Returns true if the connection is established, even if it is stalled. */
export function isLinkEstablished({ state }: Link): boolean {
  return state === 'up' || state === 'stalled';
}

export const MESH_KINDS = [
  'none',
  'istio-sidecar',
  'istio-ambient',
  'linkerd',
  'kuma',
  'consul',
  'unknown',
] as const;
export type MeshKind = (typeof MESH_KINDS)[number];

export const MESH_INBOUND_MODES = [
  'passthrough',
  'loopback',
  'original-source',
  'none',
  'unknown',
] as const;
/** How the mesh hands inbound connections to the application. */
export type MeshInboundMode = (typeof MESH_INBOUND_MODES)[number];

export interface Mesh {
  readonly kind: MeshKind;
  readonly inbound: MeshInboundMode;
  /** The user or process that runs the mesh proxy. It is read from the proxy's listening socket. */
  readonly proxyOwner: Owner;
}

export type ListenerBindScope = 'wildcard' | 'pod' | 'loopback';

export interface Listener {
  readonly port: number;
  readonly role: string;
  readonly reach: ListenerBindScope;
  readonly addresses: readonly Address[];
  /** Connections that the application has not accepted yet. */
  readonly acceptQueue: number;
  /** The total backlog limit of the port's sockets, or null if the socket source does not provide it. */
  readonly acceptQueueLimit: number | null;
  readonly rows: readonly Socket[];
}

/**
 * A peer's connections to the mesh proxy's inbound port, such as 15006 in Istio. These sockets show
 * the peer's address, but not the original destination port.
 */
export interface PeerConnectionsToProxy {
  readonly address: Address;
  readonly rows: readonly Socket[];
}

/**
 * The user or process that runs the monitored server. It distinguishes the server's sockets from
 * those of other processes in the pod. Names have the form `uid 1000`.
 */
export type ServerSocketOwner =
  /** The server's user or process is known. Sockets whose owner is not in `names` are ignored. */
  | {
      readonly kind: 'known';
      readonly names: ReadonlySet<string>;
      /**
       * How the server's user or process was identified:
       * - `option`: it was set with `--server-uid`.
       * - `link`: it owns both the listening sockets and a connection to a peer.
       */
      readonly by: 'option' | 'link';
    }
  /**
   * The server's user or process is uncertain, because the sockets have several owners. `names`
   * lists the owners of the listening sockets. `others` lists the other owners of connections.
   */
  | {
      readonly kind: 'unproven';
      readonly names: ReadonlySet<string>;
      readonly others: ReadonlySet<string>;
      /**
       * True if the connections can be treated as the server's despite the different owners. For
       * example, a server may bind its ports as root and then switch to another user. The value is
       * also true if there are no connections.
       */
      readonly trusted: boolean;
    }
  /** No socket has a known owner, for example in the output of `netstat` without `-p`. */
  | { readonly kind: 'unnamed' };

/**
 * The monitored server's listening sockets and its connections with other members, as found by one
 * scan. Each connection includes the mesh proxy's sockets that carry it.
 */
export interface ServerSockets {
  readonly podAddresses: readonly Address[];
  readonly mesh: Mesh;
  readonly listeners: readonly Listener[];
  /**
   * The names of ports, such as `client`, whose listening sockets are missing from the scan. An
   * inbound connection proves that each of these ports is open anyway.
   */
  readonly provenRoles: ReadonlySet<string>;
  readonly links: readonly Link[];
  readonly coverage: SocketScanCompleteness;
  /** The peers that are connected to the mesh proxy's inbound port, such as 15006 in Istio. */
  readonly capturedPeers: readonly PeerConnectionsToProxy[];
  /** In ambient mode, the listeners and tunnels of the node's ztunnel. */
  readonly tunnelProxySockets: readonly Socket[];
  readonly owner: ServerSocketOwner;
  /**
   * Sockets on the monitored ports that belong to other processes. They do not affect the member's
   * health.
   */
  readonly foreign: readonly Socket[];
  /** The number of established client connections, by port. */
  readonly clientLinks: ReadonlyMap<number, number>;
}
