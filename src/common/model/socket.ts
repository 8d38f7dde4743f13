import { createZeroCounts } from '../util/pure/collections.ts';

/**
 * The kernel's TCP states, in the order of their numbers in `include/net/tcp_states.h`, starting at
 * 1. NEW_SYN_RECV is omitted because /proc/net/tcp shows it as SYN_RECV.
 */
export const TCP_STATES = [
  'established',
  'syn_sent',
  'syn_recv',
  'fin_wait1',
  'fin_wait2',
  'time_wait',
  'close',
  'close_wait',
  'last_ack',
  'listen',
  'closing',
] as const;

export type TcpState = (typeof TCP_STATES)[number];

const ZERO_STATE_COUNTS = createZeroCounts(TCP_STATES);

export function createTcpStateCounts(): Record<TcpState, number> {
  return { ...ZERO_STATE_COUNTS };
}

/**
 * An IP address in its shortest text form. An IPv4-mapped IPv6 address is written as plain IPv4,
 * and `*` stands for 0.0.0.0 or ::. If the socket was parsed from the output of a tool such as
 * netstat, the value can also be a host name or a truncated address.
 */
export type Address = string;

export interface Endpoint {
  readonly address: Address;
  readonly port: number;
}

/**
 * The TCP timer that is active on a socket, from the timer column of /proc/net/tcp
 * (`Documentation/networking/proc_net_tcp.rst`).
 */
export type SocketTimer = 'none' | 'retransmit' | 'keepalive' | 'time-wait' | 'window-probe';

/** The user or process that owns a socket. */
export type Owner =
  | { readonly kind: 'uid'; readonly uid: number }
  /**
   * The owning process. It is known only if the input is the output of `netstat -p`, `ss -p` or
   * `lsof`. The program name may be truncated.
   */
  | { readonly kind: 'process'; readonly pid: number; readonly program: string }
  /** The input does not show socket owners, or no process holds the socket (inode 0). */
  | { readonly kind: 'unknown' };

/** Formats an owner, such as `uid 1000`. Returns null if the owner is unknown. */
export function formatOwner(owner: Owner): string | null {
  switch (owner.kind) {
    case 'uid':
      return `uid ${owner.uid}`;
    case 'process':
      return `${owner.program} (pid ${owner.pid})`;
    case 'unknown':
      return null;
  }
}

/**
 * The kernel's `struct tcp_info` for an established connection, read through netlink. A field is null if this
 * kernel does not provide it or has not measured it yet.
 */
export interface TcpInfo {
  /** The time since data was last received, or since the connection was opened. */
  readonly lastHeardMs: number | null;
  /** The time since data was last sent, or since the connection was opened. */
  readonly lastSentMs: number | null;
  /** Smoothed round-trip time. */
  readonly rttMs: number | null;
  readonly receivedBytes: number | null;
  /** The bytes sent, including retransmissions. */
  readonly sentBytes: number | null;
  readonly retransmittedBytes: number | null;
  readonly pathMtuBytes: number | null;
  /** The time since the last acknowledgement arrived. */
  readonly lastAckMs: number | null;
  /** The data segments sent, including retransmissions. */
  readonly sentSegments: number | null;
  readonly retransmittedSegments: number | null;
  /** Retransmissions that the peer reported as duplicates (DSACK), because it already had the data. */
  readonly duplicateSegments?: number | null;
  /** The segments that arrived before an earlier one, since Linux 5.4. */
  readonly outOfOrderSegments?: number | null;
  /** The segments in flight that the peer has selectively acknowledged (SACK). */
  readonly sackedSegments: number | null;
  /** The maximum segment size (MSS). */
  readonly segmentBytes: number | null;
  /** How long data waited for room in the peer's receive window. */
  readonly windowLimitedMs: number | null;
  /** How long data waited for room in the local send buffer. */
  readonly bufferLimitedMs: number | null;
}

/** A connection that opened, transferred data and closed between two scans. */
export interface ShortLivedConnection extends Pick<Socket, 'local' | 'remote'> {
  /** When quorum-probe noticed that the connection had closed, on the monotonic clock. */
  readonly goneMs: number;
}

/** One TCP socket, with the information of one line in /proc/net/tcp. */
export interface Socket {
  readonly local: Endpoint;
  readonly remote: Endpoint;
  readonly state: TcpState;
  /** Unacknowledged bytes; for a listener the kernel leaves it at 0. */
  readonly txQueueBytes: number;
  /** Unread bytes; for a listener the number of connections waiting to be accepted. */
  readonly rxQueueBytes: number;
  readonly timer: SocketTimer;
  /** The number of consecutive retransmission timeouts. */
  readonly retransmits: number;
  /** Keepalive or window probes not yet answered. */
  readonly unansweredProbes: number;
  readonly owner: Owner;
  /** False while the connection waits in its listener's accept queue: ESTABLISHED with inode 0. */
  readonly accepted: boolean;
  /**
   * The kernel's TCP statistics. Only netlink provides them, and only for connections that are
   * established or have just closed.
   */
  readonly tcpInfo?: TcpInfo;
  /** Present for a listener on 0.0.0.0 whose port is not also open on `::`. Pasted listings do not provide it. */
  readonly isIPv4Wildcard?: true;
  /** Present for a listener, which has another inode after its server restarts. Pasted listings do not provide it. */
  readonly inode?: number;
  /** A listener's backlog limit. `/proc` does not provide it. */
  readonly acceptQueueLimit?: number;
  /** The netlink socket ID, which allows this connection to be queried individually. */
  readonly kernelId?: Uint8Array;
}

