import { isPeerPort, type Profile } from '../model/profile.ts';
import type { RowFilter, Socket, SocketTable, TcpState } from '../model/socket.ts';
import type { ReadTiming } from './timing.ts';

/** A socket's queue sizes in bytes and its owner's uid, which is -1 if unknown. */
export interface RowQueues {
  readonly tx: number;
  readonly rx: number;
  readonly uid: number;
}

/**
 * A lazily parsed row of the kernel's socket table. Only the ports and state are parsed up front.
 * The methods return an error string if the rest of the row is malformed.
 */
export interface TableRow {
  readonly state: TcpState;
  readonly localPort: number;
  readonly remotePort: number;
  /** Hashes the remote address without allocating a string. */
  remoteHash(): number;
  /** Whether the local address is 127.0.0.6, from which a mesh proxy dials the application. */
  isPassthrough(): boolean;
  queues(): RowQueues | string;
  socket(): Socket | string;
}

/** Receives rows from the /proc or netlink reader. */
export interface RowSink {
  /** Receives a row. The row is valid only during this call. */
  keep(row: TableRow): void;
  /** Counts a row that cannot be read. */
  refuse(reason: string): void;
}

/** The ports to scan, grouped by how much of their rows is kept. */
export interface WatchedPorts {
  /** Client ports, whose rows are counted but not kept. */
  readonly counted: readonly number[];
  /** Ports between members, whose rows are kept. */
  readonly peer: readonly number[];
  /** A mesh proxy's capture ports, whose rows are kept up to half of `rowCap`. */
  readonly capture: readonly number[];
  /** Ports whose listeners identify the service mesh. */
  readonly markers: readonly number[];
}

export function groupWatchedPorts(
  profile: Profile,
  capture: readonly number[],
  markers: readonly number[],
): WatchedPorts {
  const listPorts = (clients: boolean): number[] =>
    profile.ports.filter((spec) => isPeerPort(spec) !== clients).flatMap((spec) => spec.ports);
  return { counted: listPorts(true), peer: listPorts(false), capture, markers };
}

export interface ReadRequest extends TableBuilderOptions {
  readonly files: readonly TableFile[];
  /**
   * Whether to read the whole table. If false, the source may refresh only the listeners and the
   * known connections.
   */
  readonly whole: boolean;
}

export interface SourceReading extends TableReading {
  readonly source: SourceName;
  /** Whether a refresh noticed a change that calls for a full scan. */
  readonly moved: boolean;
}

/** A source of the socket table. Calls must not overlap. */
export interface SocketSource {
  /** Whether the source can refresh known connections without walking the host's whole table. */
  canRefresh(): boolean;
  /** Rejects if the table cannot be read. */
  read(request: ReadRequest, timing: ReadTiming): Promise<SourceReading>;
}

export interface TableBuilderOptions {
  readonly watched: WatchedPorts;
  /** Maximum number of rows kept for the ports between members. */
  readonly rowCap: number;
  readonly rowFilter?: RowFilter;
}

export type TableFile = 'tcp' | 'tcp6';

export interface TableReading {
  readonly table: SocketTable;
  /** The longest time that the scan blocked the event loop. */
  readonly longestHoldMs: number;
}

export type SourceName = 'proc' | 'netlink';
