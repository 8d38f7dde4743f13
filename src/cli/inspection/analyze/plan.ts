/** Reduces the remedies of a diagnosis to one plan, because steps for different causes can undo each other. */

import { hasTrait } from '../../../problems/findings.ts';
import { isChange } from './change-ranking.ts';
import type { AnalysisContext } from './evaluate-member.ts';
import { deferRemedy, isWarningOrCritical, mayDiscardWrites, shareMember } from './ranking.ts';
import type { DiagnosedProblem } from './schema.ts';

/** Any repair that reconnects or restarts a member can discard the writes of one side, so the backup comes first. */
export function deferRepairsUntilBackup(
  causes: readonly DiagnosedProblem[],
  context: AnalysisContext,
): readonly DiagnosedProblem[] {
  const risk = causes.find(mayDiscardWrites);
  if (risk === undefined) return causes;
  const others = causes.filter((cause) => cause !== risk);
  return [addRepair(risk, others, context), ...others.map((cause) => deferRemedy(cause, risk))];
}

/** A backup does not end the fault of a single writer, so its plan continues with the return of the others. */
function addRepair(
  risk: DiagnosedProblem,
  others: readonly DiagnosedProblem[],
  { members }: AnalysisContext,
): DiagnosedProblem {
  if (risk.code !== 'accepts-writes-alone') return risk;
  const repair: Pick<DiagnosedProblem, 'remedy' | 'commands'> | undefined = members.some(
    ({ server }) => server?.role === 'standalone',
  )
    ? { remedy: 'Restore the member list and the replicas together.' }
    : selectPlan(others);
  if (repair === undefined) return risk;
  return {
    ...risk,
    remedy: `${risk.remedy} Continue only after the backup. ${repair.remedy}`,
    ...(repair.commands && { commands: repair.commands }),
  };
}

/** Returns the first cause. If it has no commands and a likely change has led to it, it gets those of the rollback. */
export function selectPlan(causes: readonly DiagnosedProblem[]): DiagnosedProblem | undefined {
  const [first, next] = causes.filter(isWarningOrCritical);
  if (first === undefined || next === undefined) return first;
  const hasLedToFirst = isChange(next) && next.severity === 'critical' && shareMember(first, next);
  const isComplete = first.commands !== undefined || hasTrait(first.code, 'risks-data');
  if (!hasLedToFirst || isComplete || next.commands === undefined) return first;
  return {
    ...first,
    remedy: `${first.remedy} You can instead revert the change that ${next.code} shows below. ${next.remedy}`,
    commands: next.commands,
  };
}
