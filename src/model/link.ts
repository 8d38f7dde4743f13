import type { Address, Coverage, Owner, Socket } from './socket.ts';

/** `stalled`: ESTABLISHED, but unacknowledged data is being retransmitted or a zero window probed. */
export const LINK_STATES = ['up', 'connecting', 'stalled', 'closing'] as const;
export type LinkState = (typeof LINK_STATES)[number];

export type Direction = 'inbound' | 'outbound';

/** `retransmission` means that repeated data or keepalive probes are not acknowledged. */
export type StallKind = 'retransmission' | 'zero-window';

/** One logical TCP connection between the application and a peer, after a proxy's extra sockets are folded into it. */
export interface Link {
  /** Stable over the connection's life: the four-tuple of the application's own socket. */
  readonly key: string;
  readonly role: string;
  readonly port: number;
  readonly direction: Direction;
  /** The peer's address, or `null` where a mesh proxy hides it. */
  readonly peer: Address | null;
  readonly state: LinkState;
  readonly stall: StallKind | null;
  readonly unackedBytes: number;
  readonly unreadBytes: number;
  /**
   * `unattributed` means that the server's socket reaches the local proxy, but the proxy has no matching upstream
   * socket.
   */
  readonly path: 'direct' | 'through-proxy' | 'unattributed';
  /** The sockets that form this link. The server's socket comes first. */
  readonly rows: readonly Socket[];
}

/** Returns true if the connection is established, even if it is stalled. */
export function isOpen({ state }: Link): boolean {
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

export const MESH_INBOUND = [
  'passthrough',
  'loopback',
  'original-source',
  'none',
  'unknown',
] as const;
/** How the mesh hands inbound connections to the application. */
export type MeshInbound = (typeof MESH_INBOUND)[number];

export interface Mesh {
  readonly kind: MeshKind;
  readonly inbound: MeshInbound;
  /** The owner of the proxy's capture listener. */
  readonly proxyOwner: Owner;
}

export type ListenerReach = 'wildcard' | 'pod' | 'loopback';

export interface Listener {
  readonly port: number;
  readonly role: string;
  readonly reach: ListenerReach;
  readonly addresses: readonly Address[];
  /** Connections that the application has not accepted yet. */
  readonly acceptQueue: number;
  /** The total backlog limit of the port's sockets, or null if the socket source does not provide it. */
  readonly acceptQueueLimit: number | null;
  readonly rows: readonly Socket[];
}

/** A peer's connections to the mesh proxy's capture port. They do not show which server port the peer uses. */
export interface CapturedPeer {
  readonly address: Address;
  readonly rows: readonly Socket[];
}

/** Identifies the server's sockets by their owner. Names have the format of `formatOwner`, such as `uid 1000`. */
export type ServerOwner =
  /** Sockets of these owners belong to the server. All other sockets are ignored. */
  | {
      readonly kind: 'known';
      readonly names: ReadonlySet<string>;
      /** `link`: the listeners' owner was seen on a connection with a peer port. */
      readonly by: 'option' | 'link';
    }
  /** Either `others` own the connections instead of the listeners' owner, or the listeners have several owners. */
  | {
      readonly kind: 'unproven';
      readonly names: ReadonlySet<string>;
      readonly others: ReadonlySet<string>;
      /**
       * True if the connections can still be attributed to the server, because there are none or because the
       * server appears to bind as root and then run as a single other user.
       */
      readonly trusted: boolean;
    }
  /** No row names an owner, as in a pasted listing. */
  | { readonly kind: 'unnamed' };

/** The server's listeners and links in one scan, with the mesh proxy's sockets merged into the links. */
export interface ServerSockets {
  readonly podAddresses: readonly Address[];
  readonly mesh: Mesh;
  readonly listeners: readonly Listener[];
  /** Port roles whose listeners the scan did not cover, but which have an inbound connection. */
  readonly provenRoles: ReadonlySet<string>;
  readonly links: readonly Link[];
  readonly coverage: Coverage;
  /** Peers seen on the proxy's inbound capture port. */
  readonly capturedPeers: readonly CapturedPeer[];
  readonly owner: ServerOwner;
  /** Sockets of other processes on the watched ports. The evaluation ignores them. */
  readonly foreign: readonly Socket[];
  /** The number of established client connections, by port. */
  readonly clientLinks: ReadonlyMap<number, number>;
}
