/**
 * Places the changes among the ranked causes. A change that shows the fault follows a named cause, but precedes
 * symptoms and repairs to the data. Any other change is only mentioned, below every cause that names a fault.
 */

import { createStep } from '../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import { listCauseSteps } from '../problems/cause-remedies.ts';
import { hasRole, hasTrait } from '../problems/causes.ts';
import { type Change, findChanges } from './causes/change-causes.ts';
import { advisesChangingData } from './causes/volume-causes.ts';
import { showsFault } from './change-evidence.ts';
import type { ChangeContext } from './change-members.ts';
import type { AnalysisContext } from './evaluate-member.ts';
import { adviseReplacingOutdatedPods } from './pod-replacement.ts';
import { isWarningOrCritical, mayDiscardWrites, risksData, shareMember } from './ranking.ts';
import type { DiagnosedProblem } from './schema.ts';

const AWAIT_EVIDENCE = createStep(
  'check',
  'Revert the change only if a log or an event points to it. If a server is still starting, run diagnose again after two minutes, and replace no other pod meanwhile.',
);

export function isChange({ code }: DiagnosedProblem): boolean {
  return hasTrait(code, 'names-change');
}

export function addChanges(
  ranked: readonly DiagnosedProblem[],
  analysis: AnalysisContext,
  context: ChangeContext,
): readonly DiagnosedProblem[] {
  const changes = findChanges(context);
  const faults = ranked.filter(isWarningOrCritical);
  const likely = changes.filter((change) => showsFault(change, faults, context));
  const isExplained = faults.some(
    (cause) => cause.severity === 'critical' && !cause.follows && !isSymptom(cause, analysis),
  );
  // A server that writes alone usually has a wrong setting, so the change then remains a lead.
  const isCoincidence = ({ timing, hasJoined }: Change): boolean =>
    timing === 'coincides' && (isExplained || hasJoined) && !faults.some(mayDiscardWrites);
  const unlikely = changes
    .filter((change) => !likely.includes(change))
    .map((change) => mentionChange(change, isCoincidence(change)));
  const causes = ranked
    .map((cause) => withdrawRolloutAdvice(cause, context))
    .map((cause) => postponeRepair(cause, changes, analysis));
  const inserted = insertLikelyChanges(
    causes,
    likely.map(({ problem }) => problem),
    analysis,
  );
  // The plan for a lone writer continues with the next cause after its backup.
  const next = inserted.find((cause) => !mayDiscardWrites(cause));
  const withLikely = inserted.map((cause) =>
    cause !== next || isChange(cause) || risksData(cause, analysis)
      ? cause
      : adviseReplacingOutdatedPods(cause, context),
  );
  const position =
    withLikely.findLastIndex((cause) => isWarningOrCritical(cause) && !cause.follows) + 1;
  return [
    ...withLikely.toSpliced(position, 0, ...unlikely.filter(isWarningOrCritical)),
    ...unlikely.filter((change) => !isWarningOrCritical(change)),
  ];
}

function isSymptom({ code }: DiagnosedProblem, { members }: AnalysisContext): boolean {
  return (
    hasRole(code, 'state', 'symptom') ||
    members.some(({ log }) => log?.match?.signature.symptom && log.match.signature.code === code)
  );
}

function insertLikelyChanges(
  causes: readonly DiagnosedProblem[],
  changes: readonly DiagnosedProblem[],
  analysis: AnalysisContext,
): readonly DiagnosedProblem[] {
  if (changes.length === 0) return causes;
  const explained = causes.map((cause) =>
    isWarningOrCritical(cause) && isSymptom(cause, analysis) ? { ...cause, follows: true } : cause,
  );
  const [first] = explained;
  if (first === undefined || !isWarningOrCritical(first) || first.follows)
    return [...changes, ...explained];
  const isRepair =
    advisesChangingData(first, analysis.profile) &&
    changes.some((change) => shareMember(change, first));
  const staysFirst =
    risksData(first, analysis) ||
    (!isRepair && (first.certainty === 'confirmed' || hasRole(first.code, 'cause')));
  return explained.toSpliced(staysFirst ? 1 : 0, 0, ...changes);
}

/** Names a change without its commands. It is a warning if it sets the failing pods apart, or is the only lead. */
function mentionChange({ problem, timing }: Change, isCoincidence: boolean): DiagnosedProblem {
  const fields = problem.evidence.map((line) => line.split(': ', 1)[0]).join(', ');
  const steps = timing === 'missed' ? problem.steps : [AWAIT_EVIDENCE];
  if (timing !== 'restores' && !isCoincidence) return { ...problem, severity: 'warning', steps };
  const summary =
    timing === 'restores'
      ? `The pod template was rolled back recently, which changed ${fields}.`
      : `Only the timing links the failure to this change: ${fields}.`;
  return { ...problem, severity: 'info', summary, steps };
}

/** A wrong setting can make intact data look damaged, and a repair would then hide the mistake. */
function postponeRepair(
  cause: DiagnosedProblem,
  changes: readonly Change[],
  { profile }: AnalysisContext,
): DiagnosedProblem {
  const codes = changes
    .filter(({ timing, hasJoined }) => timing === 'separates' || !hasJoined)
    .filter(({ problem }) => shareMember(problem, cause))
    .map(({ problem }) => problem.code);
  if (codes.length === 0 || !advisesChangingData(cause, profile)) return cause;
  const check = `Rule out ${joinWithAnd([...new Set(codes)])} before you write or move any data, because a repair would hide a mistake in that change. To do so, check that it has not given the server other files, another identity or other members.`;
  // The remedy for a split brain starts by stopping the clients, which cannot wait.
  const position = hasTrait(cause.code, 'discards-writes') ? 1 : 0;
  return { ...cause, steps: cause.steps.toSpliced(position, 0, createStep('check', check)) };
}

/** A rollout would spread a revision that is not known to work, whether or not it is the cause. */
function withdrawRolloutAdvice(
  cause: DiagnosedProblem,
  { history, members }: ChangeContext,
): DiagnosedProblem {
  const isUnproven = members.some(
    ({ revision, state }) => revision === history.set?.updateRevision && state !== 'working',
  );
  return cause.code === 'pods-outdated' && isUnproven
    ? { ...cause, steps: listCauseSteps('pods-outdated') }
    : cause;
}
