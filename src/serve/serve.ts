/** The sidecar: it reads the pod's socket table in a loop, and serves the result as metrics and health. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ServeCommandSettings } from '../agent/config/settings.ts';
import { trackHealthTransitions } from '../agent/loop/transitions.ts';
import { getErrorMessage } from '../common/util/pure/errors.ts';
import { findUnwrittenMembersFile } from '../systems/zookeeper/members/members-file.ts';
import { createCollectors } from './collectors.ts';
import { createSidecarContext } from './context.ts';
import { serveHttp } from './http-service.ts';
import type { HttpListeners } from './listeners.ts';
import {
  createLog,
  logStateTransitions,
  type SidecarLogger,
  warnIfProbeWouldDeadlock,
  warnIfSizeIsUnknown,
} from './log.ts';
import { awaitMembersFile, loadMembersFile } from './members-file.ts';
import { createScanLoop, openSockets, type PendingSettings } from './scan-loop.ts';
import { createStopCoordination } from './stop-coordination.ts';
import { trackSystem } from './track-system.ts';
import { setMemorySavingFlags } from './v8-flags.ts';

/** On shutdown, `/readyz` returns 503 for this long before the listener closes. */
const LAME_DUCK_MS = 1_000;
/** How long in-flight responses may take after the listener closes. */
const DRAIN_MS = 5_000;
const LOG_FLUSH_TIMEOUT_MS = 500;

interface ServeIo {
  readonly error: (text: string) => void;
  /** Installs handlers for SIGTERM and SIGINT, and resolves on the first signal. */
  readonly stopSignal: () => Promise<string>;
}

interface RunningSidecar {
  /**
   * Shuts the sidecar down gracefully: fails `/readyz`, finishes in-flight requests and closes the
   * listeners.
   */
  stop(signal: string): Promise<void>;
  /** Stops at once, so that another sidecar can take over the listeners' ports. */
  close(): Promise<void>;
  readonly listeners: HttpListeners;
}

/**
 * Runs the sidecar until SIGTERM or SIGINT. Resolves to the exit code, which is 0 after a shutdown
 * and 2 if the sidecar could not start.
 */
export async function serve(command: ServeCommandSettings, io: ServeIo): Promise<number> {
  const signalled = io.stopSignal();
  const log = createLog(command.logLevel);
  try {
    // If a stop signal arrives while the sidecar is still starting, the graceful shutdown is
    // skipped, because there are no requests to drain yet.
    const running = await Promise.race([startWithSystem(command, log), signalled]);
    setMemorySavingFlags();
    if (typeof running !== 'string') await running.stop(await signalled);
    return 0;
  } catch (error) {
    io.error(`quorum-probe: ${getErrorMessage(error)}\n`);
    return 2;
  } finally {
    await log.flush(LOG_FLUSH_TIMEOUT_MS);
  }
}

async function start(
  command: ServeCommandSettings,
  logger: SidecarLogger,
  pending: PendingSettings = {},
): Promise<RunningSidecar> {
  const context = createSidecarContext(command, logger);
  const { log, clock } = context;
  let listeners: HttpListeners | null = null;
  const getListeners = (): HttpListeners | null => listeners;

  // Open the socket table, and the further sources such as DNS and the server's status.
  const sockets = await openSockets(context);
  const podContext = await createCollectors(command, {
    ...context,
    onFailedConnects: context.totals.countFailedConnects,
  });

  // Create the loop, which turns each scan of the sockets into a report.
  const agent = await createScanLoop(context, {
    sockets,
    podContext,
    getListeners,
    ...pending,
  });
  const history = trackHealthTransitions(agent, clock);
  const schedule = (work: () => void, afterMs: number) => setTimeout(work, afterMs).unref();
  logStateTransitions(history, agent.report, log, schedule);
  warnIfSizeIsUnknown(agent, log, schedule);
  warnIfProbeWouldDeadlock(agent, log);
  const stops = createStopCoordination(context, { agent, podContext, getListeners });

  // Serve /metrics, /readyz and the other routes of agent/http/app.ts from the latest report.
  const http = await serveHttp(context, { agent, history, podContext, stops: stops.handler });
  listeners = http;
  for (const reason of command.ignored) log.warn({}, reason);

  // Start the loop last, so that the kubelet gets an answer during a slow first scan.
  podContext.start();
  await agent.start();
  podContext.startPolling(http.port, agent.pollNow);
  stops.startConnectionTests();

  async function shutDown(lameDuckMs: number, drainMs: number): Promise<void> {
    stops.stop();
    agent.stop();
    podContext.stop();
    await delay(lameDuckMs);
    await http.stop(drainMs);
  }

  return {
    listeners: http,
    stop(signal) {
      log.info({ signal }, 'stopping');
      return shutDown(LAME_DUCK_MS, DRAIN_MS);
    },
    close: () => shutDown(0, 0),
  };
}

/**
 * Starts the sidecar with the members and ports of `--members-file`. A native sidecar must start before the
 * server can write that file, so a sidecar that only says what it is waiting for answers until then.
 */
async function startWithMembersFile(
  command: ServeCommandSettings,
  logger: SidecarLogger,
): Promise<RunningSidecar> {
  const { membersFile } = command;
  let problem = membersFile === null ? null : await findUnwrittenMembersFile(membersFile);
  if (membersFile === null || problem === null)
    return await start(await loadMembersFile(command), logger);
  const waiting = await start(
    { ...command, membersFile: null, ask: [], socketSource: 'proc', ignored: [] },
    logger,
    { describeMissingMembersFile: () => problem ?? undefined },
  );
  const loaded = await awaitMembersFile(command, async (reason) => {
    problem = (await findUnwrittenMembersFile(membersFile)) ?? reason;
  });
  return await restart(waiting, loaded, logger);
}

/**
 * Starts the sidecar, and restarts it whenever the listening ports call for another profile. The server may
 * open its ports much later, and the sidecar must answer until then.
 */
async function startWithSystem(
  command: ServeCommandSettings,
  logger: SidecarLogger,
): Promise<Pick<RunningSidecar, 'stop'>> {
  const { resolveForSystem } = command;
  if (resolveForSystem === undefined) return await startWithMembersFile(command, logger);
  const pending = {
    trackSystem: trackSystem({
      warn: (reason) => logger.log.warn({}, `the system is not recognized yet: ${reason}`),
      switchTo(profile, by) {
        logger.log.info(
          { profile: profile.name },
          `using the profile ${profile.name}, because ${by}`,
        );
        current = current.then((old) =>
          restart(old, resolveForSystem(profile, by), logger, pending),
        );
      },
    }),
  };
  let current = start(command, logger, pending);
  await current;
  return { stop: async (signal) => (await current).stop(signal) };
}

/** Replaces a sidecar with one that has other settings. */
async function restart(
  old: RunningSidecar,
  command: ServeCommandSettings,
  logger: SidecarLogger,
  pending?: PendingSettings,
): Promise<RunningSidecar> {
  await old.close();
  // The ports stay the same even if the kernel has chosen them.
  const { listen, listenHealth } = command;
  const { port, healthPort } = old.listeners;
  const addresses = {
    listen: { ...listen, port },
    listenHealth: listenHealth && { ...listenHealth, port: healthPort ?? listenHealth.port },
  };
  return await start({ ...command, ...addresses }, logger, pending);
}
