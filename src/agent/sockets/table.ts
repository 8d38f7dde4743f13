import { isPeerPort, type Profile } from '../../common/model/profile.ts';
import type {
  Socket,
  SocketRetentionFilter,
  SocketTable,
  TcpState,
} from '../../common/model/socket.ts';
import type { TimeSliceOptions } from './timing.ts';

/** A socket's queue sizes in bytes and its owner's uid, which is -1 if unknown. */
export interface SocketQueuesAndUid {
  readonly tx: number;
  readonly rx: number;
  readonly uid: number;
  /** The number of unanswered keepalive or window probes. Pasted listings do not provide it. */
  readonly probes?: number;
}

/**
 * One socket from the kernel's socket table. To save CPU, only the ports and the TCP state are
 * parsed up front. The methods parse the other fields on demand, and return an error code if those
 * are malformed.
 */
export interface SocketTableEntry {
  readonly state: TcpState;
  readonly localPort: number;
  readonly remotePort: number;
  /**
   * Hashes the remote address without allocating a string. For /proc and netlink, the low 32 bits of
   * the hash are the last four bytes of the address.
   */
  remoteHash(): number;
  /** Whether the local address is 127.0.0.6, from which a mesh proxy dials the application. */
  isPassthrough(): boolean;
  queues(): SocketQueuesAndUid | string;
  socket(): Socket | string;
}

/**
 * Receives the entries of the kernel's socket table, one per socket, as they are read from /proc or
 * netlink.
 */
export interface SocketEntryConsumer {
  /**
   * Receives one socket entry. The reader reuses the `row` object, so it is valid only during this
   * call.
   */
  keep(row: SocketTableEntry): void;
  /** Records that an entry of the socket table could not be parsed. */
  refuse(reason: string): void;
}

/**
 * The ports that a socket scan looks at, grouped by whether their sockets are stored individually
 * or only counted.
 */
export interface WatchedPorts {
  /** The ports that clients connect to. Their sockets are counted but not stored individually. */
  readonly counted: readonly number[];
  /** The ports on which members connect to each other. Their sockets are stored individually. */
  readonly peer: readonly number[];
  /**
   * The ports to which a service mesh redirects the pod's traffic, such as Istio's 15001 and 15006.
   * A scan stores at most `rowCap / 2` of their sockets.
   */
  readonly capture: readonly number[];
  /** The well-known listening ports of mesh proxies. They identify the pod's service mesh. */
  readonly markers: readonly number[];
}

export function groupPortsByPurpose(
  profile: Profile,
  capture: readonly number[],
  markers: readonly number[],
): WatchedPorts {
  const listPorts = (clients: boolean): number[] =>
    profile.ports.filter((spec) => isPeerPort(spec) !== clients).flatMap((spec) => spec.ports);
  return { counted: listPorts(true), peer: listPorts(false), capture, markers };
}

export interface SocketTableReadRequest extends SocketTableBuilderOptions {
  readonly files: readonly ProcNetTcpFile[];
  /**
   * Whether to read the whole socket table. If false, the reader may update only the listening
   * sockets and the connections that an earlier read found.
   */
  readonly whole: boolean;
}

export interface SocketSourceResult extends SocketTableReadResult {
  readonly source: SocketReadMethod;
  /**
   * True if a partial scan noticed that a connection on a member-to-member port has closed or changed
   * state, so the whole socket table should be read again. A connection through a mesh proxy always
   * has one socket on such a port. The connections of a busy server's clients are ignored.
   */
  readonly moved: boolean;
}

/**
 * Reads the pod's TCP sockets from /proc or netlink. A read must finish before the next one starts.
 */
export interface SocketSource {
  /**
   * Returns true if the reader can cheaply update the connections that it found earlier, without
   * making the kernel iterate over all sockets on the node.
   */
  canRefresh(): boolean;
  /** Reads the pod's TCP sockets. Rejects if the socket table cannot be read. */
  read(request: SocketTableReadRequest, timing: TimeSliceOptions): Promise<SocketSourceResult>;
}

export interface SocketTableBuilderOptions extends Pick<SocketTable, 'sourcePortCount'> {
  readonly watched: WatchedPorts;
  /** The maximum number of member-to-member connections that one scan stores. */
  readonly rowCap: number;
  readonly rowFilter?: SocketRetentionFilter;
  /** Recognizes the stalled connections, which the sample of clients keeps apart from the others. */
  readonly isStalled?: (socket: Socket) => boolean;
}

export type ProcNetTcpFile = 'tcp' | 'tcp6';

export interface SocketTableReadResult {
  readonly table: SocketTable;
  /** The longest time that the scan blocked the event loop. */
  readonly longestHoldMs: number;
}

export type SocketReadMethod = 'proc' | 'netlink';

/**
 * The result of adding a socket to the table: it was counted, it was skipped as a duplicate, or it
 * could not be parsed.
 */
export type AddResult = 'counted' | 'repeated' | { readonly unreadable: string };
