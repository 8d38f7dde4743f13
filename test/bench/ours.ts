import { setImmediate as pause } from 'node:timers/promises';
import { CAPTURE_PORTS, MESH_MARKER_PORTS } from '../../src/links/mesh.ts';
import { zookeeper } from '../../src/profiles/zookeeper.ts';
import { openNetlink } from '../../src/sockets/netlink.ts';
import { readTables, TABLE_FILES } from '../../src/sockets/proc.ts';
import { openNetlinkSource } from '../../src/sockets/source.ts';
import {
  groupWatchedPorts,
  type SocketSource,
  type SocketTableReadResult,
} from '../../src/sockets/table.ts';
import { createCpuMeter } from '../../src/sockets/timing.ts';

const OPTIONS = {
  watched: groupWatchedPorts(zookeeper, CAPTURE_PORTS, MESH_MARKER_PORTS),
  rowCap: 4_096,
};
const TIMING = {
  sliceMs: 4,
  clock: () => performance.now(),
  pause: () => pause(),
  meter: createCpuMeter(),
};

const WHOLE = { files: TABLE_FILES, whole: true };
const NO_CLIENTS = { ...OPTIONS, watched: { ...OPTIONS.watched, counted: [] } };

let netlink: Promise<SocketSource> | null = null;

/** Runs one full scan through netlink. */
export async function scanByNetlink(): Promise<SocketTableReadResult> {
  netlink ??= openNetlinkSource(openNetlink);
  return (await netlink).read({ ...OPTIONS, ...WHOLE }, TIMING);
}

/** Scans through netlink without the flooded port, so that the kernel filters those sockets out. */
export async function scanOthersByNetlink(): Promise<SocketTableReadResult> {
  netlink ??= openNetlinkSource(openNetlink);
  return (await netlink).read({ ...NO_CLIENTS, ...WHOLE }, TIMING);
}

/** Refreshes the listeners and the connections of the last netlink scan. */
export async function watchKnown(): Promise<unknown> {
  netlink ??= openNetlinkSource(openNetlink);
  return (await netlink).read({ ...OPTIONS, ...WHOLE, whole: false }, TIMING);
}

/** Runs one full scan of /proc, including the flooded client port. */
export function scanOnce(): Promise<SocketTableReadResult> {
  return readTables('/proc', TABLE_FILES, OPTIONS, TIMING);
}
