import { CAPTURE_PORTS, MARKER_PORTS } from '../links/mesh.ts';
import type { ScanReason } from '../model/agent-view.ts';
import { NOTHING_ASKED } from '../model/evidence.ts';
import type { Observation } from '../model/observation.ts';
import type { Profile } from '../model/profile.ts';
import type { Counters, ScanReport } from '../model/report.ts';
import type { ScanSettings } from '../model/settings.ts';
import {
  fourTuple,
  type Kernel,
  type Mattering,
  type Socket,
  type SocketTable,
} from '../model/socket.ts';
import { messageOf } from '../model/words.ts';
import { filesInUse, readCounters, TABLE_FILES } from '../sockets/proc.ts';
import type { SocketSource, SourceReading, TableFile, WatchedPorts } from '../sockets/table.ts';
import { watchedPorts } from '../sockets/table.ts';
import type { Meter } from '../sockets/timing.ts';
import type { TotalsKeeper } from './totals.ts';

/** The parts of an observation that do not come from the socket table. */
export type Around = Pick<
  Observation,
  'names' | 'podAddresses' | 'interfaces' | 'node' | 'asked' | 'certificate' | 'awakeSinceMs'
>;

/** The context of a capture or listing, for which only the socket table is available. */
export const NOTHING_AROUND: Around = {
  names: new Map(),
  podAddresses: null,
  interfaces: [],
  node: null,
  asked: NOTHING_ASKED,
  certificate: null,
  awakeSinceMs: null,
};

interface ObserveEdges {
  readonly procRoot: string;
  readonly sockets: SocketSource;
  /** A monotonic clock, in milliseconds. */
  readonly clock: () => number;
  readonly wallClock: () => Date;
  readonly pause: () => Promise<void>;
  /** Creates a meter for the CPU time of one scan. */
  readonly meter: () => Meter;
  readonly kernel: Kernel;
}

interface Known {
  readonly profile: Profile;
  readonly scan: ScanSettings;
  /** `tick` refreshes only the known connections. Every other reason reads the whole table. */
  readonly reason: ScanReason;
  readonly counters: Counters;
  readonly files: readonly TableFile[];
  readonly matters: Mattering;
  readonly around: Around;
}

