/** Explains how to revert a change without stopping a member that the quorum needs. */

import { listPartitionSteps, REPLACE_PODS } from '../../../common/problems/restart-steps.ts';
import { createStep, type Step } from '../../../common/problems/steps.ts';
import {
  formatNamespaceFlag,
  formatStatefulSetTarget,
  quoteShellArgument,
} from '../../../common/util/pure/shell.ts';
import type { ObjectOwner } from '../collect/change-history.ts';
import type { ChangeContext, ComparedMember } from './change-members.ts';

/** Advises a return from the revision of the failing members to the revision `target`. */
export function adviseRollback(
  { history: { set, revisions }, members, cluster }: ChangeContext,
  failing: readonly ComparedMember[],
  target: string,
): Step[] {
  const deletion = adviseDeletion(failing);
  if (set === null)
    return [createStep('change-template', 'Revert the change to the template.'), deletion];
  if (failing.every(({ revision }) => revision !== set.updateRevision)) {
    const text = 'The template has changed again, so check that it is now correct.';
    return [createStep('check-template', text), ...listPartitionSteps(cluster), deletion];
  }
  const flag = formatNamespaceFlag(cluster.namespace);
  // Without a number, kubectl returns to the previous revision, which may be broken too.
  const number =
    revisions.find(({ name }) => name === target)?.number ??
    `"$(kubectl get controllerrevision ${quoteShellArgument(target)}${flag} -o 'jsonpath={.revision}')"`;
  const replaced = members.filter(({ mayVote, revision }) => mayVote && revision !== target);
  const undo = createStep('change-template', 'Roll back the template.', {
    commands: [
      `kubectl rollout undo ${formatStatefulSetTarget({ name: set.name, namespace: cluster.namespace })} --to-revision=${number}`,
    ],
    pods: replaced.map(({ name }) => name),
  });
  const partition = set.currentRevision === target ? [] : listPartitionSteps(cluster);
  return [...partition, adaptToOwner(undo, set.owner), deletion];
}

export function adviseConfigMapRestore(
  { cluster }: ChangeContext,
  failing: readonly ComparedMember[],
  { name, owner }: { readonly name: string; readonly owner: ObjectOwner | null },
): Step[] {
  const edit = createStep(
    'change-setting',
    'Restore the content from your own copy, because Kubernetes keeps no earlier version.',
    {
      commands: [
        `kubectl edit configmap ${quoteShellArgument(name)}${formatNamespaceFlag(cluster.namespace)}`,
      ],
      pods: [],
    },
  );
  return [adaptToOwner(edit, owner), adviseDeletion(failing)];
}

export function advisePodRestore(
  { history }: ChangeContext,
  failing: readonly ComparedMember[],
): Step[] {
  // No deletion is advised, because nothing would create a pod again that has no controller.
  if (history.set === null)
    return [
      createStep(
        'configure',
        'If the difference is not intended, revert it where the pod is defined.',
      ),
    ];
  return [
    createStep(
      'configure',
      'If an admission webhook or a LimitRange set these fields, correct it.',
    ),
    adviseDeletion(failing),
  ];
}

/** The controller replaces no pod with OnDelete, and a rolling update waits for an unready pod. */
function adviseDeletion(failing: readonly ComparedMember[]): Step {
  return { ...REPLACE_PODS, pods: failing.map(({ name }) => name) };
}

function adaptToOwner({ commands, ...step }: Step, owner: ObjectOwner | null): Step {
  if (owner === null) return { ...step, commands };
  if (owner.kind === 'helm') {
    // `helm rollback` applies a whole stored manifest, including its update strategy. By default it
    // goes back by one revision, which still has the change after an upgrade in two steps.
    const text = `${step.text} Revert the values of Helm release ${owner.name} before its next upgrade. Avoid helm rollback, because it can keep the change or start a rolling update.`;
    return { ...step, text, commands };
  }
  const text =
    owner.kind === 'gitops'
      ? `Revert the change in Git and let ${owner.name} apply it, because ${owner.name} would overwrite a manual rollback.`
      : `Revert the change in ${owner.name}, because its operator would overwrite a manual rollback.`;
  return { ...step, text };
}
