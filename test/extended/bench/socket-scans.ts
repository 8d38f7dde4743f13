import { setImmediate as pause } from 'node:timers/promises';
import { MESH_DETECTION_PORTS, MESH_REDIRECT_PORTS } from '../../../src/agent/connections/mesh.ts';
import { openNetlink } from '../../../src/agent/sockets/netlink.ts';
import { PROC_NET_TCP_FILES, readProcSocketTables } from '../../../src/agent/sockets/proc.ts';
import { openNetlinkSource } from '../../../src/agent/sockets/source.ts';
import {
  groupPortsByPurpose,
  type SocketSource,
  type SocketTableReadResult,
} from '../../../src/agent/sockets/table.ts';
import { createCpuMeter } from '../../../src/agent/sockets/timing.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';

const OPTIONS = {
  watched: groupPortsByPurpose(zookeeper, MESH_REDIRECT_PORTS, MESH_DETECTION_PORTS),
  rowCap: 4_096,
};
const TIMING = {
  sliceMs: 4,
  clock: () => performance.now(),
  pause: () => pause(),
  meter: createCpuMeter(),
};

const WHOLE = { files: PROC_NET_TCP_FILES, whole: true };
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

/** Runs one full scan of /proc, including the flooded client port. */
export function scanOnce(): Promise<SocketTableReadResult> {
  return readProcSocketTables('/proc', PROC_NET_TCP_FILES, OPTIONS, TIMING);
}
