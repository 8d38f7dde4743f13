/**
 * Places the suspected changes among the ranked causes. A likely change comes after a confirmed cause,
 * but ahead of guesses and of repairs to the data. Any other change is a warning after the first cause:
 * its fields rarely cause that fault, the pod has long worked with it, the pod is still starting without
 * an error, or only the working pods have it.
 */
import { hasRole, hasTrait } from '../../../model/findings.ts';
import { joinWithAnd } from '../../../util/terminal.ts';
import type { CollectedEnsembleData } from '../collect/collection.ts';
import { KEEP_OUTDATED_PODS_ADVICE } from '../collect/resource-checks.ts';
import { type Change, findChanges } from './change-causes.ts';
import { type ChangeContext, classifyMembers } from './change-members.ts';
import type { AnalysisContext } from './evaluate-member.ts';
import { isWarningOrCritical } from './ranking.ts';
import type { DiagnosedProblem } from './schema.ts';
import { advisesChangingData } from './volume-causes.ts';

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
  collected: Pick<CollectedEnsembleData, 'changes' | 'namespace' | 'strategyPatch'>,
): readonly DiagnosedProblem[] {
  const { changes: history, namespace, strategyPatch } = collected;
  if (history === undefined) return ranked;
  const members = classifyMembers(analysis, history, ranked);
  const context = { history, namespace, strategyPatch, members };
  const changes = findChanges(context);
  const likely = changes
    .filter(({ problem, timing }) => timing === 'coincides' && !isUnrelated(problem, ranked))
    .map(({ problem }) => problem);
  const unlikely = changes.filter(({ problem }) => !likely.includes(problem)).map(weakenChange);
  const causes = ranked
    .map((cause) => withdrawRolloutAdvice(cause, context))
    .map((cause) => postponeRepair(cause, changes, analysis));
  const withLikely = insertLikelyChanges(causes, likely, analysis, context);
  const [first] = withLikely;
  const position = Math.max(
    withLikely.findLastIndex(isChange) + 1,
    first !== undefined && isWarningOrCritical(first) ? 1 : 0,
  );
  return withLikely.toSpliced(position, 0, ...unlikely);
}

function insertLikelyChanges(
  causes: readonly DiagnosedProblem[],
  changes: readonly DiagnosedProblem[],
  { members, profile }: AnalysisContext,
  compared: ChangeContext,
): readonly DiagnosedProblem[] {
  if (changes.length === 0) return causes;
  const loggedSymptoms = members.flatMap(({ log }) =>
    log?.match?.signature.symptom ? log.match.signature.code : [],
  );
  const explained = causes.map((cause) =>
    isWarningOrCritical(cause) &&
    (hasRole(cause.code, 'state', 'symptom') || loggedSymptoms.includes(cause.code))
      ? { ...cause, follows: true }
      : cause,
  );
  const [first] = explained;
  if (first === undefined || !isWarningOrCritical(first) || first.follows)
    return [...changes, ...explained];
  const isRepair =
    advisesChangingData(first, profile) && changes.some((change) => shareMember(change, first));
  // If only a suspected fault shows that the members fail, the change is no more certain than that fault.
  const isOnlyEvidence = !compared.members.some(
    ({ name, state }) =>
      state === 'failing' && changes.some(({ members }) => members.includes(name)),
  );
  // Clients must stop during a split brain, even if it is only suspected.
  const staysFirst =
    first.code === 'split-brain' ||
    (!isRepair && (first.certainty === 'confirmed' || isOnlyEvidence));
  return explained.toSpliced(staysFirst ? 1 : 0, 0, ...changes);
}

/** Keeps a change that probably is not the cause, because it is still what sets the failing pods apart. */
function weakenChange({ problem, timing }: Change): DiagnosedProblem {
  const { commands: _, ...withoutCommands } = problem;
  return timing === 'too-early'
    ? {
        ...withoutCommands,
        severity: 'warning',
        remedy:
          'Run diagnose again after two minutes, because the member may still join. Replace no other pod until it has joined.',
      }
    : {
        ...problem,
        severity: 'warning',
        remedy: `Continue only if the other causes do not explain the failure, or if this change led to them. ${problem.remedy}`,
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
  const steps = cause.code === 'split-brain' ? [cause.remedy, check] : [check, cause.remedy];
  return { ...cause, remedy: steps.join(' ') };
}

function shareMember(a: DiagnosedProblem, b: DiagnosedProblem): boolean {
  return a.members.some((name) => b.members.includes(name));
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
    ? { ...cause, remedy: KEEP_OUTDATED_PODS_ADVICE }
    : cause;
}
