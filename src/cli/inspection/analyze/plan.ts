/** Reduces the remedies of a diagnosis to one plan, because steps for different causes can undo each other. */

import { hasTrait } from '../../../problems/findings.ts';
import { REPLACE_POD_ADVICE, UNCONFIRMED_ADVICE } from '../../../problems/remedy.ts';
import { lacksVolume } from './causes/event-causes.ts';
import { isQuotedError } from './causes/log-causes.ts';
import { advisesChangingData } from './causes/volume-causes.ts';
import { isChange } from './change-ranking.ts';
import { type AnalysisContext, findLoggedSignature } from './evaluate-member.ts';
import {
  classifyEvidence,
  deferRemedy,
  isWarningOrCritical,
  mayDiscardWrites,
  shareMember,
} from './ranking.ts';
import type { DiagnosedProblem } from './schema.ts';

/** Any repair that reconnects or restarts a member can discard the writes of one side, so the backup comes first. */
export function buildPlan(
  causes: readonly DiagnosedProblem[],
  context: AnalysisContext,
): readonly DiagnosedProblem[] {
  const risk = causes.find(mayDiscardWrites);
  if (risk === undefined) return markIndependentCauses(causes, context);
  const others = causes.filter((cause) => cause !== risk);
  return [addRepair(risk, others, context), ...others.map((cause) => deferRemedy(cause, risk))];
}

/** The remedies of sidecars of any release arrive as text, so only the text shows that one contains a command. */
const CHANGING_COMMAND =
  /\bkubectl (?:-n \S+ )?(?:annotate|apply|create|delete|drain|edit|label|patch|rollout|scale|set)\b|\bquorum-probe (?:inject|rollout)\b/;

/** Any ranking is sometimes wrong, so a later cause with evidence of its own keeps a harmless remedy. */
function markIndependentCauses(
  causes: readonly DiagnosedProblem[],
  context: AnalysisContext,
): readonly DiagnosedProblem[] {
  const first = causes.find(isWarningOrCritical);
  // The remedy for a risk to data forbids the restarts that the other remedies may advise.
  if (first === undefined || classifyEvidence(first, context) === 'data-risk') return causes;
  const isIndependent = (cause: DiagnosedProblem): boolean => {
    const affected = context.members.filter(({ name }) => cause.members.includes(name));
    const isQuoted =
      isQuotedError(cause) || affected.some((one) => findLoggedSignature(one, cause.code));
    const changesData = advisesChangingData(cause, context.profile) || affected.some(lacksVolume);
    const hasCommand = cause.commands !== undefined || CHANGING_COMMAND.test(cause.remedy);
    return (cause.certainty === 'confirmed' || isQuoted) && !changesData && !hasCommand;
  };
  return causes.map((cause) =>
    cause !== first && isWarningOrCritical(cause) && !cause.follows && isIndependent(cause)
      ? { ...cause, independent: true }
      : cause,
  );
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
  // The rollback says itself which pods to delete, and which to keep.
  const [repair = ''] = first.remedy
    .replace(UNCONFIRMED_ADVICE, 'Change no file yet, because this cause is not confirmed.')
    .split(` ${REPLACE_POD_ADVICE}`, 1);
  return {
    ...first,
    remedy: `${repair} Or revert the change that ${next.code} shows. ${next.remedy}`,
    commands: next.commands,
  };
}
