/** Converts what the sidecar has observed to the evidence from which the stop facts are built. */

import { checkProxyConfiguration } from '../agent/connections/proxy-configuration.ts';
import { getStopRequirements } from '../agent/evidence/server/stop-requirements.ts';
import type { EnsembleFacts } from '../agent/quorum/ensemble/quorum-model.ts';
import { combineCoordinatorHeartbeats } from '../agent/quorum/local/coordinator-heartbeats.ts';
import type { EnsembleView } from '../common/model/ensemble.ts';
import type { MemberReport, QueryResults } from '../common/model/evidence.ts';
import type { Profile } from '../common/model/profile.ts';
import type { Report } from '../common/model/report.ts';
import { isReadable, type ServerStatus } from '../common/model/server-status.ts';
import { failCheck, leaveCheckUnknown } from '../common/model/stop-checks.ts';
import { getTestedPort } from '../common/model/test-connection.ts';
import type { DataPresence } from './checks/client-data.ts';
import { type MemberEvidence, NO_EVIDENCE, type StopEvidence } from './checks/stop-facts.ts';
import { type ComparisonHistory, compareData } from './data-comparison.ts';

interface CurrentState {
  readonly view: EnsembleView;
  readonly reported: EnsembleFacts;
  readonly own: Report;
  readonly profile: Profile;
  readonly hasMembersFile: boolean;
}

interface OwnObservations extends ComparisonHistory, Pick<StopEvidence, 'dns'> {
  readonly clientData: DataPresence;
  /**
   * The voters that rejoined the quorum moments ago. They are not relied on yet, because a voter
   * that keeps joining and dropping out looks healthy for a second at a time.
   */
  readonly rejoined: readonly string[];
  /** The voters that a peer has recently reported as unavailable, under that peer's names for them. */
  readonly missedByPeers: readonly string[];
  /** Whether each tested election port accepts connections from this pod. Null if none is ever tested. */
  readonly openElectionPorts: ReadonlyMap<string, boolean> | null;
  /** True if those tests also show whether a new connection crosses the mesh. */
  readonly canTestMesh?: boolean;
  readonly isProxyConfigurationRecent?: boolean;
}

export function collectStopEvidence(
  state: CurrentState,
  queryResults: QueryResults,
  observations: OwnObservations,
): StopEvidence {
  const { rejoined, missedByPeers, openElectionPorts, clientData } = observations;
  const { view, own, profile } = state;
  const departed = listDepartedPeers(own, queryResults.server?.status);
  const members = view.members.map(({ name, self }): [string, MemberEvidence] => {
    const isOpen = openElectionPorts?.get(name);
    const paths = view.reports.get(name)?.meshPaths;
    return [
      name,
      {
        voteEvidence: self
          ? readOwnVoteEvidence(own, queryResults)
          : readVoteEvidence(view, queryResults, name),
        isSteady: self || !rejoined.includes(name),
        absence: self ? 'confirmed' : 'unknown',
        electionPort: isOpen === undefined ? 'unknown' : isOpen ? 'passed' : 'failed',
        hasNoRoute: queryResults.peers?.answer.answers.get(name)?.kind === 'no-route',
        isLogWatched: view.reports.get(name)?.logWatched,
        status: self ? readOwnStatus(state, queryResults) : readPeerStatus(view.reports.get(name)),
        meshPaths: paths && { ...paths, failedPeers: paths.failedPeers.map(view.resolveName) },
        hasLeft: departed.includes(name),
      },
    ];
  });
  const missed = missedByPeers.map(view.resolveName);
  const listedByPeers = [...view.reports.values()]
    .flatMap(({ voters }) => (voters ?? []).map(view.resolveName))
    .map((name): [string, MemberEvidence] => [
      name,
      { ...NO_EVIDENCE, voteEvidence: 'unavailable', isSteady: !missed.includes(name) },
    ]);
  return {
    requirements: getStopRequirements(profile),
    members: new Map([...listedByPeers, ...members]),
    data: compareData(view, state.reported, queryResults.server?.data?.stable ?? [], {
      ...observations,
      isPeerStatusUnread:
        observations.isPeerStatusUnread || hasUnreadableVoter(state, queryResults),
    }),
    // A sidecar that has restarted does not know whether a failed primary ran in its own pod.
    clientData:
      clientData === 'absent' && queryResults.server?.status.failover?.activity
        ? 'unknown'
        : clientData,
    testsElectionPorts: openElectionPorts !== null,
    dns: observations.dns,
    mesh: collectMeshEvidence(state, queryResults, observations),
    isVoterListStated: state.hasMembersFile || doesServerStateVoters(own, queryResults),
  };
}

