/** Decides which failing pods may be deleted, so that they return with corrected settings. */
import { adviseProtectingData, needsAnotherMember } from '../../../problems/quorum-remedies.ts';
import { REPLACE_POD_ADVICE } from '../../../problems/remedy.ts';
import { formatNamespaceFlag, quoteShellArgument } from '../../../util/pure/shell.ts';
import { joinWithAnd } from '../../../util/terminal.ts';
import type { ChangeContext, ComparedMember } from './change-members.ts';
import type { DiagnosedProblem } from './schema.ts';

export interface Advice {
  readonly remedy: string;
  readonly commands: readonly string[];
}

/**
 * Advises deleting the failing pods. The controller replaces no pod with OnDelete, and a rolling update
 * waits for an unready pod. If the change is only a guess, a pod without a fault of its own is kept.
 */
export function adviseDeletion(
  context: ChangeContext,
  failing: readonly ComparedMember[],
  isGuess = false,
): Advice {
  const pods = failing.filter(({ exists }) => exists);
  if (pods.length === 0) return createStep('The controller then creates the missing pod.');
  const faulty = isGuess ? pods.filter(({ hasOwnFault }) => hasOwnFault) : pods;
  if (faulty.length === 0) {
    return createStep(
      'Only the timing points to this change, so keep the pods until their logs or events confirm it. A pod gets the restored settings when it is replaced.',
    );
  }
  const deletable = selectDeletable(context, faulty);
  if (deletable.length === 0) return createStep(describeKeptPods(context, faulty));
  const isComplete = deletable.length === pods.length;
  const subject = isComplete
    ? `the failing ${pods.length === 1 ? 'pod' : 'pods'}`
    : `only ${joinNames(deletable)}`;
  const backup =
    risksLastCopy(context) && context.repair.intact.length > 0
      ? `${adviseProtectingData(context.repair)} `
      : '';
  return createStep(
    `${backup}Then delete ${subject}, and restart no other member.${isComplete ? '' : ' Run diagnose again afterwards.'}`,
    ...deletable.map(
      ({ name }) =>
        `kubectl delete pod ${quoteShellArgument(name)}${formatNamespaceFlag(context.namespace)}`,
    ),
  );
}

/** Returns true if a deleted pod returns without data, while no quorum holds another copy. */
export function risksLastCopy({ repair, hasPersistentVolumes }: ChangeContext): boolean {
  return repair.quorum !== 'present' && !hasPersistentVolumes;
}

function selectDeletable(
  context: ChangeContext,
  pods: readonly ComparedMember[],
): readonly ComparedMember[] {
  const idle = pods.filter(({ mayVote, mayHoldOnlyCopy }) => !mayVote && !mayHoldOnlyCopy);
  if (!risksLastCopy(context)) return idle;
  // Only one member without data may start at a time. A pod that has run is emptied only beside one that has
  // the data, and only if the system then copies that data.
  const { intact, canStartEmpty } = context.repair;
  if (intact.length === 0 || !canStartEmpty)
    return idle.filter(({ hasStarted }) => !hasStarted).slice(0, 1);
  const empty = idle.filter(({ name }) => !intact.includes(name));
  return needsAnotherMember(
    context.repair,
    empty.map(({ name }) => name),
  )
    ? empty.slice(0, 1)
    : [];
}

function describeKeptPods({ repair }: ChangeContext, pods: readonly ComparedMember[]): string {
  const withData = pods.filter(({ mayVote, mayHoldOnlyCopy }) => mayHoldOnlyCopy || !mayVote);
  if (withData.length > 0)
    return `Do not delete ${joinNames(withData)} before you have a backup, because a deleted pod could take the only copy of its data with it.`;
  return repair.quorum === 'lost'
    ? `Keep ${joinNames(pods)} for now, because the next quorum may need every running voter. Run diagnose again after a minute.`
    : 'Then delete one failing pod at a time. Because it may still vote, do so only while all other members are in the quorum.';
}

/**
 * Continues a repair that has changed the template: if a pod of this cause fails with an earlier template,
 * the next step is to replace it. The other failing pods are included, because with OrderedReady the
 * controller recreates a pod only after those before it are ready.
 */
export function adviseReplacingOutdatedPods(
  cause: DiagnosedProblem,
  context: ChangeContext,
): DiagnosedProblem {
  const { history, members, strategyPatch } = context;
  const current = history.set?.updateRevision;
  const findChangedFields = ({ revision }: ComparedMember) =>
    history.comparisons.find(({ from, to }) => from === revision && to === current)?.fields;
  const faulty = members.filter(({ exists, hasOwnFault }) => exists && hasOwnFault);
  // A restart creates a revision too, but no field then differs.
  const outdated = faulty.filter(
    (one) =>
      current && one.revision && one.revision !== current && findChangedFields(one)?.length !== 0,
  );
  const named = outdated.find(({ name }) => cause.members.includes(name));
  // The current template is no repair if a pod fails with it in the same way, or if it has only failed so far.
  const hasWorked = members.some(
    ({ revision, state }) => revision === current && state === 'working',
  );
  const isTemplateFaulty = faulty.some(
    ({ name, revision }) => revision === current && (cause.members.includes(name) || !hasWorked),
  );
  if (named === undefined || isTemplateFaulty || cause.commands !== undefined) return cause;
  const deletion = adviseDeletion(context, outdated);
  const needsPatch = strategyPatch !== undefined && history.set?.currentRevision !== current;
  const advice = joinSteps(
    createStep(
      `${joinNames(outdated)} still ${outdated.length === 1 ? 'has' : 'have'} an earlier template. Check that the current one${describeFields(findChangedFields(named))} is correct.`,
    ),
    ...(needsPatch && deletion.commands.length > 0
      ? [createStep('Set a partition, so that a deleted pod gets it.', strategyPatch)]
      : []),
    deletion,
    // The user has already followed a remedy that asks for a change to the template.
    createStep(
      cause.remedy.includes(REPLACE_POD_ADVICE) && deletion.commands.length > 0
        ? 'If a new pod fails too, run diagnose again.'
        : `If the new template does not repair the fault, continue as follows. ${cause.remedy}`,
    ),
  );
  return advice.commands.length > 0 ? { ...cause, ...advice } : { ...cause, remedy: advice.remedy };
}

function describeFields(lines: readonly string[] = []): string {
  const fields = lines.map((line) => line.split(': ', 1)[0] ?? line);
  if (fields.length === 0) return '';
  return `, which changes ${fields.length > 2 ? `${fields[0]} and further fields` : joinWithAnd(fields)},`;
}

function joinNames(members: readonly ComparedMember[]): string {
  return joinWithAnd(members.map(({ name }) => name));
}

export function createStep(remedy: string, ...commands: string[]): Advice {
  return { remedy, commands };
}

export function joinSteps(...steps: Advice[]): Advice {
  return {
    remedy: steps.map(({ remedy }) => remedy).join(' '),
    commands: steps.flatMap(({ commands }) => commands),
  };
}
