/** Lists the resources that shape the members' traffic in an Istio mesh. */

import type { MeshKind } from '../../../model/link.ts';
import { AMBIENT_TUNNEL_PORT } from '../../../model/mesh-advice.ts';
import { sanitizeLine } from '../../../util/terminal.ts';
import { getObjects, type Kubectl } from '../../kubernetes/kubectl.ts';
import { isAmbientPod } from '../../kubernetes/mesh-redirection.ts';
import { type PodObject, parseNamespaces } from '../../kubernetes/objects.ts';
import { listLongRunningContainers } from '../../kubernetes/pods.ts';
import {
  findPoliciesBlockingPort,
  mayApplyToPod,
  parseTrafficResources,
  type TrafficResource,
} from '../../kubernetes/traffic-resources.ts';
import { MAX_MESH_RESOURCES, type MeshResources } from './collection.ts';
import type { GapReporter } from './gaps.ts';
import type { EnsembleKubernetesObjects } from './locate.ts';

/** The names include the API group, because other projects define kinds of the same names. */
const COMMON_KINDS = {
  AuthorizationPolicy: 'authorizationpolicies.security.istio.io',
  PeerAuthentication: 'peerauthentications.security.istio.io',
  DestinationRule: 'destinationrules.networking.istio.io',
  VirtualService: 'virtualservices.networking.istio.io',
  ServiceEntry: 'serviceentries.networking.istio.io',
};
const SIDECAR_KINDS = {
  Sidecar: 'sidecars.networking.istio.io',
  EnvoyFilter: 'envoyfilters.networking.istio.io',
};
const AMBIENT_KINDS = { NetworkPolicy: 'networkpolicies.networking.k8s.io' };

/** Returns null if the pods are not in an Istio mesh. `observed` is the mesh that their sockets show. */
export async function fetchMeshResources(
  kubectl: Kubectl,
  located: EnsembleKubernetesObjects,
  observed: MeshKind,
  reportGap: GapReporter,
): Promise<MeshResources | null> {
  const { pods } = located;
  const ambient = await findAmbientPods(kubectl, located, observed);
  const hasProxies = pods.some(hasIstioProxy);
  const isAmbient = ambient.length > 0;
  if (!hasProxies && !isAmbient) return null;
  const kinds = {
    ...COMMON_KINDS,
    ...(hasProxies && SIDECAR_KINDS),
    ...(isAmbient && AMBIENT_KINDS),
  };
  const lists = await Promise.all(
    Object.entries(kinds).map(([kind, resource]) => listKind(kubectl, kind, resource)),
  );
  const failed = lists.filter(({ failure }) => failure && failure.why !== 'no-such-kind');
  if (failed.length > 0) {
    reportGap(
      `the mesh resources (${failed.map(({ kind }) => kind).join(', ')}) cannot be listed: ${failed[0]?.failure?.reason}`,
    );
  }
  const read = lists.filter(({ failure }) => failure === null);
  const all = read.flatMap(({ objects }) => objects);
  return {
    isAmbient,
    hasProxies,
    kinds: read.map(({ kind, objects, isComplete }) => ({
      kind,
      isComplete,
      names: listNames(objects.filter((one) => pods.some((pod) => mayApplyToPod(one, pod)))),
    })),
    tunnelBlockedBy: listNames(
      ambient.flatMap((pod) => findPoliciesBlockingPort(all, pod, AMBIENT_TUNNEL_PORT)),
    ),
  };
}

function hasIstioProxy(pod: PodObject): boolean {
  return listLongRunningContainers(pod).some(({ name }) => name === 'istio-proxy');
}

/** A failure to read the namespace is not reported, because enrolled pods also have an annotation. */
async function findAmbientPods(
  kubectl: Kubectl,
  { pods, namespace }: EnsembleKubernetesObjects,
  observed: MeshKind,
): Promise<PodObject[]> {
  const candidates = pods.filter((pod) => !hasIstioProxy(pod));
  if (candidates.length === 0) return [];
  const result =
    namespace === null
      ? null
      : await getObjects(kubectl, ['namespaces', namespace], parseNamespaces);
  const marked = candidates.filter((pod) => isAmbientPod(pod, result?.objects[0]?.metadata.labels));
  return marked.length === 0 && observed === 'istio-ambient' ? candidates : marked;
}

/** Lists an Istio kind in all namespaces, or only in the members' namespace if RBAC allows no more. */
async function listKind(kubectl: Kubectl, kind: string, resource: string) {
  const list = (...flags: string[]) =>
    getObjects(kubectl, [resource, ...flags], parseTrafficResources);
  if (kind === 'NetworkPolicy') return { kind, isComplete: true, ...(await list()) };
  const everywhere = await list('--all-namespaces');
  const isComplete = everywhere.failure?.why !== 'forbidden';
  return { kind, isComplete, ...(isComplete ? everywhere : await list()) };
}

function listNames(resources: readonly TrafficResource[]): string[] {
  const names = resources.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
  return [...new Set(names)].slice(0, MAX_MESH_RESOURCES).map((name) => sanitizeLine(name));
}
