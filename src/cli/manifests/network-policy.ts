/**
 * Finds NetworkPolicies in the input manifests that block the HTTP port of the quorum-probe
 * sidecar.
 */

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { AMBIENT_TUNNEL_PORT } from '../../model/mesh-advice.ts';
import { quoteShellArgument } from '../../model/shell.ts';
import { labelSelectorSchema, matchesLabelSelector } from '../kubernetes/label-selector.ts';
import { tryParseJson } from '../kubernetes/objects.ts';
import { CONTAINER_NAME } from '../kubernetes/pods.ts';
import {
  formatObjectName,
  getInjectedPodLabels,
  isSameNamespace,
  type StatefulSet,
} from './manifest.ts';
import { readMeshMode } from './mesh.ts';
import { listMessagesAbout, type Message } from './messages.ts';
import { SIDECAR_HTTP_PORT, SIDECAR_POD_LABEL } from './sidecar.ts';
import { readUndoRecord } from './undo-record.ts';

const peerSchema = z.object({
  podSelector: labelSelectorSchema,
  namespaceSelector: labelSelectorSchema,
  ipBlock: z.unknown().optional(),
});

const portSchema = z.object({
  protocol: z.string().nullish(),
  port: z.union([z.number(), z.string()]).nullish(),
  endPort: z.number().nullish(),
});

const ruleSchema = z.object({
  ports: z.array(portSchema).nullish(),
  from: z.array(peerSchema).nullish(),
  to: z.array(peerSchema).nullish(),
});

const policySchema = z.object({
  apiVersion: z.literal('networking.k8s.io/v1'),
  kind: z.literal('NetworkPolicy'),
  metadata: z.object({
    name: z.string(),
    namespace: z.string().nullish(),
    annotations: z.record(z.string(), z.unknown()).nullish(),
  }),
  spec: z.object({
    podSelector: labelSelectorSchema,
    policyTypes: z.array(z.string()).nullish(),
    ingress: z.array(ruleSchema).nullish(),
    egress: z.array(ruleSchema).nullish(),
  }),
});

export type NetworkPolicy = z.infer<typeof policySchema>;
type Rule = z.infer<typeof ruleSchema>;

export const DIRECTIONS = ['Ingress', 'Egress'] as const;
export type Direction = (typeof DIRECTIONS)[number];
export const RULE_FIELDS = { Ingress: 'ingress', Egress: 'egress' } as const;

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

export function parseNetworkPolicies(objects: readonly unknown[]): readonly NetworkPolicy[] {
  return objects.flatMap((object) => policySchema.safeParse(object).data ?? []);
}

export function selectsPodsOf(policy: NetworkPolicy, set: StatefulSet): boolean {
  return (
    isSameNamespace(policy, set) &&
    matchesLabelSelector(policy.spec.podSelector, getInjectedPodLabels(set))
  );
}

/** Policies are additive: traffic is blocked if some policy isolates the pod and no rule allows it. */
function findBlockingPolicies(
  set: StatefulSet,
  direction: Direction,
  policies: readonly NetworkPolicy[],
  allows: (rule: Rule) => boolean,
): readonly NetworkPolicy[] {
  const isolating = policies.filter(
    (policy) => selectsPodsOf(policy, set) && isolates(policy, direction),
  );
  const rules = isolating.flatMap(({ spec }) => spec[RULE_FIELDS[direction]] ?? []);
  return rules.some(allows) ? [] : isolating;
}

/** Finds the policies of `set` that block requests from or to the sidecars of any of `peers`. */
export function findPoliciesBlockingPeers(
  set: StatefulSet,
  peers: readonly StatefulSet[],
  direction: Direction,
  policies: readonly NetworkPolicy[],
  port: number,
): readonly NetworkPolicy[] {
  return peers.flatMap((peer) =>
    findBlockingPolicies(
      set,
      direction,
      policies,
      (rule) => allowsPort(rule, port) && allowsMembers(rule, peer),
    ),
  );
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
  const findBlockingPeers = (direction: Direction) =>
    findPoliciesBlockingPeers(set, peers, direction, policies, port);
  const directions = DIRECTIONS.filter((direction) => findBlockingPeers(direction).length > 0);
  const impact = queriesPeers
    ? 'their quorum-probe sidecars cannot query each other. inject does not edit a policy that also selects other pods'
    : 'the servers cannot reach each other';
  return listMessagesAbout(formatObjectName(set), [
    (queriesPeers || isAmbient) &&
      directions.length > 0 && {
        level: 'warning',
        text: `NetworkPolicy ${formatNames(directions.flatMap(findBlockingPeers))} blocks ${describePeerPath(port)}, so ${impact}. To add a separate policy, run`,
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
  const warnUnlessAllowed = (allows: (rule: Rule) => boolean, text: string): Message[] => {
    const blocking = findBlockingPolicies(set, 'Ingress', policies, allows);
    if (blocking.length === 0) return [];
    return [{ level: 'warning', text: `NetworkPolicy ${formatNames(blocking)}: ${text}` }];
  };
  const warnAboutScrapes = (scrapePort: number, condition = '') =>
    warnUnlessAllowed(
      (rule) => allowsPort(rule, scrapePort) && !isInjectedRule(rule, policies),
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

function allowsAmbientKubelet(rule: Rule): boolean {
  return (
    allowsPort(rule, SIDECAR_HTTP_PORT) &&
    (!rule.from?.length ||
      rule.from.some(({ ipBlock }) => isDeepStrictEqual(ipBlock, { cidr: AMBIENT_KUBELET_CIDR })))
  );
}

/** The ingress rule that `inject` adds admits only the members, and therefore not Prometheus. */
function isInjectedRule(rule: Rule, policies: readonly NetworkPolicy[]): boolean {
  return policies.some((policy) =>
    isDeepStrictEqual(rule, tryParseJson(readUndoRecord(policy)?.rules?.['ingress'] ?? '')),
  );
}

export function formatNames(policies: readonly NetworkPolicy[]): string {
  return [...new Set(policies.map(({ metadata }) => metadata.name))].join(', ');
}

function isolates({ spec }: NetworkPolicy, direction: Direction): boolean {
  if (spec.policyTypes?.length) return spec.policyTypes.includes(direction);
  return direction === 'Ingress' || Boolean(spec.egress?.length);
}

function allowsPort({ ports }: Rule, wanted: number): boolean {
  if (!ports?.length) return true;
  return ports.some(({ protocol, port, endPort }) => {
    if ((protocol ?? 'TCP') !== 'TCP') return false;
    if (typeof port === 'number') return port <= wanted && wanted <= (endPort ?? port);
    return !port || (port === CONTAINER_NAME && wanted === SIDECAR_HTTP_PORT);
  });
}

/**
 * Returns true if a NetworkPolicy rule allows traffic from or to the StatefulSet's own pods. An
 * `ipBlock` does not count, because network plugins differ in whether they apply it to pods.
 */
function allowsMembers({ from, to }: Rule, set: StatefulSet): boolean {
  const peers = from ?? to;
  if (!peers?.length) return true;
  const namespaceLabels = { 'kubernetes.io/metadata.name': set.metadata.namespace };
  return peers.some(
    ({ podSelector, namespaceSelector, ipBlock }) =>
      !ipBlock &&
      matchesLabelSelector(podSelector, getInjectedPodLabels(set)) &&
      matchesLabelSelector(namespaceSelector, namespaceLabels),
  );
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
