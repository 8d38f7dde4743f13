/** Reduces the remedies of a diagnosis to one plan, because steps for different causes can undo each other. */

import {
  createStep,
  getEffect,
  hasAction,
  hasOwnCommand,
  isAccompanying,
  joinSentences,
  mergeNotes,
  type Step,
} from '../../../common/problems/steps.ts';
import { findAwaited } from '../../../common/problems/waiting.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import { formatNamespaceFlag, quoteShellArgument } from '../../../common/util/pure/shell.ts';
import type { ChangeHistory } from '../collect/change-history.ts';
import { hasRole, hasTrait } from '../problems/causes.ts';
import { lacksVolume } from './causes/event-causes.ts';
import { isQuotedError } from './causes/log-causes.ts';
import { advisesChangingData } from './causes/volume-causes.ts';
import { classifyMembers } from './change-members.ts';
import { addChanges, isChange } from './change-ranking.ts';
import { isContainerFailing } from './containers.ts';
import {
  type AnalysisContext,
  type EvaluatedMember,
  findLoggedSignature,
} from './evaluate-member.ts';
import { assessClusterState, fitRemedy } from './fit-remedies.ts';
import { protectLastCopies } from './last-copy.ts';
import {
  deferRemedy,
  isUnrecognized,
  isWarningOrCritical,
  mayDiscardWrites,
  risksData,
  shareMember,
} from './ranking.ts';
import type { DiagnosedProblem, Health } from './schema.ts';

/** Adds recent changes, such as a new pod template, to the possible causes, and selects the repair steps for each cause. */
export function planRepair(
  ranked: readonly DiagnosedProblem[],
  context: AnalysisContext,
  history: ChangeHistory | undefined,
  health: Health,
): readonly DiagnosedProblem[] {
  const members = history ? classifyMembers(context, history, ranked) : [];
  const cluster = assessClusterState(context, history?.set ?? null, members);
  const fit = (cause: DiagnosedProblem) => fitRemedy(cause, context, cluster);
  if (health === 'healthy') return ranked.map(fit);
  const causes = history ? addChanges(ranked, context, { history, members, cluster }) : ranked;
  const plan = buildPlan(putAwaitedFirst(causes.map(fit), context), context);
  return protectLastCopies(plan, context, history?.claims);
}

/** A cause that waits for a member ranks below that member's own cause. Its protection of the data stays first. */
function putAwaitedFirst(
  causes: readonly DiagnosedProblem[],
  context: AnalysisContext,
): readonly DiagnosedProblem[] {
  const [first, ...others] = causes;
  if (first === undefined || risksData(first, context)) return causes;
  const named = others.filter(
    (one) => one.severity === 'critical' && !one.follows && !hasRole(one.code, 'state', 'symptom'),
  );
  const awaited = findAwaited([first, ...named]);
  if (awaited === undefined) return [showWhyMembersFail(first, context), ...others];
  // An unrecognized error has no remedy that could replace the steps of the first cause.
  if (isUnrecognized(awaited))
    return [quoteAwaitedError(showWhyMembersFail(first, context), awaited), ...others];
  const protection = first.steps.filter((step) =>
    hasAction([step], 'back-up', 'return-members', 'restore-quorum'),
  );
  const next = createStep('note', `The next steps bring back ${joinWithAnd(awaited.members)}.`);
  // A change stays behind the cause that it has led to, because the two form one plan.
  const changes = named.filter(
    (one) => one !== awaited && isChange(one) && shareMember(one, awaited),
  );
  return [
    { ...awaited, steps: mergeNotes([...protection, next, ...awaited.steps]) },
    ...changes,
    first,
    ...others.filter((one) => one !== awaited && !changes.includes(one)),
  ];
}

/** A pod that keeps failing does not return by itself, so the step that waits for it gets the commands that show why. */
function showWhyMembersFail(
  cause: DiagnosedProblem,
  { members, namespace }: AnalysisContext,
): DiagnosedProblem {
  const flag = formatNamespaceFlag(namespace);
  const listCommands = ({ name, phase, details }: EvaluatedMember): string[] => {
    const failed = details.containers.find((one) => isContainerFailing(one) && one.lastExit);
    if (failed === undefined)
      return phase === 'Absent' ? [] : [`kubectl describe pod ${quoteShellArgument(name)}${flag}`];
    const run = failed.isRunning ? ' --previous' : '';
    return [
      `kubectl logs ${quoteShellArgument(name)}${flag} -c ${quoteShellArgument(failed.name)}${run} --tail=100`,
    ];
  };
  if (cause.steps.some((step) => getEffect(step) !== 'none')) return cause;
  const steps = cause.steps.flatMap((step) => {
    const awaited = members.filter(
      ({ name }) => step.action === 'return-members' && step.pods?.includes(name),
    );
    const commands = awaited.flatMap(listCommands);
    const text = `Find out why the server does not run in ${joinWithAnd(awaited.map(({ name }) => name))}.`;
    return commands.length === 0 ? step : [createStep('check', text, { commands }), step];
  });
  return { ...cause, steps };
}

