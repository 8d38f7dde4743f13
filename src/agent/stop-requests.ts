import type { QueryResults } from '../model/evidence.ts';
import type { Profile } from '../model/profile.ts';
import type { Report, ShutdownRequestStatus } from '../model/report.ts';
import { computeClusterQuorumState } from '../quorum/ensemble/quorum-model.ts';
import { buildEnsembleView } from '../quorum/ensemble/view.ts';
import {
  decideIfServerMayStop,
  type StopDecision,
  type StopDecisionInput,
} from '../quorum/stop-allowed.ts';
import type { ElectionPortCheck } from './election-check.ts';
import { trackRejoinedVoters } from './rejoined-voters.ts';

/**
 * How often the sidecar checks again whether the local server may shut down, while a
 * `/stop-allowed` request is waiting.
 */
const POLL_INTERVAL_MS = 200;
/**
 * If the pod is still running this long after `/stop-allowed` has responded, the sidecar assumes
 * that the shutdown was cancelled and stops announcing it.
 */
const STOP_EXPIRY_MS = 120_000;

/**
 * The response to the preStop hook's `/stop-allowed` request. `allowed` means that the server may
 * shut down, and `held` that it should wait. `timed-out` (the wait has expired) and `given-up` (the
 * sidecar is exiting) are not approvals, but Kubernetes stops the pod anyway.
 */
export interface PreStopResponse {
  readonly kind: 'allowed' | 'held' | 'timed-out' | 'given-up';
  readonly reason: string;
}

interface StopDependencies {
  readonly report: () => Report;
  readonly onReport: (listener: (report: Report) => void) => unknown;
  readonly asked: () => QueryResults;
  readonly profile: Profile;
  /** Null if the system has no separate election port, or if `--ask peers` is not set. */
  readonly electionCheck: ElectionPortCheck | null;
  /** The names of the members without a vote. */
  readonly observers: () => ReadonlySet<string>;
  /**
   * Records the pending shutdown in this member's report, where the other members' sidecars can see
   * it. `null` clears the record.
   */
  readonly publish: (stopping: ShutdownRequestStatus) => void;
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
  readonly wallClock: () => Date;
  /** Calls `work` periodically, and returns a function that cancels the timer. */
  readonly every: (ms: number, work: () => void) => () => void;
}

/** Handles the `/stop-allowed` requests of the server's preStop hook. */
export interface PreStopCoordinator {
  /**
   * Returns whether the local server may shut down right now. The call does not
   * announce a shutdown to the other members.
   */
  decide(): Promise<PreStopResponse>;
  /**
   * Waits until the local server may shut down or `waitMs` has passed, and then calls `answer` once
   * with the result. The returned function cancels the wait, for example if the HTTP client has
   * disconnected.
   */
  hold(waitMs: number, answer: (answer: PreStopResponse) => void): () => void;
  /**
   * Ends all waiting `/stop-allowed` requests without approving the shutdown. It is called when the
   * sidecar itself shuts down.
   */
  stop(): void;
}

interface PendingRequest {
  readonly untilMs: number;
  readonly waitMs: number;
  readonly answer: (answer: PreStopResponse) => void;
}

type StoppingPeer = StopDecisionInput['stopping'][number];

interface ShutdownTracker {
  readonly since: string;
  /**
   * How many polls of the other members' sidecars have finished since the shutdown was requested.
   */
  roundEnds: number;
  lastRoundMs: number | null;
  /**
   * When the sidecar last responded to a waiting `/stop-allowed` request, or null if it has not
   * responded yet.
   */
  answeredMs: number | null;
  /** True if the local server has left the quorum since `/stop-allowed` responded. */
  hasLeft: boolean;
  /**
   * The other members whose latest report announced that they are about to shut down too, by name.
   */
  readonly alsoStopping: Map<string, StoppingPeer>;
}

/**
 * Creates the handler that delays the response to the preStop hook until the ensemble can keep its
 * quorum without this member. The handler also announces the pending shutdown to the other members
 * through this member's report.
 */
