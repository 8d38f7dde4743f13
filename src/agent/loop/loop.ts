import type { SidecarStateReader } from '../../common/model/agent-view.ts';
import type { NonSocketHealthInputs } from '../../common/model/observation.ts';
import type { Report, ShutdownRequestStatus, Verdict } from '../../common/model/report.ts';
import type { ServerStatus } from '../../common/model/server-status.ts';
import type {
  Ensemble,
  EvaluationSettings,
  ScanSettings,
  SystemRecognition,
} from '../../common/model/settings.ts';
import type { Address, Socket } from '../../common/model/socket.ts';
import { buildClientFilter } from '../quorum/members/client-filter.ts';
import type { PostScanActions } from '../quorum/post-scan-actions.ts';
import {
  buildSocketPriorityFilter,
  retainSocketHistoryUntilRescan,
  STATE_BEFORE_FIRST_SCAN,
  type StateBetweenScans,
} from '../quorum/state.ts';
import { assessMemberHealth } from '../report/assess.ts';
import { withholdReadiness, wouldDeadlockColdStart } from '../report/cold-start.ts';
import { buildFailedScanReport, markReportStale } from '../report/failed-scan.ts';
import {
  createEmptySocketObservation,
  createSocketPoller,
  type SocketPollerDependencies,
} from './socket-poller.ts';

/**
 * The latest data about the pod other than its sockets: the member list, DNS results, network
 * interfaces and responses to status queries.
 */
export interface PodEnvironmentSnapshot extends Omit<NonSocketHealthInputs, 'awakeSinceMs'> {
  /** The current member list. It is updated when the file given by `--members-file` changes. */
  readonly ensemble: Ensemble;
}

/**
 * The result of a socket scan. Background collectors use this result to schedule their DNS lookups
 * and status queries.
 */
export interface SocketScanOutcome {
  readonly listeners?: readonly Socket[] | undefined;
  /** This member's health report, as the HTTP endpoints serve it after the socket scan. */
  readonly report: Report;
  /**
   * True if a connection on a peer port cannot be attributed to a member, because the local mesh
   * proxy hides its remote address.
   */
  readonly unattributed: boolean;
  readonly isLeaderOverdue: PostScanActions['isLeaderOverdue'];
  /**
   * The remote IP addresses of connections on member-to-member ports that match no known member,
   * for example because a pod has restarted with a new address.
   */
  readonly unknownAddresses: readonly Address[];
}

/**
 * Connects the scan loop to the background collectors of DNS results, interface data and query
 * responses. `now` returns their latest data, and `onScan` passes a scan result to them.
 */
export interface PodEnvironmentProvider {
  now(): PodEnvironmentSnapshot;
  /** Returns newer interfaces than `now` has. It is called only before an evaluation, because reading them costs more than a poll. */
  readInterfaces?(): Pick<PodEnvironmentSnapshot, 'interfaces'>;
  onScan(observation: SocketScanOutcome): void;
}

type ReportListener = (report: Report, previous: Report) => void;

/** `/livez` fails if the sidecar has not started a poll of the pod's sockets for this long. */
const LIVENESS_TIMEOUT_MS = 60_000;

/**
 * If a poll starts this much later than scheduled, the sidecar assumes that its own process was
 * paused. Missing responses during that pause then do not count as failures of other members.
 */
const SUSPENSION_THRESHOLD_MS = 1_500;

/**
 * Polling speeds up while a fault is suspected, which detects a network partition about a second
 * earlier, and for the one scan that makes a member ready again.
 */
const POLL_SPEEDUPS: Readonly<Record<PostScanActions['rescan'], number>> = {
  'at-once': 20,
  soon: 4,
  later: 1,
  none: 1,
};

/**
 * The functions through which the polling loop reads sockets, time and pod data. Tests and the demo
 * pass fake implementations.
 */
export interface AgentDependencies extends SocketPollerDependencies {
  readonly podContext: PodEnvironmentProvider;
  /**
   * Called if a scan or its evaluation throws an unexpected error, which indicates a bug in
   * quorum-probe.
   */
  readonly onFault: (error: unknown) => void;
  readonly schedule: (work: () => void, afterMs: number) => void;
  /** Says why the file in `--members-file` cannot be read yet. It is set only while the sidecar waits for that file. */
  readonly describeMissingMembersFile?: (() => string | undefined) | undefined;
  /** Says how well the profile fits the server. It is set only if the user has named no profile. */
  readonly recognizeSystem?:
    | ((listeners: readonly Socket[], status: ServerStatus | undefined) => SystemRecognition)
    | undefined;
}