function collectMeshEvidence(
  { own, profile }: CurrentState,
  { envoy, leaderPortTest }: QueryResults,
  { openElectionPorts, canTestMesh = false, isProxyConfigurationRecent }: OwnObservations,
): StopEvidence['mesh'] {
  if (own.mesh.kind === 'none') return null;
  const needsTest = getTestedPort(profile) !== null && (canTestMesh || openElectionPorts === null);
  if (own.mesh.kind === 'istio-ambient') {
    const awaitsFollowers = own.role === 'leader' && openElectionPorts !== null;
    return {
      needsTest,
      ownConfiguration: null,
      ambient: { leaderPort: leaderPortTest?.leaderPort, awaitsFollowers },
    };
  }
  const reported = own.quorum.meshPaths?.configuration;
  if (reported === 'failed') {
    const reason = "the configuration of this pod's mesh proxy breaks new connections";
    return { needsTest, ownConfiguration: failCheck(reason, 'quorum-at-risk') };
  }
  const latest = checkProxyConfiguration(envoy?.answer, profile, canTestMesh);
  // The next report names the fault if the latest configuration has a known one.
  const isReportOutdated = reported === 'passed' && latest.kind !== 'passed';
  const pending = leaveCheckUnknown(
    'pending',
    "the mesh proxy's configuration is still being checked",
    'quorum-at-risk',
  );
  return {
    needsTest,
    ownConfiguration: isProxyConfigurationRecent && !isReportOutdated ? latest : pending,
  };
}

/** A server that knows the members under other names still confirms their number and their equal votes. */
function doesServerStateVoters({ quorum }: Report, { server }: QueryResults): boolean {
  const voters = server?.status.members?.filter(({ voter }) => voter);
  return (
    quorum.source === 'server' ||
    (voters?.length === quorum.size && voters.every(({ weight }) => weight === undefined))
  );
}

function readOwnStatus(
  { view, own }: CurrentState,
  { server }: QueryResults,
): MemberEvidence['status'] {
  const stopRisk = findCoordinatorRisk(view, own);
  if (stopRisk !== null) return { stopRisk };
  if (server === null || isReadable(server.status)) return server?.status ?? null;
  const { state, replication } = server.status;
  // A server that ignores status requests may still serve its peers, and only it knows whether they need it.
  if (state === 'unresponsive')
    return {
      stopRisk: null,
      unreadStopRisk: 'its server does not answer status requests',
      replication,
    };
  return replication === undefined ? null : { stopRisk: null, replication };
}

/** A peer's data server counts as a spare copy only while it is in sync. */
function readPeerStatus(report: MemberReport | undefined): MemberEvidence['status'] {
  if (report?.dataServer === undefined) return null;
  const { role, isSynced } = report.dataServer;
  const problem = role === 'unknown' ? 'cannot be read' : 'is not in sync with another one';
  return { stopRisk: null, replication: { role, problem: isSynced ? null : problem } };
}

/**
 * Lists the configured peers that the server's ring no longer has. The configuration changes only
 * with the next restart, which must not wait for them. A removed pod has no address any longer, so it
 * counts as departed if the other peers account for the whole ring.
 */