export const NO_SCAN: ScanReport = {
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
 * Reads the pod's sockets once. If the table is unreadable, the observation holds the error instead
 * of a table. `moved` is true if a refresh noticed a change that calls for a full scan.
 */
export async function observe(
  edges: ObserveEdges,
  { profile, scan, reason, counters, files, matters, around }: Known,
): Promise<{ readonly observation: Observation; readonly moved: boolean }> {
  const { sockets, clock, pause, kernel } = edges;
  const [nowMs, at, meter] = [clock(), edges.wallClock().toISOString(), edges.meter()];
  const { rowCap, sliceMs } = scan;
  const whole = reason !== 'tick';
  const wanted = { files, matters, watched: watchedBy(profile), rowCap, whole };
  let reading: SourceReading | null = null;
  let error: string | null = null;
  try {
    reading = await sockets.read(wanted, { sliceMs, clock, pause, meter });
    error = whyNoTable(reading.table);
  } catch (cause) {
    error = messageOf(cause);
  }
  const spent = { durationMs: clock() - nowMs, cpuMs: meter.spentMs() };
  const observation: Observation = {
    nowMs,
    at,
    counters,
    kernel,
    ...around,
    table: error === null ? (reading?.table ?? null) : null,
    scan: {
      ...(reading === null ? NO_SCAN : figuresOf(reading.table)),
      ...(reading && { source: reading.source, longestHoldMs: reading.longestHoldMs }),
      at,
      reason,
      error,
      ...spent,
    },
  };
  return { observation, moved: reading?.moved ?? false };
}

export function figuresOf(table: SocketTable): ScanReport {
  const { rowsRead: rows, malformed, duplicates, coverage } = table;
  return { ...NO_SCAN, rows, malformed, duplicates, truncated: coverage.kind === 'truncated' };
}

/**
 * A table without readable rows is an error, because a real table contains at least the probe's own
 * listener. It does not prove that the server is down.
 */
function whyNoTable({ rowsRead, malformed }: SocketTable): string | null {
  if (rowsRead > 0) return null;
  const lines = countOf(malformed);
  return lines > 0
    ? `none of the ${lines} rows of the socket table could be read`
    : 'the socket table has no rows: net/tcp and net/tcp6 are empty or only a header';
}

function countOf(malformed: SocketTable['malformed']): number {
  return Object.values(malformed).reduce((sum, rows) => sum + rows, 0);
}

/** Lists the profile's ports and those of all supported mesh proxies. */
export function watchedBy(profile: Profile): WatchedPorts {
  return watchedPorts(profile, CAPTURE_PORTS, MARKER_PORTS);
}

/** Creates the empty observation that is reported until the first scan has been evaluated. */
export function beforeTheFirstLook(edges: ObserveEdges, around: Around): Observation {
  const { procRoot, clock, wallClock, kernel } = edges;
  return {
    ...around,
    kernel,
    table: null,
    scan: NO_SCAN,
    nowMs: clock(),
    at: wallClock().toISOString(),
    counters: readCounters(procRoot),
  };
}

export interface LookEdges extends ObserveEdges {
  /**
   * Whether `procRoot` is the live /proc. The files of a capture may be inconsistent with each
   * other.
   */
  readonly isLiveProc: boolean;
  /** Counts the probe's own connections, which also change the kernel's TCP counters. */
  readonly ownConnections: () => { readonly accepted: number; readonly open: number };
  readonly totals: TotalsKeeper;
}

interface BeforeLook {
  readonly around: Around;
  readonly matters: Mattering;
  /** Whether the last evaluation is waiting for a condition to persist or clear. */
  readonly expectsMore: boolean;
  /** Whether this poll has to confirm the previous result before it is published. */
  readonly confirms: boolean;
}

/**
 * Creates a function that polls the sockets and returns `null` if there is nothing new to evaluate.
 * It reads the whole table after a change and at a maximum interval, limited by a CPU budget. In
 * between it refreshes only the known connections, if the source supports that.
 */
export function createLook(
  profile: Profile,
  scan: ScanSettings,
  edges: LookEdges,
): (before: BeforeLook) => Promise<Observation | null> {
  const { clock, totals, procRoot, sockets, ownConnections } = edges;
  const isNews = createNews(profile);
  /**
   * The last full scan: its time, the counters at that time, and whether a connection has changed
   * since.
   */
  let last: { atMs: number; movement: string | null; moved: boolean } | null = null;
  let files = TABLE_FILES;
  let costsMs: readonly number[] = [0];
  let wasWhole = true;

  function reasonFor({ confirms, expectsMore }: BeforeLook, movement: string | null): ScanReason {
    if (last === null) return 'start';
    const isChanged = last.moved || expectsMore || movement === null || movement !== last.movement;
    const isDue = clock() - last.atMs >= pauseMs(isChanged, costsMs, scan);
    // A refresh cannot find a row that a full scan missed, so a full scan is confirmed by another.
    if (confirms && (isDue || wasWhole || !sockets.canRefresh())) return 'confirm';
    if (!isDue) return 'tick';
    return isChanged ? 'change' : 'max-age';
  }

  return async (before) => {
    const counters = readCounters(procRoot);
    const movement = movementOf(counters, ownConnections());
    const reason = reasonFor(before, movement);
    wasWhole = reason !== 'tick';
    if (!wasWhole && !sockets.canRefresh()) return null;
    if (last === null || wasWhole) {
      last = { atMs: clock(), movement, moved: false };
      if (edges.isLiveProc) files = filesInUse(procRoot);
    }
    const known = { profile, scan, reason, counters, files, ...before };
    const { observation, moved } = await observe(edges, known);
    last.moved ||= moved;
    if (reason !== 'tick') {
      totals.scanned(reason);
      countTroubles(observation, totals);
      // The first scan includes compilation time, so its cost is not representative.
      if (reason !== 'start') costsMs = [...costsMs, observation.scan.cpuMs].slice(-2);
    }
    return isNews(observation, before) ? observation : null;
  };
}

/**
 * Returns the interval between full scans that keeps them within their CPU budget. It uses the
 * lower of the last two costs, so that one outlier does not delay the next scan.
 */
function pauseMs(isChanged: boolean, costsMs: readonly number[], scan: ScanSettings): number {
  const leastMs = isChanged ? scan.minIntervalMs : scan.maxIntervalMs;
  const share = isChanged ? scan.busyShare : scan.idleShare;
  return Math.min(scan.intervalCapMs, Math.max(leastMs, Math.min(...costsMs) / share));
}

/**
 * Summarizes the counters that change with the socket table, excluding the probe's own connections.
 * Returns `null` if the counters are unreadable, in which case every poll assumes a change.
 */
function movementOf(
  { passiveOpens, currEstab, ...others }: Counters,
  own: ReturnType<LookEdges['ownConnections']>,
): string | null {
  if (passiveOpens === null || currEstab === null) return null;
  const { activeOpens, attemptFails, estabResets, retransSegs, outRsts } = others;
  const opened = [passiveOpens - own.accepted, currEstab - own.open];
  return [...opened, activeOpens, attemptFails, estabResets, retransSegs, outRsts].join(' ');
}

function countTroubles({ scan, counters }: Observation, totals: TotalsKeeper): void {
  if (scan.error !== null) totals.failed('table-unreadable');
  if (scan.truncated) totals.failed('table-truncated');
  totals.failed('table-malformed', countOf(scan.malformed));
  if (counters.attemptFails === null) totals.failed('counters-unreadable');
}

/**
 * Evaluation continues this long after a change, because most conditions must last 10 s to be
 * reported.
 */
const FOLLOWS_MS = 15_000;

/** A silent connection is re-evaluated only between 500 ms and twice the server's timeout. */
const LEAST_SILENCE_MS = 500;
const BORNE_TIMES = 2;

/** Creates a function that decides whether an observation could change the last evaluation. */
function createNews({ ports }: Profile): (seen: Observation, before: BeforeLook) => boolean {
  const heartbeats = ports.flatMap(({ heartbeat }) => heartbeat ?? []);
  const fromMs = Math.max(LEAST_SILENCE_MS, Math.min(...heartbeats.map(({ everyMs }) => everyMs)));
  const untilMs = BORNE_TIMES * Math.max(...heartbeats.map(({ bearsMs }) => bearsMs));
  const isSilent = ({ vitals }: Socket): boolean => {
    const ageMs = vitals?.lastHeardMs ?? 0;
    return ageMs >= fromMs && ageMs < untilMs;
  };
  let rows = '';
  let changedMs = 0;
  let answers: Observation['asked'] | null = null;
  return ({ table, asked, nowMs, scan }, { expectsMore, confirms }) => {
    const rowsNow = [...(table?.listeners ?? []), ...(table?.connections ?? [])].map(textOf).join();
    if (rowsNow !== rows) changedMs = nowMs;
    rows = rowsNow;
    const isAnswered = asked !== answers;
    answers = asked;
    if (scan.reason !== 'tick' || expectsMore || confirms || isAnswered) return true;
    return nowMs - changedMs < FOLLOWS_MS || (table?.connections.some(isSilent) ?? true);
  };
}

/** Summarizes the fields of a socket that do not change merely because time passes. */
function textOf(row: Socket): string {
  const { state, txQueueBytes, rxQueueBytes, retransmits, unansweredProbes, owner } = row;
  const uid = owner.kind === 'uid' ? owner.uid : '';
  return `${fourTuple(row)} ${state} ${txQueueBytes} ${rxQueueBytes} ${retransmits} ${unansweredProbes} ${uid}`;
}
