/** Checks whether the policies let every member open new connections to every other one in ambient mode. */

import { AMBIENT_TUNNEL_PORT } from '../../../common/problems/mesh-advice.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import type { Match } from '../../../common/util/pure/match.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import {
  type AuthorizationPolicy,
  type AuthorizationVerdict,
  deniesByL7FieldsAlone,
  evaluateAuthorization,
  hasSourceCondition,
  isForWaypoint,
  type MeshIdentity,
  mayAllowFromRoot,
  parseAuthorizationPolicies,
} from '../../kubectl/authorization-policies.ts';
import { isUnchangedSince } from '../../kubectl/last-change.ts';
import {
  evaluateConnection,
  type NetworkPolicyVerdict,
  parseNetworkPolicies,
} from '../../kubectl/network-policies.ts';
import type { PodObject, StatefulSetObject } from '../../kubectl/objects.ts';
import type { PodConnection, PolicyVerdict } from '../../kubectl/policy-match.ts';
import { listPodPairs, type PodPair, predictReplacements } from '../../kubectl/replacements.ts';
import { ISTIO_ROOT_NAMESPACE } from '../../kubectl/traffic-resources.ts';
import { MAX_MESH_RESOURCES, type MeshResources } from './collection.ts';

export const DEFAULT_MESH_IDENTITY: MeshIdentity = {
  rootNamespace: ISTIO_ROOT_NAMESPACE,
  trustDomain: 'cluster.local',
};

const WAYPOINT_LABEL = 'istio.io/use-waypoint';

interface PolicyInput {
  readonly objects: readonly unknown[];
  /** False if the AuthorizationPolicies of the other namespaces cannot be listed. */
  readonly isListComplete: boolean;
  readonly set: StatefulSetObject | null;
  readonly pods: readonly PodObject[];
  /** The names of the pods that are in the quorum. */
  readonly connected: readonly string[];
  readonly peerPorts: readonly number[];
  readonly namespaceLabels: PodObject['metadata']['labels'];
  /** Null if the mesh configuration was not read. */
  readonly identity: MeshIdentity | null;
}

type Doubt = readonly [kind: string, policies: readonly string[], reason: string];

export function checkAmbientPolicies(
  input: PolicyInput,
): Pick<MeshResources, 'tunnelBlockedBy' | 'tunnelOpenedBy' | 'denial'> & { unchecked: string[] } {
  const pairs = listPodPairs(addReplacements(input, 'kept'));
  const { doubts: tunnelDoubts, ...tunnel } = checkTunnel(input, pairs);
  const { doubts: authorizationDoubts, ...authorization } = checkAuthorization(input, pairs);
  const isOpen = tunnel.tunnelBlockedBy.length === 0 && authorization.denial === undefined;
  return {
    ...tunnel,
    ...authorization,
    unchecked: [...tunnelDoubts, ...authorizationDoubts, ...(isOpen ? checkLostLabels(input) : [])]
      .filter(([, names]) => names.length > 0)
      .map(([kind, names, reason]) => `${kind} ${formatNameList(names)} ${reason}`),
  };
}

function addReplacements({ pods, set }: PolicyInput, otherLabels: 'kept' | 'lost'): PodObject[] {
  return [...new Set([...pods, ...predictReplacements(pods, set, otherLabels)])];
}

function checkLostLabels(input: PolicyInput): Doubt[] {
  const pairs = listPodPairs(addReplacements(input, 'lost'));
  const reason = 'would block the new pods unless they get labels that the pod template lacks';
  return [
    ['NetworkPolicy', checkTunnel(input, pairs).tunnelBlockedBy, reason],
    ['AuthorizationPolicy', checkAuthorization(input, pairs).denial?.policies ?? [], reason],
  ];
}

