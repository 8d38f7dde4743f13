/** Connects the polling loop to the kernel's socket table and to real timers. */

import { isLocalProcfsPath } from '../agent/config/settings.ts';
import { type Agent, type AgentDependencies, createAgent } from '../agent/loop/loop.ts';
import { trackOutboundConnections } from '../agent/loop/outbound-connections.ts';
import { assertSocketTableReadable, detectLinuxOrGvisor } from '../agent/sockets/proc.ts';
import { openSocketSource } from '../agent/sockets/source.ts';
import type { SocketSource } from '../agent/sockets/table.ts';
import { createCpuMeter } from '../agent/sockets/timing.ts';
import { alignDelayMs } from '../common/util/pure/aligned-timers.ts';
import type { Collectors } from './collectors.ts';
import type { SidecarContext } from './context.ts';
import type { HttpListeners } from './listeners.ts';
import type { SystemTracker } from './track-system.ts';

/** The reasons for which a sidecar may have to wait for its final settings. */
export interface PendingSettings extends Pick<AgentDependencies, 'describeMissingMembersFile'> {
  readonly trackSystem?: SystemTracker;
}

interface ScanLoopSources extends PendingSettings {
  readonly sockets: SocketSource;
  readonly podContext: Collectors;
  /** Returns null until the listeners are open. */
  readonly getListeners: () => HttpListeners | null;
}

/** Opens `/proc/net/tcp` and `tcp6`, or netlink, which returns the same rows. */
export function openSockets({
  command,
  clock,
  log,
  onError,
}: SidecarContext): Promise<SocketSource> {
  const { procRoot } = command;
  assertSocketTableReadable(procRoot);
  return openSocketSource(command.socketSource, procRoot, {
    first: 'proc',
    clock,
    onError: (error, reason) => onError(error, 'netlink', reason),
    onChange: (source, reason) => log.info({ source, reason }, 'socket source'),
  });
}

export async function createScanLoop(
  { command, clock, totals, onFault }: SidecarContext,
  { sockets, podContext, getListeners, describeMissingMembersFile, trackSystem }: ScanLoopSources,
): Promise<Agent> {
  const { evaluation, procRoot } = command;
  const outbound = trackOutboundConnections();
  return createAgent(evaluation, command.scan, {
    procRoot,
    sockets,
    clock,
    podContext,
    totals,
    onFault,
    describeMissingMembersFile,
    recognizeSystem:
      trackSystem &&
      ((listeners, status) => {
        const { port, healthPort } = getListeners() ?? {};
        const others = listeners.filter(
          ({ local }) => local.port !== port && local.port !== healthPort,
        );
        return trackSystem(evaluation.profile, others, status);
      }),
    isLiveProc: isLocalProcfsPath(procRoot),
    kernel: await detectLinuxOrGvisor(procRoot),
    wallClock: () => new Date(),
    meter: createCpuMeter,
    pause: () => new Promise((resolve) => setImmediate(resolve)),
    ownConnections() {
      const { accepted = 0, open = 0 } = getListeners()?.connections() ?? {};
      return {
        dialed: outbound.dialed,
        accepted: accepted + outbound.accepted,
        open: open + outbound.open,
      };
    },
    schedule: (work, afterMs) => void setTimeout(work, alignDelayMs(afterMs, clock())),
  });
}
