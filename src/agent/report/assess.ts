import type { Observation } from '../../common/model/observation.ts';
import type { Report } from '../../common/model/report.ts';
import type { EvaluationSettings } from '../../common/model/settings.ts';
import { evaluateQuorumAndReadiness } from '../quorum/evaluate.ts';
import { NO_OUTAGES, updateOutages } from '../quorum/outages.ts';
import {
  NO_POST_SCAN_ACTIONS,
  type PostScanActions,
  planPostScanActions,
} from '../quorum/post-scan-actions.ts';
import { buildStateForNextScan, type StateBetweenScans } from '../quorum/state.ts';
import { findBlockedWrites } from './blocked-writes.ts';
import { buildReport } from './build-report.ts';
import { buildFailedScanReport, markReportUnknown } from './failed-scan.ts';
import { detectFindings } from './findings/index.ts';
import { findOutageCause } from './outage-causes.ts';
import { explainUnusedPort, fitToRecognition, generalizeChecks } from './unrecognized.ts';

export interface MemberHealthAssessment extends PostScanActions {
  readonly report: Report;
  readonly state: StateBetweenScans;
}

/**
 * Evaluates the member's health from one scan of its sockets. Returns the report and the state to
 * pass to the next call. The function is pure, so the sidecar, the CLI commands and the tests all
 * share it.
 */
export function assessMemberHealth(
  observation: Observation,
  state: StateBetweenScans,
  settings: EvaluationSettings,
): MemberHealthAssessment {
  const { table } = observation;
  const { missingMembersFile, recognition } = settings;
  if (table === null || missingMembersFile !== undefined || recognition?.kind === 'unknown') {
    // The state from earlier scans is kept, because this scan has shown nothing.
    return { ...NO_POST_SCAN_ACTIONS, report: buildFailedScanReport(observation, settings), state };
  }
  const evaluation = evaluateQuorumAndReadiness(table, observation, state, settings);
  const { ranked, ...tracked } = detectFindings(evaluation);
  const detected = ranked.map(({ finding }) => finding);
  const findings = fitToRecognition(detected, evaluation);
  const blocked = findBlockedWrites(evaluation, findings);
  // A member that has been in a quorum has shown that the profile has its ports.
  const doubt = state.everInQuorum ? null : explainUnusedPort(evaluation);
  const outages = doubt === null ? updateOutages(state, evaluation, blocked.reason) : NO_OUTAGES;
  const cause = findOutageCause(evaluation, ranked, outages);
  let report = buildReport(evaluation, { findings, blocked, outages, cause });
  if (doubt !== null) report = markReportUnknown(report, doubt);
  else if (recognition?.kind === 'no-server') report = generalizeChecks(report);
  return {
    ...planPostScanActions(evaluation),
    report,
    state: buildStateForNextScan(state, evaluation, tracked, outages),
  };
}