export interface Agent extends SidecarStateReader {
  /** Starts polling the pod's sockets periodically. Resolves after the first poll. */
  start(): Promise<void>;
  /**
   * Polls the sockets immediately. The call does nothing if a poll is already running or if a scan
   * is scheduled to confirm the previous result.
   */
  pollNow(): void;
  /** Stops polling and reports not ready from now on. */
  stop(): void;
  /**
   * Sets the `stopping` field of this and all later health reports, which tells the other members
   * that the local server is about to shut down.
   */
  setStopping(stopping: ShutdownRequestStatus): void;
  /** Subscribes to published reports. Returns a function that unsubscribes. */
  onReport(listener: ReportListener): () => void;
}

/**
 * Creates the sidecar's main loop, which polls the pod's sockets, evaluates the member's health and
 * publishes a report. If the health gets worse, the report is published only after a second socket
 * scan confirms it.
 */
export function createAgent(
  initialSettings: EvaluationSettings,
  scan: ScanSettings,
  deps: AgentDependencies,
): Agent {
  const { clock, podContext, totals } = deps;
  const poller = createSocketPoller(initialSettings.profile, scan, deps);
  const listeners = new Set<ReportListener>();
  let published = buildFailedScanReport(
    createEmptySocketObservation(deps, { ...podContext.now(), awakeSinceMs: null }),
    initialSettings,
  );
  let evaluatorState: StateBetweenScans = STATE_BEFORE_FIRST_SCAN;
  /** True while the latest health report waits for confirmation by a second socket scan. */
  let needsConfirmation = false;
  let rescan: PostScanActions['rescan'] = 'none';
  let polledMs = clock();
  let [publishedMs, awakeSinceMs] = [polledMs, polledMs];
  let stopping = false;
  let isProbedByKubelet = false;
  /** The timer callback that starts the next socket poll. Null while a poll is running. */
  let scheduledPoll: (() => void) | null = null;
  let scheduledForMs = polledMs;
  let runningPoll = Promise.resolve();
  /** Until this time, no regular scan or evaluation is deferred. */
  let regularUntilMs = Number.NEGATIVE_INFINITY;
  let { ensemble: knownEnsemble } = initialSettings;

  async function pollAndPublish(isRefresh: boolean): Promise<void> {
    const nowMs = clock();
    if (nowMs - polledMs > scan.hintIntervalMs + SUSPENSION_THRESHOLD_MS) awakeSinceMs = nowMs;
    polledMs = nowMs;
    const context = { ...podContext.now(), awakeSinceMs };
    if (context.ensemble !== knownEnsemble) regularUntilMs = nowMs + scan.intervalCapMs;
    knownEnsemble = context.ensemble;
    const settings = {
      ...initialSettings,
      ensemble: context.ensemble,
      derivesBootstrap: initialSettings.derivesBootstrap && isProbedByKubelet,
      missingMembersFile: deps.describeMissingMembersFile?.(),
    };
    const polled = await poller.poll({
      context,
      rowFilter: buildSocketPriorityFilter(settings, context.names, evaluatorState),
      buildClientFilter: () => buildClientFilter(settings, context),
      rescan,
      confirms: needsConfirmation,
      isHealthy: published.ready && published.verdict === 'healthy',
      // A stop rests on this report, and a sidecar that asks its peers can be asked about a stop at any time.
      isRegular:
        isRefresh ||
        nowMs < regularUntilMs ||
        published.stopping !== null ||
        context.queryResults.peers !== null,
    });
    if (polled === null) return;
    const observation = { ...polled, ...podContext.readInterfaces?.() };
    const recognition = observation.table
      ? deps.recognizeSystem?.(observation.table.listeners, observation.queryResults.server?.status)
      : undefined;
    const assessment = assessMemberHealth(observation, evaluatorState, {
      ...settings,
      recognition,
    });
    const isFirst = observation.scan.reason === 'start';
    needsConfirmation = !needsConfirmation && (isFirst || isWorse(assessment.report, published));
    rescan = assessment.rescan;
    evaluatorState = needsConfirmation
      ? retainSocketHistoryUntilRescan(evaluatorState, assessment.state)
      : assessment.state;
    const report = needsConfirmation ? published : assessment.report;
    const { unattributed, unknownAddresses, isLeaderOverdue } = assessment;
    podContext.onScan({
      report,
      listeners: observation.table?.listeners,
      unattributed,
      isLeaderOverdue,
      unknownAddresses,
    });
    if (needsConfirmation) return;
    if (observation.table !== null) totals.recordLinks(assessment.links);
    totals.recordVerdict(report.verdict, published.verdict);
    totals.recordQuorum(report.inQuorum);
    publishedMs = clock();
    publish({ ...preventDeadlock(report), stopping: published.stopping });
  }

  function preventDeadlock(report: Report): Report {
    if (!isProbedByKubelet) return report;
    const { ensemble, queryResults } = podContext.now();
    return wouldDeadlockColdStart(
      { ...initialSettings, ensemble },
      report,
      queryResults.server?.status,
    )
      ? withholdReadiness(report)
      : report;
  }

  function publish(report: Report): void {
    const previous = published;
    published = report;
    for (const listener of listeners) listener(report, previous);
  }

  /**
   * Runs one poll and catches any error, so that the loop keeps running. If polls keep failing, the
   * last report is eventually marked as stale.
   */
  async function pollOnce(isRefresh = false): Promise<void> {
    try {
      await pollAndPublish(isRefresh);
    } catch (error) {
      totals.countError('judging-failed');
      deps.onFault(error);
    }
  }

  function scheduleNextPoll(latestMs = Number.POSITIVE_INFINITY): void {
    if (stopping) return;
    const intervalMs = scan.hintIntervalMs / POLL_SPEEDUPS[rescan];
    const remainingMs = Math.max(0, latestMs - clock());
    const afterMs = needsConfirmation ? scan.confirmDelayMs : Math.min(intervalMs, remainingMs);
    const poll = (): void => {
      if (scheduledPoll !== poll || stopping) return;
      scheduledPoll = null;
      runningPoll = pollOnce().finally(scheduleNextPoll);
    };
    scheduledPoll = poll;
    scheduledForMs = clock() + afterMs;
    deps.schedule(poll, afterMs);
  }

  return {
    async start() {
      await pollOnce();
      scheduleNextPoll();
    },
    pollNow() {
      if (!needsConfirmation) scheduledPoll?.();
    },
    async refresh({ isRepeated }) {
      if (isRepeated) regularUntilMs = clock() + scan.intervalCapMs;
      if (!poller.hasDeferredWork()) return;
      // A running poll may defer the work again.
      if (scheduledPoll === null) await runningPoll;
      if (poller.hasDeferredWork() && scheduledPoll !== null && !needsConfirmation) {
        scheduledPoll = null;
        // The next poll keeps its time, so that it still shares a wake-up with the other timers.
        runningPoll = pollOnce(true).finally(() => scheduleNextPoll(scheduledForMs));
      }
      await runningPoll;
    },
    stop() {
      stopping = true;
    },
    // `publishedMs` is not updated here. It is used to detect stale socket data, and announcing a
    // shutdown does not read the sockets.
    setStopping: (stop) => publish({ ...published, stopping: stop }),
    onReport(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    report() {
      const ageMs = clock() - publishedMs;
      return ageMs > 2 * scan.intervalCapMs ? markReportStale(published, ageMs) : published;
    },
    recordKubeletProbe() {
      if (isProbedByKubelet) return;
      isProbedByKubelet = true;
      publish(preventDeadlock(published));
    },
    totals: totals.read,
    alive: () => clock() - polledMs < LIVENESS_TIMEOUT_MS,
    stopping: () => stopping,
    countError: (error) => totals.countError(error),
  };
}

const VERDICT_RANK: Readonly<Record<Verdict, number>> = {
  healthy: 0,
  degraded: 1,
  unknown: 2,
  broken: 3,
};

/**
 * Returns true if the new report loses readiness or has a worse verdict than the published one. A
 * second scan must confirm such a report, because a scan can miss a socket while the kernel's table
 * is changing.
 */
function isWorse(next: Report, published: Report): boolean {
  return (
    (published.ready && !next.ready) || VERDICT_RANK[next.verdict] > VERDICT_RANK[published.verdict]
  );
}
