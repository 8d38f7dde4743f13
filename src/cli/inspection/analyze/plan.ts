/** Reduces the remedies of a diagnosis to one plan, because steps for different causes can undo each other. */
import { hasTrait } from '../../../model/findings.ts';
import { isChange } from './change-ranking.ts';
import { deferRemedy, isWarningOrCritical, mayDiscardWrites, shareMember } from './ranking.ts';
import type { DiagnosedProblem } from './schema.ts';

/** Any repair that reconnects or restarts a member can discard the writes of one side, so the backup comes first. */
export function deferRepairsUntilBackup(
  causes: readonly DiagnosedProblem[],
): readonly DiagnosedProblem[] {
  const risk = causes.find(mayDiscardWrites);
  if (risk === undefined) return causes;
  return [
    risk,
    ...causes.filter((cause) => cause !== risk).map((cause) => deferRemedy(cause, risk)),
  ];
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