function quoteAwaitedError(cause: DiagnosedProblem, error: DiagnosedProblem): DiagnosedProblem {
  const at = cause.steps.findIndex((step) => hasAction([step], 'return-members', 'restore-quorum'));
  const advice = createStep('check', `${error.headline}. ${joinSentences(error.steps)}`);
  return { ...cause, steps: cause.steps.toSpliced(at, 0, advice) };
}

/** Any repair that reconnects or restarts a member can discard the writes of one side, so the backup comes first. */
function buildPlan(
  causes: readonly DiagnosedProblem[],
  context: AnalysisContext,
): readonly DiagnosedProblem[] {
  const risk = causes.find(mayDiscardWrites);
  if (risk === undefined) return markIndependentCauses(causes, context);
  const others = causes.filter((cause) => cause !== risk);
  return [addRepair(risk, others, context), ...others.map((cause) => deferRemedy(cause, risk))];
}

/** Any ranking is sometimes wrong, so a later cause with evidence of its own keeps a harmless remedy. */
function markIndependentCauses(
  causes: readonly DiagnosedProblem[],
  context: AnalysisContext,
): readonly DiagnosedProblem[] {
  const first = causes.find(isWarningOrCritical);
  // The remedy for a risk to data forbids the restarts that the other remedies may advise.
  if (first === undefined || risksData(first, context)) return causes;
  const isIndependent = (cause: DiagnosedProblem): boolean => {
    const affected = context.members.filter(({ name }) => cause.members.includes(name));
    const isQuoted =
      isQuotedError(cause) || affected.some((one) => findLoggedSignature(one, cause.code));
    const changesData = advisesChangingData(cause, context.profile) || affected.some(lacksVolume);
    const hasCommand =
      hasOwnCommand(cause.steps) || cause.steps.some(({ quotesCommand }) => quotesCommand);
    if (isUnrecognized(first)) return !changesData && !isChange(cause);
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
  const repair = members.some(({ server }) => server?.role === 'standalone')
    ? [createStep('configure', 'Restore the member list and the replicas together.')]
    : selectPlan(others)?.steps;
  if (repair === undefined) return risk;
  return {
    ...risk,
    steps: [...risk.steps, createStep('note', 'Continue only after the backup.'), ...repair],
  };
}

/** Returns the first cause. If it has no command of its own and a likely change has led to it, the rollback follows its steps. */
export function selectPlan(causes: readonly DiagnosedProblem[]): DiagnosedProblem | undefined {
  const [first, next] = causes.filter(isWarningOrCritical);
  if (first === undefined || next === undefined) return first;
  const hasLedToFirst = isChange(next) && next.severity === 'critical' && shareMember(first, next);
  const isComplete =
    hasOwnCommand(first.steps) ||
    hasAction(first.steps, 'check-template') ||
    hasTrait(first.code, 'risks-data');
  if (!hasLedToFirst || isComplete || next.steps.every(({ commands }) => commands === undefined))
    return first;
  // The rollback says itself what to back up, which pods to delete, and which to keep.
  const isGuard = (step: Step) => hasAction([step], 'pause-updates', 'resume-updates');
  const isRepeated = (step: Step) => step.action === 'back-up' && hasAction(next.steps, 'back-up');
  const own = first.steps.filter((step) => !isAccompanying(step) && !isRepeated(step));
  const [pause, resume] = (next.steps.some(isGuard) ? next : first).steps.filter(isGuard);
  const backups = next.steps.filter(({ action }) => action === 'back-up');
  // The patch that sets a partition would end OnDelete.
  const endsPause = (step: Step) => pause !== undefined && step.action === 'set-partition';
  const rollback = next.steps.filter(
    (step) => !isGuard(step) && !endsPause(step) && !backups.includes(step),
  );
  const alternative = `Or revert the change that ${next.code} shows, as follows.`;
  return {
    ...first,
    steps: mergeNotes(
      [...backups, pause, ...own, createStep('note', alternative), ...rollback, resume].filter(
        (step) => step !== undefined,
      ),
    ),
  };
}
