/** The faults of Istio's ambient mode, which would otherwise look like faults of the network or the servers. */

import { formatFindingRemedy } from '../../../../common/problems/finding-remedies.ts';
import { AMBIENT_TUNNEL_PORT } from '../../../../common/problems/mesh-advice.ts';
import { createStep } from '../../../../common/problems/steps.ts';
import { formatNameList } from '../../../../common/util/pure/lists.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import {
  type AnalysisContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  isInQuorum,
} from '../evaluate-member.ts';
import {
  listMemberFindings,
  listOtherSidecarFindings,
  type MemberFinding,
} from '../member-findings.ts';
import type { DiagnosedProblem } from '../schema.ts';
import { groupMemberProblemsByCode } from './member-causes.ts';

const MISSING_ZTUNNEL: MemberFinding['finding'] = {
  code: 'ztunnel-down',
  severity: 'critical',
  certainty: 'confirmed',
  summary: "The ztunnel on this pod's node does not listen in the pod.",
  evidence: [`nothing listens on port ${AMBIENT_TUNNEL_PORT}, although the pod is in ambient mode`],
  cause: 'The ztunnel has exited or has not taken over the pod. It carries all traffic of the pod.',
  remedy: formatFindingRemedy('ztunnel-down'),
};

export function findFailedZtunnels(context: AnalysisContext): DiagnosedProblem[] {
  const lacksZtunnel = (member: EvaluatedMember): boolean =>
    context.meshResources?.enrolledPods?.includes(member.name) === true &&
    member.report?.mesh.kind === 'none' &&
    isInQuorum(member) !== true;
  const all = [
    ...context.members.filter(lacksZtunnel).map(({ name }) => ({ name, finding: MISSING_ZTUNNEL })),
    ...listOtherSidecarFindings(context),
    ...listMemberFindings(context),
  ].filter(({ finding }) => finding.code === 'ztunnel-down' && finding.severity !== 'info');
  return groupMemberProblemsByCode(
    context,
    all.filter((one) => one === all.find(({ name }) => name === one.name)),
  );
}

export function findDeniedPeerPorts({
  meshResources,
  members,
}: AnalysisContext): DiagnosedProblem[] {
  const { denial, unchecked = [] } = meshResources ?? {};
  if (denial === undefined) return [];
  const { isCertain = unchecked.length === 0, isAfterUpdate } = denial;
  const ports = `${denial.ports.length === 1 ? 'port' : 'ports'} ${denial.ports.join(', ')}`;
  const verb = isCertain ? (isAfterUpdate ? 'will keep' : 'keeps') : 'may keep';
  const condition = isAfterUpdate ? ' once pods run the current template' : '';
  const headline = `AuthorizationPolicy ${formatNameList(denial.policies)} ${verb} members from reaching ${formatNameList(denial.pods)} on ${ports}${condition}`;
  // A suspected cause makes the ensemble unhealthy if it names a member, so it names only those that are out.
  const isOut = (name: string): boolean =>
    members.some((member) => member.name === name && isInQuorum(member) === false);
  return [
    createDiagnosedProblem({
      code: 'policy-denies-peers',
      certainty: isCertain ? 'confirmed' : 'suspected',
      members: denial.pods.filter((name) => isCertain || isOut(name)),
      headline,
      summary: `${headline}${isCertain ? '' : ', according to the policies that could be checked'}.`,
      evidence: denial.policies.map((name) => `AuthorizationPolicy ${name}`),
      cause: isAfterUpdate
        ? 'The pod template has another service account or other labels than the running pods, and ztunnel judges new connections by those.'
        : 'ztunnel rejects new connections. Open connections can keep working until the next restart or election.',
      steps: [
        ...listCauseSteps('policy-denies-peers', { PORTS: ports }),
        ...(isAfterUpdate
          ? [createStep('note', 'The rule must cover both the old and the new pods.')]
          : []),
      ],
    }),
  ];
}
