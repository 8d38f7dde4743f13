/** Finds the failures that the admission policy of `inject --policy` causes itself. */

import {
  formatPolicyCommand,
  formatPolicyName,
  formatPolicyRemoval,
  formatRestartCommand,
} from '../../../../common/problems/policy-command.ts';
import type { Severity } from '../../../../common/problems/severity.ts';
import { createStep } from '../../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import type { CollectedEnsembleData } from '../../collect/collection.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import {
  type AnalysisContext,
  createDiagnosedProblem,
  type EvaluatedMember,
} from '../evaluate-member.ts';
import { listOutageReasons } from '../reported-outages.ts';
import type { DiagnosedProblem } from '../schema.ts';

/** Matches the names of the sidecar's container and volumes, but not a namespace that starts like them. */
const SIDECAR_NAME = /(?<![\w-])quorum-probe(?:-(?:no-token|login|web|server))?(?![\w-])/;
/** A rejection for these subjects can concern any container, although it names none. */
const CONTAINER_SUBJECTS = /\b(?:cpu|memory|ephemeral-storage|resources|image|security context)\b/i;

/** Names the policy if the API server rejects a pod because of the sidecar that the policy adds. */
export function blamePolicyForRejection(
  problem: DiagnosedProblem,
  members: readonly EvaluatedMember[],
  { sidecarPolicy, namespace }: Pick<CollectedEnsembleData, 'sidecarPolicy' | 'namespace'>,
): DiagnosedProblem {
  if (problem.code !== 'pod-creation-failed' || sidecarPolicy === undefined) return problem;
  const rejection =
    members
      .filter(({ name }) => problem.members.includes(name))
      .flatMap(({ details }) => details.events)
      .find(({ reason }) => reason === 'FailedCreate')?.message ?? '';
  const namesSidecar = SIDECAR_NAME.test(rejection);
  if (!namesSidecar && !CONTAINER_SUBJECTS.test(rejection)) return problem;
  const { statefulSet, isFound } = sidecarPolicy;
  const policy = sidecarPolicy.name ?? formatPolicyName(namespace, statefulSet);
  const removal = formatPolicyRemoval(policy);
  if (!namesSidecar && !isFound && !members.some(({ details }) => details.admittedSidecar))
    return {
      ...problem,
      steps: [
        ...problem.steps,
        createStep(
          'note',
          `If you have installed quorum-probe with a policy, its sidecar counts too. To remove that policy, run ${removal}`,
          { quotesCommand: true },
        ),
      ],
    };
  return {
    ...problem,
    headline: `${joinWithAnd(problem.members)} cannot be created with the sidecar that the admission policy ${policy} adds`,
    cause: `The MutatingAdmissionPolicy ${policy} adds the quorum-probe sidecar to each new pod, and the API server then rejects the pod. ${namesSidecar ? 'The rejection names the sidecar.' : 'The rejection does not name the sidecar, so it may also concern the pod template.'}`,
    steps: [
      createStep(
        'configure',
        'Delete the policy, and stop no other member until the pod is back. The StatefulSet controller retries automatically, but with a growing delay.',
        { commands: [removal] },
      ),
      createStep(
        'configure',
        'Then install the policy again. OPTIONS are those of the installation. Add --sidecar-resources if the rejection concerns resources.',
        { commands: [formatPolicyCommand('OPTIONS', namespace, statefulSet)] },
      ),
      ...(namesSidecar
        ? []
        : [
            createStep(
              'configure',
              'If the pod is still rejected without the policy, change the pod template or the rule that the event names.',
            ),
          ]),
    ],
  };
}

/** A setting that was fixed when the policy was printed, and that the StatefulSet has changed since. */
interface Drift {
  readonly member: EvaluatedMember;
  /** A phrase that follows the name of the policy. */
  readonly difference: string;
  /** It is critical if the sidecar denies the quorum of a working server. */
  readonly severity: Severity;
}

/** The size is outdated only if the server agrees with the StatefulSet. Otherwise the scaling is the fault. */
function findOutdatedSize(member: EvaluatedMember): Drift[] {
  const { details, report, probe, list, ready } = member;
  const sizes = details.admittedSidecar?.sizes;
  if (sizes === undefined || report?.inQuorum !== true || list?.voters.length === sizes.sidecar)
    return [];
  const difference = `expects ${sizes.sidecar} ${sizes.sidecar === 1 ? 'member' : 'members'}, but the StatefulSet has ${sizes.statefulSet}`;
  const isDenied = probe === null ? ready === false : probe.inQuorum !== true;
  return [{ member, difference, severity: isDenied ? 'critical' : 'info' }];
}

const LOGIN_FINDINGS = ['server-login-rejected', 'server-status-lost', 'server-status-unknown'];

/** A user may have chosen a Secret that only the sidecar uses, so the login must also fail. */
function findOutdatedSecret(member: EvaluatedMember): Drift[] {
  const secrets = member.details.admittedSidecar?.unusedSecrets;
  if (
    secrets === undefined ||
    !member.sidecarFindings?.some(({ code }) => LOGIN_FINDINGS.includes(code))
  )
    return [];
  const difference = `takes the sidecar's login from the Secret ${joinWithAnd(secrets)}, which the server does not use`;
  return [{ member, difference, severity: 'warning' }];
}

/** Reports a policy that no longer fits its StatefulSet. The result is a note if the sidecars still work. */
export function findOutdatedPolicy({
  members,
  namespace = null,
  hasQuorum,
}: AnalysisContext): DiagnosedProblem[] {
  // The remedy restarts every pod, which must wait until an outage of the servers has ended.
  const isOutage = !hasQuorum || listOutageReasons(members).length > 0;
  const all = members.flatMap((member) => [
    ...findOutdatedSize(member),
    ...findOutdatedSecret(member),
  ]);
  const worst = ['critical', 'warning', 'info'].find((level) =>
    all.some(({ severity }) => severity === level),
  );
  const drifts = all.filter(({ severity }) => severity === worst);
  const [first] = drifts;
  const sidecar = first?.member.details.admittedSidecar;
  if (first === undefined || sidecar === undefined) return [];
  const subject = `admission policy ${formatPolicyName(namespace, sidecar.statefulSet)} ${first.difference}`;
  return [
    createDiagnosedProblem({
      code: 'policy-outdated',
      severity: isOutage ? 'info' : first.severity,
      certainty: sidecar.isConfirmed ? 'confirmed' : 'suspected',
      members: [...new Set(drifts.map(({ member }) => member.name))],
      headline: `the ${subject}`,
      summary: `The ${subject}.`,
      evidence: drifts.map(({ member, difference }) => `${member.name}: its policy ${difference}`),
      cause:
        'The policy adds the sidecar with the settings that the StatefulSet had when inject printed it. Each pod keeps them until it is replaced.',
      steps: listCauseSteps('policy-outdated', {
        UPDATE_COMMAND: formatPolicyCommand('OPTIONS', namespace, sidecar.statefulSet),
        RESTART_COMMAND: formatRestartCommand(sidecar.statefulSet, namespace),
      }),
    }),
  ];
}
