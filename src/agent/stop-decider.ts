/** Collects the sidecar's evidence about the ensemble, and decides from it whether the server may stop. */
import type { QueryResults } from '../model/evidence.ts';
import type { Profile } from '../model/profile.ts';
import type { Report } from '../model/report.ts';
import { doubtMember } from '../quorum/ensemble/member-facts.ts';
import {
  computeClusterQuorumState,
  type EnsembleFacts,
  reviseMembers,
} from '../quorum/ensemble/quorum-model.ts';
import { buildEnsembleView } from '../quorum/ensemble/view.ts';
import { decideIfServerMayStop, type StopDecision } from '../quorum/stop/hold-policy.ts';
import type { ElectionPortCheck } from './election-check.ts';
import { MIN_STABLE_MS, trackRejoinedVoters } from './rejoined-voters.ts';
import { trackStoppingPeers } from './stopping-peers.ts';

/** The peers are polled every second. Results of this age mean that the polling itself fails. */
const MAX_PEER_RESULTS_AGE_MS = 10_000;

export interface StopDeciderDependencies {
  readonly report: () => Report;
  readonly onReport: (listener: (report: Report) => void) => unknown;
  readonly asked: () => QueryResults;
  /** Whether the sidecar queries its own server and the other members' sidecars. */
  readonly queries: { readonly server: boolean; readonly peers: boolean };
  readonly profile: Profile;
  /** Null if the system has no separate election port, or if `--ask peers` is not set. */
  readonly electionCheck: ElectionPortCheck | null;
  /** The names of the members without a vote. */
  readonly observers: () => ReadonlySet<string>;
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
  readonly wallClock: () => Date;
}

/**
 * Decides whether the local server may stop. `rounds` is the number of complete polls of the peers
 * since the stop was announced, or null for a dry run. If the decision awaits a test of the election
 * ports, `portTest` resolves when that test has ended.
 */
type StopDecider = (rounds: number | null) => StopDecision & { readonly portTest?: Promise<void> };

export function createStopDecider(dependencies: StopDeciderDependencies): StopDecider {
  const { asked, clock, queries, electionCheck } = dependencies;
  const listRejoined = trackRejoinedVoters(dependencies);
  const listStopping = trackStoppingPeers(asked, clock);
  let firstReportMs: number | null = null;
  const noteFirstScan = ({ scan }: Report): void => {
    if (scan.at !== null || scan.error !== null) firstReportMs ??= clock();
  };
  let quorumSeenMs = clock();
  let respondingPeers = 0;
  dependencies.onReport((report) => {
    noteFirstScan(report);
    const responses = [...(asked().peers?.answer.answers.values() ?? [])];
    const responding = responses.filter(({ kind }) => kind === 'answered').length;
    // The peers may have had a quorum while this sidecar could not reach them.
    if (showsQuorum(report) || responding > respondingPeers) quorumSeenMs = clock();
    respondingPeers = responding;
    listStopping(report.stopping?.state === 'held');
  });

  /** Explains why the sidecar has not observed the ensemble well enough yet, or returns null. */
  function describeMissingEvidence(): string | null {
    const { peers } = asked();
    const own = dependencies.report();
    noteFirstScan(own);
    // A new sidecar does not know which voters have only just rejoined, and its first queries may
    // still be under way. Its first scan may not show the role yet either.
    const warmUpMs = queries.server || queries.peers || own.role === 'unknown' ? MIN_STABLE_MS : 0;
    if (firstReportMs === null || clock() - firstReportMs < warmUpMs)
      return 'quorum-probe has just started and is still observing the ensemble';
    return queries.peers && (peers === null || clock() - peers.atMs > MAX_PEER_RESULTS_AGE_MS)
      ? "quorum-probe has no recent reports from the other members' sidecars"
      : null;
  }

  function decide(rounds: number | null, electionPortClosed: readonly string[]): StopDecision {
    const own = dependencies.report();
    const history = [...(asked().peers?.answer.history.values() ?? [])];
    const outForMs = measureTimeOutOfQuorum(own, dependencies.wallClock());
    return decideIfServerMayStop({
      facts: collectFacts(dependencies),
      name: own.member.name,
      configuredSize: own.quorum.configuredSize ?? null,
      outForMs: outForMs && Math.min(outForMs, clock() - quorumSeenMs),
      stopping: listStopping(rounds !== null || own.stopping?.state === 'held'),
      rejoined: listRejoined(),
      electionPortClosed,
      rounds: queries.peers ? rounds : null,
      role: own.role,
      hasPeerReports: history.some(({ lastAnswerMs }) => lastAnswerMs !== null),
    });
  }

  return (rounds) => {
    const missing = describeMissingEvidence();
    if (missing !== null) return { kind: 'held', reason: missing, reliesOnElection: false };
    const decision = decide(rounds, []);
    // The servers log every connection to their election port, so the ports are tested only if
    // nothing else prevents the stop.
    if (!decision.reliesOnElection || electionCheck === null) return decision;
    const portTest = electionCheck.refresh();
    const closed = electionCheck.listClosedVoters();
    if (closed !== null)
      return { ...(closed.length === 0 ? decision : decide(rounds, closed)), portTest };
    const reason = "quorum-probe is still checking the other voters' election ports";
    return { kind: 'held', reason, reliesOnElection: true, portTest };
  };
}

function collectFacts(dependencies: StopDeciderDependencies): EnsembleFacts {
  const { profile } = dependencies;
  const asked = dependencies.asked();
  const own = dependencies.report();
  const answers = asked.peers?.answer.answers ?? null;
  const view = buildEnsembleView({ own, answers, profile, observers: dependencies.observers() });
  const stopRisk = asked.server?.status.stopRisk ?? null;
  return reviseMembers(computeClusterQuorumState(view, profile.quorum), (member) => {
    if (member.name === own.member.name) return { ...member, stopRisk };
    return hasFallenSilent(asked, member.name) ? doubtMember(member) : member;
  });
}

/**
 * Returns true if a peer's sidecar responded earlier, but its pod cannot be reached now. The leader
 * may not have noticed that yet. A refused request does not count, because it shows only that the
 * sidecar is restarting.
 */
function hasFallenSilent({ peers }: QueryResults, name: string): boolean {
  const history = peers?.answer.history.get(name);
  if (history === undefined || history.lastAnswerMs === null) return false;
  return history.timeouts > 0 || peers?.answer.answers.get(name)?.kind === 'not-asked';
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

/** Returns true if a quorum exists, even if the local member serves no clients. */
function showsQuorum({ role, ensemble }: Report): boolean {
  return role === 'leader' || role === 'learner' || ensemble.spare !== null;
}
