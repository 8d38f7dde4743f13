import type { Finding } from '../../model/report.ts';
import { type FindingCode, hasFindingTrait } from '../../problems/findings.ts';
import { isOneShotScan, type TrackedConditionKey } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { type Flag, flagIf } from '../../quorum/flags.ts';
import { attributeSilenceToAbsentPods } from './absent-pods.ts';
import { detectSlowAmbientElections } from './ambient-elections.ts';
import { CAPACITY_DETECTORS } from './capacity.ts';
import { listAwaitedPeerSymptoms } from './coordinator.ts';
import { detectUncomparedData } from './divergence.ts';
import { selectLastingFindings } from './durations.ts';
import { ENSEMBLE_DETECTORS } from './ensemble.ts';
import { FAILOVER_DETECTORS } from './failover.ts';
import {
  assignSeveritiesAndSort,
  type FindingWithoutSeverity,
  type ProblemDetector,
} from './finding.ts';
import {
  isInStartupOrElectionGracePeriod,
  isServerStartPending,
  listOutageConditions,
} from './grace-period.ts';
import { detectIsolatedMember } from './isolation.ts';
import { CONNECT_FAILURE_DETECTORS } from './join.ts';
import {
  CONNECTION_PROBLEM_DETECTORS,
  listMissingPeerSymptoms,
  listSilentPeerFlags,
} from './links.ts';
import { attributeToLoneServer } from './lone-server.ts';
import { listMemberListSymptoms, MEMBER_DETECTORS } from './member-names.ts';
import { listMeshFaultSymptoms, MESH_DETECTORS } from './mesh.ts';
import {
  detectBlockedElectionPorts,
  detectFailedLeaderPath,
  detectFailedMeshPaths,
  detectUnverifiedMeshPath,
} from './mesh-paths.ts';
import {
  deferRemediesDuringSplitBrain,
  detectLoneWriter,
  detectMultipleWriters,
  listMultipleWriterSymptoms,
} from './multiple-writers.ts';
import { listMtuBlackHoleSymptoms, NETWORK_DETECTORS } from './network.ts';
import { appendNodePressureNote } from './node-pressure.ts';
import { doPeersBypassMesh, listQuorumTlsConditions } from './peer-facts.ts';
import { detectUnreachablePeerSidecars } from './peer-sidecars.ts';
import { PRIMARY_DETECTORS } from './primaries.ts';
import { QUORUM_DETECTORS } from './quorum.ts';
import { haveCommitsStalled, REPLICATION_DETECTORS } from './replication.ts';
import { SERVER_DETECTORS } from './server.ts';
import { appendNotServingReason, SERVER_STATUS_DETECTORS } from './server-status.ts';
import { detectStopRisks, hasHadDataServer } from './stop-risks.ts';
import { detectUnlistedFollowers } from './unlisted-followers.ts';
import { detectFailedZtunnel, isAmbientModeExpected, listZtunnelSymptoms } from './ztunnel.ts';

const DETECTORS: readonly ProblemDetector[] = [
  ...QUORUM_DETECTORS,
  ...CONNECT_FAILURE_DETECTORS,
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
    ...listSilentPeerFlags(evaluation),
  ];
}

/** Runs all detectors. Returns their findings, and the conditions and flags that the next scan needs. */
export function detectFindings(evaluation: Evaluation): {
  readonly findings: Finding[];
  readonly conditions: TrackedConditionKey[];
  readonly flags: Flag[];
} {
  const detected = DETECTORS.flatMap((detect) => detect(evaluation) ?? []);
  const { lasting, conditions } = selectLastingFindings(detected, evaluation.history);
  return {
    findings: rankFindings(lasting, evaluation),
    conditions: [...conditions, ...listSymptomsToTrack(evaluation)],
    flags: listFlags(evaluation),
  };
}

/** Gives the findings their severities, and puts the most likely root cause first. */
function rankFindings(
  lasting: readonly FindingWithoutSeverity[],
  evaluation: Evaluation,
): Finding[] {
  const isTransient = isInStartupOrElectionGracePeriod(evaluation);
  const drafts = attributeSilenceToAbsentPods(lasting, evaluation)
    .map((draft) => attributeToLoneServer(draft, evaluation))
    .map((draft) => appendNotServingReason(draft, evaluation.observation))
    .map((draft) =>
      isTransient && hasFindingTrait(draft.code, 'normal-in-election')
        ? { ...draft, hasReducedSeverity: true }
        : appendNodePressureNote(draft, evaluation.observation.node),
    );
  let findings = assignSeveritiesAndSort(deferRemediesDuringSplitBrain(drafts));
  // List the missing quorum before the closed client port, because some leaderless systems open
  // that port only after they have joined a quorum.
  if (evaluation.quorumStatus.role === 'member')
    findings = moveCauseForward(findings, 'client-port-closed', ['no-quorum']);
  // Do not move suspected causes ahead of their symptoms if there is only one scan, because one
  // scan cannot distinguish a lasting cause from a momentary state.
  if (isOneShotScan(evaluation.history)) return findings;
  for (const { code, explainedBy = [] } of drafts)
    findings = moveCauseForward(findings, code, explainedBy);
  return findings;
}

/**
 * Reorders the diagnosed problems so that a root cause is listed before its symptom. Only the first
 * of `causes` that was detected is moved.
 */
function moveCauseForward(
  findings: Finding[],
  symptom: FindingCode,
  causes: readonly FindingCode[],
): Finding[] {
  const position = findings.findIndex(({ code }) => code === symptom);
  const [cause] = causes.flatMap((wanted) => findings.filter(({ code }) => code === wanted));
  if (cause === undefined || position < 0 || findings.indexOf(cause) < position) return findings;
  return findings.filter((finding) => finding !== cause).toSpliced(position, 0, cause);
}
