import type { QueryResults } from '../model/evidence.ts';
import type { Profile } from '../model/profile.ts';
import type { Report, StoppingReport } from '../model/report.ts';
import { buildQuorumModel } from '../quorum/ensemble/quorum-model.ts';
import { buildEnsembleView } from '../quorum/ensemble/view.ts';
import { decideStop, type StopDecision, type StopEvidence } from '../quorum/stop-allowed.ts';

/** How often the decision is repeated while a request is held. */
const POLL_INTERVAL_MS = 200;
/** If the server is still running this long after the response, the stop is considered cancelled. */
const STOP_EXPIRY_MS = 120_000;
/** How long a voter must work again after a failure before another member may rely on it and stop. */
const MIN_STABLE_MS = 5_000;

/**
 * The response to a stop request. `timed-out` and `given-up` are not approvals, but Kubernetes stops the pod
 * anyway.
 */
export interface StopAnswer {
  readonly kind: 'allowed' | 'held' | 'timed-out' | 'given-up';
  readonly reason: string;
}

interface StopDependencies {
  readonly report: () => Report;
  readonly onReport: (listener: (report: Report) => void) => unknown;
  readonly asked: () => QueryResults;
  readonly profile: Profile;
  /** The names of the members without a vote. */
  readonly observers: () => ReadonlySet<string>;
  /** Puts the stop into the report. */
  readonly publish: (stopping: StoppingReport) => void;
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
  readonly wallClock: () => Date;
  /** Calls `work` periodically, and returns a function that cancels the timer. */
  readonly every: (ms: number, work: () => void) => () => void;
}

/** Handles the `/stop-allowed` requests of the server's preStop hook. */
export interface StopRequests {
  /** Returns the current decision without waiting and without announcing a stop to the peers. */
  decide(): StopAnswer;
  /**
   * Holds a request for at most `waitMs`, and then calls `answer` once. The returned function cancels the request,
   * for example because its client has disconnected.
   */
  hold(waitMs: number, answer: (answer: StopAnswer) => void): () => void;
  /** Answers all pending requests, because the probe is shutting down. */
  stop(): void;
}

interface PendingRequest {
  readonly untilMs: number;
  readonly waitMs: number;
  readonly answer: (answer: StopAnswer) => void;
}

type StoppingPeer = StopEvidence['stopping'][number];

interface Stop {
  readonly since: string;
  /** The number of rounds of peer requests that have ended since the stop was requested. */
  roundEnds: number;
  lastRoundMs: number | null;
  /** When a request was last answered, or null if none was. */
  answeredMs: number | null;
  /** True if the server has left the quorum since the response. */
  hasLeft: boolean;
  /** The peers that wanted to stop when their probes last responded. */
  readonly alsoStopping: Map<string, StoppingPeer>;
}

