import type { SocketSourceName } from '../model/settings.ts';
import { fourTuple, type SocketTable } from '../model/socket.ts';
import { messageOf } from '../model/words.ts';
import { type OpenedNetlink, openNetlink } from './netlink.ts';
import { createNetlinkTable, type NetlinkTable } from './netlink-table.ts';
import { readTables, TABLE_FILES } from './proc.ts';
import type {
  ReadRequest,
  SocketSource,
  SourceName,
  SourceReading,
  WatchedPorts,
} from './table.ts';
import { createMeter, type ReadTiming } from './timing.ts';

interface AutoEdges {
  /**
   * Whether the first scan waits until netlink is verified against /proc, or reads /proc at once.
   */
  readonly first: 'compare' | 'proc';
  readonly open: () => Promise<OpenedNetlink>;
  /** A monotonic clock, in milliseconds. */
  readonly clock: () => number;
  readonly onTrouble: (trouble: SourceTrouble, reason: string) => void;
  /** Called when the active source changes. */
  readonly onChange: (source: SourceName, reason: string) => void;
}

/**
 * Opens the source that `--socket-source` selects. Rejects if `netlink` is required but
 * unavailable.
 */
export async function openSource(
  name: SocketSourceName,
  root: string,
  edges: Omit<AutoEdges, 'open'>,
): Promise<SocketSource> {
  switch (name) {
    case 'proc':
      return procSource(root);
    case 'netlink':
      return netlinkSource(openNetlink);
    case 'auto':
      return autoSource(root, { ...edges, open: openNetlink });
  }
}

/** Reads the tables from `/proc`, or from a capture of it, at `root`. */
export function procSource(root: string): SocketSource {
  return {
    canRefresh: () => false,
    async read(request, timing) {
      const reading = await readTables(root, request.files, request, timing);
      return { ...reading, source: 'proc', moved: false };
    },
  };
}

/** Reads the tables through netlink only. Rejects immediately if netlink is unavailable. */
export async function netlinkSource(open: AutoEdges['open']): Promise<SocketSource> {
  let table: NetlinkTable | null = null;

  function close(): void {
    table?.close();
    table = null;
  }

  async function read(request: ReadRequest, timing: ReadTiming): Promise<SourceReading> {
    try {
      if (table === null) {
        const opened = await open();
        if (opened.kind !== 'open') throw new Error(opened.reason);
        table = createNetlinkTable(opened.netlink);
      }
      return await table.read(request, timing);
    } catch (error) {
      close();
      throw new Error(`the socket table cannot be read by netlink: ${messageOf(error)}`);
    }
  }

  try {
    await read(TRIAL, AT_ONCE);
  } catch (error) {
    throw new Error(`${messageOf(error)}; use --socket-source auto or proc`);
  }
  close();
  return { canRefresh: () => table?.canRefresh() ?? false, read };
}

/** A cheap request that checks whether the kernel accepts filtered dumps. */
const TRIAL: ReadRequest = {
  files: TABLE_FILES,
  whole: true,
  watched: { counted: [], peer: [1], capture: [], markers: [] },
  rowCap: 1,
};

const AT_ONCE: ReadTiming = {
  sliceMs: 4,
  clock: () => performance.now(),
  pause: () => new Promise((resolve) => setImmediate(resolve)),
  meter: createMeter(),
};

/** How long after a failure netlink is tried again. */
const AGAIN_MS = 600_000;

/**
 * Starts with /proc and switches to netlink once both have returned the same sockets. Falls back to
 * /proc after any netlink failure.
 */
