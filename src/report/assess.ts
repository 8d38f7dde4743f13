import type { Observation } from '../model/observation.ts';
import type { Report } from '../model/report.ts';
import type { EvaluationSettings } from '../model/settings.ts';
import { evaluateQuorumAndReadiness } from '../quorum/evaluate.ts';
import { updateOutages } from '../quorum/outages.ts';
import {
  NO_POST_SCAN_ACTIONS,
  type PostScanActions,
  planPostScanActions,
} from '../quorum/post-scan-actions.ts';
import { buildStateForNextScan, type StateBetweenScans } from '../quorum/state.ts';
import { findBlockedWrites } from './blocked-writes.ts';
import { buildReport } from './build-report.ts';
import { buildFailedScanReport } from './failed-scan.ts';
import { detectFindings } from './findings/index.ts';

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
  if (table === null || (settings.missingMembersFile ?? settings.unknownSystem) !== undefined) {
    // The state from earlier scans is kept, because this scan has shown nothing.
    return { ...NO_POST_SCAN_ACTIONS, report: buildFailedScanReport(observation, settings), state };
  }
  const evaluation = evaluateQuorumAndReadiness(table, observation, state, settings);
  const { findings, ...tracked } = detectFindings(evaluation);
  const blocked = findBlockedWrites(evaluation, findings);
  const outages = updateOutages(state, evaluation, blocked.reason);
  return {
    ...planPostScanActions(evaluation),
    report: buildReport(evaluation, { findings, blocked, outages }),
    state: buildStateForNextScan(state, evaluation, tracked, outages),
  };
}
