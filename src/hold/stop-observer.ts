/** Watches the reports over time, and describes the ensemble for the decision whether the server may stop. */

import { getStopRequirements } from '../agent/evidence/server/stop-requirements.ts';
import {
  computeClusterQuorumState,
  type EnsembleFacts,
} from '../agent/quorum/ensemble/quorum-model.ts';
import { buildEnsembleView } from '../agent/quorum/ensemble/view.ts';
import type { EnsembleView } from '../common/model/ensemble.ts';
import type { QueryResults } from '../common/model/evidence.ts';
import { getQuorumPort, type Profile } from '../common/model/profile.ts';
import type { Report } from '../common/model/report.ts';
import { SETTLE_MS } from '../common/model/stop-checks.ts';
import { type DataPresence, detectClientData } from './checks/client-data.ts';
import type { StopDecisionInput } from './checks/hold-policy.ts';
import { trackRejoinedVoters, trackVotersMissedByPeers } from './rejoined-voters.ts';
import { collectStopEvidence, haveVotersResponded } from './stop-evidence.ts';
import { trackComparisonHistory, trackOwnVote, trackStalledConnections } from './stop-history.ts';
import type { StopTestResults } from './stop-tests.ts';
import { trackStoppingPeers } from './stopping-peers.ts';

/** The peers are polled every second. Results of this age mean that the polling itself fails. */
const MAX_PEER_RESULTS_AGE_MS = 2 * SETTLE_MS;

export interface StopObserverDependencies {
  readonly report: () => Report;
  readonly onReport: (listener: (report: Report) => void) => unknown;
  readonly getQueryResults: () => QueryResults;
  /** Whether the sidecar queries its own server and the other members' sidecars. */
  readonly queries: { readonly server: boolean; readonly peers: boolean };
  readonly profile: Profile;
  /** True if the members come from the server's own configuration file. */
  readonly hasMembersFile: boolean;
  /** Lists the pod's listening ports, except the sidecar's own. Returns null if the last scan failed. */
  readonly listOpenPorts: () => readonly number[] | null;
  /** The names of the members without a vote. */
  readonly observers: () => ReadonlySet<string>;
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
  readonly wallClock: () => Date;
}

export interface StopObserver {
  /** Explains why the sidecar has not observed the ensemble well enough yet, or returns null. */
  describeMissingEvidence(): string | null;
  describeStop(rounds: number | null, tests: StopTestResults): StopDecisionInput;
  isInQuorum(): boolean;
}

export function createStopObserver(dependencies: StopObserverDependencies): StopObserver {
  const { getQueryResults, clock, queries, profile, hasMembersFile } = dependencies;
  const listRejoined = trackRejoinedVoters(dependencies);
  const listMissedByPeers = trackVotersMissedByPeers(dependencies);
  const readComparisonHistory = trackComparisonHistory(dependencies);
  const ownVote = trackOwnVote(dependencies, mayStillVote);
  const measureStallMs = trackStalledConnections(dependencies, profile);
  const listStopping = trackStoppingPeers(dependencies);
  let firstReportMs: number | null = null;
  const noteFirstScan = ({ scan }: Report): void => {
    if (scan.at !== null || scan.error !== null) firstReportMs ??= clock();
  };
  let wasInQuorum = false;
  const requirements = getStopRequirements(profile);
  let clientData: DataPresence = 'unknown';
  function updateClientData(): DataPresence {
    const failovers = [getQueryResults().server?.status.failover ?? []].flat();
    clientData = detectClientData(profile, requirements, {
      openPorts: dependencies.listOpenPorts(),
      failovers,
      earlier: clientData,
    });
    return clientData;
  }
  dependencies.onReport((report) => {
    if (clientData !== 'present') updateClientData();
    noteFirstScan(report);
    wasInQuorum ||= report.inQuorum === true || isLosingLeader(report, profile);
    listStopping(report.stopping?.state === 'held');
  });

  function describeEnsemble(own: Report): { view: EnsembleView; reported: EnsembleFacts } {
    const answers = getQueryResults().peers?.answer.answers ?? null;
    const view = buildEnsembleView({ own, answers, profile, observers: dependencies.observers() });
    return { view, reported: computeClusterQuorumState(view, profile.quorum) };
  }

  /** A server that is reported as out may still work for its peers, for example if it only ignores status requests. */
  function mayStillVote(own: Report): boolean {
    const { members } = describeEnsemble(own).reported;
    return members.some(({ name, vote }) => name === own.member.name && vote !== 'none');
  }

  function describeMissingEvidence(): string | null {
    const { peers } = getQueryResults();
    const own = dependencies.report();
    noteFirstScan(own);
    // A new sidecar does not know which voters have only just rejoined, and its first queries may
    // still be under way.
    const needsWarmUp = queries.server || queries.peers || mayMisjudgeRole(own, profile);
    const warmUpMs = needsWarmUp ? SETTLE_MS : 0;
    if (firstReportMs === null || clock() - firstReportMs < warmUpMs)
      return 'quorum-probe has just started and is still observing the ensemble';
    return queries.peers && (peers === null || clock() - peers.atMs > MAX_PEER_RESULTS_AGE_MS)
      ? "quorum-probe has no recent reports from the other members' sidecars"
      : null;
  }

  function describeStop(rounds: number | null, tests: StopTestResults): StopDecisionInput {
    const own = dependencies.report();
    const outForMs = measureTimeOutOfQuorum(own, dependencies.wallClock());
    const { view, reported } = describeEnsemble(own);
    return {
      reported,
      evidence: collectStopEvidence(
        { view, reported, own, profile, hasMembersFile },
        getQueryResults(),
        {
          clientData: updateClientData(),
          rejoined: listRejoined(),
          missedByPeers: listMissedByPeers(),
          ...readComparisonHistory(),
          ...tests,
        },
      ),
      name: own.member.name,
      configuredSize: own.quorum.configuredSize ?? null,
      outForMs: outForMs && Math.min(outForMs, ownVote.measureTimeWithoutVoteMs()),
      wasInQuorum,
      hadNoVoteRecently: ownVote.hadNoVoteRecently(),
      stalledForMs: measureStallMs(),
      stopping: listStopping(rounds !== null || own.stopping?.state === 'held'),
      rounds: queries.peers ? rounds : null,
      role: own.role,
      hasPeerReports: haveVotersResponded(getQueryResults().peers),
    };
  }

  return {
    describeMissingEvidence,
    describeStop,
    isInQuorum: () => dependencies.report().inQuorum === true,
  };
}

/** A sidecar that has started during a network partition sees the quorum only as a stalled connection. */
export function isLosingLeader(report: Report, profile: Profile): boolean {
  return report.role === 'learner' && hasQuorumLink(report, profile, 'stalled');
}

function hasQuorumLink({ links }: Report, profile: Profile, state: 'up' | 'stalled'): boolean {
  const portRole = getQuorumPort(profile)?.role;
  return links.some((link) => link.role === portRole && link.state === state);
}

/** A connection counts only from its second scan, so a new sidecar can mistake a leader for a candidate. */
function mayMisjudgeRole(report: Report, profile: Profile): boolean {
  const { role, inQuorum } = report;
  return role === 'unknown' || (inQuorum !== true && hasQuorumLink(report, profile, 'up'));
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
