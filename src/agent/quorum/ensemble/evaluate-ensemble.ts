import type { EnsembleView } from '../../../common/model/ensemble.ts';
import type { MemberReport } from '../../../common/model/evidence.ts';
import {
  createMemberReport,
  type SharedQuorumFields,
} from '../../../common/model/member-report.ts';
import { getElectionPort } from '../../../common/model/profile.ts';
import { isReadable } from '../../../common/model/server-status.ts';
import { isLeaderOrLearner, type VoteEvidence } from '../../../common/model/vocabulary.ts';
import { listVoterWeights } from '../../../common/model/vote-weights.ts';
import { getConditionAge, type TrackedConditionKey } from '../conditions.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { areVotersAssumed } from '../local/assumed-voters.ts';
import { getConnectedVoterCount, getListenerState, toInQuorumFlag } from '../local/in-quorum.ts';
import type { ConfiguredPeer } from '../local/missing-peers.ts';
import type { QuorumStatus } from '../local/quorum-status.ts';
import {
  getFreshServerStatus,
  hasStuckAcceptQueue,
  isLeaderByServerStatus,
  mayHaveHungBeforeFirstScan,
} from '../local/server-faults.ts';
import { listLostPrimaries } from '../local/watched-primaries.ts';
import { describeLocalWriter } from '../local/writer.ts';
import {
  getCustomQuorumDefinition,
  listObserverNames,
  mustListenOnPort,
} from '../members/resolve-members.ts';
import { compareDataWithPeers, type DataOffset } from './divergence.ts';
import { listPartitionConditionKeys } from './partition.ts';
import { type ClusterQuorumState, computeClusterQuorumState } from './quorum-model.ts';
import type { PeerReportFreshness } from './report-timing.ts';
import { type EnsembleSummary, summarizeEnsembleHealth, toProblemTrackingKey } from './summary.ts';
import { mergeMemberReports } from './view.ts';

/**
 * The health of the whole cluster, computed from the local member's connections and the reports of
 * the other members' sidecars.
 */
export interface EnsembleEvaluation extends EnsembleSummary {
  readonly view: EnsembleView;
  readonly timeline: PeerReportFreshness;
  /** The members whose data could be compared with the local member's. */
  readonly dataOffsets: readonly DataOffset[];
  /**
   * The number of working voters that are connected to the local member, including itself. Null if
   * the member cannot count them, for example because a follower connects only to its leader.
   */
  readonly votes: number | null;
  readonly margin: number | null;
}

/**
 * Determines which members work and how many more may fail, from the local member's status and the
 * reports of the other members' sidecars.
 */
export function evaluateEnsemble(
  input: QuorumEvaluationInput,
  status: QuorumStatus,
  peers: readonly ConfiguredPeer[],
): EnsembleEvaluation {
  const { observation, settings, members, history, size, majority } = input;
  const { profile, podName } = settings;
  const results = observation.queryResults.peers?.answer;
  const report = describeLocalMember(input, status, peers);
  const observers = listObserverNames(members, podName);
  const buildView = (localReport: MemberReport): EnsembleView =>
    mergeMemberReports(
      { name: podName, at: observation.at, majority, report: localReport },
      { answers: results?.answers ?? null, profile, observers },
    );
  const view = buildView(report);
  const { model, ensemble, partition } = summarizeEnsembleHealth(
    view,
    profile.quorum,
    observation,
    history,
  );
  // If the local connections show a quorum but the peers' reports do not, the local result stands,
  // because those reports can be stale or wrong.
  const isDisputed = report.inQuorum === true && ensemble.verdict === 'broken';
  let { votes } = report.quorum;
  // The model omits a member that has too few votes to serve, but that member still has its own.
  const isWaitingVoter = status.inQuorumByLinks.kind === 'out' && !observers.has(podName);
  if (votes !== null && size !== null && !isDisputed)
    votes = Math.min(votes, countReportedVoters(model) + Number(isWaitingVoter));
  // If a listing omits the client port, the member's verdict is unknown, and the model ignores its
  // connections. Those connections still prove the votes, so the margin must count them.
  const marginModel =
    report.inQuorum === true && report.verdict === 'unknown'
      ? computeClusterQuorumState(buildView({ ...report, verdict: 'healthy' }), profile.quorum)
      : model;
  const margin = computeLocalMargin(marginModel, votes, isDisputed);
  const summary = 'This member is connected to a quorum, but too few voters confirm it';
  return {
    view,
    model,
    partition,
    dataOffsets: compareDataWithPeers(view, getFreshServerStatus(observation)?.data?.stable ?? []),
    votes,
    margin,
    ensemble: isDisputed ? { ...ensemble, verdict: 'unknown', summary, inQuorum: null } : ensemble,
    timeline: {
      reportTimings: results?.reportTimings ?? new Map(),
      roleSinceMs: getConditionAge(history, `role ${status.role}`).sinceMs,
      listSinceMs: getConditionAge(history, toMemberListCondition(view)).sinceMs,
    },
  };
}

/**
 * A mesh proxy can hide whose connection the leader counts. The summary and the margin leave out such a
 * vote if its member is silent, so the count does too, unless it would then deny a working quorum.
 */
function countReportedVoters(model: ClusterQuorumState): number {
  const { workingVoters, unknownVoters, countedVotes, majority } = model;
  const isQuorumConfirmed = countedVotes !== null && majority !== null && workingVoters >= majority;
  return isQuorumConfirmed ? workingVoters : workingVoters + unknownVoters;
}

