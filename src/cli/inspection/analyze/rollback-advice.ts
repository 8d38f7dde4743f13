/** Explains how to revert a change without stopping a member that the quorum needs. */
import { formatNamespaceFlag, quoteShellArgument } from '../../../util/pure/shell.ts';
import type { ObjectOwner } from '../collect/change-history.ts';
import type { ChangeContext, ComparedMember } from './change-members.ts';
import {
  type Advice,
  adviseDeletion,
  createStep,
  joinSteps,
  risksLastCopy,
} from './pod-replacement.ts';

/** Advises a return from the revision of the failing members to the revision `target`. */
export function adviseRollback(
  context: ChangeContext,
  failing: readonly ComparedMember[],
  target: string,
  isGuess: boolean,
): Advice {
  const { history, members, strategyPatch } = context;
  const { set, revisions } = history;
  const deletion = adviseDeletion(context, failing, isGuess);
  if (set === null) return joinSteps(createStep('Revert the change to the template.'), deletion);
  if (failing.every(({ revision }) => revision !== set.updateRevision)) {
    const text = 'The template has changed again, so check that it is now correct.';
    return joinSteps(createStep(text, ...(strategyPatch ? [strategyPatch] : [])), deletion);
  }
  const flag = formatNamespaceFlag(context.namespace);
  // Without a number, kubectl returns to the previous revision, which may be broken too.
  const number =
    revisions.find(({ name }) => name === target)?.number ??
    `"$(kubectl get controllerrevision ${quoteShellArgument(target)}${flag} -o 'jsonpath={.revision}')"`;
  const undo = createStep(
    'Roll back the template.',
    `kubectl rollout undo ${quoteShellArgument(`statefulset/${set.name}`)}${flag} --to-revision=${number}`,
  );
  const steps = [adaptToOwner(undo, set.owner), deletion];
  // After a wrong guess, a rolling update would replace running servers that only lack their quorum.
  const replacesVoter = members.some(
    ({ mayVote, isDown, revision }) => (mayVote || (isGuess && !isDown)) && revision !== target,
  );
  if ((replacesVoter || risksLastCopy(context)) && set.pauseCommand !== null) {
    const text = `Set updateStrategy to OnDelete${set.owner ? ', also in its source,' : ''} until all pods work, because the rollback could otherwise ${replacesVoter ? 'stop a voter' : 'start several members without data'}.`;
    steps.unshift(createStep(text, set.pauseCommand));
  } else if (strategyPatch !== undefined && set.currentRevision !== target) {
    const text = 'Set a partition, so that a deleted pod gets the restored template.';
    steps.unshift(createStep(text, strategyPatch));
  }
  return joinSteps(...steps);
}

export function adviseConfigMapRestore(
  context: ChangeContext,
  failing: readonly ComparedMember[],
  { name, owner }: { readonly name: string; readonly owner: ObjectOwner | null },
  isGuess: boolean,
): Advice {
  const edit = createStep(
    'Restore the content from your own copy, because Kubernetes keeps no earlier version.',
    `kubectl edit configmap ${quoteShellArgument(name)}${formatNamespaceFlag(context.namespace)}`,
  );
  return joinSteps(adaptToOwner(edit, owner), adviseDeletion(context, failing, isGuess));
}

export function advisePodRestore(
  context: ChangeContext,
  failing: readonly ComparedMember[],
): Advice {
  // No command is given, because nothing would create a pod again that has no controller.
  if (context.history.set === null)
    return createStep('If the difference is not intended, revert it where the pod is defined.');
  return joinSteps(
    createStep('If an admission webhook or a LimitRange set these fields, correct it.'),
    adviseDeletion(context, failing),
  );
}

function adaptToOwner(step: Advice, owner: ObjectOwner | null): Advice {
  if (owner === null) return step;
  if (owner.kind === 'helm') {
    // `helm rollback` applies a whole stored manifest, including its update strategy. By default it
    // goes back by one revision, which still has the change after an upgrade in two steps.
    return createStep(
      `${step.remedy} Revert the values of Helm release ${owner.name} before its next upgrade. Avoid helm rollback, because it can keep the change or start a rolling update.`,
      ...step.commands,
    );
  }
  return createStep(
    owner.kind === 'gitops'
      ? `Revert the change in Git and let ${owner.name} apply it, because ${owner.name} would overwrite a manual rollback.`
      : `Revert the change in ${owner.name}, because its operator would overwrite a manual rollback.`,
  );
}
