import type { Observation } from '../model/observation.ts';
import type { Report } from '../model/report.ts';
import type { EvaluationSettings } from '../model/settings.ts';
import { evaluate } from '../quorum/evaluate.ts';
import {
  NO_POST_SCAN_ACTIONS,
  type PostScanActions,
  planPostScanActions,
} from '../quorum/follow-up.ts';
import { buildNextState, type EvaluatorState } from '../quorum/state.ts';
import { buildReport } from './build-report.ts';
import { listFindingConditions } from './findings/index.ts';
import { buildFailedScanReport } from './unobservable.ts';

export interface Assessment extends PostScanActions {
  readonly report: Report;
  readonly state: EvaluatorState;
}

/**
 * Evaluates the member's health from one scan of its sockets. Returns the report and the state to
 * pass to the next call. The function is pure, so the sidecar, the CLI commands and the tests all
 * share it.
 */
export function assess(
  observation: Observation,
  state: EvaluatorState,
  settings: EvaluationSettings,
): Assessment {
  const { table } = observation;
  if (table === null) {
    // The sockets could not be read, so report the failure and keep the state from earlier scans.
    return { ...NO_POST_SCAN_ACTIONS, report: buildFailedScanReport(observation, settings), state };
  }
  const evaluation = evaluate(table, observation, state, settings);
  const report = buildReport(evaluation);
  return {
    ...planPostScanActions(evaluation),
    report,
    state: buildNextState(state, evaluation, listFindingConditions(evaluation)),
  };
}
