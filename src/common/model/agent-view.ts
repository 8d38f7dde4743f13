import type { Report, ScanReport, Verdict } from './report.ts';
import type { Address } from './socket.ts';

export type ScanReason = ScanReport['reason'];

/** The trigger for a full scan of the pod's TCP sockets, such as startup or a counter change. */
export type FullScanReason = Exclude<ScanReason, 'tick'>;

/** The reasons why a scan, or one of its data sources, can fail. */
export const SCAN_ERRORS = [
  'table-unreadable',
  'table-malformed',
  'table-truncated',
  'netlink-failed',
  'sources-differ',
  'counters-unreadable',
  'interfaces-unreadable',
  'names-failed',
  'members-file-unreadable',
  'web-config-unreadable',
  'certificate-unreadable',
  'judging-failed',
  'collect-failed',
] as const;
export type ScanError = (typeof SCAN_ERRORS)[number];

/** Cumulative counters since the sidecar started. They are exported as Prometheus metrics. */
export interface SidecarCounters {
  readonly scans: Readonly<Record<FullScanReason, number>>;
  readonly scanErrors: Readonly<Record<ScanError, number>>;
  /** The number of connections with other members that were opened, by port. */
  readonly linksOpened: ReadonlyMap<number, number>;
  /** The number of connections with other members that were closed, by port. */
  readonly linksLost: ReadonlyMap<number, number>;
  /**
   * How often the health verdict has changed. Each key is the old and the new verdict, such as
   * `healthy degraded`.
   */
  readonly verdictChanges: ReadonlyMap<string, number>;
  /** How often the member has left a quorum that it was in. */
  readonly quorumLosses: number;
  /** The number of failed upstream connections that the mesh proxy reported, by peer address. */
  readonly failedConnects: ReadonlyMap<Address, number>;
}

export function toVerdictChangeKey(from: Verdict, to: Verdict): string {
  return `${from} ${to}`;
}

/**
 * The interface through which the health endpoints, the metrics and the status page read the
 * sidecar's latest results.
 */
export interface SidecarStateReader {
  /**
   * Returns the latest report. If it is older than twice the maximum scan interval
   * (`intervalCapMs`), its verdict becomes `unknown` and the member is reported as not ready.
   */
  report(): Report;
  /**
   * Catches up on the scan that a steady member defers while only its verdict is read. Call it before reading
   * counts or deciding a stop. `isRepeated` also prevents deferrals for the next 15 s. No number of calls causes
   * more than the regular scans. Never rejects.
   */
  refresh(options: { readonly isRepeated: boolean }): Promise<void>;
  totals(): SidecarCounters;
  /** Returns true if the sidecar has attempted a socket scan in the last 60 s. */
  alive(): boolean;
  /**
   * Returns true once the sidecar has received a termination signal. Readiness checks then fail
   * while connections drain.
   */
  stopping(): boolean;
  /** Records that the kubelet uses `/readyz` as a probe. The next call of `report` accounts for that. */
  recordKubeletProbe(): void;
  /** Counts an error that occurred outside the scan loop, such as a metric that could not be collected. */
  countError(error: ScanError): void;
}
