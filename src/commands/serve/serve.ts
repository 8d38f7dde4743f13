import { setTimeout as delay } from 'node:timers/promises';
import type { LeaderPortTest } from '../../agent/leader-port-test.ts';
import { createAgent } from '../../agent/loop.ts';
import { trackOutboundConnections } from '../../agent/outbound-connections.ts';
import { createPreStopCoordinator } from '../../agent/stop-requests.ts';
import { createMetricCounterRecorder } from '../../agent/totals.ts';
import { trackHealthTransitions } from '../../agent/transitions.ts';
import { findUnwrittenMembersFile } from '../../collectors/zookeeper/members-file.ts';
import {
  isLocalProcfsPath,
  isServerStatusQueryEnabled,
  type ServeCommandSettings,
} from '../../config/settings.ts';
import type { ScanError } from '../../model/agent-view.ts';
import { alignDelayMs } from '../../model/aligned-timers.ts';
import { getErrorMessage } from '../../model/errors.ts';
import { getQuorumPort } from '../../model/profile.ts';
import type { EvaluationSettings } from '../../model/settings.ts';
import { assertSocketTableReadable, detectLinuxOrGvisor } from '../../sockets/proc.ts';
import { openSocketSource } from '../../sockets/source.ts';
import { createCpuMeter } from '../../sockets/timing.ts';
import { createCollectors } from './collectors.ts';
import { createHttpHandlers, type HttpListeners, openHttpListeners } from './listeners.ts';
import {
  createDeduplicatingWarningLogger,
  createLog,
  type Log,
  logStateTransitions,
  type SidecarLogger,
} from './log.ts';
import { awaitMembersFile, loadMembersFile } from './members-file.ts';
import { createElectionPortClient, createPortTester } from './queries.ts';
import { loadListenerSecurity } from './web-access.ts';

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
    const running = await Promise.race([startWithMembersFile(command, log), signalled]);
    if (typeof running !== 'string') await running.stop(await signalled);
    return 0;
  } catch (error) {
    io.error(`quorum-probe: ${getErrorMessage(error)}\n`);
    return 2;
  } finally {
    await log.flush(LOG_FLUSH_TIMEOUT_MS);
  }
}

/**
 * Starts the sidecar with the members and ports of `--members-file`. A native sidecar must start before the
 * server can write that file, so a sidecar that only says what it is waiting for answers until then.
 */
async function startWithMembersFile(
  command: ServeCommandSettings,
  logger: SidecarLogger,
): Promise<RunningSidecar> {
  const { membersFile, listen, listenHealth } = command;
  let problem = membersFile === null ? null : await findUnwrittenMembersFile(membersFile);
  if (membersFile === null || problem === null)
    return await start(await loadMembersFile(command), logger);
  const waiting = await start(
    { ...command, membersFile: null, ask: [], socketSource: 'proc', ignored: [] },
    logger,
    () => problem ?? undefined,
  );
  const loaded = await awaitMembersFile(command, async (reason) => {
    problem = (await findUnwrittenMembersFile(membersFile)) ?? reason;
  });
  await waiting.close();
  // The ports stay the same even if the kernel has chosen them.
  const { port, healthPort } = waiting.listeners;
  const addresses = {
    listen: { ...listen, port },
    listenHealth: listenHealth && { ...listenHealth, port: healthPort ?? listenHealth.port },
  };
  return await start({ ...loaded, ...addresses }, logger);
}