/** Returns the margin that the local member reports. Only a member that counts votes has one. */
function computeLocalMargin(
  { majority, minMargin, hasAssumedVoters }: ClusterQuorumState,
  votes: number | null,
  isDisputed: boolean,
): number | null {
  if (votes === null || hasAssumedVoters) return null;
  if (majority === null) return isDisputed && minMargin !== null ? 0 : minMargin;
  return Math.min(votes - majority, isDisputed ? 0 : Math.max(0, minMargin ?? votes));
}

export function listEnsembleConditionKeys({
  view,
  ensemble,
}: EnsembleEvaluation): TrackedConditionKey[] {
  return [
    toMemberListCondition(view),
    ...listPartitionConditionKeys(view),
    ...ensemble.troubles.map(toProblemTrackingKey),
  ];
}

function toMemberListCondition({ members }: EnsembleView): TrackedConditionKey {
  return `member-list ${members.map(({ name }) => name).join(' ')}`;
}

/**
 * Builds a report for the local member in the format that the other sidecars send, so that all
 * members can be compared. `ready` is null because readiness is computed later.
 */
function describeLocalMember(
  input: QuorumEvaluationInput,
  status: QuorumStatus,
  peers: readonly ConfiguredPeer[],
): MemberReport {
  const { observation, settings, sockets, members, size } = input;
  const { role, fault, serving } = status;
  const inQuorum = toInQuorumFlag(status.inQuorum);
  const isUnknown = inQuorum === null || (inQuorum && serving === 'not-seen');
  const knownVerdict = inQuorum ? 'healthy' : 'broken';
  const links = sockets.links.map((link) => ({
    role: link.role,
    peer: link.peer,
    state: link.state,
  }));
  return createMemberReport({
    at: observation.at,
    member: { name: settings.podName, addresses: sockets.podAddresses },
    role,
    inQuorum,
    verdict: isUnknown ? 'unknown' : knownVerdict,
    quorum: { size, votes: role === 'standalone' ? 1 : getConnectedVoterCount(status) },
    ...(fault && { fault }),
    ...describeLocalVote(input, status),
    voters: members
      .filter(({ observer }) => !observer)
      .map(({ name, self }) => (self ? settings.podName : name)),
    mesh: sockets.mesh.kind,
    links: { entries: links, isWhole: true },
    peers: { entries: peers, isWhole: true },
  });
}

function isElectionPortClosed({ settings, sockets, members }: QuorumEvaluationInput): boolean {
  const spec = getElectionPort(settings.profile);
  return (
    spec !== null && mustListenOnPort(spec, members) && getListenerState(sockets, spec) === 'closed'
  );
}

/** Returns the optional fields with which a report describes the local member's part in the quorum. */
export function describeLocalVote(
  input: QuorumEvaluationInput,
  status: QuorumStatus,
): Omit<SharedQuorumFields, 'fault'> {
  const { role } = status;
  const { settings, members } = input;
  const definition = getCustomQuorumDefinition(settings.ensemble);
  const ownName = members.find(({ self }) => self)?.name;
  const server = getFreshServerStatus(input.observation);
  const dataReading = server?.data?.shared;
  const {
    hasDigestMismatch: digestMismatch,
    digestGap,
    replication,
    failover,
  } = server?.status ?? {};
  const hasServerList = input.voterSource === 'server' || settings.hasMembersFile === true;
  const hasJoined = isLeaderOrLearner(role);
  const isAtRisk =
    (hasJoined && isElectionPortClosed(input)) || listLostPrimaries(input).length > 0;
  return {
    evidence: findVoteEvidence(input, status),
    ...(isAtRisk && { atRisk: true }),
    ...describeLocalWriter(input, status),
    ...(hasServerList && role !== 'absent' && { votersStated: true }),
    ...(replication && {
      dataServer: { role: replication.role, isSynced: replication.problem === null },
    }),
    ...(failover?.primaries && { watchedPrimaries: [...failover.primaries] }),
    ...(areVotersAssumed(input) && { votersAssumed: true }),
    ...(dataReading && { dataReading }),
    ...(digestMismatch !== undefined && { digestMismatch }),
    ...(digestGap && { digestGap }),
    ...(server?.status.isLogWatched && { logWatched: true }),
    ...(isLeaderByServerStatus(input) === true && { leads: true }),
    ...(definition?.kind === 'weights' && {
      // Reports list the local member under its pod name.
      weights: listVoterWeights(definition).map((voter) =>
        voter.name === ownName ? { ...voter, name: settings.podName } : voter,
      ),
    }),
  };
}

function findVoteEvidence(
  input: QuorumEvaluationInput,
  { inQuorum, fault }: QuorumStatus,
): VoteEvidence {
  // A server whose client port is closed can vote, although nobody can ask it.
  if (fault === 'port-closed') return 'sockets';
  if (fault !== null) return 'none';
  const { observation } = input;
  const status = getFreshServerStatus(observation)?.status;
  if (status?.isMarkedDown || status?.isAwaitingPeer || status?.isVoteSuspended) return 'none';
  // Without a fault, only a leader that is configured to serve no clients answers "not serving".
  if (isReadable(status)) return 'server';
  if (inQuorum.kind !== 'in' || hasStuckAcceptQueue(input) || mayHaveHungBeforeFirstScan(input))
    return 'none';
  const { server } = observation.queryResults;
  return server === null || server.status.unsupportedRemedy !== undefined
    ? 'sockets'
    : 'unanswered';
}
