import type { SocketSourceName } from '../../common/model/settings.ts';
import { formatFourTuple, type SocketTable } from '../../common/model/socket.ts';
import { getErrorMessage } from '../../common/util/pure/errors.ts';
import { type NetlinkOpenResult, openNetlink } from './netlink.ts';
import { createNetlinkSocketTableReader, type NetlinkSocketTableReader } from './netlink-table.ts';
import { PROC_NET_TCP_FILES, readProcSocketTables } from './proc.ts';
import type {
  SocketReadMethod,
  SocketSource,
  SocketSourceResult,
  SocketTableReadRequest,
  WatchedPorts,
} from './table.ts';
import { createCpuMeter, type TimeSliceOptions } from './timing.ts';

interface SourceDependencies {
  /**
   * How the first scan reads the sockets. `compare` first verifies that netlink and /proc agree.
   * `proc` reads /proc immediately and postpones that verification until the next scan.
   */
  readonly first: 'compare' | 'proc';
  readonly open: () => Promise<NetlinkOpenResult>;
  /** A monotonic clock, in milliseconds. */
  readonly clock: () => number;
  readonly onError: (code: SourceError, reason: string) => void;
  /**
   * Called with the reason when the reader switches between /proc and netlink, or finds that
   * netlink is unavailable.
   */
  readonly onChange: (source: SocketReadMethod, reason: string) => void;
}

/**
 * Creates the socket table reader that `--socket-source` selects: /proc, netlink or automatic.
 * Rejects if `netlink` is selected but unavailable.
 */
export async function openSocketSource(
  name: SocketSourceName,
  root: string,
  deps: Omit<SourceDependencies, 'open'>,
): Promise<SocketSource> {
  switch (name) {
    case 'proc':
      return createProcSocketSource(root);
    case 'netlink':
      return openNetlinkSource(openNetlink);
    case 'auto':
      return createNetlinkSourceWithProcFallback(root, { ...deps, open: openNetlink });
  }
}

/**
 * Creates a source that reads sockets from `net/tcp` and `net/tcp6` under `root`, which is `/proc`
 * or a saved copy of it.
 */
export function createProcSocketSource(root: string): SocketSource {
  return {
    canRefresh: () => false,
    async read(request, timing) {
      const reading = await readProcSocketTables(root, request.files, request, timing);
      return { ...reading, source: 'proc', moved: false };
    },
  };
}

/**
 * Creates a socket table reader that uses netlink and never falls back to /proc. Rejects
 * immediately if netlink is unavailable.
 */
export async function openNetlinkSource(open: SourceDependencies['open']): Promise<SocketSource> {
  let table: NetlinkSocketTableReader | null = null;

  function close(): void {
    table?.close();
    table = null;
  }

  async function read(
    request: SocketTableReadRequest,
    timing: TimeSliceOptions,
  ): Promise<SocketSourceResult> {
    try {
      if (table === null) {
        const opened = await open();
        if (opened.kind !== 'open') throw new Error(opened.reason);
        table = createNetlinkSocketTableReader(opened.netlink);
      }
      return await table.read(request, timing);
    } catch (error) {
      close();
      throw new Error(`cannot read the socket table through netlink: ${getErrorMessage(error)}`);
    }
  }

  try {
    await read(NETLINK_TEST_REQUEST, NETLINK_TEST_TIMING);
  } catch (error) {
    throw new Error(`${getErrorMessage(error)}; use --socket-source auto or proc`);
  }
  close();
  return { canRefresh: () => table?.canRefresh() ?? false, read };
}

/**
 * A cheap request that tests at startup whether the kernel can list sockets filtered by port
 * through netlink.
 */
const NETLINK_TEST_REQUEST: SocketTableReadRequest = {
  files: PROC_NET_TCP_FILES,
  whole: true,
  watched: { counted: [], peer: [1], capture: [], markers: [] },
  rowCap: 1,
};

const NETLINK_TEST_TIMING: TimeSliceOptions = {
  sliceMs: 4,
  clock: () => performance.now(),
  pause: () => new Promise((resolve) => setImmediate(resolve)),
  meter: createCpuMeter(),
};

/**
 * After a netlink failure, the sidecar reads sockets from /proc for this long before it tries
 * netlink again.
 */
const NETLINK_RETRY_MS = 600_000;

/**
 * Creates a socket table reader that starts with /proc and switches to the cheaper netlink API once
 * both have returned the same sockets. The reader falls back to /proc after any netlink failure.
 */
