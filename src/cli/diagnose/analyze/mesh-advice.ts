/** Fits the general advice about a mesh to the resources and the mode that `diagnose` has seen. */

import {
  AMBIENT_TUNNEL_ADVICE,
  AMBIENT_TUNNEL_PORT,
  MESH_HINT_BY_KIND,
} from '../../../common/problems/mesh-advice.ts';
import { createStep, type Step } from '../../../common/problems/steps.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import { ISTIO_ROOT_NAMESPACE } from '../../kubectl/traffic-resources.ts';
import { createResourceFinding } from '../checks/resource-finding.ts';
import type { KubernetesResourceProblem, MeshResources } from '../collect/collection.ts';
import { listCauseSteps } from '../problems/cause-remedies.ts';
import type { AnalysisContext } from './evaluate-member.ts';
import { listProxyPorts } from './member-findings.ts';
import type { DiagnosedProblem } from './schema.ts';

export function describeMeshResources(mesh: MeshResources): KubernetesResourceProblem[] {
  return [
    describeBlockedTunnel(mesh),
    describeUncheckedPolicies(mesh),
    listApplyingResources(mesh),
  ].filter((one) => one !== null);
}

function describeBlockedTunnel({ tunnelBlockedBy, tunnelOpenedBy }: MeshResources) {
  if (tunnelBlockedBy.length === 0) return null;
  const policies = `NetworkPolicy ${formatNameList(tunnelBlockedBy)}`;
  const enforcement = tunnelOpenedBy
    ? `. No new tunnel can be tested. ${formatNameList(tunnelOpenedBy)} joined the quorum after the last recorded change, so either nothing enforces the policy, or a rule or another policy for that port has been deleted since`
    : '';
  return createResourceFinding({
    code: 'policy-blocks-tunnel',
    headline: `${policies} does not allow port ${AMBIENT_TUNNEL_PORT}, which Istio's ambient mode needs${enforcement}`,
    evidence: [`${policies}: no rule covers TCP port ${AMBIENT_TUNNEL_PORT} between all members`],
    cause: AMBIENT_TUNNEL_ADVICE,
    steps: listCauseSteps('policy-blocks-tunnel', { POLICY: policies }),
  });
}

function describeUncheckedPolicies({ unchecked = [] }: MeshResources) {
  if (unchecked.length === 0) return null;
  return createResourceFinding({
    code: 'policies-not-checked',
    headline: `some policies were not checked: ${unchecked.join('; ')}`,
    evidence: unchecked,
    cause:
      "In Istio's ambient mode, a policy can deny new connections while the open ones keep working.",
    steps: listCauseSteps('policies-not-checked'),
  });
}

function listApplyingResources({ kinds }: MeshResources) {
  const present = kinds.filter(({ names }) => names.length > 0);
  if (present.length === 0) return null;
  const list = present.map(({ kind, names }) => `${kind} ${formatNameList(names)}`).join('; ');
  const limit = kinds.every(({ isComplete }) => isComplete)
    ? ''
    : `Resources in other namespaces, such as ${ISTIO_ROOT_NAMESPACE}, may apply too, but the RBAC permission to list them is missing.`;
  return createResourceFinding({
    code: 'mesh-resources',
    headline: `these resources may apply to the traffic between the members: ${list}`,
    evidence: present.flatMap(({ kind, names }) => names.map((name) => `${kind} ${name}`)),
    cause: 'The resources select the members or name hosts in their namespace.',
    steps: [
      ...listCauseSteps('mesh-resources'),
      ...(limit === '' ? [] : [createStep('note', limit)]),
    ],
  });
}

export function adaptMeshAdvice(
  problem: DiagnosedProblem,
  mesh: MeshResources | undefined,
  context: AnalysisContext,
): DiagnosedProblem {
  if (mesh === undefined) return problem;
  const steps = problem.steps.flatMap((step): Step[] => {
    const { topic = '' } = step;
    const names = findNames(mesh, topic);
    if (topic === 'NetworkPolicy') return adaptNetworkStep(step, mesh, names);
    if (!Object.hasOwn(MESH_HINT_BY_KIND, topic)) return [step];
    if (names?.length === 0 || isRuledOut(topic, mesh, context)) return [];
    return names ? [step, createStep('note', `Check ${formatNameList(names)}.`)] : [step];
  });
  return { ...problem, steps };
}

/** Without a NetworkPolicy, the network plugin's own kinds of policies can still drop packets. */
function adaptNetworkStep(
  step: Step,
  { isAmbient }: MeshResources,
  policies: readonly string[] | undefined,
): Step[] {
  const alternative =
    'No NetworkPolicy applies to the members, so look at the CNI-specific policies instead.';
  return [
    step,
    ...(policies?.length === 0 ? [createStep('note', alternative)] : []),
    ...(isAmbient ? [createStep('note', AMBIENT_TUNNEL_ADVICE)] : []),
  ];
}

/** Returns undefined if the kind could not be listed. */
function findNames({ kinds }: MeshResources, wanted: string): readonly string[] | undefined {
  return kinds.find(({ kind }) => kind === wanted)?.names;
}

/**
 * Rules out a kind that was not listed. A Sidecar resource configures only mesh sidecars, and a proxy
 * whose configuration was read completely shows whether a policy denies a peer port.
 */
function isRuledOut(
  kind: string,
  mesh: MeshResources,
  { members, profile }: AnalysisContext,
): boolean {
  if (kind === 'Sidecar') return !mesh.hasProxies;
  return (
    kind === 'AuthorizationPolicy' &&
    findNames(mesh, kind) === undefined &&
    members
      .flatMap((member) => listProxyPorts(member, profile))
      .every((port) => port?.pathDigest !== undefined && port.denial === undefined)
  );
}
