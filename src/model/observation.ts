import type { QueryResults } from './evidence.ts';
import type { DnsAnswers } from './names.ts';
import type { Certificate, Counters, InterfaceReport, NodeLoad, ScanReport } from './report.ts';
import type { Address, Kernel, SocketTable } from './socket.ts';

/** All data that one scan collected. */
export interface Observation {
  /** The time of the scan on the monotonic clock. */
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
  /** The CPU load and free memory of the pod's node, or null if they are unknown. */
  readonly node: NodeLoad | null;
  readonly asked: QueryResults;
  /** The server's certificate that expires first; `null` where none was given, or none could be read. */
  readonly certificate: Certificate | null;
  readonly scan: ScanReport;
  /** The kernel matters because gVisor does not report queues and timers. */
  readonly kernel: Kernel;
  /** When the probe started or last resumed after a pause, on the monotonic clock. Null in a one-shot scan. */
  readonly awakeSinceMs: number | null;
}
