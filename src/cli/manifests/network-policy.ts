/**
 * Finds NetworkPolicies in the input manifests that block the HTTP port of the quorum-probe
 * sidecar.
 */

import { isDeepStrictEqual } from 'node:util';
import { matchAll } from '../../model/match.ts';
import { AMBIENT_TUNNEL_PORT } from '../../model/mesh-advice.ts';
import { quoteShellArgument } from '../../model/shell.ts';
import {
  allowsPort,
  DIRECTIONS,
  type Direction,
  evaluateNetworkPolicies,
  matchPeers,
  type NetworkPolicy,
  type NetworkPolicyRule,
  type NetworkPolicyVerdict,
  type PolicyEndpoint,
  selectsEndpoint,
} from '../kubernetes/network-policies.ts';
import { tryParseJson } from '../kubernetes/objects.ts';
import { CONTAINER_NAME } from '../kubernetes/pods.ts';
import { formatObjectName, getInjectedPodLabels, type StatefulSet } from './manifest.ts';
import { readMeshMode } from './mesh.ts';
import { listMessagesAbout, type Message } from './messages.ts';
import { SIDECAR_HTTP_PORT, SIDECAR_POD_LABEL } from './sidecar.ts';
import { readUndoRecord } from './undo-record.ts';

const AMBIENT_KUBELET_CIDR = '169.254.7.127/32';

/** Returns the port on which a NetworkPolicy sees the requests between the sidecars. */
export function choosePeerPolicyPort(set: StatefulSet, objects: readonly unknown[]): number {
  return readMeshMode(set, objects) === 'ambient' ? AMBIENT_TUNNEL_PORT : SIDECAR_HTTP_PORT;
}

export function describePeerPath(port: number): string {
  const path = `port ${port} between the members`;
  return port === AMBIENT_TUNNEL_PORT
    ? `${path} (the HBONE tunnel of Istio's ambient mode, which carries all their TCP traffic)`
    : path;
}

function describeEndpoint(set: StatefulSet): PolicyEndpoint {
  return { namespace: set.metadata.namespace, labels: getInjectedPodLabels(set) };
}

export function selectsPodsOf(policy: NetworkPolicy, set: StatefulSet): boolean {
  return selectsEndpoint(policy, describeEndpoint(set));
}

function allowsProbePort(rule: NetworkPolicyRule, port: number): boolean {
  return allowsPort(rule, port, port === SIDECAR_HTTP_PORT ? CONTAINER_NAME : undefined);
}

/** An unknown result counts as a block, because a redundant rule does no harm. */
function listBlockingPolicies(verdicts: readonly NetworkPolicyVerdict[]): NetworkPolicy[] {
  return verdicts.flatMap(({ isAllowed, policies }) => (isAllowed === true ? [] : policies));
}

function evaluatePeerPaths(
  set: StatefulSet,
  peers: readonly StatefulSet[],
  direction: Direction,
  policies: readonly NetworkPolicy[],
  port: number,
): NetworkPolicyVerdict[] {
  return peers.map((peer) =>
    evaluateNetworkPolicies(policies, describeEndpoint(set), direction, (rule) =>
      matchAll([allowsProbePort(rule, port), matchPeers(rule, describeEndpoint(peer))]),
    ),
  );
}

/** Finds the policies of `set` that may block requests from or to the sidecars of any of `peers`. */
export function findPoliciesBlockingPeers(
  ...path: Parameters<typeof evaluatePeerPaths>
): readonly NetworkPolicy[] {
  return listBlockingPolicies(evaluatePeerPaths(...path));
}

/** Warns if NetworkPolicies keep the other members' sidecars from reaching the sidecar. */
export function warnAboutBlockedPeers(
  set: StatefulSet,
  peers: readonly StatefulSet[],
  queriesPeers: boolean,
  policies: readonly NetworkPolicy[],
  port: number,
): readonly Message[] {
  const isAmbient = port === AMBIENT_TUNNEL_PORT;
  const evaluate = (direction: Direction) =>
    evaluatePeerPaths(set, peers, direction, policies, port);
  const directions = DIRECTIONS.filter((direction) =>
    evaluate(direction).some(({ isAllowed }) => isAllowed !== true),
  );
  const verdicts = directions.flatMap(evaluate);
  const finding = verdicts.some(({ isAllowed }) => isAllowed === false)
    ? `blocks ${describePeerPath(port)}, so`
    : `may block ${describePeerPath(port)}, depending on namespace labels or addresses that the input does not show. In that case,`;
  const impact = queriesPeers
    ? 'their quorum-probe sidecars cannot query each other. inject does not edit a policy that also selects other pods'
    : 'the servers cannot reach each other';
  return listMessagesAbout(formatObjectName(set), [
    (queriesPeers || isAmbient) &&
      directions.length > 0 && {
        level: 'warning',
        text: `NetworkPolicy ${formatNames(listBlockingPolicies(verdicts))} ${finding} ${impact}. To add a separate policy, run`,
        command: `echo ${quoteShellArgument(JSON.stringify(buildPeerPolicy(set, directions, port)))} | kubectl apply -f -`,
      },
  ]);
}

