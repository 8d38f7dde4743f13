/** Collects the sidecar's evidence about the ensemble, and decides from it whether the server may stop. */
import { getStopRequirements } from '../agent/evidence/server/stop-requirements.ts';
import type { ElectionPortCheck } from '../agent/loop/peers/election-check.ts';
import {
  computeClusterQuorumState,
  type EnsembleFacts,
} from '../agent/quorum/ensemble/quorum-model.ts';
import { buildEnsembleView } from '../agent/quorum/ensemble/view.ts';
import type { EnsembleView } from '../common/model/ensemble.ts';
import type { QueryResults } from '../common/model/evidence.ts';
import { getQuorumPort, type Profile } from '../common/model/profile.ts';
import type { Report } from '../common/model/report.ts';
import type { StopCheck } from '../common/model/stop-checks.ts';
import { SETTLE_MS } from '../common/model/stop-checks.ts';
import { type DataPresence, detectClientData } from './checks/client-data.ts';
import { decideIfServerMayStop, holdToObserve, type StopDecision } from './checks/hold-policy.ts';
import type { DnsCheck } from './dns-check.ts';
import { trackRejoinedVoters, trackVotersMissedByPeers } from './rejoined-voters.ts';
import { collectStopEvidence, haveVotersResponded } from './stop-evidence.ts';
import { trackComparisonHistory, trackOwnVote, trackStalledConnections } from './stop-history.ts';
import { trackStoppingPeers } from './stopping-peers.ts';

/** The peers are polled every second. Results of this age mean that the polling itself fails. */
const MAX_PEER_RESULTS_AGE_MS = 2 * SETTLE_MS;

export interface StopDeciderDependencies {
  readonly report: () => Report;
  readonly onReport: (listener: (report: Report) => void) => unknown;
  readonly asked: () => QueryResults;
  /** Whether the sidecar queries its own server and the other members' sidecars. */
  readonly queries: { readonly server: boolean; readonly peers: boolean };
  readonly profile: Profile;
  /** True if the members come from the server's own configuration file. */
  readonly hasMembersFile: boolean;
  /** Null if the system has no separate election port, or if `--ask peers` is not set. */
  readonly electionCheck: ElectionPortCheck | null;
  readonly dnsCheck?: DnsCheck;
  /** Has the leader's port tested, if the pod is in ambient mode. */
  readonly refreshLeaderPort?: () => Promise<void> | undefined;
  /** Reads the mesh proxy's configuration again, if the sidecar asks the proxy at all. */
  readonly refreshEnvoy: () => Promise<void>;
  /** Lists the pod's listening ports, except the sidecar's own. Returns null if the last scan failed. */
  readonly listOpenPorts: () => readonly number[] | null;
  /** The names of the members without a vote. */
  readonly observers: () => ReadonlySet<string>;
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
  readonly wallClock: () => Date;
}

/**
 * Decides whether the local server may stop. `rounds` is the number of complete polls of the peers
 * since the stop was announced, or null for a dry run. If the decision awaits a test of the election
 * ports, of DNS or of the mesh proxy's configuration, `tests` resolves when the results have arrived.
 */
type StopDecider = (rounds: number | null) => StopDecision & { readonly tests?: Promise<unknown> };

export function createStopDecider(dependencies: StopDeciderDependencies): StopDecider {
  const { asked, clock, queries, profile, hasMembersFile, electionCheck, dnsCheck } = dependencies;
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
    const failovers = [asked().server?.status.failover ?? []].flat();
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
    const answers = asked().peers?.answer.answers ?? null;
    const view = buildEnsembleView({ own, answers, profile, observers: dependencies.observers() });
    return { view, reported: computeClusterQuorumState(view, profile.quorum) };
  }

  /** A server that is reported as out may still work for its peers, for example if it only ignores status requests. */
  function mayStillVote(own: Report): boolean {
    const { members } = describeEnsemble(own).reported;
    return members.some(({ name, vote }) => name === own.member.name && vote !== 'none');
  }

  /** Explains why the sidecar has not observed the ensemble well enough yet, or returns null. */
  function describeMissingEvidence(): string | null {
    const { peers } = asked();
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

  function decide(rounds: number | null): StopDecision {
    const own = dependencies.report();
    const outForMs = measureTimeOutOfQuorum(own, dependencies.wallClock());
    const { view, reported } = describeEnsemble(own);
    return decideIfServerMayStop({
      reported,
      evidence: collectStopEvidence({ view, reported, own, profile, hasMembersFile }, asked(), {
        clientData: updateClientData(),
        rejoined: listRejoined(),
        missedByPeers: listMissedByPeers(),
        ...readComparisonHistory(),
        openElectionPorts: electionCheck?.readResults() ?? null,
        dns: dnsCheck?.readResult(),
        canTestMesh: electionCheck?.canTestMesh() ?? false,
        isProxyConfigurationRecent: clock() - (asked().envoy?.atMs ?? clock()) <= SETTLE_MS,
      }),
      name: own.member.name,
      configuredSize: own.quorum.configuredSize ?? null,
      outForMs: outForMs && Math.min(outForMs, ownVote.measureTimeWithoutVoteMs()),
      wasInQuorum,
      hadNoVoteRecently: ownVote.hadNoVoteRecently(),
      stalledForMs: measureStallMs(),
      stopping: listStopping(rounds !== null || own.stopping?.state === 'held'),
      rounds: queries.peers ? rounds : null,
      role: own.role,
      hasPeerReports: haveVotersResponded(asked().peers),
    });
  }

  return (rounds) => {
    const missing = describeMissingEvidence();
    if (missing !== null) return holdToObserve(missing);
    const decision = decide(rounds);
    // The servers log every connection to their election port, so a hook does not test the ports while
    // it must wait anyway. The caller of a dry run may disregard other checks, and needs this one.
    const needsTest =
      rounds === null
        ? dependencies.report().inQuorum === true || !decision.checks.some(hasFailed)
        : decision.kind === 'held' && !decision.checks.some(hasFailed);
    const portTests =
      needsTest && (electionCheck !== null || asked().envoy !== null)
        ? [
            electionCheck?.refresh(),
            dependencies.refreshEnvoy(),
            dependencies.refreshLeaderPort?.(),
          ]
        : [];
    // A dry run decides only once more, so an answer of DNS must not expire during its other tests.
    const dns = dnsCheck?.readResult();
    const needsLookup = dns === 'unknown' || (dns === 'passed' && rounds === null);
    const tests = needsLookup ? [...portTests, dnsCheck?.refresh()] : portTests;
    return tests.length === 0 ? decision : { ...decision, tests: Promise.all(tests) };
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

function hasFailed({ name, kind }: StopCheck): boolean {
  return kind === 'failed' && name !== 'election' && name !== 'mesh';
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
