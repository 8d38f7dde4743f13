import type { ScanReason } from '../../common/model/agent-view.ts';
import type { NonSocketHealthInputs, Observation } from '../../common/model/observation.ts';
import type { Profile } from '../../common/model/profile.ts';
import type { KernelTcpCounters, ScanReport } from '../../common/model/report.ts';
import type { ScanSettings } from '../../common/model/settings.ts';
import {
  type ClientFilter,
  countMalformedRows,
  type KernelKind,
  type Socket,
  type SocketRetentionFilter,
  type SocketTable,
} from '../../common/model/socket.ts';
import { hasIntervalPassed } from '../../common/util/pure/aligned-timers.ts';
import { getErrorMessage } from '../../common/util/pure/errors.ts';
import { MESH_DETECTION_PORTS, MESH_REDIRECT_PORTS } from '../connections/mesh.ts';
import { detectTcpStall } from '../connections/stall.ts';
import { addConnectedPeers } from '../quorum/members/client-filter.ts';
import type { PostScanActions } from '../quorum/post-scan-actions.ts';
import {
  listNonEmptySocketTables,
  PROC_NET_TCP_FILES,
  readConnectionCounters,
  readKernelTcpCounters,
  readSourcePortCount,
} from '../sockets/proc.ts';
import {
  groupPortsByPurpose,
  type ProcNetTcpFile,
  type SocketSource,
  type SocketSourceResult,
  type WatchedPorts,
} from '../sockets/table.ts';
import type { CpuMeter } from '../sockets/timing.ts';
import { createHealthInputChangeDetector, MANY_CONNECTIONS } from './change-detector.ts';
import type { SidecarConnectionCounts } from './outbound-connections.ts';
import type { MetricCounterRecorder } from './totals.ts';

interface ObserveDependencies {
  readonly procRoot: string;
  readonly sockets: SocketSource;
  /** A monotonic clock, in milliseconds. */
  readonly clock: () => number;
  readonly wallClock: () => Date;
  readonly pause: () => Promise<void>;
  /** Creates a meter for the CPU time of one scan. */
  readonly meter: () => CpuMeter;
  readonly kernel: KernelKind;
}

interface ScanRequest {
  readonly profile: Profile;
  readonly scan: ScanSettings;
  /**
   * What triggered the scan. A routine poll (`tick`) updates only the listeners and the already
   * known connections. Every other trigger reads the whole socket table.
   */
  readonly reason: ScanReason;
  readonly counters: KernelTcpCounters;
  readonly files: readonly ProcNetTcpFile[];
  readonly rowFilter: SocketRetentionFilter;
  readonly context: NonSocketHealthInputs;
}

const EMPTY_SCAN_REPORT: ScanReport = {
  at: null,
  reason: 'start',
  source: 'proc',
  durationMs: 0,
  cpuMs: 0,
  longestHoldMs: 0,
  rows: 0,
  malformed: {},
  duplicates: 0,
  truncated: false,
  error: null,
  listing: null,
};

/**
 * Reads the pod's sockets once. If the socket table is unreadable, the returned observation holds
 * the error instead. `moved` is true if a partial scan noticed that connections have changed, so
 * the caller should read the whole table soon.
 */
export async function scanPodSockets(
  deps: ObserveDependencies,
  { profile, scan, reason, counters, files, rowFilter, context }: ScanRequest,
): Promise<{ readonly observation: Observation; readonly moved: boolean }> {
  const { sockets, clock, pause, kernel } = deps;
  const [nowMs, at, meter] = [clock(), deps.wallClock().toISOString(), deps.meter()];
  const { rowCap, sliceMs } = scan;
  const whole = reason !== 'tick';
  const portRange = whole && readSourcePortCount(deps.procRoot);
  const wanted = {
    files,
    watched: getWatchedPorts(profile),
    rowCap,
    whole,
    isStalled,
    ...portRange,
  };
  const read = (filter: SocketRetentionFilter) =>
    sockets.read({ ...wanted, rowFilter: filter }, { sliceMs, clock, pause, meter });
  let reading: SocketSourceResult | null = null;
  let error: string | null = null;
  try {
    reading = await read(rowFilter);
    if (whole && reading.table.hasUnstoredClients) {
      // If this read has revealed a new peer, that peer's inbound connections may have been dropped
      // as those of a client. A second read keeps them.
      const clients = addPeersOfTable(rowFilter.clients, profile, reading.table);
      if (clients?.peers.size !== rowFilter.clients?.peers.size)
        reading = await read({ ...rowFilter, clients });
    }
    error = validateTable(reading.table);
  } catch (cause) {
    error = getErrorMessage(cause);
  }
  const spent = { durationMs: clock() - nowMs, cpuMs: meter.spentMs() };
  const observation: Observation = {
    nowMs,
    at,
    counters,
    kernel,
    ...context,
    table: error === null ? (reading?.table ?? null) : null,
    scan: {
      ...(reading === null ? EMPTY_SCAN_REPORT : summarizeSocketScan(reading.table)),
      ...(reading && { source: reading.source, longestHoldMs: reading.longestHoldMs }),
      at,
      reason,
      error,
      ...spent,
    },
  };
  return { observation, moved: reading?.moved ?? false };
}

