import type { ShutdownRequestStatus } from '../common/model/report.ts';
import { SETTLE_MS, type StopAnswer } from '../common/model/stop-checks.ts';
import { MEMORY_MS } from './checks/stop-facts.ts';
import { createStopDecider } from './stop-decider.ts';
import { createStopObserver, type StopObserverDependencies } from './stop-observer.ts';
import { createStopTests, type StopTestDependencies } from './stop-tests.ts';

/**
 * How often the sidecar checks again whether the local server may shut down, while a
 * `/stop-allowed` request is waiting.
 */
const POLL_INTERVAL_MS = 200;

interface StopDependencies extends StopObserverDependencies, StopTestDependencies {
  /**
   * Records the pending shutdown in this member's report, where the other members' sidecars can see
   * it. `null` clears the record.
   */
  readonly publish: (stopping: ShutdownRequestStatus) => void;
  /** Calls `work` periodically, and returns a function that cancels the timer. */
  readonly every: (ms: number, work: () => void) => () => void;
}

/** Handles the `/stop-allowed` requests of the server's preStop hook. */
interface PreStopCoordinator {
  /**
   * Returns whether the local server may shut down right now. The call does not
   * announce a shutdown to the other members.
   */
  decide(): Promise<StopAnswer>;
  /**
   * Waits until the local server may shut down or `waitMs` has passed, and then calls `answer` once
   * with the result. The returned function cancels the wait, for example if the HTTP client has
   * disconnected.
   */
  hold(waitMs: number, answer: (answer: StopAnswer) => void): () => void;
  /**
   * Ends all waiting `/stop-allowed` requests without approving the shutdown. It is called when the
   * sidecar itself shuts down.
   */
  stop(): void;
}

interface PendingRequest {
  readonly untilMs: number;
  readonly waitMs: number;
  readonly answer: (answer: StopAnswer) => void;
}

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
}

/**
 * Creates the handler that delays the response to the preStop hook until the ensemble can keep its
 * quorum without this member. The handler also announces the pending shutdown to the other members
 * through this member's report.
 */
export function createPreStopCoordinator(dependencies: StopDependencies): PreStopCoordinator {
  const { clock, wallClock, getQueryResults } = dependencies;
  const decide = createStopDecider(createStopObserver(dependencies), createStopTests(dependencies));
  const waiting = new Set<PendingRequest>();
  let stop: ShutdownTracker | null = null;
  let stopPolling: () => void = () => {};

  function beginShutdown(): ShutdownTracker {
    stopPolling();
    stopPolling = dependencies.every(POLL_INTERVAL_MS, pollShutdown);
    return {
      since: wallClock().toISOString(),
      roundEnds: 0,
      lastRoundMs: getQueryResults().peers?.atMs ?? null,
      answeredMs: null,
      hasLeft: false,
    };
  }

  function clearShutdown(): void {
    stop = null;
    stopPolling();
    dependencies.publish(null);
  }

  function pollShutdown(): void {
    if (stop === null) return;
    const atMs = getQueryResults().peers?.atMs ?? null;
    if (atMs !== stop.lastRoundMs) stop.roundEnds += 1;
    stop.lastRoundMs = atMs;
    if (waiting.size > 0) respondToWaitingRequests();
    // If the server still runs, the request did not come from a hook. The time is half of a hook's
    // wait, so that such a request cannot make the hooks of other members time out together.
    else if (wasAnsweredBefore(stop, MEMORY_MS)) clearShutdown();
  }

  function wasAnsweredBefore({ answeredMs }: ShutdownTracker, ageMs: number): boolean {
    return answeredMs !== null && clock() - answeredMs >= ageMs;
  }

  /**
   * Responds to all waiting `/stop-allowed` requests if the shutdown is now safe, and otherwise
   * only to those that have timed out.
   */
  function respondToWaitingRequests(): void {
    // The hooks of a pod's containers arrive close together. A request that waits any later after a
    // response belongs to a new shutdown, which must take its turn again.
    if (stop === null || wasAnsweredBefore(stop, SETTLE_MS)) stop = beginShutdown();
    const now = stop;
    // The first poll of the other members does not count, because it may have begun before this
    // member announced its shutdown.
    const { kind, reason, release, checks } = decide(Math.max(0, now.roundEnds - 1));
    for (const request of [...waiting]) {
      const hasTimedOut = clock() >= request.untilMs;
      if (kind === 'held' && !hasTimedOut) continue;
      const timeoutReason = `the server could not be stopped safely within ${request.waitMs / 1000} s: ${reason}`;
      const answer: StopAnswer =
        kind === 'allowed'
          ? { kind, reason, release, checks }
          : { kind: 'timed-out', reason: timeoutReason, release: null, checks };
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
    if (stop === null || stop.answeredMs === null || waiting.size > 0) return;
    if (inQuorum === false) stop.hasLeft = true;
    // The server has restarted in the same pod and rejoined the quorum, so the shutdown is over.
    else if (inQuorum === true && stop.hasLeft) clearShutdown();
  });

  return {
    async decide() {
      const first = decide(null);
      await first.tests;
      const { tests: _, ...answer } = first.tests === undefined ? first : decide(null);
      return answer;
    },
    hold(waitMs, answer) {
      const request: PendingRequest = { untilMs: clock() + waitMs, waitMs, answer };
      waiting.add(request);
      respondToWaitingRequests();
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
        request.answer({ kind: 'given-up', reason, release: null, checks: [] });
      }
    },
  };
}
