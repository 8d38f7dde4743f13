import { hasFindingTrait } from '../../../common/problems/findings.ts';
import { isOneShotScan, type TrackedConditionKey } from '../../quorum/conditions.ts';
import { listMtuBlackHoleSymptoms } from '../../quorum/connections/large-packets.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { type Flag, flagIf } from '../../quorum/flags.ts';
import { attributeSilenceToAbsentPods } from './absent-pods.ts';
import { CAPACITY_DETECTORS } from './capacity.ts';
import { listAwaitedPeerSymptoms } from './coordinator.ts';
import { detectUncomparedData } from './divergence.ts';
import { selectLastingFindings } from './durations.ts';
import { ENSEMBLE_DETECTORS } from './ensemble.ts';
import { FAILOVER_DETECTORS } from './failover.ts';
import type { FindingWithoutSeverity, ProblemDetector } from './finding.ts';
import {
  isInStartupOrElectionGracePeriod,
  isServerStartPending,
  listOutageConditions,
} from './grace-period.ts';
import { detectIsolatedMember } from './isolation.ts';
import { CONNECT_FAILURE_DETECTORS, findWorkingLeader } from './join.ts';
import {
  CONNECTION_PROBLEM_DETECTORS,
  listMissingPeerSymptoms,
  listSilentPeerFlags,
} from './links.ts';
import { attributeToLoneServer } from './lone-server.ts';
import { listMemberListSymptoms, MEMBER_DETECTORS } from './member-names.ts';
import { detectSlowAmbientElections } from './mesh/ambient-elections.ts';
import { listMeshFaultSymptoms, MESH_DETECTORS } from './mesh/mesh.ts';
import {
  detectBlockedElectionPorts,
  detectFailedLeaderPath,
  detectFailedMeshPaths,
  detectUnverifiedMeshPath,
} from './mesh/paths.ts';
import { detectFailedZtunnel, isAmbientModeExpected, listZtunnelSymptoms } from './mesh/ztunnel.ts';
import {
  deferRemediesDuringSplitBrain,
  detectLoneWriter,
  detectMultipleWriters,
  listMultipleWriterSymptoms,
} from './multiple-writers.ts';
import { NETWORK_DETECTORS } from './network.ts';
import { appendNodePressureNote } from './node-pressure.ts';
import { appearsIsolated, doPeersBypassMesh, listQuorumTlsConditions } from './peer-facts.ts';
import { detectUnreachablePeerSidecars } from './peer-sidecars.ts';
import { PRIMARY_DETECTORS } from './primaries.ts';
import { QUORUM_DETECTORS } from './quorum.ts';
import { attributeSilenceToConfiguration } from './quorum-causes/index.ts';
import { type RankedFinding, type RankingContext, rankFindings } from './ranking.ts';
import { detectRefusedAttempts, omitExplainedRefusals } from './refused-attempts.ts';
import { haveCommitsStalled, REPLICATION_DETECTORS } from './replication.ts';
import { SERVER_DETECTORS } from './server.ts';
import { appendNotServingReason, SERVER_STATUS_DETECTORS } from './server-status.ts';
import { addPastSilences } from './silence.ts';
import { detectStopRisks, hasHadDataServer } from './stop-risks.ts';
import { detectUnlistedFollowers } from './unlisted-followers.ts';

const DETECTORS: readonly ProblemDetector[] = [
  ...QUORUM_DETECTORS,
  ...CONNECT_FAILURE_DETECTORS,
  detectRefusedAttempts,
  ...SERVER_DETECTORS,
  ...SERVER_STATUS_DETECTORS,
  ...REPLICATION_DETECTORS,
  ...PRIMARY_DETECTORS,
  ...FAILOVER_DETECTORS,
  detectStopRisks,
  detectMultipleWriters,
  detectLoneWriter,
  detectUnlistedFollowers,
  detectBlockedElectionPorts,
  ...CAPACITY_DETECTORS,
  ...CONNECTION_PROBLEM_DETECTORS,
  ...NETWORK_DETECTORS,
  ...MEMBER_DETECTORS,
  detectFailedZtunnel,
  detectFailedLeaderPath,
  detectFailedMeshPaths,
  detectUnverifiedMeshPath,
  detectSlowAmbientElections,
  ...MESH_DETECTORS,
  detectIsolatedMember,
  ...ENSEMBLE_DETECTORS,
  detectUnreachablePeerSidecars,
  detectUncomparedData,
];

