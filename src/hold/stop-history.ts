/** Remembers what earlier reports have shown about the servers' data, and about the local server's vote and connections. */

import { MAX_READING_AGE_MS } from '../common/model/data-readings.ts';
import type { MemberReport, PeerResponse } from '../common/model/evidence.ts';
import { getQuorumPort, type Profile } from '../common/model/profile.ts';
import type { Report } from '../common/model/report.ts';
import { SETTLE_MS } from '../common/model/stop-checks.ts';
import { isLeaderOrLearner } from '../common/model/vocabulary.ts';
import type { ComparisonHistory } from './data-comparison.ts';
import { listPeerReports, type TrackerDependencies } from './rejoined-voters.ts';

/** A comparison needs two equal counts of data entries from each server, and a poll of the peers. */
const COMPARISON_MS = 2 * SETTLE_MS;
/** During a resize, only the peers that know the new voter can compare its data. Their result needs another poll. */
const RELAYED_COMPARISON_MS = COMPARISON_MS + SETTLE_MS;

/** Returns a function that lists the recent reasons to distrust a comparison of the data. */
export function trackComparisonHistory(dependencies: TrackerDependencies): () => ComparisonHistory {
  const { onReport, clock, getQueryResults } = dependencies;
  const hasPeerBegunToServe = trackServingPeers(dependencies);
  const hasNewVoter = trackNewVoters(dependencies);
  let divergedMs = Number.NEGATIVE_INFINITY;
  let statusReturnedMs = Number.NEGATIVE_INFINITY;
  let lackedStatus = false;
  let peerUnansweredMs = Number.NEGATIVE_INFINITY;
  let wasPeerUnanswered = false;
  onReport(({ quorum }) => {
    if (quorum.dataDiverged === true) divergedMs = clock();
    if (lackedStatus) statusReturnedMs = clock();
    // A server that does not serve states nothing about its data.
    lackedStatus =
      quorum.evidence === 'unanswered' || getQueryResults().server?.status.state === 'not-serving';
    if (wasPeerUnanswered) peerUnansweredMs = clock();
    wasPeerUnanswered = listPeerReports(getQueryResults()).some(isStatusUnread);
  });
  return () => ({
    // The memory must expire, because constant writes can prevent every later comparison.
    wasDiverged: clock() - divergedMs < MAX_READING_AGE_MS,
    hasNewVoter: hasNewVoter(),
    hasStatusReturned:
      !lackedStatus && (clock() - statusReturnedMs < COMPARISON_MS || hasPeerBegunToServe()),
    isPeerStatusUnread: wasPeerUnanswered || clock() - peerUnansweredMs < SETTLE_MS,
  });
}

/** Returns a function that tells whether a peer's list of voters has recently grown, as in a resize. */
function trackNewVoters({ onReport, clock, getQueryResults }: TrackerDependencies): () => boolean {
  const sizes = new Map<string, number>();
  let addedAtMs = Number.NEGATIVE_INFINITY;
  onReport(() => {
    for (const [peer, response] of getQueryResults().peers?.answer.answers ?? []) {
      if (response.kind !== 'answered') continue;
      const { voters = [] } = response.report;
      if (voters.length > (sizes.get(peer) ?? 0)) addedAtMs = clock();
      sizes.set(peer, voters.length);
    }
  });
  return () => clock() - addedAtMs < RELAYED_COMPARISON_MS;
}

/**
 * Returns a function that tells whether a peer began to serve clients so recently that its number of
 * data entries may not have been compared with the other servers' numbers yet.
 */
function trackServingPeers({
  onReport,
  clock,
  getQueryResults,
}: TrackerDependencies): () => boolean {
  /** The time is null for a peer that does not serve, which therefore holds no stop. */
  let servingSinceMs = new Map<string, number | null>();
  function findStartMs(name: string, response: PeerResponse): number | null {
    const previousMs = servingSinceMs.has(name)
      ? (servingSinceMs.get(name) ?? null)
      : Number.NEGATIVE_INFINITY;
    // A lost response must not restart the wait, or packet loss would hold every stop.
    if (response.kind !== 'answered') return previousMs;
    const { inQuorum, evidence } = response.report;
    return inQuorum === true && evidence === 'server' ? (previousMs ?? clock()) : null;
  }
  onReport(() => {
    const responses = [...(getQueryResults().peers?.answer.answers ?? [])];
    servingSinceMs = new Map(responses.map(([name, one]) => [name, findStartMs(name, one)]));
  });
  return () =>
    [...servingSinceMs.values()].some((ms) => ms !== null && clock() - ms < COMPARISON_MS);
}

interface OwnVoteHistory {
  /** Returns for how many milliseconds no quorum can have depended on the local server's vote. */
  measureTimeWithoutVoteMs(): number;
  /** Returns true if a report of the last `SETTLE_MS` showed the local server stopped or certainly outside the cluster. */
  hadNoVoteRecently(): boolean;
}

export function trackOwnVote(
  { onReport, clock, getQueryResults }: TrackerDependencies,
  mayStillVote: (report: Report) => boolean,
): OwnVoteHistory {
  let possibleVoteMs = clock();
  let noVoteMs = Number.NEGATIVE_INFINITY;
  let respondingPeers = 0;
  onReport((report) => {
    const responding = listPeerReports(getQueryResults()).length;
    const showsQuorum = isLeaderOrLearner(report.role) || report.ensemble.spare !== null;
    // The peers may have had a quorum while this sidecar could not reach them.
    const hasPeerReturned = responding > respondingPeers;
    const isOut = report.inQuorum === false;
    const hasNoVote = isOut && !mayStillVote(report);
    if (showsQuorum || hasPeerReturned || (isOut && !hasNoVote)) possibleVoteMs = clock();
    if (hasNoVote) noVoteMs = clock();
    respondingPeers = responding;
  });
  return {
    measureTimeWithoutVoteMs: () => clock() - possibleVoteMs,
    hadNoVoteRecently: () => clock() - noVoteMs < SETTLE_MS,
  };
}

/** Returns a function that gives the milliseconds for which the quorum port has had a stalled connection, or null. */
export function trackStalledConnections(
  { onReport, clock }: TrackerDependencies,
  profile: Profile,
): () => number | null {
  const portRole = getQuorumPort(profile)?.role;
  let sinceMs: number | null = null;
  onReport(({ ports }) => {
    const isStalled = ports.some(({ role, links }) => role === portRole && links.stalled > 0);
    sinceMs = isStalled ? (sinceMs ?? clock()) : null;
  });
  return () => (sinceMs === null ? null : clock() - sinceMs);
}

/** A server that keeps ignoring status requests counts as hung, but it may still vote and be elected. */
function isStatusUnread({ evidence, fault, role }: MemberReport): boolean {
  return evidence === 'unanswered' || (fault === 'hung' && isLeaderOrLearner(role));
}