function isStalled(socket: Socket): boolean {
  return detectTcpStall(socket) === 'retransmission';
}

function addPeersOfTable(
  clients: ClientFilter | undefined,
  profile: Profile,
  table: SocketTable | null,
): ClientFilter | undefined {
  return clients && addConnectedPeers(clients, profile, table);
}

export function summarizeSocketScan(table: SocketTable): ScanReport {
  const { rowsRead: rows, malformed, duplicates, coverage } = table;
  return {
    ...EMPTY_SCAN_REPORT,
    rows,
    malformed,
    duplicates,
    truncated: coverage.kind === 'truncated',
  };
}

/**
 * Returns an error message if the socket table has no readable entries, or else `null`. A real
 * table contains at least the sidecar's own listener, so an empty table indicates a failed read and
 * not a stopped server.
 */
function validateTable({ rowsRead, malformed }: SocketTable): string | null {
  if (rowsRead > 0) return null;
  const lines = countMalformedRows(malformed);
  return lines > 0
    ? `cannot parse any of the ${lines} lines of the kernel's TCP socket table`
    : "the kernel's TCP socket table is empty: net/tcp and net/tcp6 list no sockets";
}

/**
 * Returns the ports whose sockets a scan must read: those of the monitored server, and the
 * well-known ports of service mesh proxies.
 */
export function getWatchedPorts(profile: Profile): WatchedPorts {
  return groupPortsByPurpose(profile, MESH_REDIRECT_PORTS, MESH_DETECTION_PORTS);
}

/**
 * Creates a placeholder scan result without socket data. The sidecar builds its initial "unknown"
 * health report from it, before the first socket scan has finished.
 */
export function createEmptySocketObservation(
  deps: ObserveDependencies,
  context: NonSocketHealthInputs,
): Observation {
  const { procRoot, clock, wallClock, kernel } = deps;
  return {
    ...context,
    kernel,
    table: null,
    scan: EMPTY_SCAN_REPORT,
    nowMs: clock(),
    at: wallClock().toISOString(),
    counters: readKernelTcpCounters(procRoot),
  };
}

export interface SocketPollerDependencies extends ObserveDependencies {
  /**
   * True if `procRoot` is the running kernel's /proc. In a saved copy, the socket counts in
   * `sockstat` may not match the socket tables, so they cannot be used to skip an empty table.
   */
  readonly isLiveProc: boolean;
  /**
   * Counts the sidecar's own TCP connections, so that they can be subtracted from the kernel's TCP
   * counters.
   */
  readonly ownConnections: () => SidecarConnectionCounts;
  readonly totals: MetricCounterRecorder;
}

interface PollRequest {
  readonly context: NonSocketHealthInputs;
  readonly rowFilter: SocketRetentionFilter;
  /** Only a read of the whole socket table calls this function, because other polls find no clients. */
  readonly buildClientFilter: () => ClientFilter | undefined;
  /**
   * Whether the last health evaluation requested another scan, to see whether a suspected problem
   * persists or clears.
   */
  readonly rescan: PostScanActions['rescan'];
  /**
   * True if this poll repeats the previous socket scan to verify its result. The first health
   * report, and any report that is worse than the published one, needs such a second scan.
   */
  readonly confirms: boolean;
  /** True if the published report is healthy and ready. */
  readonly isHealthy: boolean;
  /** True if no regular work may be deferred, for example because someone reads more than the verdict. */
  readonly isRegular: boolean;
}

interface SocketPoller {
  /** Resolves to `null` if nothing relevant has changed. */
  poll(request: PollRequest): Promise<Observation | null>;
  /** Returns true if a scan or an evaluation has been deferred, which a poll with `isRegular` would make up for. */
  hasDeferredWork(): boolean;
}

/** Each known connection costs one netlink request, so many connections are reread less often. */
const MANY_CONNECTIONS_REFRESH_MS = 2_500;

