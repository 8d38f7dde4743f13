/** Lists the resources that shape the members' traffic in an Istio mesh. */

import type { MeshKind } from '../../../common/model/link.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import {
  type MeshIdentity,
  parseAuthorizationPolicies,
} from '../../kubectl/authorization-policies.ts';
import { getObjects, type Kubectl, type KubectlGetFailure } from '../../kubectl/kubectl.ts';
import {
  AMBIENT_REDIRECTION_ANNOTATION,
  hasIstioProxy,
  isAmbientPod,
} from '../../kubectl/mesh-redirection.ts';
import { parseConfigMaps, parseNamespaces } from '../../kubectl/objects.ts';
import { parseConfigFile } from '../../kubectl/settings/config-file.ts';
import { mayApplyToPod, parseTrafficResources } from '../../kubectl/traffic-resources.ts';
import { checkAmbientPolicies, DEFAULT_MESH_IDENTITY, listNames } from './ambient-policies.ts';
import type { ListedNetworkPolicies } from './closed-ports.ts';
import type { MeshResources } from './collection.ts';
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
const POLICY_KINDS = ['AuthorizationPolicy', 'NetworkPolicy'];

interface MeshRequest {
  /** The mesh that the pods' sockets show. */
  readonly observed: MeshKind;
  readonly peerPorts: readonly number[];
  /** The names of the members that are in the quorum. */
  readonly connected: readonly string[];
  /** If false, only the policies of ambient mode are checked, and no resource is listed as a suspect. */
  readonly explainsFailure: boolean;
  readonly networkPolicies: ListedNetworkPolicies;
}

interface KindList {
  readonly kind: string;
  /** False if the objects of the other namespaces are missing. */
  readonly isComplete: boolean;
  readonly objects: readonly unknown[];
  readonly failure: KubectlGetFailure | null;
}

/** Returns null if the pods are not in an Istio mesh. */
export async function fetchMeshResources(
  kubectl: Kubectl,
  located: EnsembleKubernetesObjects,
  { observed, peerPorts, connected, explainsFailure, networkPolicies }: MeshRequest,
  reportGap: GapReporter,
): Promise<MeshResources | null> {
  const { pods, set } = located;
  const { ambient, enrolled, namespaceLabels } = await findAmbientPods(kubectl, located, observed);
  const hasProxies = pods.some(hasIstioProxy);
  const isAmbient = ambient.length > 0;
  if (!hasProxies && !isAmbient) return null;
  const kinds = {
    ...(explainsFailure && COMMON_KINDS),
    ...(explainsFailure && hasProxies && SIDECAR_KINDS),
    ...(isAmbient && { AuthorizationPolicy: COMMON_KINDS.AuthorizationPolicy }),
  };
  const istioLists = await Promise.all(
    Object.entries(kinds).map(([kind, resource]) => listKind(kubectl, kind, resource)),
  );
  const lists = isAmbient
    ? [...istioLists, { ...networkPolicies, kind: 'NetworkPolicy', isComplete: true }]
    : istioLists;
  const failed = lists.filter(({ failure }) => failure && failure.why !== 'no-such-kind');
  if (failed.length > 0) {
    reportGap(
      `the mesh resources (${failed.map(({ kind }) => kind).join(', ')}) cannot be listed: ${failed[0]?.failure?.reason}`,
    );
  }
  const read = lists.filter(({ failure }) => failure === null);
  const all = read.flatMap(({ objects }) => objects);
  const hasPolicies = isAmbient && parseAuthorizationPolicies(all).length > 0;
  const identity = hasPolicies ? await fetchMeshIdentity(kubectl) : null;
  const policies = checkAmbientPolicies({
    objects: all,
    isListComplete: lists.every(
      ({ kind, isComplete }) => isComplete || kind !== 'AuthorizationPolicy',
    ),
    set,
    pods: ambient,
    connected,
    peerPorts,
    namespaceLabels,
    identity,
  });
  const unchecked = [
    ...lists.flatMap(describeUnlistedPolicies),
    ...policies.unchecked,
    ...(ambient.length < pods.length
      ? ['some members are not in ambient mode, so their connections were not evaluated']
      : []),
  ];
  return {
    isAmbient,
    hasProxies,
    kinds: (explainsFailure ? read : []).map(({ kind, objects, isComplete }) => ({
      kind,
      isComplete,
      names: listNames(
        parseTrafficResources(objects).filter((one) => pods.some((pod) => mayApplyToPod(one, pod))),
      ),
    })),
    ...policies,
    unchecked: isAmbient ? unchecked.map((reason) => sanitizeLine(reason)) : [],
    enrolledPods: enrolled.map(({ metadata }) => sanitizeLine(metadata.name)),
  };
}

/** A failure to read the namespace is not reported, because enrolled pods also have an annotation. */
async function findAmbientPods(
  kubectl: Kubectl,
  { pods, namespace }: EnsembleKubernetesObjects,
  observed: MeshKind,
) {
  const candidates = pods.filter((pod) => !hasIstioProxy(pod));
  const result =
    namespace === null || candidates.length === 0
      ? null
      : await getObjects(kubectl, ['namespaces', namespace], parseNamespaces);
  const namespaceLabels = result?.objects[0]?.metadata.labels;
  const marked = candidates.filter((pod) => isAmbientPod(pod, namespaceLabels));
  const isObserved = observed === 'istio-ambient';
  return {
    namespaceLabels,
    ambient: marked.length === 0 && isObserved ? candidates : marked,
    // A label alone does not show that Istio is installed.
    enrolled: marked.filter(
      ({ metadata }) => isObserved || metadata.annotations?.[AMBIENT_REDIRECTION_ANNOTATION],
    ),
  };
}

/** Lists an Istio kind in all namespaces, or only in the members' namespace if RBAC allows no more. */
async function listKind(kubectl: Kubectl, kind: string, resource: string): Promise<KindList> {
  const list = (...flags: string[]) =>
    getObjects(kubectl, [resource, ...flags], (objects) => [...objects]);
  const everywhere = await list('--all-namespaces');
  const isComplete = everywhere.failure?.why !== 'forbidden';
  return { kind, isComplete, ...(isComplete ? everywhere : await list()) };
}

function describeUnlistedPolicies({ kind, failure, isComplete }: KindList): string[] {
  if (!POLICY_KINDS.includes(kind) || failure?.why === 'no-such-kind') return [];
  if (failure !== null) return [`the ${kind} resources cannot be listed (${failure.reason})`];
  return isComplete
    ? []
    : [
        `the RBAC permission to list the ${kind} resources of all namespaces is missing, so mesh-wide policies were not read`,
      ];
}

/** Reads the mesh configuration of Istio's default revision. Returns null if it is unreadable or ambiguous. */
async function fetchMeshIdentity(kubectl: Kubectl): Promise<MeshIdentity | null> {
  const { objects } = await getObjects(
    kubectl,
    ['configmaps', '--all-namespaces', '--field-selector=metadata.name=istio'],
    parseConfigMaps,
  );
  const [config, second] = objects.filter(({ data }) => data?.['mesh'] !== undefined);
  if (config === undefined || second !== undefined) return null;
  const settings = parseConfigFile(config.data?.['mesh'] ?? '');
  const read = (key: keyof MeshIdentity): string =>
    settings.find(({ name }) => name === key)?.value || DEFAULT_MESH_IDENTITY[key];
  return { rootNamespace: read('rootNamespace'), trustDomain: read('trustDomain') };
}