/** Holds stop requests until the ensemble can spare this member, and announces the stop in the report. */
export function createStopRequests(dependencies: StopDependencies): StopRequests {
  const { clock, wallClock, asked } = dependencies;
  const listRejoined = trackRejoinedVoters(dependencies);
  const waiting = new Set<PendingRequest>();
  let stop: Stop | null = null;
  let stopReading: () => void = () => {};

  function begin(): Stop {
    stopReading = dependencies.every(POLL_INTERVAL_MS, read);
    return {
      since: wallClock().toISOString(),
      roundEnds: 0,
      lastRoundMs: asked().peers?.atMs ?? null,
      answeredMs: null,
      hasLeft: false,
      alsoStopping: new Map(),
    };
  }

  function end(): void {
    stop = null;
    stopReading();
    dependencies.publish(null);
  }

  function read(): void {
    if (stop === null) return;
    const atMs = asked().peers?.atMs ?? null;
    if (atMs !== stop.lastRoundMs) stop.roundEnds += 1;
    stop.lastRoundMs = atMs;
    if (waiting.size > 0) settle(stop);
    else if (stop.answeredMs !== null && clock() - stop.answeredMs >= STOP_EXPIRY_MS) end();
  }

  /** Answers the requests that are allowed or have timed out. */
  function settle(now: Stop): void {
    const { kind, reason } = decide(dependencies, now, listRejoined());
    for (const request of [...waiting]) {
      const isLate = clock() >= request.untilMs;
      if (kind === 'held' && !isLate) continue;
      const late = `not spared within ${request.waitMs / 1000} s: ${reason}`;
      const answer: StopAnswer =
        kind === 'allowed' ? { kind, reason } : { kind: 'timed-out', reason: late };
      waiting.delete(request);
      now.answeredMs = clock();
      // The peers must learn of the stop before the server begins to shut down.
      publishState(now, 'going', answer.reason);
      request.answer(answer);
    }
    if (now.answeredMs === null) publishState(now, 'held', reason);
  }

  /** Publishes the state of the stop if it has changed. */
  function publishState({ since }: Stop, state: 'held' | 'going', reason: string): void {
    const published = dependencies.report().stopping;
    if (published?.state === state && published.reason === reason && published.since === since)
      return;
    dependencies.publish({ since, state, reason });
  }

  dependencies.onReport(({ inQuorum }) => {
    if (stop === null || stop.answeredMs === null) return;
    if (inQuorum === false) stop.hasLeft = true;
    // The server has restarted in the same pod and has rejoined.
    else if (inQuorum === true && stop.hasLeft) end();
  });

  return {
    decide: () => decide(dependencies, stop, listRejoined()),
    hold(waitMs, answer) {
      stop ??= begin();
      const request: PendingRequest = { untilMs: clock() + waitMs, waitMs, answer };
      waiting.add(request);
      settle(stop);
      return () => {
        if (!waiting.delete(request) || waiting.size > 0) return;
        // The last request was cancelled before any was answered, so the server will not stop.
        if (stop?.answeredMs === null) end();
      };
    },
    stop() {
      const reason = 'the probe is stopping and cannot hold this any longer';
      stopReading();
      // The server stops together with the probe, so the peers must no longer count on it.
      if (stop !== null) publishState(stop, 'going', reason);
      for (const request of [...waiting]) {
        waiting.delete(request);
        request.answer({ kind: 'given-up', reason });
      }
    },
  };
}

/** Decides from the latest evidence. `stop` is null if no stop has been requested. */
function decide(
  dependencies: StopDependencies,
  stop: Stop | null,
  rejoined: readonly string[],
): StopDecision {
  const asked = dependencies.asked();
  const own = dependencies.report();
  const { profile } = dependencies;
  const observers = dependencies.observers();
  const answers = asked.peers?.answer.answers ?? null;
  const stopping = updateStoppingPeers(stop?.alsoStopping ?? new Map(), asked);
  return decideStop({
    model: buildQuorumModel(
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
    // The first round may have begun before the others could see this stop.
    rounds: asked.peers === null || stop === null ? null : Math.max(0, stop.roundEnds - 1),
  });
}

/** Returns null if the member is not known to be out of the quorum. */
function measureTimeOutOfQuorum(
  { inQuorum, readiness: { state, since } }: Report,
  now: Date,
): number | null {
  if (inQuorum !== false || state !== 'out' || since === null) return null;
  return Math.max(0, now.getTime() - Date.parse(since));
}

/**
 * Tracks the peers that want to stop. A stopping peer's probe exits while the others may still count its vote, so
 * that peer counts as `going` until its probe responds again.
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

/** Returns a function that lists the voters that a report has shown as failed within the last `MIN_STABLE_MS`. */
function trackRejoinedVoters({ onReport, clock }: StopDependencies): () => string[] {
  let stableAtMs = new Map<string, number>();
  onReport(({ ensemble: { voters } }) => {
    stableAtMs = new Map(
      voters.map(({ name, state }) => {
        if (state === 'out' || state === 'syncing') return [name, Number.POSITIVE_INFINITY];
        return [name, Math.min(stableAtMs.get(name) ?? 0, clock() + MIN_STABLE_MS)];
      }),
    );
  });
  return () => [...stableAtMs].filter(([, atMs]) => atMs > clock()).map(([name]) => name);
}