/**
 * Totals for the sockets on one port. They include sockets that the scan does not store
 * individually, such as client connections.
 */
export interface PortSocketCounts {
  /** Sockets with this local or remote port, by state. A connection within the pod counts twice. */
  readonly states: Readonly<Record<TcpState, number>>;
  /**
   * The number of ESTABLISHED sockets with this local port, by the owner's UID. The key is `-1` if
   * the owner is unknown.
   */
  readonly inboundByUid: ReadonlyMap<number, number>;
  /** ESTABLISHED connections by client address, for clients that have many. Absent if there is no such client. */
  readonly busyClients?: ReadonlyMap<Address, number>;
  /**
   * The number of the mesh proxy's connections to this port from its source address 127.0.0.6. The
   * counts reveal whether the proxy is running out of source ports.
   */
  readonly passthrough: { readonly open: number; readonly timeWait: number };
  /** Sum of unread bytes over the connections with this local port. */
  readonly unreadBytes: number;
  /** Sum of unacknowledged bytes over the connections with this local port. */
  readonly unackedBytes: number;
}

/** The relevant sockets and counts from one scan of the kernel's TCP tables. */
export interface SocketTable {
  readonly listeners: readonly Socket[];
  /**
   * The connections on member-to-member ports. The list also has a sample of the connections on the
   * mesh proxy's ports, such as 15006 in Istio. TIME_WAIT sockets are excluded.
   */
  readonly connections: readonly Socket[];
  /** A sample of the TIME_WAIT sockets on peer ports, which show recently closed connections. */
  readonly timeWaits: readonly Socket[];
  /** A sample of the pending outbound connections to client ports. */
  readonly attempts: readonly Socket[];
  readonly ports: ReadonlyMap<number, PortSocketCounts>;
  readonly rowsRead: number;
  /** The number of socket entries that were skipped as invalid, by reason. */
  readonly malformed: Readonly<Record<string, number>>;
  readonly duplicates: number;
  readonly coverage: SocketScanCompleteness;
  /**
   * True if the scan dropped some connections on the mesh proxy's ports, such as 15006 in Istio,
   * because there were too many.
   */
  readonly captureCrowd: boolean;
  /** True if some clients on the members' ports or on the proxy's ports were only counted. */
  readonly hasUnstoredClients?: boolean;
  /** The size of the pod's `net.ipv4.ip_local_port_range`. Saved tables and pasted listings do not provide it. */
  readonly sourcePortCount?: number;
  /**
   * A sample of the member-to-member connections that were too short-lived for a scan to see. The
   * sample covers the last minute and requires netlink.
   */
  readonly brief?: readonly ShortLivedConnection[];
}

/** Defines which sockets have priority if a scan finds more sockets than it can store. */
export interface SocketRetentionFilter {
  /** The UIDs of the monitored server and its mesh proxy. Empty if they are not known yet. */
  readonly uids: ReadonlySet<number>;
  /** Matches the addresses of members and of the mesh proxy. Null if the members' addresses are unknown. */
  readonly isMember: ((address: Address) => boolean) | null;
  /** If this filter is absent, a scan stores every client on the members' ports and on the proxy's ports. */
  readonly clients?: ClientFilter | undefined;
}

/** What a scan needs to separate the connections of known peers from those of possible clients. */
export interface ClientFilter {
  /** The ports that both members and clients use. */
  readonly sharedPorts: ReadonlySet<number>;
  /** The ports on which a mesh proxy accepts the connections of both members and clients. */
  readonly proxyPorts: ReadonlySet<number>;
  /** The addresses of the listed members, and of the hosts whose connections show that they are peers. */
  readonly peers: ReadonlySet<Address>;
  readonly podAddresses: readonly Address[];
  /** The number of members, or 0 if it is unknown. */
  readonly size: number;
}

/**
 * Returns a test for whether an address belongs to this pod. Loopback addresses belong to it too, unless
 * the pod's own address is a loopback address, as when several members run on one host.
 */
export function createOwnAddressTest(
  podAddresses: readonly Address[],
): (address: Address) => boolean {
  const ownsLoopback = !podAddresses.some(isLoopback);
  return (address) => podAddresses.includes(address) || (ownsLoopback && isLoopback(address));
}

