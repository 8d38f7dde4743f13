import { setTimeout as delay } from 'node:timers/promises';
import type { LeaderPortTest } from '../../agent/leader-port-test.ts';
import { createAgent } from '../../agent/loop.ts';
import { trackOutboundConnections } from '../../agent/outbound-connections.ts';
import { createPreStopCoordinator } from '../../agent/stop-requests.ts';
import { createMetricCounterRecorder } from '../../agent/totals.ts';
import { trackHealthTransitions } from '../../agent/transitions.ts';
import { waitUntilFileStopsChanging } from '../../collectors/zookeeper/members-file.ts';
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
import { applyMembersFile } from '../shared/apply-members-file.ts';
import { createCollectors } from './collectors.ts';
import { createHttpHandlers, type HttpListeners, openHttpListeners } from './listeners.ts';
import {
  createDeduplicatingWarningLogger,
  createLog,
  type Log,
  logStateTransitions,
  type SidecarLogger,
} from './log.ts';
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
    const running = await Promise.race([start(command, log), signalled]);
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
  given: ServeCommandSettings,
  { log, dropped }: SidecarLogger,
): Promise<RunningSidecar> {
  const command = await loadMembersFile(given);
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
  logStartup(log, opened, evaluation);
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

  return {
    async stop(signal) {
      log.info({ signal }, 'stopping');
      stops.stop();
      agent.stop();
      podContext.stop();
      access.stop();
      await new Promise((resolve) => setTimeout(resolve, LAME_DUCK_MS));
      stopping.abort();
      await opened.stop(DRAIN_MS);
    },
  };
}

function logStartup(
  log: Log,
  { port, healthPort }: HttpListeners,
  evaluation: EvaluationSettings,
): void {
  const { profile, podName: member, service } = evaluation;
  const name = service.from === 'none' ? null : service.name;
  const fields = { profile: profile.name, member, service: name, serviceFrom: service.from };
  log.info({ port, healthPort: healthPort ?? undefined, ...fields }, 'watching');
}

/**
 * Waits until the server configuration file given by `--members-file` has stopped changing, and
 * then returns the settings updated with the members and ports from that file.
 */
async function loadMembersFile(command: ServeCommandSettings): Promise<ServeCommandSettings> {
  if (command.membersFile === null) return command;
  await waitUntilFileStopsChanging(command.membersFile, {
    wallMs: () => Date.now(),
    pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  });
  return await applyMembersFile(command);
}
