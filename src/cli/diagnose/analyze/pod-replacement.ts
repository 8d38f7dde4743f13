/** Continues a repair that has changed the template, by replacing the pods that still have an earlier one. */
import {
  listPartitionSteps,
  REPLACE_PODS,
  selectDeletable,
} from '../../../common/problems/restart-steps.ts';
import { createStep, hasAction, hasOwnCommand } from '../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import type { ChangeContext, ComparedMember } from './change-members.ts';
import type { DiagnosedProblem } from './schema.ts';

/**
 * If a pod of this cause fails with an earlier template, the next step is to replace it. The other failing pods are
 * included, because with OrderedReady the controller recreates a pod only after those before it are ready.
 */
export function adviseReplacingOutdatedPods(
  cause: DiagnosedProblem,
  { history, members, cluster }: ChangeContext,
): DiagnosedProblem {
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
  const changesTemplate = hasAction(cause.steps, 'change-template');
  // A rebuild that changes the template itself also says which pod may start with it.
  const isComplete =
    hasOwnCommand(cause.steps) || (changesTemplate && hasAction(cause.steps, 'protect-copies'));
  if (named === undefined || isTemplateFaulty || isComplete) return cause;
  const pods = outdated.map(({ name }) => name);
  const canDelete = selectDeletable(outdated, cluster).length > 0;
  const partition =
    canDelete && history.set?.currentRevision !== current ? listPartitionSteps(cluster) : [];
  const check = `${joinWithAnd(pods)} still ${pods.length === 1 ? 'has' : 'have'} an earlier template. Check that the current one${describeFields(findChangedFields(named))} is correct.`;
  // The user has already followed a remedy that asks for a change to the template.
  const rest =
    changesTemplate && canDelete
      ? [createStep('note', 'If a new pod fails too, run diagnose again.')]
      : [
          createStep('check', 'Continue only if the new template does not repair the fault.'),
          ...cause.steps,
        ];
  return {
    ...cause,
    steps: [createStep('check-template', check), ...partition, { ...REPLACE_PODS, pods }, ...rest],
  };
}

function describeFields(lines: readonly string[] = []): string {
  const fields = lines.map((line) => line.split(': ', 1)[0] ?? line);
  if (fields.length === 0) return '';
  return `, which changes ${fields.length > 2 ? `${fields[0]} and further fields` : joinWithAnd(fields)},`;
}