async function start(
  command: ServeCommandSettings,
  { log, dropped }: SidecarLogger,
  describeMissingMembersFile?: () => string | undefined,
): Promise<RunningSidecar> {
  const { evaluation, procRoot } = command;
  const clock = (): number => performance.now();
  const totals = createMetricCounterRecorder(evaluation.profile);
  const logError = createDeduplicatingWarningLogger(log);
  const onError = (error: ScanError, what: string, reason: string): void => {
    totals.countError(error);
    logError(what, reason);
  };
  const onFault = (error: unknown): void =>
    logError('judging', error instanceof Error ? (error.stack ?? error.message) : String(error));

  assertSocketTableReadable(procRoot);
  const sockets = await openSocketSource(command.socketSource, procRoot, {
    first: 'proc',
    clock,
    onError: (error, reason) => onError(error, 'netlink', reason),
    onChange: (source, reason) => log.info({ source, reason }, 'socket source'),
  });
  const podContext = await createCollectors(command, {
    clock,
    onError,
    onFault,
    onFailedConnects: totals.countFailedConnects,
  });
  const access = await loadListenerSecurity(command, {
    onReloadError: (reason) => onError('web-config-unreadable', 'web configuration', reason),
    onChange: () => log.info({}, 'web configuration read again'),
    onUnprotected: (warning) => log.warn({}, warning),
    onError: (error) => log.error({ err: error }, 'a password could not be checked'),
  });
  const outbound = trackOutboundConnections();
  let listeners: HttpListeners | null = null;
  const agent = createAgent(evaluation, command.scan, {
    procRoot,
    sockets,
    clock,
    podContext,
    totals,
    onFault,
    describeMissingMembersFile,
    isLiveProc: isLocalProcfsPath(procRoot),
    kernel: await detectLinuxOrGvisor(procRoot),
    wallClock: () => new Date(),
    meter: createCpuMeter,
    pause: () => new Promise((resolve) => setImmediate(resolve)),
    ownConnections() {
      const { accepted = 0, open = 0 } = listeners?.connections() ?? {};
      return {
        dialed: outbound.dialed,
        accepted: accepted + outbound.accepted,
        open: open + outbound.open,
      };
    },
    schedule: (work, afterMs) => void setTimeout(work, alignDelayMs(afterMs, clock())),
  });
  const history = trackHealthTransitions(agent, clock);
  logStateTransitions(history, agent.report, log, (work, afterMs) =>
    setTimeout(work, afterMs).unref(),
  );
  const { getQueryResults, listObservers, listOtherMembers, refreshEnvoy } = podContext;
  const electionCheck = createElectionPortClient(command, {
    clock,
    report: agent.report,
    asked: getQueryResults,
    listOtherMembers,
  });
  let leaderPortTest: LeaderPortTest | undefined;
  const stops = createPreStopCoordinator({
    asked: getQueryResults,
    queries: { server: isServerStatusQueryEnabled(command), peers: command.ask.includes('peers') },
    observers: listObservers,
    listOpenPorts: () =>
      podContext
        .listOpenPorts()
        ?.filter((port) => port !== listeners?.port && port !== listeners?.healthPort) ?? null,
    electionCheck,
    refreshEnvoy,
    refreshLeaderPort: () => leaderPortTest?.refresh(),
    clock,
    report: agent.report,
    onReport: agent.onReport,
    profile: evaluation.profile,
    hasMembersFile: command.membersFile !== null,
    publish: agent.setStopping,
    wallClock: () => new Date(),
    every(ms, work) {
      const timer = setInterval(work, ms).unref();
      return () => clearInterval(timer);
    },
  });
  const stopping = new AbortController();
  const apps = createHttpHandlers({
    agent,
    history,
    podContext,
    stops,
    profile: evaluation.profile,
    authenticate: access.authenticate,
    runbookUrl: command.runbookUrl,
    probePort: () => listeners?.port ?? command.listen.port,
    stopSignal: stopping.signal,
    logLinesDropped: dropped,
    onError: (error) =>
      log.error({ err: error }, 'a request failed because of a fault in the probe'),
  });
  const opened = await openHttpListeners(command, apps, {
    factory: access.maker,
    onError: (error) => logError('listener', error.message),
  });
  listeners = opened;
  logStartup(log, opened, evaluation, access.maker === null ? 'http' : 'https');
  for (const reason of command.ignored) log.warn({}, reason);
  podContext.start();
  await agent.start();
  podContext.startPolling(opened.port, agent.pollNow);
  const [quorumPort] = getQuorumPort(evaluation.profile)?.ports ?? [];
  if (electionCheck !== null && quorumPort !== undefined) {
    podContext.startMeshTests(electionCheck, agent.report);
    leaderPortTest = podContext.startLeaderPortTest({
      clock,
      delay,
      listOtherMembers,
      report: agent.report,
      asked: getQueryResults,
      canTestMesh: electionCheck.canTestMesh,
      port: quorumPort,
      probePort: createPortTester(quorumPort),
    });
  }

  async function shutDown(lameDuckMs: number, drainMs: number): Promise<void> {
    stops.stop();
    agent.stop();
    podContext.stop();
    access.stop();
    await new Promise((resolve) => setTimeout(resolve, lameDuckMs));
    stopping.abort();
    await opened.stop(drainMs);
  }

  return {
    listeners: opened,
    stop(signal) {
      log.info({ signal }, 'stopping');
      return shutDown(LAME_DUCK_MS, DRAIN_MS);
    },
    close: () => shutDown(0, 0),
  };
}

function logStartup(
  log: Log,
  { port, healthPort }: HttpListeners,
  evaluation: EvaluationSettings,
  scheme: 'http' | 'https',
): void {
  const { profile, podName: member, service } = evaluation;
  const name = service.from === 'none' ? null : service.name;
  const fields = { profile: profile.name, member, service: name, serviceFrom: service.from };
  const statusPage = `${scheme}://localhost:${port}/`;
  log.info({ port, healthPort: healthPort ?? undefined, statusPage, ...fields }, 'watching');
}