export function autoSource(root: string, edges: AutoEdges): SocketSource {
  const proc = procSource(root);
  let netlink: NetlinkTable | null = null;
  /** When to try netlink next. `null` postpones the attempt until after the first scan. */
  let tryAtMs = edges.first === 'proc' ? null : edges.clock();

  function giveUp(trouble: SourceTrouble, reason: string): void {
    if (netlink !== null) edges.onChange('proc', reason);
    netlink?.close();
    netlink = null;
    tryAtMs = edges.clock() + AGAIN_MS;
    edges.onTrouble(trouble, reason);
  }

  async function tryNetlink(watched: WatchedPorts, timing: ReadTiming): Promise<void> {
    const opened = await edges.open();
    if (opened.kind === 'absent') {
      tryAtMs = Number.POSITIVE_INFINITY;
      return edges.onChange('proc', opened.reason);
    }
    if (opened.kind === 'denied') return giveUp('netlink-failed', opened.reason);
    const table = createNetlinkTable(opened.netlink);
    const found = await difference(root, table, watched, timing);
    if (found === null) {
      netlink = table;
      return edges.onChange('netlink', 'it agrees with /proc');
    }
    table.close();
    giveUp(found.trouble, found.reason);
  }

  return {
    canRefresh: () => netlink?.canRefresh() ?? false,
    async read(request, timing) {
      if (tryAtMs === null) tryAtMs = edges.clock();
      else if (netlink === null && edges.clock() >= tryAtMs) {
        await tryNetlink(request.watched, timing);
      }
      try {
        if (netlink !== null) return await netlink.read(request, timing);
      } catch (error) {
        giveUp('netlink-failed', messageOf(error));
      }
      return proc.read(request, timing);
    },
  };
}

/** The reason for falling back to /proc although netlink is installed. */
type SourceTrouble = 'netlink-failed' | 'sources-differ';

/** The comparison is retried because a live table can change between reads. */
const ATTEMPTS = 3;

/** A sample is enough to compare the sources, and it bounds the memory used. */
const MOST_ROWS = 1_024;

/**
 * Compares a netlink dump with /proc tables read just before and after it. Returns `null` if they
 * agree. Rejects if /proc is unreadable.
 */
async function difference(
  root: string,
  netlink: NetlinkTable,
  { counted, peer, ...others }: WatchedPorts,
  timing: ReadTiming,
): Promise<{ readonly trouble: SourceTrouble; readonly reason: string } | null> {
  // Client ports are treated as peer ports here, so that their rows are kept for the comparison.
  const watched = { ...others, counted: [], peer: [...counted, ...peer] };
  const request = { watched, rowCap: MOST_ROWS, files: TABLE_FILES, whole: true };
  let reason: string | null = null;
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const before = await readTables(root, TABLE_FILES, request, timing);
    const between = await netlink.read(request, timing).catch((error: Error) => error.message);
    if (typeof between === 'string') return { trouble: 'netlink-failed', reason: between };
    const after = await readTables(root, TABLE_FILES, request, timing);
    reason = whatDiffers(before.table, between.table, after.table);
    if (reason === null) return null;
  }
  return reason === null ? null : { trouble: 'sources-differ', reason };
}

/**
 * A socket in both /proc tables must appear in the netlink dump, and each listener in the dump must
 * appear in at least one /proc table.
 */
function whatDiffers(before: SocketTable, between: SocketTable, after: SocketTable): string | null {
  // Truncated tables cannot be compared, because each source may have kept different rows.
  if (between.coverage.kind !== 'whole' || between.listeners.length >= MOST_ROWS) return null;
  const [was, is, stays] = [listenersIn(before), listenersIn(between), listenersIn(after)];
  const lacking = [...was].find((one) => stays.has(one) && !is.has(one));
  if (lacking !== undefined) return `netlink lacks a listener that /proc has: ${lacking}`;
  const more = [...is].find((one) => !was.has(one) && !stays.has(one));
  if (more !== undefined) return `netlink has a listener that /proc lacks: ${more}`;
  const [linked, stillLinked] = [linksIn(between), linksIn(after)];
  const lost = [...linksIn(before)].find((one) => stillLinked.has(one) && !linked.has(one));
  return lost === undefined ? null : `netlink lacks a connection that /proc has: ${lost}`;
}

function listenersIn({ listeners }: SocketTable): ReadonlySet<string> {
  return new Set(
    listeners.map(({ local: { address, port }, owner }) => {
      const uid = owner.kind === 'uid' ? owner.uid : 'unknown';
      return `${address}:${port}, uid ${uid}`;
    }),
  );
}

function linksIn({ connections }: SocketTable): ReadonlySet<string> {
  return new Set(connections.filter(({ state }) => state === 'established').map(fourTuple));
}
