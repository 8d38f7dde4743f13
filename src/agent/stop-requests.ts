import type { QueryableMember, QueryResults } from '../model/evidence.ts';
import type { Report, StoppingReport } from '../model/report.ts';
import { decideStop, type StopDecision, type VoterSight } from '../quorum/stop-allowed.ts';

/** How often what decides is read while an answer is held. */
const POLL_INTERVAL_MS = 200;
/** A server that has not stopped so long after the answer does not stop. */
const STOP_EXPIRY_MS = 120_000;

/** How a question ended. `timed-out` and `given-up` are not permissions; the stop goes on all the same. */
export interface StopAnswer {
  readonly kind: 'allowed' | 'held' | 'timed-out' | 'given-up';
  readonly reason: string;
}

interface StopDependencies {
  readonly report: () => Report;
  readonly onReport: (listener: (report: Report) => void) => unknown;
  readonly asked: () => QueryResults;
  /** Whether this member has a vote. */
  readonly isVoter: () => boolean;
  readonly otherMembers: () => readonly QueryableMember[];
  /** Puts the stop into the report. */
  readonly publish: (stopping: StoppingReport) => void;
  /** Milliseconds of a clock that never steps back. */
  readonly clock: () => number;
  readonly wallClock: () => Date;
  /** Repeats `work`; answers how to end that. */
  readonly every: (ms: number, work: () => void) => () => void;
}

/** The questions of this member's container hooks whether its server may stop. */
export interface StopRequests {
  /** The decision of this moment; nothing is held, and no member learns of it. */
  decide(): StopAnswer;
  /**
   * Holds a question for at most `waitMs`, and answers it once. Who is returned ends the question without
   * an answer: its client has gone, or its place is needed.
   */
  hold(waitMs: number, answer: (answer: StopAnswer) => void): () => void;
  /** Answers all that are held: the probe itself stops. */
  stop(): void;
}

interface PendingRequest {
  readonly untilMs: number;
  readonly waitMs: number;
  readonly answer: (answer: StopAnswer) => void;
}

interface Stop {
  readonly since: string;
  /** Ends of rounds of questions to the other members since then; the first may have begun before. */
  roundEnds: number;
  lastRoundMs: number | null;
  /** When a question was last answered, after which the server goes; `null` before. */
  answeredMs: number | null;
  /** Whether the server was seen in no quorum since the answer. */
  hasLeft: boolean;
  /** Other members that were to stop when their probes last answered. */
  readonly alsoStopping: Map<string, VoterSight>;
}

/** Holds the questions, and keeps in the report that this member is to stop. */
export function createStopRequests(dependencies: StopDependencies): StopRequests {
  const { clock, wallClock, asked } = dependencies;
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

  /** Answers those who may stop now or have waited long enough, and reports that the others are held. */
  function settle(now: Stop): void {
    const { kind, reason } = decide(dependencies, now);
    for (const request of [...waiting]) {
      const isLate = clock() >= request.untilMs;
      if (kind === 'held' && !isLate) continue;
      const late = `not spared within ${request.waitMs / 1000} s: ${reason}`;
      const answer: StopAnswer =
        kind === 'allowed' ? { kind, reason } : { kind: 'timed-out', reason: late };
      waiting.delete(request);
      now.answeredMs = clock();
      // The others are to know before the server begins to stop.
      publishState(now, 'going', answer.reason);
      request.answer(answer);
    }
    if (now.answeredMs === null) publishState(now, 'held', reason);
  }

  /** Puts the stop into the report, where that does not say so already. */
  function publishState({ since }: Stop, state: 'held' | 'going', reason: string): void {
    const published = dependencies.report().stopping;
    if (published?.state === state && published.reason === reason && published.since === since)
      return;
    dependencies.publish({ since, state, reason });
  }

  dependencies.onReport(({ inQuorum }) => {
    if (stop === null || stop.answeredMs === null) return;
    if (inQuorum === false) stop.hasLeft = true;
    // The server is back in this same pod.
    else if (inQuorum === true && stop.hasLeft) end();
  });

  return {
    decide: () => decide(dependencies, stop),
    hold(waitMs, answer) {
      stop ??= begin();
      const request: PendingRequest = { untilMs: clock() + waitMs, waitMs, answer };
      waiting.add(request);
      settle(stop);
      return () => {
        if (!waiting.delete(request) || waiting.size > 0) return;
        // Nobody was told that it may stop.
        if (stop?.answeredMs === null) end();
      };
    },
    stop() {
      const reason = 'the probe is stopping and cannot hold this any longer';
      stopReading();
      // The server stops with the probe, or just after it: until then the others must count on that.
      if (stop !== null) publishState(stop, 'going', reason);
      for (const request of [...waiting]) {
        waiting.delete(request);
        request.answer({ kind: 'given-up', reason });
      }
    },
  };
}

/** The decision of this moment; `stop` is what was begun, `null` where nobody asked for it yet. */
function decide(dependencies: StopDependencies, stop: Stop | null): StopDecision {
  const asked = dependencies.asked();
  const own = dependencies.report();
  return decideStop({
    own,
    isVoter: dependencies.isVoter(),
    outForMs: measureTimeOutOfQuorum(own, dependencies.wallClock()),
    others: dependencies
      .otherMembers()
      .filter(({ voter }) => voter)
      .map(({ name }) => sightDuring(stop, name, asked)),
    // The first round may have begun before the others could see this stop.
    rounds: asked.peers === null || stop === null ? null : Math.max(0, stop.roundEnds - 1),
  });
}

/** How long a member has been in no quorum; `null` where it is in one, or that is not known. */
function measureTimeOutOfQuorum(
  { inQuorum, readiness: { state, since } }: Report,
  now: Date,
): number | null {
  if (inQuorum !== false || state !== 'out' || since === null) return null;
  return Math.max(0, now.getTime() - Date.parse(since));
}

/**
 * What is known of a member while this one is to stop. The probe of one that stops ends as well, while the others still
 * count its vote: until it answers again, it is on its way out.
 */
function sightDuring(stop: Stop | null, name: string, asked: QueryResults): VoterSight {
  const sight = sightOf(name, asked);
  if (stop === null) return sight;
  if (sight.kind !== 'answered') return stop.alsoStopping.get(name) ?? sight;
  if (sight.stopping === null) stop.alsoStopping.delete(name);
  else stop.alsoStopping.set(name, { ...sight, inQuorum: false, stopping: 'going' });
  return sight;
}

function sightOf(name: string, { peers }: QueryResults): VoterSight {
  const answer = peers?.answer.answers.get(name);
  if (answer?.kind === 'answered') {
    const { member, inQuorum, role, quorum, stopping } = answer.report;
    const isAbsent = role === 'absent';
    return {
      kind: 'answered',
      name: member.name ?? name,
      inQuorum,
      isAbsent,
      votes: quorum.votes,
      stopping,
    };
  }
  const before = peers?.answer.history.get(name);
  const isSilent = answer?.kind === 'timeout' && before !== undefined && before.timeouts > 0;
  return isSilent && before.lastAnswerMs !== null ? { kind: 'silent' } : { kind: 'unknown' };
}
