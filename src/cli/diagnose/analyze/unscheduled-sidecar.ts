/** Reports the sidecar as the cause if its resource requests keep a pod from being scheduled. */

import {
  formatPolicyCommand,
  formatPolicyName,
  formatPolicyRemoval,
} from '../../../common/problems/policy-command.ts';
import { formatPodDeletion } from '../../../common/problems/restart-steps.ts';
import { createStep } from '../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import type { CollectedEnsembleData } from '../collect/collection.ts';
import type { EvaluatedMember } from './evaluate-member.ts';
import type { DiagnosedProblem } from './schema.ts';

type PolicyFacts = Pick<CollectedEnsembleData, 'sidecarPolicy' | 'namespace'>;

const SMALLER_REQUESTS = '--sidecar-resources requests.cpu=CPU,requests.memory=MEMORY';

export function blameSidecarForPendingPod(
  problem: DiagnosedProblem,
  members: readonly EvaluatedMember[],
  facts: PolicyFacts,
): DiagnosedProblem {
  if (problem.code !== 'pod-unschedulable') return problem;
  const affected = members.filter(
    (member) => problem.members.includes(member.name) && listUnmetRequests(member).length > 0,
  );
  const [first] = affected;
  if (first === undefined) return problem;
  const unmet = listUnmetRequests(first);
  const requests = joinWithAnd(unmet.map(({ resource, amount }) => `${resource}=${amount}`));
  const { origin, steps } = describeRepair(first, affected, facts);
  const cause = `The quorum-probe sidecar${origin} requests ${requests}, and no suitable node has room for the pod with that sidecar.`;
  // The pod may be too large for every node without the sidecar too.
  if (!unmet.every(({ isOnlyGrowth }) => isOnlyGrowth))
    return {
      ...problem,
      cause: `${problem.cause} ${cause}`,
      steps: [
        ...problem.steps,
        createStep(
          'note',
          'If the pod would fit without the sidecar, you can change the sidecar instead, as follows.',
        ),
        ...steps,
      ],
    };
  return {
    ...problem,
    headline: `${joinWithAnd(affected.map(({ name }) => name))} cannot be scheduled with the quorum-probe sidecar${origin}, which requests ${requests}`,
    cause,
    steps: [
      createStep(
        'check',
        'Stop no other member until the pod is back. If you cannot make room on a node, change the sidecar as follows.',
      ),
      ...steps,
    ],
  };
}

/** Lists the sidecar's requests for the resources that the scheduler's latest message calls insufficient. */
function listUnmetRequests({ details }: EvaluatedMember) {
  const message = details.events.find(({ reason }) => reason === 'FailedScheduling')?.message ?? '';
  return (details.sidecarRequests ?? []).filter(({ resource }) =>
    message.includes(`Insufficient ${resource}`),
  );
}

function describeRepair(
  { details: { admittedSidecar } }: EvaluatedMember,
  affected: readonly EvaluatedMember[],
  { sidecarPolicy, namespace }: PolicyFacts,
): Pick<DiagnosedProblem, 'steps'> & { readonly origin: string } {
  if (admittedSidecar === undefined)
    return {
      origin: '',
      steps: [
        createStep(
          'change-template',
          `Lower its requests in the pod template with inject ${SMALLER_REQUESTS}, or remove it with inject --remove.`,
        ),
      ],
    };
  const { statefulSet, isConfirmed } = admittedSidecar;
  const policy = sidecarPolicy?.name ?? formatPolicyName(namespace, statefulSet);
  const pods = affected.map(({ name }) => name);
  return {
    origin: ` from ${isConfirmed ? '' : 'an earlier template or from '}the admission policy ${policy}`,
    steps: [
      createStep('configure', 'Delete the policy, because every new pod gets the same sidecar.', {
        commands: [`${formatPolicyRemoval(policy)} --ignore-not-found`],
      }),
      createStep(
        'restart',
        'Give the API server a few seconds to notice that, and delete the Pending pod.',
        { pods, commands: [pods.map((pod) => formatPodDeletion(pod, namespace)).join('; ')] },
      ),
      createStep(
        'configure',
        'When the pod is back, install the policy again. OPTIONS are those of the installation.',
        { commands: [formatPolicyCommand(`OPTIONS ${SMALLER_REQUESTS}`, namespace, statefulSet)] },
      ),
    ],
  };
}