export const KEEP_ALL_SOCKETS: SocketRetentionFilter = { uids: new Set(), isMember: null };

/** Returns true if either end of the socket has one of the ports. */
export function usesPort({ local, remote }: Socket, ports: readonly number[]): boolean {
  return ports.includes(local.port) || ports.includes(remote.port);
}

/** Returns a key that uniquely identifies the socket. */
export function formatFourTuple(row: Pick<Socket, 'local' | 'remote'>): string {
  return `${row.local.address}|${row.local.port}|${row.remote.address}|${row.remote.port}`;
}

/**
 * Returns a socket's key with the local and remote endpoints swapped. If both ends of a connection
 * are in this pod, the result identifies the socket at the other end.
 */
export function formatReversedFourTuple({
  local,
  remote,
}: Pick<Socket, 'local' | 'remote'>): string {
  return formatFourTuple({ local: remote, remote: local });
}

/** The ports for which a scan is known to include all listening sockets, or all connections. */
export type FullyScannedPorts = 'every-port' | ReadonlySet<number>;

/**
 * Describes how complete a scan's list of sockets is. For example, `ss -l` prints no connections,
 * so a connection that is missing from its output may still exist.
 */
export type SocketScanCompleteness =
  | { readonly kind: 'whole' }
  /** The pod had more sockets than the table may hold, so some were dropped. */
  | { readonly kind: 'truncated'; readonly listenersMissing: boolean }
  /**
   * The sockets come from the output of a tool such as netstat or ss, which may omit the listening
   * sockets, the connections or some ports.
   */
  | {
      readonly kind: 'listing';
      readonly listeners: FullyScannedPorts;
      readonly connections: FullyScannedPorts;
      /**
       * How quorum-probe determined which ports the tool's output covers:
       * - `stated`: the output includes the command line.
       * - `assumed`: the ports were inferred from the listed sockets.
       */
      readonly basis: 'stated' | 'assumed';
      /** True if the table is complete, but mixes the connections of several members. */
      readonly isSharedHost?: boolean;
    };

export const COMPLETE_SOCKET_SCAN: SocketScanCompleteness = { kind: 'whole' };

/**
 * Returns true if the scan includes all listening sockets on `port`, so that finding none proves
 * that the port is closed.
 */
export function includesAllListenersOnPort(
  coverage: SocketScanCompleteness,
  port: number,
): boolean {
  if (coverage.kind === 'listing') return covers(coverage.listeners, port);
  return coverage.kind === 'whole' || !coverage.listenersMissing;
}

/** Returns true if the scan's list of connections on `port` is complete. */
export function includesAllConnectionsOnPort(
  coverage: SocketScanCompleteness,
  port: number,
): boolean {
  if (coverage.kind === 'listing') return covers(coverage.connections, port);
  return coverage.kind === 'whole';
}

function covers(extent: FullyScannedPorts, port: number): boolean {
  return extent === 'every-port' || extent.has(port);
}

/** Matches 127.0.0.0/8, ::1 and Istio's IPv6 passthrough address ::6. */
export function isLoopback(address: Address): boolean {
  return address.startsWith('127.') || address === '::1' || address === '::6';
}

export function isWildcard(address: Address): boolean {
  return address === '*';
}

/**
 * The source addresses from which Istio and Kuma connect to the server
 * (`pilot/pkg/networking/core/listener_address.go`).
 */
const PASSTHROUGH_SOURCES: ReadonlySet<Address> = new Set(['127.0.0.6', '::6']);

export function isMeshProxySourceAddress(address: Address): boolean {
  return PASSTHROUGH_SOURCES.has(address);
}

/**
 * The kind of kernel on which the sockets were read. It matters because gVisor reports queues,
 * timers and retransmissions as zero (`pkg/sentry/fsimpl/proc/task_net.go`). It is `unknown` for
 * saved `ss` or `netstat` output.
 */
export type KernelKind = 'linux' | 'gvisor' | 'unknown';

/** Identifies the kernel from `/proc/version`. gVisor prints either its name or a fixed build date. */
export function detectKernel(version: string): KernelKind {
  if (/gvisor|#1 SMP Sun Jan 10 15:06:54 PST 2016/i.test(version)) return 'gvisor';
  return version.startsWith('Linux version') ? 'linux' : 'unknown';
}

/** Returns the number of socket entries that were skipped as invalid. */
export function countMalformedRows(malformed: SocketTable['malformed']): number {
  return Object.values(malformed).reduce((sum, rows) => sum + rows, 0);
}

export function isIPv6(address: Address): boolean {
  return address.includes(':');
}

/** The socket table does not show IPV6_V6ONLY, so a listener on `::` counts for both families. */
export function acceptsConnectionsAt({ local, isIPv4Wildcard }: Socket, address: Address): boolean {
  return isWildcard(local.address)
    ? !(isIPv4Wildcard && isIPv6(address))
    : local.address === address;
}