export function createNetlinkSourceWithProcFallback(
  root: string,
  deps: SourceDependencies,
): SocketSource {
  const proc = createProcSocketSource(root);
  let netlink: NetlinkSocketTableReader | null = null;
  /** When to try netlink next. `null` postpones the attempt until after the first scan. */
  let tryAtMs = deps.first === 'proc' ? null : deps.clock();

  let reportedError: SourceError | null = null;

  function fallBackToProc(code: SourceError, reason: string): void {
    if (netlink !== null) deps.onChange('proc', reason);
    netlink?.close();
    netlink = null;
    tryAtMs = deps.clock() + NETLINK_RETRY_MS;
    // A repeated failure does not increment `quorum_probe_scan_errors_total` again. Otherwise its
    // alert would fire permanently on a kernel without netlink.
    if (code !== reportedError) deps.onError(code, reason);
    reportedError = code;
  }

  async function tryNetlink(watched: WatchedPorts, timing: TimeSliceOptions): Promise<void> {
    const opened = await deps.open();
    if (opened.kind === 'absent') {
      tryAtMs = Number.POSITIVE_INFINITY;
      return deps.onChange('proc', opened.reason);
    }
    if (opened.kind === 'denied') return fallBackToProc('netlink-failed', opened.reason);
    const table = createNetlinkSocketTableReader(opened.netlink);
    const found = await compareSources(root, table, watched, timing);
    if (found === null) {
      netlink = table;
      reportedError = null;
      return deps.onChange('netlink', 'netlink and /proc report the same sockets');
    }
    table.close();
    fallBackToProc(found.code, found.reason);
  }

  return {
    canRefresh: () => netlink?.canRefresh() ?? false,
    async read(request, timing) {
      if (tryAtMs === null) tryAtMs = deps.clock();
      else if (netlink === null && deps.clock() >= tryAtMs) {
        await tryNetlink(request.watched, timing);
      }
      try {
        if (netlink !== null) return await netlink.read(request, timing);
      } catch (error) {
        fallBackToProc('netlink-failed', getErrorMessage(error));
      }
      return proc.read(request, timing);
    },
  };
}

/**
 * The reason why sockets are read from /proc instead of netlink: a netlink call failed, or the two
 * returned different sockets.
 */
type SourceError = 'netlink-failed' | 'sources-differ';

/**
 * How many times the sockets from netlink and /proc are compared before a difference counts as an
 * error. A single comparison can fail because sockets open and close between the reads.
 */
const MAX_ATTEMPTS = 3;

/**
 * The maximum number of sockets that are compared between netlink and /proc. A sample is sufficient
 * and limits memory use.
 */
const MAX_COMPARED_ROWS = 1_024;

/**
 * Verifies that netlink and /proc report the same sockets. The function reads /proc, then netlink,
 * then /proc again. Returns `null` if the results agree, and otherwise the error. Rejects if /proc
 * is unreadable.
 */
async function compareSources(
  root: string,
  netlink: NetlinkSocketTableReader,
  { counted, peer, ...others }: WatchedPorts,
  timing: TimeSliceOptions,
): Promise<{ readonly code: SourceError; readonly reason: string } | null> {
  // A scan normally only counts the sockets on client ports. Treat those ports as peer ports here,
  // so that their sockets are stored and can be compared.
  const watched = { ...others, counted: [], peer: [...counted, ...peer] };
  const request = { watched, rowCap: MAX_COMPARED_ROWS, files: PROC_NET_TCP_FILES, whole: true };
  let reason: string | null = null;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
    const before = await readProcSocketTables(root, PROC_NET_TCP_FILES, request, timing);
    const between = await netlink.read(request, timing).catch((error: Error) => error.message);
    if (typeof between === 'string') return { code: 'netlink-failed', reason: between };
    // If a limit was reached, netlink and /proc may have kept different subsets of the sockets.
    const { coverage, listeners } = between.table;
    if (coverage.kind !== 'whole' || listeners.length >= MAX_COMPARED_ROWS) return null;
    const after = await readProcSocketTables(root, PROC_NET_TCP_FILES, request, timing);
    reason = findDifference(before.table, between.table, after.table);
    if (reason === null) return null;
  }
  return reason === null ? null : { code: 'sources-differ', reason };
}

/**
 * Compares a netlink read (`between`) with two /proc reads (`before` and `after`). Returns a
 * description of the first mismatch, or `null`. There are two kinds of mismatch:
 * - Both /proc reads have a socket, but the netlink read does not.
 * - Only the netlink read has a listening socket.
 */
function findDifference(
  before: SocketTable,
  between: SocketTable,
  after: SocketTable,
): string | null {
  const [was, is, stays] = [listListeners(before), listListeners(between), listListeners(after)];
  const lacking = [...was].find((one) => stays.has(one) && !is.has(one));
  if (lacking !== undefined)
    return `a listening socket appears in /proc but not in the netlink response: ${lacking}`;
  const more = [...is].find((one) => !was.has(one) && !stays.has(one));
  if (more !== undefined)
    return `a listening socket appears in the netlink response but not in /proc: ${more}`;
  const [linked, stillLinked] = [listConnections(between), listConnections(after)];
  const lost = [...listConnections(before)].find((one) => stillLinked.has(one) && !linked.has(one));
  return lost === undefined
    ? null
    : `a connection appears in /proc but not in the netlink response: ${lost}`;
}

function listListeners({ listeners }: SocketTable): ReadonlySet<string> {
  return new Set(
    listeners.map(({ local: { address, port }, owner }) => {
      const uid = owner.kind === 'uid' ? owner.uid : 'unknown';
      return `${address}:${port}, uid ${uid}`;
    }),
  );
}

function listConnections({ connections }: SocketTable): ReadonlySet<string> {
  return new Set(connections.filter(({ state }) => state === 'established').map(formatFourTuple));
}
