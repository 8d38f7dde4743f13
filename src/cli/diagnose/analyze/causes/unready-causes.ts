/** Finds out why a pod is unready although its server runs. */

import { createStep } from '../../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { quoteShellArgument } from '../../../../common/util/pure/shell.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import { findFailedDataServer, isContainerFailing } from '../containers.ts';
import {
  type AnalysisContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  isInQuorum,
  isMemberDown,
} from '../evaluate-member.ts';
import { type MemberFailureExplanation, mergeFailureExplanationsByCode } from '../explanations.ts';
import type { DiagnosedProblem } from '../schema.ts';
import { findReadinessFailure } from './event-causes.ts';
import { describeCrash, explainContainer } from './pod-causes.ts';

/**
 * How long a pod must be unready before `diagnose` reports it. The grace period allows for the
 * initial delay of a readinessProbe.
 */
const UNREADY_GRACE_MS = 90_000;

/** Reports pods that Services do not route to although their server is running. */
export function findUnreadyPods({ members, profile }: AnalysisContext): DiagnosedProblem[] {
  const unready = members.filter(
    (member) =>
      member.ready === false &&
      !isMemberDown(member) &&
      !member.details.isTerminating &&
      findFailedDataServer(member.details.containers) === undefined,
  );
  const hasEndpoints = members.some(({ ready }) => ready === true);
  const severity = hasEndpoints ? 'warning' : 'critical';
  const impact = hasEndpoints ? '' : ', so the client Service has no endpoints';
  const sidecars = unready.flatMap((member): MemberFailureExplanation[] => {
    const { name, details } = member;
    const sidecar = details.containers.find(
      (container) => container.role === 'sidecar' && isContainerFailing(container),
    );
    // A running quorum-probe sidecar is unready on purpose while its member is outside the quorum,
    // so that is not a sidecar failure.
    if (sidecar === undefined || (sidecar.isRunning && isInQuorum(member) !== true)) return [];
    const failure = explainContainer(name, sidecar) ?? describeCrash(name, sidecar);
    const cause =
      'Any failing container makes its pod unready, so Services send no clients to that pod.';
    return [
      { ...failure, code: 'sidecar-failing', severity, title: failure.title + impact, cause },
    ];
  });
  const names = unready
    .filter((member) => isInQuorum(member) === true && member.details.unreadyMs > UNREADY_GRACE_MS)
    .map(({ name }) => name)
    .filter((name) => !sidecars.some(({ member }) => member === name));
  if (names.length === 0) return mergeFailureExplanationsByCode(sidecars);
  return [
    ...mergeFailureExplanationsByCode(sidecars),
    createDiagnosedProblem({
      code: 'pod-not-ready',
      severity,
      members: names,
      headline: `${joinWithAnd(names)}: the readiness check fails${impact}`,
      summary: `The server in ${joinWithAnd(names)} is in the quorum, but its pod is not Ready.`,
      cause: 'A readiness probe or a readiness gate fails for a reason other than the quorum.',
      steps: [
        ...listCauseSteps('pod-not-ready', { POD: quoteShellArgument(names[0] ?? 'POD') }),
        ...(profile.advice.readinessCheck === undefined
          ? []
          : [createStep('note', profile.advice.readinessCheck)]),
      ],
      evidence: unready.flatMap((member) => {
        const failure = names.includes(member.name) ? findReadinessFailure(member) : null;
        return failure === null ? [] : `${member.name}: ${failure}`;
      }),
      ...explainReadinessGates(
        unready.filter(({ name }) => names.includes(name)),
        impact,
      ),
    }),
  ];
}

/** The kubelet names the readiness gates only if all containers are ready, so a failed probe is then an old one. */
function explainReadinessGates(
  unready: readonly EvaluatedMember[],
  impact: string,
): Partial<DiagnosedProblem> {
  const evidence = unready.flatMap(({ name, details }) => {
    const condition = details.events.find(({ reason }) => reason === 'ReadinessGatesNotReady');
    return condition === undefined ? [] : `${name}: ${condition.message}`;
  });
  if (evidence.length < unready.length) return {};
  return {
    headline: `${joinWithAnd(unready.map(({ name }) => name))}: a readiness gate is not met${impact}`,
    cause:
      "All containers are ready, but no controller has set the quoted condition of the pod's readinessGates to True.",
    steps: [
      createStep(
        'configure',
        'Install or repair the controller that sets this condition, or remove the readiness gate from the pod template.',
      ),
    ],
    evidence,
  };
}
