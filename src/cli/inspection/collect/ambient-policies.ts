/** Checks whether the policies let every member open new connections to every other one in ambient mode. */
import { formatNameList } from '../../../model/lists.ts';
import { AMBIENT_TUNNEL_PORT } from '../../../model/mesh-advice.ts';
import { sanitizeLine } from '../../../util/terminal.ts';
import {
  evaluateAuthorization,
  isForWaypoint,
  type MeshIdentity,
  parseAuthorizationPolicies,
} from '../../kubernetes/authorization-policies.ts';
import type { PodObject } from '../../kubernetes/objects.ts';
import type { Match, PolicyVerdict } from '../../kubernetes/policy-match.ts';
import {
  evaluateNetworkPolicies,
  ISTIO_ROOT_NAMESPACE,
  parseTrafficResources,
} from '../../kubernetes/traffic-resources.ts';
import { MAX_MESH_RESOURCES } from './collection.ts';

export const DEFAULT_MESH_IDENTITY: MeshIdentity = {
  rootNamespace: ISTIO_ROOT_NAMESPACE,
  trustDomain: 'cluster.local',
};

interface PolicyInput {
  readonly objects: readonly unknown[];
  readonly pods: readonly PodObject[];
  readonly peerPorts: readonly number[];
  readonly namespaceLabels: PodObject['metadata']['labels'];
  /** Null if the mesh configuration was not read. */
  readonly identity: MeshIdentity | null;
}

export function checkAmbientPolicies({
  objects,
  pods,
  peerPorts,
  namespaceLabels,
  identity,
}: PolicyInput) {
  const pairs = pods.flatMap((from) =>
    pods.filter((to) => to !== from).map((to) => ({ from, to })),
  );
  const resources = parseTrafficResources(objects);
  const tunnels = pairs.flatMap((pair) =>
    evaluateNetworkPolicies(resources, { ...pair, port: AMBIENT_TUNNEL_PORT }, namespaceLabels),
  );
  const policies = parseAuthorizationPolicies(objects);
  const mesh = identity ?? DEFAULT_MESH_IDENTITY;
  const paths = pairs
    .flatMap((pair) => peerPorts.map((port) => ({ ...pair, port })))
    .map((path) => ({ ...path, ...evaluateAuthorization(policies, path, mesh) }));
  const denied = paths.filter(({ isAllowed }) => isAllowed === false);
  const namespace = pods[0]?.metadata.namespace;
  const foreign = policies.filter(
    ({ metadata }) => ![namespace, mesh.rootNamespace].includes(metadata.namespace),
  );
  const forWaypoints = policies.filter(
    (policy) => isForWaypoint(policy) && !foreign.includes(policy),
  );
  const doubts = [
    [
      'NetworkPolicy',
      listResponsible(tunnels, null),
      'depends on an ipBlock or on namespace labels that cannot be read',
    ],
    [
      'AuthorizationPolicy',
      listResponsible(paths, null),
      'has a condition that cannot be evaluated',
    ],
    [
      'AuthorizationPolicy',
      listNames(forWaypoints),
      'applies if the members connect through a waypoint',
    ],
    [
      'AuthorizationPolicy',
      listNames(identity === null ? foreign : []),
      "may be in Istio's root namespace, because the mesh configuration cannot be read",
    ],
  ] as const;
  return {
    tunnelBlockedBy: listResponsible(tunnels, false),
    ...(denied.length > 0 && {
      denial: {
        policies: listResponsible(denied, false),
        ports: [...new Set(denied.map(({ port }) => port))],
        pods: [...new Set(denied.map(({ to }) => sanitizeLine(to.metadata.name)))],
      },
    }),
    unchecked: doubts
      .filter(([, names]) => names.length > 0)
      .map(([kind, names, doubt]) => `${kind} ${formatNameList(names)} ${doubt}`),
  };
}

function listResponsible(verdicts: readonly PolicyVerdict[], result: Match): string[] {
  return listNames(
    verdicts.flatMap(({ isAllowed, policies }) => (isAllowed === result ? policies : [])),
  );
}

export function listNames(resources: PolicyVerdict['policies']): string[] {
  const names = resources.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
  return [...new Set(names)].slice(0, MAX_MESH_RESOURCES).map((name) => sanitizeLine(name));
}