export function createPreStopCoordinator(dependencies: StopDependencies): PreStopCoordinator {
  const { clock, wallClock, asked, electionCheck } = dependencies;
  const listRejoined = trackRejoinedVoters(dependencies);
  const waiting = new Set<PendingRequest>();
  let stop: ShutdownTracker | null = null;
  let stopPolling: () => void = () => {};

  /**
   * Decides whether the local server may shut down. Stopping the leader causes an election, so the
   * other voters' election ports are checked if nothing else prevents the leader's shutdown.
   */
  function decideWithElectionCheck(): StopDecision & { readonly usesElectionCheck: boolean } {
    const decision = decide(dependencies, stop, listRejoined(), []);
    if (
      decision.kind === 'held' ||
      electionCheck === null ||
      dependencies.report().role !== 'leader'
    )
      return { ...decision, usesElectionCheck: false };
    void electionCheck.refresh();
    const blocked = electionCheck.listBlockedVoters();
    if (blocked?.length === 0) return { ...decision, usesElectionCheck: true };
    const checked: StopDecision =
      blocked === null
        ? {
            kind: 'held',
            reason: "quorum-probe is still checking the other voters' election ports",
          }
        : decide(dependencies, stop, listRejoined(), blocked);
    return { ...checked, usesElectionCheck: true };
  }

  function beginShutdown(): ShutdownTracker {
    stopPolling = dependencies.every(POLL_INTERVAL_MS, pollShutdown);
    return {
      since: wallClock().toISOString(),
      roundEnds: 0,
      lastRoundMs: asked().peers?.atMs ?? null,
      answeredMs: null,
      hasLeft: false,
      alsoStopping: new Map(),
    };
  }

  function clearShutdown(): void {
    stop = null;
    stopPolling();
    dependencies.publish(null);
  }

  function pollShutdown(): void {
    if (stop === null) return;
    const atMs = asked().peers?.atMs ?? null;
    if (atMs !== stop.lastRoundMs) stop.roundEnds += 1;
    stop.lastRoundMs = atMs;
    if (waiting.size > 0) respondToWaitingRequests(stop);
    else if (stop.answeredMs !== null && clock() - stop.answeredMs >= STOP_EXPIRY_MS)
      clearShutdown();
  }

  /**
   * Responds to all waiting `/stop-allowed` requests if the shutdown is now safe, and otherwise
   * only to those that have timed out.
   */
  function respondToWaitingRequests(now: ShutdownTracker): void {
    const { kind, reason } = decideWithElectionCheck();
    for (const request of [...waiting]) {
      const hasTimedOut = clock() >= request.untilMs;
      if (kind === 'held' && !hasTimedOut) continue;
      const timeoutReason = `the server could not be stopped safely within ${request.waitMs / 1000} s: ${reason}`;
      const answer: PreStopResponse =
        kind === 'allowed' ? { kind, reason } : { kind: 'timed-out', reason: timeoutReason };
      waiting.delete(request);
      now.answeredMs = clock();
      // The shutdown is announced before the preStop hook gets its response, so that the other
      // members can stop counting on this member's vote before the server exits.
      publishState(now, 'going', answer.reason);
      request.answer(answer);
    }
    if (now.answeredMs === null) publishState(now, 'held', reason);
  }

  /**
   * Updates the shutdown state in this member's report if it has changed. `held` means that the
   * preStop hook is still waiting, and `going` means that the shutdown is proceeding.
   */
  function publishState({ since }: ShutdownTracker, state: 'held' | 'going', reason: string): void {
    const published = dependencies.report().stopping;
    if (published?.state === state && published.reason === reason && published.since === since)
      return;
    dependencies.publish({ since, state, reason });
  }

  dependencies.onReport(({ inQuorum }) => {
    if (stop === null || stop.answeredMs === null) return;
    if (inQuorum === false) stop.hasLeft = true;
    // The server has restarted in the same pod and rejoined the quorum, so the shutdown is over.
    else if (inQuorum === true && stop.hasLeft) clearShutdown();
  });

  return {
    async decide() {
      const first = decideWithElectionCheck();
      if (first.usesElectionCheck) await electionCheck?.refresh();
      const { kind, reason } = first.usesElectionCheck ? decideWithElectionCheck() : first;
      return { kind, reason };
    },
    hold(waitMs, answer) {
      stop ??= beginShutdown();
      const request: PendingRequest = { untilMs: clock() + waitMs, waitMs, answer };
      waiting.add(request);
      respondToWaitingRequests(stop);
      return () => {
        if (!waiting.delete(request) || waiting.size > 0) return;
        // Every `/stop-allowed` client disconnected before it got a response, so the shutdown
        // announcement is withdrawn.
        if (stop?.answeredMs === null) clearShutdown();
      };
    },
    stop() {
      const reason =
        'the quorum-probe sidecar is shutting down and can no longer delay the server shutdown';
      stopPolling();
      // The monitored server is terminated together with this sidecar, so the other members are
      // told that the shutdown is proceeding (`going`).
      if (stop !== null) publishState(stop, 'going', reason);
      for (const request of [...waiting]) {
        waiting.delete(request);
        request.answer({ kind: 'given-up', reason });
      }
    },
  };
}