/**
 * The cap on the time between full scans is longer by this factor while a healthy member's TCP counters
 * stand still. No connection has then been opened, closed or retransmitted, so a scan that exceeds the
 * CPU budget would find the same sockets.
 */
const QUIET_CAP_FACTOR = 4;

/** Deferred work is done without a reader once this many of its regular intervals have passed. */
const DEFERRAL_FACTOR = 3;
/** A scan that takes longer is never deferred, because a scrape would have to wait for it. */
const MAX_DEFERRED_SCAN_MS = 2_000;

/**
 * Creates the poller of the pod's sockets. It reads the whole socket table periodically and whenever the kernel's TCP
 * counters change, within a CPU budget. Other polls update only the known connections, if netlink
 * is available.
 *
 * The counters also change with every client connection. They are therefore ignored while the member
 * is healthy and the known connections show that nothing has changed between the members.
 *
 * The regular scans and evaluations of a steady member only update counts and statistics. Without a reader,
 * they are deferred. Each poll still rereads the known sockets, and evaluates a change at once.
 */
export function createSocketPoller(
  profile: Profile,
  scan: ScanSettings,
  deps: SocketPollerDependencies,
): SocketPoller {
  const { clock, totals, procRoot, sockets, ownConnections } = deps;
  const detector = createHealthInputChangeDetector(profile);
  /**
   * The latest read of the whole socket table: its time, a fingerprint of the kernel's TCP counters
   * at that time, and whether a connection has changed since (`moved`).
   */
  let last: { atMs: number; fingerprint: string | null; moved: boolean } | null = null;
  let files = PROC_NET_TCP_FILES;
  let counters = readKernelTcpCounters(procRoot);
  let costsMs: readonly number[] = [0];
  let scanDurationMs = 0;
  let table: SocketTable | null = null;
  let clients: ClientFilter | undefined;
  let wasFullScan = true;
  let evaluatedMs = 0;
  let nextRefreshMs = 0;
  let hasDeferredWork = false;

  function haveCountersChanged(): boolean {
    const fingerprint = fingerprintCounters(readConnectionCounters(procRoot), ownConnections());
    return fingerprint === null || fingerprint !== last?.fingerprint;
  }

  const isSettled = ({ isHealthy, confirms }: PollRequest): boolean =>
    isHealthy && !confirms && sockets.canRefresh() && detector.isSettled(clock());

  const mayDefer = (request: PollRequest): boolean =>
    !request.isRegular &&
    isSettled(request) &&
    detector.isSteady(clock()) &&
    scanDurationMs <= MAX_DEFERRED_SCAN_MS;

  function chooseScanReason(request: PollRequest): ScanReason {
    const { confirms, rescan } = request;
    const { queryResults } = request.context;
    if (last === null) return 'start';
    // Scan more often if status queries are enabled and netlink is unavailable. Without netlink, a
    // status response is not evaluated until the next full socket scan.
    const hasResponses =
      !sockets.canRefresh() &&
      (queryResults.server ?? queryResults.peers ?? queryResults.envoy) !== null;
    const isQuiet = isSettled(request);
    // A healthy member scans again `later` only to watch a queue, whose socket each poll rereads.
    const expectsMore = rescan === 'later' ? !isQuiet : rescan !== 'none';
    const isChanged =
      hasResponses || last.moved || expectsMore || (!isQuiet && haveCountersChanged());
    // Scan immediately if the local server has just started serving, because the server then has
    // new connections. The CPU budget still applies.
    const { server } = queryResults;
    const hasRecovered =
      server?.status.state === 'serving' && server.consecutive === 1 && server.atMs > last.atMs;
    const limits = hasRecovered ? { ...scan, minIntervalMs: 0 } : scan;
    const elapsedMs = clock() - last.atMs;
    const isDueUnderCap = (factor: number): boolean => {
      const intervalMs = computeScanIntervalMs(isChanged, costsMs, limits);
      return hasIntervalPassed(elapsedMs, Math.min(intervalMs, factor * scan.intervalCapMs));
    };
    const isDue =
      isDueUnderCap(QUIET_CAP_FACTOR) ||
      (isDueUnderCap(1) && (isChanged || !isQuiet || haveCountersChanged()));
    // Confirm a full scan with another full scan. A partial scan reads only known connections, so
    // it cannot find a missed socket.
    if (confirms && (isDue || wasFullScan || !sockets.canRefresh())) return 'confirm';
    if (!isDue) return 'tick';
    return isChanged ? 'change' : 'max-age';
  }

  async function poll(before: PollRequest): Promise<Observation | null> {
    const isDeferrable = (sinceMs: number, intervalMs: number): boolean =>
      mayDefer(before) && !hasIntervalPassed(clock() - sinceMs, DEFERRAL_FACTOR * intervalMs);
    const due = chooseScanReason(before);
    const regularMs = Math.min(computeScanIntervalMs(false, costsMs, scan), scan.intervalCapMs);
    const reason = due === 'max-age' && isDeferrable(last?.atMs ?? 0, regularMs) ? 'tick' : due;
    wasFullScan = reason !== 'tick';
    if (!wasFullScan && !sockets.canRefresh()) return null;
    const isUrgent = wasFullScan || before.rescan !== 'none' || before.confirms;
    if (!isUrgent && clock() < nextRefreshMs) return null;
    if (last === null || wasFullScan) {
      counters = readKernelTcpCounters(procRoot);
      const fingerprint = fingerprintCounters(counters, ownConnections());
      last = { atMs: clock(), fingerprint, moved: false };
      if (deps.isLiveProc) files = listNonEmptySocketTables(procRoot);
    }
    if (wasFullScan) clients = addPeersOfTable(before.buildClientFilter(), profile, table);
    const rowFilter = { ...before.rowFilter, clients };
    const request = { profile, scan, reason, counters, files, ...before, rowFilter };
    const { observation, moved } = await scanPodSockets(deps, request);
    table = observation.table;
    if (wasFullScan) clients = addPeersOfTable(clients, profile, table);
    last.moved ||= moved;
    const isLarge = (observation.table?.connections.length ?? 0) >= MANY_CONNECTIONS;
    nextRefreshMs = isLarge ? observation.nowMs + MANY_CONNECTIONS_REFRESH_MS : 0;
    if (reason !== 'tick') {
      totals.countScan(reason);
      countScanErrors(observation, totals);
      scanDurationMs = observation.scan.durationMs;
      // The CPU time of the first scan is not recorded, because JIT compilation inflates it.
      if (reason !== 'start') costsMs = [...costsMs, observation.scan.cpuMs].slice(-2);
    }
    const hasChanged = detector.hasChanged(observation, { ...rowFilter, clients });
    const isStale = observation.nowMs - evaluatedMs >= scan.maxIntervalMs;
    // A report must never become so old that it counts as stale.
    const isDeferred = isDeferrable(
      evaluatedMs,
      Math.min(scan.maxIntervalMs, scan.intervalCapMs / DEFERRAL_FACTOR),
    );
    const isEvaluated = hasChanged || isUrgent || (isStale && !isDeferred);
    hasDeferredWork = reason !== due || (isStale && !isEvaluated);
    if (!isEvaluated) return null;
    evaluatedMs = observation.nowMs;
    return wasFullScan
      ? observation
      : { ...observation, counters: readKernelTcpCounters(procRoot) };
  }

  return { poll, hasDeferredWork: () => hasDeferredWork };
}

