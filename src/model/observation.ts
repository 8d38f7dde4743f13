import type { QueryResults } from './evidence.ts';
import type { DnsAnswers } from './names.ts';
import type { Certificate, Counters, InterfaceReport, NodeLoad, ScanReport } from './report.ts';
import type { Address, Kernel, SocketTable } from './socket.ts';

/** What one scan of the pod brought. */
export interface Observation {
  /** Milliseconds of a clock that never steps back. */
  readonly nowMs: number;
  /** Wall-clock time of the scan, ISO 8601. */
  readonly at: string;
  /** `null` when the table could not be read. */
  readonly table: SocketTable | null;
  readonly counters: Counters;
  readonly names: DnsAnswers;
  /** The pod's own addresses, or `null` to read them from the table. */
  readonly podAddresses: readonly Address[] | null;
  readonly interfaces: readonly InterfaceReport[];
  /** How busy the machine under the pod is; `null` where it is not known. */
  readonly node: NodeLoad | null;
  readonly asked: QueryResults;
  /** The server's certificate that expires first; `null` where none was given, or none could be read. */
  readonly certificate: Certificate | null;
  readonly scan: ScanReport;
  /** Whose table it is: not every kernel prints queues and timers. */
  readonly kernel: Kernel;
  /**
   * Since when the agent has run without a break, on the clock of `nowMs`: before that, silence may be its own.
   * `null` where one scan is all there is.
   */
  readonly awakeSinceMs: number | null;
}