/** Lists the conditions that detectors time themselves, such as the absence of each peer. */
function listSymptomsToTrack(evaluation: Evaluation): TrackedConditionKey[] {
  return [
    listOutageConditions,
    listAwaitedPeerSymptoms,
    listMissingPeerSymptoms,
    listMtuBlackHoleSymptoms,
    listMemberListSymptoms,
    listMeshFaultSymptoms,
    listZtunnelSymptoms,
    listQuorumTlsConditions,
    listMultipleWriterSymptoms,
  ].flatMap((list) => list(evaluation));
}

function listFlags(evaluation: Evaluation): Flag[] {
  return [
    ...flagIf(isServerStartPending(evaluation), 'server-starting'),
    ...flagIf(haveCommitsStalled(evaluation), 'commits-stalled'),
    ...flagIf(hasHadDataServer(evaluation), 'had-data-server'),
    ...flagIf(isAmbientModeExpected(evaluation), 'ambient-mode'),
    ...flagIf(doPeersBypassMesh(evaluation), 'bypasses-mesh'),
    ...flagIf(appearsIsolated(evaluation), 'was-isolated'),
    ...listSilentPeerFlags(evaluation),
  ];
}

/** Runs all detectors. Returns their ranked findings, and the conditions and flags that the next scan needs. */
export function detectFindings(evaluation: Evaluation): {
  readonly ranked: RankedFinding[];
  readonly conditions: TrackedConditionKey[];
  readonly flags: Flag[];
} {
  const detected = DETECTORS.flatMap((detect) => detect(evaluation) ?? []);
  const { lasting, conditions } = selectLastingFindings(detected, evaluation.history);
  return {
    ranked: rankFindings(explainFindings(lasting, evaluation), buildRankingContext(evaluation)),
    conditions: [...conditions, ...listSymptomsToTrack(evaluation)],
    flags: listFlags(evaluation),
  };
}

/** Adds to each finding what the other evidence says about it. */
function explainFindings(
  lasting: readonly FindingWithoutSeverity[],
  evaluation: Evaluation,
): readonly FindingWithoutSeverity[] {
  const isTransient = isInStartupOrElectionGracePeriod(evaluation);
  const current = omitExplainedRefusals(lasting);
  const drafts = attributeSilenceToAbsentPods(addPastSilences(current, evaluation), evaluation)
    .map((draft) => attributeSilenceToConfiguration(draft, evaluation))
    .map((draft) => attributeToLoneServer(draft, evaluation))
    .map((draft) => appendNotServingReason(draft, evaluation.observation))
    .map((draft) =>
      isTransient && hasFindingTrait(draft.code, 'normal-in-election')
        ? { ...draft, hasReducedSeverity: true }
        : appendNodePressureNote(draft, evaluation.observation.node),
    );
  return deferRemediesDuringSplitBrain(drafts);
}

function buildRankingContext(evaluation: Evaluation): RankingContext {
  const { members, quorumStatus, history } = evaluation;
  const namePeers = (peers: readonly string[]): string[] =>
    members
      .filter(({ name, addresses }) => [name, ...addresses].some((one) => peers.includes(one)))
      .map(({ name }) => name);
  return {
    lacksConnections: quorumStatus.inQuorumByLinks.kind === 'out',
    isSingleScan: isOneShotScan(history),
    namePeers,
    needsPeers(peers) {
      const leader = findWorkingLeader(evaluation);
      return leader === undefined || namePeers(peers).includes(leader.name);
    },
  };
}
