/** Converts what the sidecar has observed to the evidence from which the stop facts are built. */
import type { EnsembleView } from '../model/ensemble.ts';
import type { QueryResults } from '../model/evidence.ts';
import { isReadable } from '../model/server-status.ts';
import {
  compareDataWithPeers,
  doAllDigestsMatch,
  findDivergence,
} from '../quorum/ensemble/divergence.ts';
import { combineCoordinatorHeartbeats } from '../quorum/local/coordinator-heartbeats.ts';
import {
  type DataAgreement,
  type MemberEvidence,
  NO_EVIDENCE,
  type StopEvidence,
} from '../quorum/stop/stop-facts.ts';

interface OwnObservations {
  /**
   * The voters that rejoined the quorum moments ago. They are not relied on yet, because a voter
   * that keeps joining and dropping out looks healthy for a second at a time.
   */
  readonly rejoined: readonly string[];
  /** The voters that a peer has recently reported as unavailable, under that peer's names for them. */
  readonly missedByPeers: readonly string[];
  /** True if this sidecar has recently found that the members' data differs. */
  readonly wasDiverged: boolean;
  /** True if the sidecar's report has the finding `coordinator-missing`. */
  readonly lacksCoordinator: boolean;
  /** The voters whose election port rejects or ignores connections from this pod. */
  readonly electionPortClosed: readonly string[];
}

export function collectStopEvidence(
  view: EnsembleView,
  asked: QueryResults,
  { rejoined, missedByPeers, wasDiverged, lacksCoordinator, electionPortClosed }: OwnObservations,
): StopEvidence {
  const { server } = asked;
  const stopRisk = findCoordinatorRisk(view, lacksCoordinator) ?? server?.status.stopRisk ?? null;
  const members = view.members.map(({ name, self }): [string, MemberEvidence] => [
    name,
    {
      vote: readVoteEvidence(view, asked, name),
      isSteady: self || !rejoined.includes(name),
      absence: self ? 'confirmed' : 'unknown',
      passesElectionChecks: !electionPortClosed.includes(name),
      stopRisk: self ? stopRisk : null,
    },
  ]);
  const missed = missedByPeers.map(view.resolveName);
  const listedByPeers = [...view.reports.values()]
    .flatMap(({ voters }) => (voters ?? []).map(view.resolveName))
    .map((name): [string, MemberEvidence] => [
      name,
      { ...NO_EVIDENCE, vote: 'unavailable', isSteady: !missed.includes(name) },
    ]);
  const hasServerAnswered = isReadable(server?.status) || server?.wasReadable;
  return {
    members: new Map([...listedByPeers, ...members]),
    usesStatus: hasServerAnswered || members.some(([, { vote }]) => vote === 'server'),
    data: compareData(view, asked, wasDiverged),
  };
}

/** A restarted member needs a coordinator to rejoin, so a stop does not wait for the slower finding. */
function findCoordinatorRisk(
  { members, reports }: EnsembleView,
  lacksCoordinator: boolean,
): string | null {
  if (lacksCoordinator) return 'the cluster seems to have no coordinator';
  const heartbeats = combineCoordinatorHeartbeats(
    members.map(({ name }) => reports.get(name)?.coordinatorHeartbeats),
  );
  return heartbeats === 'late' || heartbeats === 'stopped'
    ? 'no member has seen a recent heartbeat to the coordinator'
    : null;
}

function readVoteEvidence(
  { reports }: EnsembleView,
  { peers }: QueryResults,
  name: string,
): MemberEvidence['vote'] {
  const report = reports.get(name);
  // The sidecars of earlier releases do not say what their report rests on.
  if (report !== undefined) return report.evidence ?? 'sockets';
  const kind = peers?.answer.answers.get(name)?.kind;
  const history = peers?.answer.history.get(name);
  if (kind === undefined || history === undefined || !haveVotersResponded(peers))
    return 'unavailable';
  // Other sidecars respond but this one never has, so the member may run outside the StatefulSet.
  if (history.lastAnswerMs === null) return 'none';
  // A sidecar that has responded before counts as removed or blocked only if its pod still responds.
  // Otherwise the pod may be cut off, and the leader may not have noticed that yet.
  const doesPodRespond =
    kind === 'timeout' ? history.timeouts === 0 : REJECTIONS.some((one) => one === kind);
  return doesPodRespond ? 'unavailable' : 'none';
}

/** Returns true if the sidecar of any other voter responds or has responded. */
export function haveVotersResponded(peers: QueryResults['peers']): boolean {
  return [...(peers?.answer.history.values() ?? [])].some(
    ({ lastAnswerMs }) => lastAnswerMs !== null,
  );
}

const REJECTIONS = ['refused', 'reset', 'http-error', 'not-understood'] as const;

function compareData(
  view: EnsembleView,
  { server }: QueryResults,
  wasDiverged: boolean,
): DataAgreement {
  const offsets = compareDataWithPeers(view, server?.data?.stable ?? []);
  const divergence = findDivergence(offsets, view.members.length);
  if (divergence !== null) return { kind: 'diverged', minority: divergence.minority };
  const areAllEqual = offsets.length === view.members.length || doAllDigestsMatch(view);
  // A peer may have compared a member that this sidecar cannot. A server that stops answering takes
  // its reading with it, but the difference remains.
  const isReported = [...view.reports.values()].some(({ dataDiverged }) => dataDiverged);
  if (isReported || (wasDiverged && !areAllEqual)) return { kind: 'diverged', minority: [] };
  return { kind: areAllEqual ? 'equal' : 'not-compared' };
}