/** Warns if NetworkPolicies keep Prometheus or the kubelet from reaching the sidecar. */
export function warnAboutBlockedMonitoring(
  set: StatefulSet,
  policies: readonly NetworkPolicy[],
  port: number,
): readonly Message[] {
  const warnUnlessAllowed = (
    allows: (rule: NetworkPolicyRule) => boolean,
    text: string,
  ): Message[] => {
    const blocking = listBlockingPolicies([
      evaluateNetworkPolicies(policies, describeEndpoint(set), 'Ingress', allows),
    ]);
    if (blocking.length === 0) return [];
    return [{ level: 'warning', text: `NetworkPolicy ${formatNames(blocking)}: ${text}` }];
  };
  const warnAboutScrapes = (scrapePort: number, condition = '') =>
    warnUnlessAllowed(
      (rule) => allowsProbePort(rule, scrapePort) && !isInjectedRule(rule, policies),
      `Prometheus needs a rule for port ${scrapePort}${condition}`,
    );
  if (port !== AMBIENT_TUNNEL_PORT) return warnAboutScrapes(SIDECAR_HTTP_PORT);
  return [
    ...warnAboutScrapes(AMBIENT_TUNNEL_PORT, ' if it is in the mesh'),
    ...warnAboutScrapes(SIDECAR_HTTP_PORT, ' if it is outside the mesh'),
    ...warnUnlessAllowed(
      allowsAmbientKubelet,
      `in ambient mode, some network plugins block the kubelet's probes of the sidecar unless a rule allows ingress from ${AMBIENT_KUBELET_CIDR}`,
    ),
  ];
}

function allowsAmbientKubelet(rule: NetworkPolicyRule): boolean {
  return (
    allowsProbePort(rule, SIDECAR_HTTP_PORT) &&
    (!rule.from?.length ||
      rule.from.some(({ ipBlock }) => isDeepStrictEqual(ipBlock, { cidr: AMBIENT_KUBELET_CIDR })))
  );
}

/** The ingress rule that `inject` adds admits only the members, and therefore not Prometheus. */
function isInjectedRule(rule: NetworkPolicyRule, policies: readonly NetworkPolicy[]): boolean {
  return policies.some((policy) =>
    isDeepStrictEqual(rule, tryParseJson(readUndoRecord(policy)?.rules?.['ingress'] ?? '')),
  );
}

export function formatNames(policies: readonly NetworkPolicy[]): string {
  return [...new Set(policies.map(({ metadata }) => metadata.name))].join(', ');
}

/**
 * Builds a NetworkPolicy that lets the quorum-probe sidecars reach each other. The caller must pass
 * only directions (Ingress or Egress) that are already restricted. In an unrestricted direction,
 * the new policy would block all other traffic.
 */
function buildPeerPolicy(set: StatefulSet, directions: readonly Direction[], port: number): object {
  const { name, namespace } = set.metadata;
  const probeLabel = { [SIDECAR_POD_LABEL.key]: SIDECAR_POD_LABEL.value };
  const podSelector = set.spec.selector ?? { matchLabels: getInjectedPodLabels(set) };
  // The tunnel reaches every port, so the policy opens it only for the StatefulSet's own pods.
  const peers = [
    { podSelector: port === AMBIENT_TUNNEL_PORT ? podSelector : { matchLabels: probeLabel } },
  ];
  const ports = [{ port }];
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: `${name}-${CONTAINER_NAME}`, namespace: namespace || undefined },
    spec: {
      podSelector,
      policyTypes: directions,
      ingress: directions.includes('Ingress') ? [{ from: peers, ports }] : undefined,
      egress: directions.includes('Egress') ? [{ to: peers, ports }] : undefined,
    },
  };
}
