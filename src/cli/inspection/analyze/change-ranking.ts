/** Places the suspected changes among the ranked causes: after a confirmed cause, and ahead of guesses. */
import { hasRole, hasTrait } from '../../../model/findings.ts';
import type { CollectedEnsembleData } from '../collect/collection.ts';
import { KEEP_OUTDATED_PODS_ADVICE } from '../collect/resource-checks.ts';
import { findChanges } from './change-causes.ts';
import { type ChangeContext, classifyMembers } from './change-members.ts';
import type { AnalysisContext } from './evaluate-member.ts';
import { isWarningOrCritical } from './ranking.ts';
import type { DiagnosedProblem } from './schema.ts';

const NETWORK_FIELDS = /^(?:labels|annotations|hostNetwork|initContainers|containers\[[^\]]*\]:)/;
const STORAGE_FIELDS = /volume|\.image:/;

/** The faults that only certain fields can cause. With null, no change to a pod causes the fault. */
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
  { members }: AnalysisContext,
  collected: Pick<CollectedEnsembleData, 'changes' | 'namespace' | 'strategyPatch'>,
): readonly DiagnosedProblem[] {
  const { changes: history, namespace, strategyPatch } = collected;
  if (history === undefined) return ranked;
  const compared = classifyMembers(members, history, ranked);
  const context = { history, namespace, strategyPatch, members: compared };
  const causes = ranked.map((cause) => withdrawRolloutAdvice(cause, context));
  const changes = findChanges(context).filter((change) => !isUnrelated(change, causes));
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
  // Clients must stop during a split brain, even if it is only suspected.
  const staysFirst =
    first !== undefined &&
    isWarningOrCritical(first) &&
    !first.follows &&
    (first.certainty === 'confirmed' || first.code === 'split-brain');
  return explained.toSpliced(staysFirst ? 1 : 0, 0, ...changes);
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
