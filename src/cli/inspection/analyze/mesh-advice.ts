/** Fits the general advice about a mesh to the resources and the mode that `diagnose` has seen. */

import { formatRemedy } from '../../../problems/cause-remedies.ts';
import {
  AMBIENT_TUNNEL_ADVICE,
  AMBIENT_TUNNEL_PORT,
  MESH_HINT_BY_KIND,
} from '../../../problems/mesh-advice.ts';
import { formatNameList } from '../../../util/pure/lists.ts';
import { ISTIO_ROOT_NAMESPACE } from '../../kubernetes/traffic-resources.ts';
import { createResourceFinding } from '../checks/resource-finding.ts';
import type { KubernetesResourceProblem, MeshResources } from '../collect/collection.ts';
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
    remedy: formatRemedy('policy-blocks-tunnel', { POLICY: policies }),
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
    remedy: formatRemedy('policies-not-checked'),
  });
}

function listApplyingResources({ kinds }: MeshResources) {
  const present = kinds.filter(({ names }) => names.length > 0);
  if (present.length === 0) return null;
  const list = present.map(({ kind, names }) => `${kind} ${formatNameList(names)}`).join('; ');
  const limit = kinds.every(({ isComplete }) => isComplete)
    ? ''
    : ` Resources in other namespaces, such as ${ISTIO_ROOT_NAMESPACE}, may apply too, but the RBAC permission to list them is missing.`;
  return createResourceFinding({
    code: 'mesh-resources',
    headline: `these resources may apply to the traffic between the members: ${list}`,
    evidence: present.flatMap(({ kind, names }) => names.map((name) => `${kind} ${name}`)),
    cause: 'The resources select the members or name hosts in their namespace.',
    remedy: formatRemedy('mesh-resources') + limit,
  });
}

export function adaptMeshAdvice(
  problem: DiagnosedProblem,
  mesh: MeshResources | undefined,
  context: AnalysisContext,
): DiagnosedProblem {
  if (mesh === undefined) return problem;
  let { cause, remedy } = problem;
  for (const [kind, hint] of Object.entries(MESH_HINT_BY_KIND)) {
    const names = findNames(mesh, kind);
    if (names?.length === 0 || isRuledOut(kind, mesh, context))
      remedy = remedy.replace(` ${hint}`, '');
    else if (names) remedy = remedy.replace(hint, () => `${hint} Check ${formatNameList(names)}.`);
  }
  if (mesh.isAmbient && lacksTunnelAdvice(problem)) remedy = `${AMBIENT_TUNNEL_ADVICE} ${remedy}`;
  if (findNames(mesh, 'NetworkPolicy')?.length === 0) {
    cause = replaceNetworkPolicies(cause);
    remedy = replaceNetworkPolicies(remedy);
  }
  return { ...problem, cause, remedy };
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

/** The tunnel does not concern the path to the cluster's DNS. */
function lacksTunnelAdvice({ code, cause, remedy }: DiagnosedProblem): boolean {
  return (
    code !== 'dns-unavailable' &&
    /network ?polic/i.test(`${cause} ${remedy}`) &&
    !remedy.includes(String(AMBIENT_TUNNEL_PORT))
  );
}

/** Without a NetworkPolicy, the network plugin's own kinds of policies can still drop packets. */
function replaceNetworkPolicies(text: string): string {
  return text
    .replaceAll(' (kubectl get networkpolicy)', '')
    .replace(/(?:NetworkP|network p)olic(?=y|ies)/g, 'CNI-specific polic');
}
