/** Explains how to repair a sidecar that an admission policy added, which no template change can do. */

import { formatPolicyName, formatRestartCommand } from '../../../common/problems/policy-command.ts';
import { addMissingRestart } from '../../../common/problems/restart-steps.ts';
import { createStep, hasAction, type Step } from '../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import { quoteShellArgument } from '../../../common/util/pure/shell.ts';
import { CONTAINER_NAME } from '../../kubectl/pods.ts';
import { isContainerFailing } from './containers.ts';
import { type EvaluatedMember, findServerContainerState, isInQuorum } from './evaluate-member.ts';
import type { DiagnosedProblem } from './schema.ts';

/** Returns true if the member's only known fault is a sidecar that is not in the template. */
export function failsOnlyInAdmittedSidecar(member: EvaluatedMember): boolean {
  const { admittedSidecar, containers } = member.details;
  const failing = containers.filter(isContainerFailing);
  return (
    admittedSidecar !== undefined &&
    failing.length === 1 &&
    failing[0]?.name === CONTAINER_NAME &&
    (isInQuorum(member) !== false || findServerContainerState(member)?.reason === 'PodInitializing')
  );
}

/** Replaces the advice to change the template if the problem is in a sidecar from a policy. */
export function adaptPolicyAdvice(
  problem: DiagnosedProblem,
  members: readonly EvaluatedMember[],
  namespace: string | null,
): DiagnosedProblem {
  const affected = members.filter(
    (member) =>
      problem.members.includes(member.name) &&
      (failsOnlyInAdmittedSidecar(member) ||
        (problem.code === 'sidecar-failing' && hasFailingAdmittedSidecar(member))),
  );
  const sidecar = affected[0]?.details.admittedSidecar;
  if (sidecar === undefined || !hasAction(problem.steps, 'change-template')) return problem;
  const names = affected.map(({ name }) => name);
  const policy = `MutatingAdmissionPolicy ${formatPolicyName(namespace ?? 'NAMESPACE', sidecar.statefulSet)}`;
  // One command names all pods, because a rollout refuses to leave a pod that cannot pull its image.
  const restart = sidecar.isRollingUpdatePending
    ? createStep(
        'restart',
        'Then delete one failing pod at a time, because rollout does not run during a rolling update. If the pod still votes, delete it only while all other members are in the quorum.',
      )
    : createStep('restart', `Then replace ${joinWithAnd(names)}.`, {
        pods: names,
        commands: [
          `${formatRestartCommand(sidecar.statefulSet, namespace)} --only ${quoteShellArgument(names.join(','))}`,
        ],
      });
  const isOnlyRepair =
    affected.length === problem.members.length &&
    affected.every(({ details }) => details.admittedSidecar?.isConfirmed);
  const steps = isOnlyRepair
    ? [
        // The correction belongs into the policy, so it starts no rolling update.
        ...problem.steps.map(
          (step): Step =>
            step.action === 'change-template' ? { ...step, action: 'configure' } : step,
        ),
        createStep(
          'note',
          `The sidecar is not in the pod template, so correct or delete the admission policy that adds it (${policy}).`,
        ),
      ]
    : [
        ...addMissingRestart(problem.steps),
        createStep(
          'configure',
          `If an admission policy added the sidecar to ${joinWithAnd(names)}, correct or delete that policy instead (${policy}).`,
        ),
      ];
  return { ...problem, steps: [...steps, restart] };
}

function hasFailingAdmittedSidecar({ details }: EvaluatedMember): boolean {
  const failing = details.containers.find(
    (one) => one.role === 'sidecar' && isContainerFailing(one),
  );
  return details.admittedSidecar !== undefined && failing?.name === CONTAINER_NAME;
}
