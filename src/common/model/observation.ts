import { NO_QUERY_RESULTS, type QueryResults } from './evidence.ts';
import type { DnsAnswers } from './names.ts';
import type {
  Certificate,
  InterfaceReport,
  KernelTcpCounters,
  NodeLoad,
  ScanReport,
} from './report.ts';
import type { Address, KernelKind, SocketTable } from './socket.ts';

/**
 * The input for one health evaluation: the pod's sockets, kernel counters, DNS results and
 * responses to status queries.
 */
export interface Observation {
  /** The time of the scan on the monotonic clock. */
  readonly nowMs: number;
  /** Wall-clock time of the scan, ISO 8601. */
  readonly at: string;
  /** The pod's TCP sockets, or `null` if they could not be read. */
  readonly table: SocketTable | null;
  readonly counters: KernelTcpCounters;
  readonly names: DnsAnswers;
  /**
   * The pod's IP addresses. If `null`, they are derived from the local addresses of its sockets.
   */
  readonly podAddresses: readonly Address[] | null;
  readonly interfaces: readonly InterfaceReport[];
  /** The CPU load and free memory of the pod's node, or null if they are unknown. */
  readonly node: NodeLoad | null;
  readonly queryResults: QueryResults;
  /**
   * The certificate in the `--certificate` file that expires first, or `null` if the flag is not
   * set or the file is unreadable.
   */
  readonly certificate: Certificate | null;
  readonly scan: ScanReport;
  /**
   * The kind of kernel on which the pod runs. gVisor does not report socket queues and TCP timers,
   * so zero values from it prove nothing.
   */
  readonly kernel: KernelKind;
  /**
   * When the sidecar started or last resumed after being suspended, on the monotonic clock. Null
   * for commands that scan only once.
   */
  readonly awakeSinceMs: number | null;
}

/**
 * The inputs of a health evaluation that do not come from the socket table, such as DNS results,
 * network interfaces and responses to status queries.
 */
export type NonSocketHealthInputs = Pick<
  Observation,
  'names' | 'podAddresses' | 'interfaces' | 'node' | 'queryResults' | 'certificate' | 'awakeSinceMs'
>;

/**
 * A context without DNS results, interfaces or query responses. It is used to evaluate saved socket
 * data, such as a copy of /proc or the output of `ss`.
 */
export const EMPTY_NON_SOCKET_HEALTH_INPUTS: NonSocketHealthInputs = {
  names: new Map(),
  podAddresses: null,
  interfaces: [],
  node: null,
  queryResults: NO_QUERY_RESULTS,
  certificate: null,
  awakeSinceMs: null,
};