function listDepartedPeers({ peers }: Report, status: ServerStatus | undefined): string[] {
  const { ringPeers, departedPeers = [] } = status ?? {};
  if (ringPeers === undefined || departedPeers.length === 0) return [];
  const known = new Set(peers.flatMap(({ addresses }) => addresses));
  const isRingComplete = ringPeers.every((address) => known.has(address));
  return peers
    .filter(({ addresses }) => addresses.length > 0 || isRingComplete)
    .filter(({ addresses }) => addresses.every((address) => departedPeers.includes(address)))
    .map(({ name }) => name);
}

/** A restarted member needs a coordinator to rejoin, so a stop does not wait for the slower finding. */
function findCoordinatorRisk(
  { members, reports }: EnsembleView,
  { findings }: Report,
): string | null {
  if (findings.some(({ code }) => code === 'coordinator-missing'))
    return 'the cluster seems to have no coordinator';
  const heartbeats = combineCoordinatorHeartbeats(
    members.map(({ name }) => reports.get(name)?.coordinatorHeartbeats),
  );
  return heartbeats === 'late' || heartbeats === 'stopped'
    ? 'no member has seen a recent heartbeat to the coordinator'
    : null;
}

function readOwnVoteEvidence(
  { quorum }: Report,
  { server }: QueryResults,
): MemberEvidence['voteEvidence'] {
  const vote = quorum.evidence ?? 'sockets';
  // A closed client port leaves only the sockets, although the server is asked.
  const isAsked = server !== null && server.status.unsupportedRemedy === undefined;
  return vote === 'sockets' && isAsked ? 'unanswered' : vote;
}

function readVoteEvidence(
  { reports }: EnsembleView,
  { peers }: QueryResults,
  name: string,
): MemberEvidence['voteEvidence'] {
  const report = reports.get(name);
  // A report that does not say what it rests on counts only as much as the sockets.
  if (report !== undefined) return report.evidence ?? 'sockets';
  const kind = peers?.answer.answers.get(name)?.kind;
  const history = peers?.answer.history.get(name);
  if (kind === undefined || history === undefined || !haveVotersResponded(peers))
    return 'unavailable';
  // Other sidecars respond but this one never has, so the member may run outside the StatefulSet.
  if (history.lastAnswerMs === null) return 'unanswered';
  // A fault that makes the reports unreadable must not lower the standard of evidence.
  if (UNREADABLE_REPORTS.some((one) => one === kind)) return 'unanswered';
  // A sidecar that has responded before counts as removed or blocked only if its pod still responds.
  // Otherwise the pod may be cut off, and the leader may not have noticed that yet.
  const doesPodRespond = kind === 'timeout' ? history.timeouts === 0 : kind === 'refused';
  return doesPodRespond ? 'unavailable' : 'none';
}

/**
 * Returns true if a voter may work and has a sidecar whose report cannot be read. A voter without a sidecar
 * does not count, because waiting cannot help. A mesh proxy answers for it with a reset or a server error.
 */
function hasUnreadableVoter({ reported, own }: CurrentState, { peers }: QueryResults): boolean {
  if (!haveVotersResponded(peers)) return false;
  return reported.members.some(({ name, isVoter, vote }) => {
    const response = peers?.answer.answers.get(name);
    if (!isVoter || vote === 'none' || response === undefined) return false;
    const mayComeFromProxy =
      own.mesh.kind !== 'none' &&
      (response.kind === 'reset' || (response.kind === 'http-error' && response.status >= 500));
    return (
      !mayComeFromProxy && [...UNREADABLE_REPORTS, 'invalid'].some((kind) => kind === response.kind)
    );
  });
}

/** Returns true if the sidecar of any other voter responds or has responded. */
export function haveVotersResponded(peers: QueryResults['peers']): boolean {
  return [...(peers?.answer.history.values() ?? [])].some(
    ({ lastAnswerMs }) => lastAnswerMs !== null,
  );
}

/**
 * The ways in which a peer's sidecar, or a mesh proxy, can respond without a usable report. The list
 * omits `invalid`, which includes responses that a network fault has cut short.
 */
const UNREADABLE_REPORTS = ['reset', 'http-error', 'not-understood'] as const;
