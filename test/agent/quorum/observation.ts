import { NO_QUERY_RESULTS, type QueryResults } from '../../../src/common/model/evidence.ts';
import type { DnsAnswer } from '../../../src/common/model/names.ts';
import type { Observation } from '../../../src/common/model/observation.ts';
import type { Profile } from '../../../src/common/model/profile.ts';
import type { KernelTcpCounters } from '../../../src/common/model/report.ts';
import type { Socket, SocketTable } from '../../../src/common/model/socket.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { buildTable, POD } from '../connections/rows.ts';

/** The fields of an observation that a test can override. */
export interface ObservationOverrides extends Partial<Omit<Observation, 'queryResults'>> {
  readonly queryResults?: Partial<QueryResults>;
}

/** Builds the observation of an idle pod with these sockets. */
export function observe(
  rows: readonly Socket[] | SocketTable,
  { queryResults, nowMs = 0, ...overrides }: ObservationOverrides = {},
  profile: Profile = zookeeper,
): Observation {
  const table = 'listeners' in rows ? rows : buildTable(rows, 4096, profile);
  const at = new Date(Date.UTC(2026, 0, 1) + nowMs).toISOString();
  return {
    nowMs,
    at,
    table,
    counters: counters(),
    names: new Map(),
    podAddresses: [POD],
    interfaces: [],
    node: null,
    certificate: null,
    queryResults: { ...NO_QUERY_RESULTS, ...queryResults },
    kernel: 'linux',
    awakeSinceMs: 0,
    scan: {
      at,
      reason: 'start',
      source: 'proc',
      durationMs: 1,
      cpuMs: 1,
      longestHoldMs: 1,
      rows: table.rowsRead,
      malformed: { ...table.malformed },
      duplicates: table.duplicates,
      truncated: table.coverage.kind === 'truncated',
      error: null,
      listing: null,
    },
    ...overrides,
  };
}

export function counters(known: Partial<KernelTcpCounters> = {}): KernelTcpCounters {
  return {
    activeOpens: 0,
    passiveOpens: 0,
    attemptFails: 0,
    estabResets: 0,
    currEstab: 0,
    retransSegs: 0,
    outRsts: 0,
    listenOverflows: 0,
    listenDrops: 0,
    timeouts: 0,
    ...known,
  };
}

export function published(atMs: number, ...addresses: readonly string[]): DnsAnswer {
  return { kind: 'published', addresses, atMs };
}

export function unpublished(atMs: number, sinceMs: number): DnsAnswer {
  return { kind: 'unpublished', addresses: [], atMs, sinceMs, deniedSinceMs: null };
}
