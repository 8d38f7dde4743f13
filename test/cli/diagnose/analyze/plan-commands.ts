import { selectPlan } from '../../../../src/cli/diagnose/analyze/plan.ts';
import {
  type DiagnosedProblem,
  reportProblem,
} from '../../../../src/cli/diagnose/analyze/schema.ts';

/** Lists the commands that `diagnose` prints for now, which excludes the later reversal of OnDelete. */
export function listPlanCommands(causes: readonly DiagnosedProblem[]): readonly string[] {
  const plan = selectPlan(causes);
  return (plan && reportProblem(plan).commands) ?? [];
}
