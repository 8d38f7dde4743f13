import {
  type AgentTotals,
  type FullScanReason,
  SCAN_ERRORS,
  type ScanError,
  toVerdictChangeKey,
} from '../model/agent-view.ts';
import { createZeroCounts } from '../model/collections.ts';
import type { Profile } from '../model/profile.ts';
import type { Verdict } from '../model/report.ts';
import type { Address } from '../model/socket.ts';

/**
 * Matches the limit for one Envoy response. The least recently reported address is evicted first.
 */
const MAX_ADDRESSES = 256;

/** Maintains the agent's cumulative counters. */
export interface TotalsRecorder {
  countScan(reason: FullScanReason): void;
  countError(error: ScanError, times?: number): void;
  /**
   * Counts the connections opened and lost since the last call. `links` maps each connection's key
   * to its port.
   */
  recordLinks(links: ReadonlyMap<string, number>): void;
  recordVerdict(verdict: Verdict, previous: Verdict): void;
  /**
   * Adds failed connects of the mesh proxy to an address. A count of 0 only registers the address.
   */
  countFailedConnects(address: Address, more: number): void;
  read(): AgentTotals;
}

export function createTotals(profile: Profile): TotalsRecorder {
  const ports = profile.ports.flatMap((spec) => spec.ports);
  const scans = { start: 0, change: 0, 'max-age': 0, confirm: 0 };
  const scanErrors = createZeroCounts(SCAN_ERRORS);
  const linksOpened = new Map(ports.map((port) => [port, 0]));
  const linksLost = new Map(ports.map((port) => [port, 0]));
  const verdictChanges = new Map<string, number>();
  const failedConnects = new Map<Address, number>();
  let known: ReadonlyMap<string, number> = new Map();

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
    countFailedConnects(address, more) {
      const total = (failedConnects.get(address) ?? 0) + more;
      failedConnects.delete(address);
      failedConnects.set(address, total);
      const [oldest] = failedConnects.keys();
      if (failedConnects.size > MAX_ADDRESSES && oldest !== undefined)
        failedConnects.delete(oldest);
    },
    read: () => ({ scans, scanErrors, linksOpened, linksLost, verdictChanges, failedConnects }),
  };
}

/** Adds to `counts` the links of `some` that are not among `others`. */
function countMissing(
  some: ReadonlyMap<string, number>,
  others: ReadonlyMap<string, number>,
  counts: Map<number, number>,
): void {
  for (const [key, port] of some) {
    if (!others.has(key)) counts.set(port, (counts.get(port) ?? 0) + 1);
  }
}