function checkTunnel({ objects, pods, connected, namespaceLabels }: PolicyInput, pairs: PodPair[]) {
  const policies = parseNetworkPolicies(objects);
  const evaluate = (pair: PodPair): NetworkPolicyVerdict[] =>
    evaluateConnection(policies, { ...pair, port: AMBIENT_TUNNEL_PORT }, namespaceLabels);
  const verdicts = pairs.flatMap(evaluate);
  const tunnelBlockedBy = listResponsible(verdicts, false);
  const tunnelOpenedBy = pods
    .filter(({ metadata }) => tunnelBlockedBy.length > 0 && connected.includes(metadata.name))
    .filter((pod) =>
      listPodPairs(pods)
        .filter(({ from, to }) => from === pod || to === pod)
        .every((pair) => evaluate(pair).some((verdict) => seemsBlockedAtCreation(pod, verdict))),
    )
    .map(({ metadata }) => sanitizeLine(metadata.name));
  const doubt: Doubt = [
    'NetworkPolicy',
    listResponsible(verdicts, null),
    'depends on an ipBlock or on namespace labels that cannot be read',
  ];
  return { tunnelBlockedBy, ...(tunnelOpenedBy.length > 0 && { tunnelOpenedBy }), doubts: [doubt] };
}

/**
 * A tunnel can outlive a change of the policies, but not its pod. This is only a hint, because Kubernetes
 * records no time for the deletion of another policy or for the removal of a field.
 */
function seemsBlockedAtCreation(
  { metadata }: PodObject,
  { isAllowed, policies }: NetworkPolicyVerdict,
): boolean {
  return (
    isAllowed === false && policies.every((policy) => isUnchangedSince(policy.metadata, metadata))
  );
}

function checkAuthorization(
  input: PolicyInput,
  pairs: readonly PodPair[],
): Pick<MeshResources, 'denial'> & { readonly doubts: readonly Doubt[] } {
  const { objects, pods, peerPorts, identity } = input;
  const policies = parseAuthorizationPolicies(objects);
  const mesh = identity ?? DEFAULT_MESH_IDENTITY;
  const paths = pairs
    .flatMap((pair) => peerPorts.map((port) => ({ ...pair, port })))
    .map((path) => ({ ...path, ...evaluateAuthorization(policies, path, mesh) }));
  const denied = paths.filter(({ isAllowed }) => isAllowed === false);
  const certain = denied.filter((path) => isDenialCertain(path, policies, input));
  const reported = certain.length > 0 ? certain : denied;
  const namespace = pods[0]?.metadata.namespace;
  const foreign = policies.filter(
    ({ metadata }) => ![namespace, mesh.rootNamespace].includes(metadata.namespace),
  );
  const unclear = paths.flatMap((path) => (path.isAllowed === null ? path.policies : []));
  const doubts: Doubt[] = [
    [
      'AuthorizationPolicy',
      listNames(unclear.filter((policy) => !deniesByL7FieldsAlone(policy))),
      'has a condition that cannot be evaluated',
    ],
    [
      'AuthorizationPolicy',
      listNames(unclear.filter(deniesByL7FieldsAlone)),
      'has a DENY rule with only HTTP fields, which ztunnel is expected to ignore',
    ],
    [
      'AuthorizationPolicy',
      listNames(policies.filter((policy) => isForWaypoint(policy) && !foreign.includes(policy))),
      'applies if the members connect through a waypoint',
    ],
    [
      'AuthorizationPolicy',
      listNames(identity === null ? foreign : []),
      "may be in Istio's root namespace, because the mesh configuration cannot be read",
    ],
  ];
  if (denied.length === 0) return { doubts };
  const denial = {
    policies: listResponsible(reported, false),
    ports: [...new Set(reported.map(({ port }) => port))],
    pods: [...new Set(reported.map(({ to }) => sanitizeLine(to.metadata.name)))],
    isCertain: certain.length > 0,
    isAfterUpdate: !reported.some(({ from, to }) => pods.includes(from) && pods.includes(to)),
  };
  return { denial, doubts };
}

/**
 * One matching ALLOW policy is enough to permit a connection. If no known policy matches, the denial is
 * therefore certain only if every policy could be read.
 */
function isDenialCertain(
  path: PodConnection & AuthorizationVerdict,
  policies: readonly AuthorizationPolicy[],
  { isListComplete, identity, namespaceLabels }: PolicyInput,
): boolean {
  // Behind a waypoint, ztunnel sees the waypoint's identity instead of the member's.
  const waypoint = path.to.metadata.labels?.[WAYPOINT_LABEL] ?? namespaceLabels?.[WAYPOINT_LABEL];
  if ((waypoint ?? 'none') !== 'none' && path.policies.some(hasSourceCondition)) return false;
  if (path.isFinal) return true;
  const mayBeAllowed =
    identity === null &&
    policies.some((policy) => mayAllowFromRoot(policy, path, DEFAULT_MESH_IDENTITY));
  return isListComplete && !mayBeAllowed;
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
