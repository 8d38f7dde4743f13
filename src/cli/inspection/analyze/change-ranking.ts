/**
 * Places the changes among the ranked causes. A change that separates the failing pods from the working ones is
 * strong evidence: it follows a confirmed cause, but precedes suspicions and repairs to the data. A change that
 * only coincides in time ranks below every cause that names a fault, and is a note beside an observed one.
 */

import { createStep } from '../../../problems/steps.ts';
import { joinWithAnd } from '../../../util/pure/lists.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import { hasRole, hasTrait } from '../../problems/causes.ts';
import { type Change, findChanges } from './causes/change-causes.ts';
import { advisesChangingData } from './causes/volume-causes.ts';
import type { ChangeContext } from './change-members.ts';
import type { AnalysisContext } from './evaluate-member.ts';
import { adviseReplacingOutdatedPods } from './pod-replacement.ts';
import { classifyEvidence, isWarningOrCritical, mayDiscardWrites, shareMember } from './ranking.ts';
import type { DiagnosedProblem } from './schema.ts';

const NETWORK_FIELDS = /^(?:labels|annotations|hostNetwork|initContainers|containers\[[^\]]*\]:)/;
const STORAGE_FIELDS = /volume|\.image:/;

/**
 * The fields that usually cause a fault, or null if a change to a pod rarely does. A change to other
 * fields ranks below the fault, but it is still reported, because this table cannot be complete.
 */
const RELEVANT_FIELDS: ReadonlyMap<string, RegExp | null> = new Map([
  ['node-not-ready', null],
  ['storage-class-missing', null],
  ['service-missing', null],
  ['pod-not-selected', null],
  ['image-pull-failed', /image|serviceAccount/],
  ['volume-mount-failed', /volume|securityContext|^configmap/],
  [
    'pod-unschedulable',
    /resources|node|affinity|tolerations|topology|volumes|host|ClassName|schedul|^labels/,
  ],
  ['disk-full', STORAGE_FIELDS],
  ['corrupt-snapshot', STORAGE_FIELDS],
  ['partition', NETWORK_FIELDS],
  ['partial-partition', NETWORK_FIELDS],
  ['one-way-loss', NETWORK_FIELDS],
]);

export function isChange({ code }: DiagnosedProblem): boolean {
  return hasTrait(code, 'names-change');
}

export function addChanges(
  ranked: readonly DiagnosedProblem[],
  analysis: AnalysisContext,
  context: ChangeContext,
): readonly DiagnosedProblem[] {
  const { members } = context;
  const changes = findChanges(context);
  const fault = ranked.find(
    (cause) =>
      !cause.follows &&
      !isSymptom(cause, analysis) &&
      cause.severity === 'critical' &&
      (hasRole(cause.code, 'cause') || cause.certainty === 'confirmed'),
  );
  // If a server worked at first and now has the fault too, the fault began after that server had started.
  const affectsProvenServer = members.some(
    ({ name, hasServerWorked, hasOwnFault }) =>
      hasServerWorked && !hasOwnFault && fault?.members.includes(name),
  );
  // If no pod with the change can start, the change is the only lead to the origin of that fault.
  const isOnlyLead = (change: DiagnosedProblem): boolean =>
    !affectsProvenServer &&
    members.every(({ name, cannotStart }) => cannotStart || !change.members.includes(name));
  const isStrong = ({ problem, timing }: Change): boolean =>
    timing === 'separates' ||
    (timing === 'coincides' && (fault === undefined || isOnlyLead(problem)));
  const likely = changes.filter(
    (change) => isStrong(change) && !isUnrelated(change.problem, ranked),
  );
  const isObserved = fault !== undefined && classifyEvidence(fault, analysis) === 'observed';
  const unlikely = changes
    .filter((change) => !likely.includes(change))
    .map((change) => weakenChange(change, isObserved));
  const causes = ranked
    .map((cause) => withdrawRolloutAdvice(cause, context))
    .map((cause) => postponeRepair(cause, changes, analysis));
  const inserted = insertLikelyChanges(
    causes,
    likely.map(({ problem }) => problem),
    analysis,
    context,
  );
  // The plan for a lone writer continues with the next cause after its backup.
  const next = inserted.find((cause) => !mayDiscardWrites(cause));
  const withLikely = inserted.map((cause) =>
    cause !== next || isChange(cause) || classifyEvidence(cause, analysis) === 'data-risk'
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
  compared: ChangeContext,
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
  // If only a suspected fault shows that the members fail, the change is no more certain than that fault.
  const isOnlyEvidence = !compared.members.some(
    ({ name, state }) =>
      state === 'failing' && changes.some(({ members }) => members.includes(name)),
  );
  const staysFirst =
    classifyEvidence(first, analysis) === 'data-risk' ||
    (!isRepair && (first.certainty === 'confirmed' || isOnlyEvidence));
  return explained.toSpliced(staysFirst ? 1 : 0, 0, ...changes);
}

/** Keeps a change that probably is not the cause, because it is still what sets the failing pods apart. */
function weakenChange({ problem, timing }: Change, isFaultObserved: boolean): DiagnosedProblem {
  const fields = problem.evidence.map((line) => line.split(': ', 1)[0]).join(', ');
  if (timing === 'restores') {
    return {
      ...problem,
      severity: 'info',
      summary: `The pod template was rolled back recently, which changed ${fields}.`,
      steps: [createStep('check', 'Undo the rollback only if the pods worked before it.')],
    };
  }
  if (timing === 'coincides' && isFaultObserved) {
    return {
      ...problem,
      severity: 'info',
      summary: `Only the timing links the failure to this change: ${fields}.`,
      steps: [createStep('check', 'Revert the change only if it has led to the first cause.')],
    };
  }
  return timing === 'too-early'
    ? {
        ...problem,
        severity: 'warning',
        steps: [
          createStep(
            'check',
            'Run diagnose again after two minutes, because the member may still join. Replace no other pod until it has joined.',
          ),
        ],
      }
    : {
        ...problem,
        severity: 'warning',
        steps: [
          createStep(
            'check',
            'Continue only if the other causes do not explain the failure, or if this change led to them.',
          ),
          ...problem.steps,
        ],
      };
}

/** A wrong setting can make intact data look damaged, and a repair would then hide the mistake. */
function postponeRepair(
  cause: DiagnosedProblem,
  changes: readonly Change[],
  { profile }: AnalysisContext,
): DiagnosedProblem {
  const codes = changes
    .filter(({ problem, timing }) => timing !== 'distant' && shareMember(problem, cause))
    .map(({ problem }) => problem.code);
  if (codes.length === 0 || !advisesChangingData(cause, profile)) return cause;
  const check = `Rule out ${joinWithAnd([...new Set(codes)])} before you write or move any data, because a repair would hide a mistake in that change.`;
  // The remedy for a split brain starts by stopping the clients, which cannot wait.
  const position = hasTrait(cause.code, 'discards-writes') ? 1 : 0;
  return { ...cause, steps: cause.steps.toSpliced(position, 0, createStep('check', check)) };
}

function isUnrelated(change: DiagnosedProblem, causes: readonly DiagnosedProblem[]): boolean {
  return causes.some(({ code, follows, members }) => {
    const fields = RELEVANT_FIELDS.get(code);
    if (fields === undefined || follows) return false;
    const hasSameMembers =
      members.length === 0 || change.members.every((name) => members.includes(name));
    return hasSameMembers && !change.evidence.some((line) => fields?.test(line));
  });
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
