import type { Observation } from '../model/observation.ts';
import type { Report } from '../model/report.ts';
import type { EvaluationSettings } from '../model/settings.ts';
import { evaluate, type FollowUp, NO_FOLLOW_UP, planFollowUp } from '../quorum/evaluate.ts';
import { buildNextState, type EvaluatorState } from '../quorum/state.ts';
import { buildReport } from './build-report.ts';
import { buildUnobservableReport } from './unobservable.ts';

export interface Assessment extends FollowUp {
  readonly report: Report;
  readonly state: EvaluatorState;
}

/**
 * Judges one scan of the pod and explains it. Pure: what must be remembered comes in as `memory` and goes out anew.
 * The same function serves the agent, one scan of a capture, and every test.
 */
export function assess(
  observation: Observation,
  state: EvaluatorState,
  settings: EvaluationSettings,
): Assessment {
  const { table } = observation;
  if (table === null) {
    // What was known before is kept for the next scan.
    return { ...NO_FOLLOW_UP, report: buildUnobservableReport(observation, settings), state };
  }
  const evaluation = evaluate(table, observation, state, settings);
  const report = buildReport(evaluation);
  // Last, since findings say what holds now.
  return { ...planFollowUp(evaluation), report, state: buildNextState(state, evaluation) };
}