/**
 * Returns how long to wait between reads of the whole socket table to stay within the CPU budget.
 * `costsMs` holds the CPU times of the last two reads. The lower one is used, so that one outlier
 * does not delay the next read.
 */
function computeScanIntervalMs(
  isChanged: boolean,
  costsMs: readonly number[],
  scan: ScanSettings,
): number {
  const minMs = isChanged ? scan.minIntervalMs : scan.maxIntervalMs;
  const share = isChanged ? scan.busyShare : scan.idleShare;
  return Math.max(minMs, Math.min(...costsMs) / share);
}

/**
 * Combines the kernel's TCP counters, minus the sidecar's own connections, into a string. If the
 * string differs between two polls, the sockets need to be read again. Returns `null` if the
 * counters are unreadable, in which case every poll assumes a change.
 */
function fingerprintCounters(
  { activeOpens, passiveOpens, currEstab, ...others }: KernelTcpCounters,
  own: SidecarConnectionCounts,
): string | null {
  if (activeOpens === null || passiveOpens === null || currEstab === null) return null;
  const { attemptFails, estabResets, retransSegs, outRsts } = others;
  const opened = [activeOpens - own.dialed, passiveOpens - own.accepted, currEstab - own.open];
  return [...opened, attemptFails, estabResets, retransSegs, outRsts].join(' ');
}

function countScanErrors({ scan, counters }: Observation, totals: MetricCounterRecorder): void {
  if (scan.error !== null) totals.countError('table-unreadable');
  if (scan.truncated) totals.countError('table-truncated');
  totals.countError('table-malformed', countMalformedRows(scan.malformed));
  if (counters.attemptFails === null) totals.countError('counters-unreadable');
}
