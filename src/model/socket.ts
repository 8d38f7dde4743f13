import { createZeroCounts } from './collections.ts';

/**
 * TCP states by the kernel's lower-case names, in the order of their numbers from 1 on
 * (`include/net/tcp_states.h`); the table prints NEW_SYN_RECV as SYN_RECV.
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

export function createStateCounts(): Record<TcpState, number> {
  return createZeroCounts(TCP_STATES);
}

/**
 * An IP address in its shortest text form, IPv4-mapped IPv6 addresses as plain IPv4; `*` for the wildcard of
 * either family. A pasted listing may have a host's name, or the beginning of an address, in its place.
 */
export type Address = string;

export interface Endpoint {
  readonly address: Address;
  readonly port: number;
}

/** What the row's timer column says (`Documentation/networking/proc_net_tcp.rst`). */
export type SocketTimer = 'none' | 'retransmit' | 'keepalive' | 'time-wait' | 'window-probe';

/** The user or process that owns a socket. */
export type Owner =
  | { readonly kind: 'uid'; readonly uid: number }
  /** Only pasted output of `netstat -p`, `ss -p` or `lsof` names a process. The name may be truncated. */
  | { readonly kind: 'process'; readonly pid: number; readonly program: string }
  /** The listing has no owner column, or the socket has no owner (inode 0). */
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
export interface BriefConnection extends Pick<Socket, 'local' | 'remote'> {
  /** When the probe noticed that the connection had closed, on the monotonic clock. */
  readonly goneMs: number;
}

/** One row of the kernel's socket table. */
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
  /** Only netlink provides TCP info, and only for established or just destroyed connections. */
  readonly vitals?: TcpInfo;
  /** A listener's backlog limit. `/proc` does not provide it. */
  readonly acceptQueueLimit?: number;
  /** The netlink socket ID, which allows this connection to be queried individually. */
  readonly kernelId?: Uint8Array;
}

/** Sockets that one scan counted by port without keeping their rows. */
export interface PortCounts {
  /** Sockets with this local or remote port, by state. A connection within the pod counts twice. */
  readonly states: Readonly<Record<TcpState, number>>;
  /** ESTABLISHED rows with this local port, by owner's uid (`-1` where the row names none). */
  readonly inboundByUid: ReadonlyMap<number, number>;
  /** ESTABLISHED connections by client address, for clients that have many. Absent if there is no such client. */
  readonly busyClients?: ReadonlyMap<Address, number>;
  /** The mesh proxy's sockets from 127.0.0.6 to this port. Each socket occupies one source port. */
  readonly passthrough: { readonly open: number; readonly timeWait: number };
  /** Sum of unread bytes over the connections with this local port. */
  readonly unreadBytes: number;
  /** Sum of unacknowledged bytes over the connections with this local port. */
  readonly unackedBytes: number;
}

/** The relevant sockets and counts from one scan of the kernel's TCP tables. */
export interface SocketTable {
  readonly listeners: readonly Socket[];
  /** The connections on peer ports, and a few per remote address on mesh capture ports. TIME_WAIT is excluded. */
  readonly connections: readonly Socket[];
  /** A sample of the TIME_WAIT sockets on peer ports, which show recently closed connections. */
  readonly timeWaits: readonly Socket[];
  /** A sample of the pending outbound connections to client ports. */
  readonly attempts: readonly Socket[];
  readonly ports: ReadonlyMap<number, PortCounts>;
  readonly rowsRead: number;
  /** Rows left out, by reason. */
  readonly malformed: Readonly<Record<string, number>>;
  readonly duplicates: number;
  readonly coverage: Coverage;
  /** True if the mesh capture ports had so many connections that some were dropped from the table. */
  readonly captureCrowd: boolean;
  /** A sample of the last minute's short connections on peer ports. Only netlink provides them. */
  readonly brief?: readonly BriefConnection[];
}

/** Tells the socket readers which sockets to prefer if there are more than they can keep. */
export interface RowFilter {
  /** Uids of the server and of its mesh proxy; empty where they are not known yet. */
  readonly uids: ReadonlySet<number>;
  /** Matches the addresses of members and of the mesh proxy. Null if the members' addresses are unknown. */
  readonly isMember: ((address: Address) => boolean) | null;
}

export const KEEP_ALL_ROWS: RowFilter = { uids: new Set(), isMember: null };

/** Returns a key that uniquely identifies the socket. */
export function formatFourTuple(row: Pick<Socket, 'local' | 'remote'>): string {
  return `${row.local.address}|${row.local.port}|${row.remote.address}|${row.remote.port}`;
}

/** Returns the key of the opposite socket of a connection within the pod. */
export function formatReversedTuple({ local, remote }: Pick<Socket, 'local' | 'remote'>): string {
  return formatFourTuple({ local: remote, remote: local });
}

/** The ports for which a scan covered the listeners or the connections. */
export type CoveredPorts = 'every-port' | ReadonlySet<number>;

/** Describes how much of the socket table a scan covered. A socket outside the coverage is unknown, not absent. */
export type Coverage =
  | { readonly kind: 'whole' }
  /** The table exceeded the row limit, so some sockets were dropped. */
  | { readonly kind: 'truncated'; readonly listenersMissing: boolean }
  /** A pasted listing, which may leave out a kind of row or all rows of a port. */
  | {
      readonly kind: 'listing';
      readonly listeners: CoveredPorts;
      readonly connections: CoveredPorts;
      /** `stated`: the pasted command line shows the coverage. `assumed`: the coverage is inferred from the rows. */
      readonly basis: 'stated' | 'assumed';
    };

export const FULL_COVERAGE: Coverage = { kind: 'whole' };

/** Whether a listener of the port would have been seen, had there been one. */
export function coversListener(coverage: Coverage, port: number): boolean {
  if (coverage.kind === 'listing') return covers(coverage.listeners, port);
  return coverage.kind === 'whole' || !coverage.listenersMissing;
}

/** Whether every connection of the port would have been seen. */
export function coversConnections(coverage: Coverage, port: number): boolean {
  if (coverage.kind === 'listing') return covers(coverage.connections, port);
  return coverage.kind === 'whole';
}

function covers(extent: CoveredPorts, port: number): boolean {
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

export function isPassthroughSource(address: Address): boolean {
  return PASSTHROUGH_SOURCES.has(address);
}

/**
 * The kernel that produced the socket table. gVisor reports queues, timers and retransmissions as zero
 * (`pkg/sentry/fsimpl/proc/task_net.go`). The kernel of a pasted listing is unknown.
 */
export type Kernel = 'linux' | 'gvisor' | 'unknown';

/** Identifies the kernel from `/proc/version`. gVisor prints either its name or a fixed build date. */
export function detectKernel(version: string): Kernel {
  if (/gvisor|#1 SMP Sun Jan 10 15:06:54 PST 2016/i.test(version)) return 'gvisor';
  return version.startsWith('Linux version') ? 'linux' : 'unknown';
}