/**
 * Decides whether the local server may shut down, based on the latest reports of all members.
 * `stop` is the pending shutdown, or null if none has been requested.
 */
function decide(
  dependencies: StopDependencies,
  stop: ShutdownTracker | null,
  rejoined: readonly string[],
  electionPortBlocked: readonly string[],
): StopDecision {
  const asked = dependencies.asked();
  const own = dependencies.report();
  const { profile } = dependencies;
  const observers = dependencies.observers();
  const answers = asked.peers?.answer.answers ?? null;
  const stopping = updateStoppingPeers(stop?.alsoStopping ?? new Map(), asked);
  return decideIfServerMayStop({
    model: computeClusterQuorumState(
      buildEnsembleView({ own, answers, profile, observers }),
      profile.quorum,
    ),
    name: own.member.name,
    configuredSize: own.quorum.configuredSize ?? null,
    stopRisk: asked.server?.status.stopRisk ?? null,
    outForMs: measureTimeOutOfQuorum(own, dependencies.wallClock()),
    stopping: stopping.filter(({ name }) => !observers.has(name)),
    unresponsive: listUnresponsivePeers(asked),
    rejoined,
    electionPortBlocked,
    // The first poll of the other members does not count, because it may have begun before this
    // member announced its shutdown.
    rounds: asked.peers === null || stop === null ? null : Math.max(0, stop.roundEnds - 1),
  });
}

/**
 * Returns how many milliseconds this member has been out of the quorum, or null if it is not known
 * to be out.
 */
function measureTimeOutOfQuorum(
  { inQuorum, readiness: { state, since } }: Report,
  now: Date,
): number | null {
  if (inQuorum !== false || state !== 'out' || since === null) return null;
  return Math.max(0, now.getTime() - Date.parse(since));
}

/**
 * Updates and returns the list of peers that have announced a shutdown. A peer stays on the list if
 * its sidecar stops responding, because stale reports may still show that peer as working.
 */
function updateStoppingPeers(
  known: Map<string, StoppingPeer>,
  { peers }: QueryResults,
): StoppingPeer[] {
  for (const [name, peer] of known) known.set(name, { ...peer, state: 'going' });
  for (const [name, response] of peers?.answer.answers ?? []) {
    if (response.kind !== 'answered') continue;
    const { member, stopping } = response.report;
    if (stopping === null) known.delete(name);
    else known.set(name, { name, pod: member.name ?? name, state: stopping });
  }
  return [...known.values()];
}

function listUnresponsivePeers({ peers }: QueryResults): string[] {
  return [...(peers?.answer.history ?? [])]
    .filter(([, { timeouts, lastAnswerMs }]) => timeouts > 0 && lastAnswerMs !== null)
    .map(([name]) => name);
}
