import {
  type FullScanReason,
  SCAN_ERRORS,
  type ScanError,
  type SidecarCounters,
  toVerdictChangeKey,
} from '../../common/model/agent-view.ts';
import type { Profile } from '../../common/model/profile.ts';
import type { Verdict } from '../../common/model/report.ts';
import type { Address } from '../../common/model/socket.ts';
import { createZeroCounts } from '../../common/util/pure/collections.ts';

/**
 * The maximum number of addresses for which the mesh proxy's failed connection attempts are
 * counted. A single Envoy response has the same limit. Above the limit, the least recently reported
 * address is dropped.
 */
const MAX_ADDRESSES = 256;

/** Counts scans, errors, connections and health changes for the sidecar's Prometheus counters. */
export interface MetricCounterRecorder {
  countScan(reason: FullScanReason): void;
  countError(error: ScanError, times?: number): void;
  /**
   * Counts the connections to other members that were opened or lost since the last call. `links`
   * maps the ID of each current connection to its server port.
   */
  recordLinks(links: ReadonlyMap<string, number>): void;
  recordVerdict(verdict: Verdict, previous: Verdict): void;
  /** Counts a loss if the member is out of the quorum, and was in it when its state was last known. */
  recordQuorum(inQuorum: boolean | null): void;
  /**
   * Adds `more` to the number of times that the mesh proxy failed to connect to `address`. Passing
   * 0 creates the counter, so that the metric shows 0 instead of an unknown value.
   */
  countFailedConnects(address: Address, more: number): void;
  read(): SidecarCounters;
}

export function createMetricCounterRecorder(profile: Profile): MetricCounterRecorder {
  const ports = profile.ports.flatMap((spec) => spec.ports);
  const scans = { start: 0, change: 0, 'max-age': 0, confirm: 0 };
  const scanErrors = createZeroCounts(SCAN_ERRORS);
  const linksOpened = new Map(ports.map((port) => [port, 0]));
  const linksLost = new Map(ports.map((port) => [port, 0]));
  const verdictChanges = new Map<string, number>();
  const failedConnects = new Map<Address, number>();
  let known: ReadonlyMap<string, number> = new Map();
  let quorumLosses = 0;
  let wasInQuorum = false;

  return {
    countScan(reason) {
      scans[reason] += 1;
    },
    countError(error, times = 1) {
      scanErrors[error] += times;
    },
    recordLinks(links) {
      countMissing(links, known, linksOpened);
      countMissing(known, links, linksLost);
      known = links;
    },
    recordVerdict(verdict, previous) {
      if (verdict === previous) return;
      const change = toVerdictChangeKey(previous, verdict);
      verdictChanges.set(change, (verdictChanges.get(change) ?? 0) + 1);
    },
    recordQuorum(inQuorum) {
      if (wasInQuorum && inQuorum === false) quorumLosses += 1;
      wasInQuorum = inQuorum ?? wasInQuorum;
    },
    countFailedConnects(address, more) {
      const total = (failedConnects.get(address) ?? 0) + more;
      failedConnects.delete(address);
      failedConnects.set(address, total);
      const [oldest] = failedConnects.keys();
      if (failedConnects.size > MAX_ADDRESSES && oldest !== undefined)
        failedConnects.delete(oldest);
    },
    read: () => ({
      scans,
      scanErrors,
      linksOpened,
      linksLost,
      verdictChanges,
      quorumLosses,
      failedConnects,
    }),
  };
}

/**
 * For each connection that is in `some` but not in `others`, increments the count of its port in
 * `counts`.
 */
function countMissing(
  some: ReadonlyMap<string, number>,
  others: ReadonlyMap<string, number>,
  counts: Map<number, number>,
): void {
  for (const [key, port] of some) {
    if (!others.has(key)) counts.set(port, (counts.get(port) ?? 0) + 1);
  }
}
