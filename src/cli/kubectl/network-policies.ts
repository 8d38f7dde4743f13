/** Evaluates NetworkPolicies, both those in manifests and those of a running cluster. */

import * as z from 'zod';
import { type Match, matchAll, matchAny, negate } from '../../common/util/pure/match.ts';
import { labelSelectorSchema, matchesLabelSelector } from './label-selector.ts';
import { metadataSchema, type PodObject } from './objects.ts';
import { listDeclaredPorts, listLongRunningContainers } from './pods.ts';
import { matchAddress, matchIfListed, type PodConnection } from './policy-match.ts';

/** The name includes the API group, because network plugins define kinds of the same name. */
export const NETWORK_POLICY_RESOURCE = 'networkpolicies.networking.k8s.io';

const peerSchema = z.object({
  podSelector: labelSelectorSchema,
  namespaceSelector: labelSelectorSchema,
  ipBlock: z
    .object({ cidr: z.string().catch(''), except: z.array(z.string()).nullish() })
    .nullish(),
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
  // Network plugins define kinds of the same name in their own API groups.
  apiVersion: z.literal('networking.k8s.io/v1').optional(),
  kind: z.literal('NetworkPolicy'),
  metadata: metadataSchema,
  spec: z.object({
    podSelector: labelSelectorSchema,
    policyTypes: z.array(z.string()).nullish(),
    ingress: z.array(ruleSchema).nullish(),
    egress: z.array(ruleSchema).nullish(),
  }),
});

export type NetworkPolicy = z.infer<typeof policySchema>;
export type NetworkPolicyRule = z.infer<typeof ruleSchema>;

export const DIRECTIONS = ['Ingress', 'Egress'] as const;
export type Direction = (typeof DIRECTIONS)[number];
export const RULE_FIELDS = { Ingress: 'ingress', Egress: 'egress' } as const;

export const NAMESPACE_NAME_LABEL = 'kubernetes.io/metadata.name';

const DNS_PORT = 53;
/** OpenShift's DNS Service forwards port 53 to this port of its pods, which is the one that a policy sees. */
const OPENSHIFT_DNS_PORT = 5353;

type Labels = Readonly<Record<string, unknown>>;

/** A pod, or the pods of a template. An optional field is missing if its value is unknown. */
export interface PolicyEndpoint {
  readonly labels: Labels;
  readonly namespace?: string | null | undefined;
  readonly namespaceLabels?: Labels | null | undefined;
  readonly address?: string | null | undefined;
}

export interface NetworkPolicyVerdict {
  readonly isAllowed: Match;
  /** The policies that isolate the pod. */
  readonly policies: readonly NetworkPolicy[];
}

export function parseNetworkPolicies(objects: readonly unknown[]): readonly NetworkPolicy[] {
  return objects.flatMap((object) => policySchema.safeParse(object).data ?? []);
}

/** An object without a namespace can be applied to any. */
export function selectsEndpoint(
  { metadata, spec }: NetworkPolicy,
  { namespace, labels }: PolicyEndpoint,
): boolean {
  const isInNamespace = !metadata.namespace || !namespace || metadata.namespace === namespace;
  return isInNamespace && matchesLabelSelector(spec.podSelector, labels);
}

/** Policies are additive: traffic is blocked if some policy isolates the pod and no rule allows it. */
export function evaluateNetworkPolicies(
  all: readonly NetworkPolicy[],
  pod: PolicyEndpoint,
  direction: Direction,
  matchRule: (rule: NetworkPolicyRule) => Match,
): NetworkPolicyVerdict {
  const policies = all.filter(
    (policy) => selectsEndpoint(policy, pod) && isolates(policy, direction),
  );
  const rules = policies.flatMap(({ spec }) => spec[RULE_FIELDS[direction]] ?? []);
  return { isAllowed: policies.length === 0 || matchAny(rules.map(matchRule)), policies };
}

/** Returns the verdicts on the receiver's ingress and on the sender's egress, which must both allow the connection. */
export function evaluateConnection(
  policies: readonly NetworkPolicy[],
  { from, to, port }: PodConnection,
  namespaceLabels?: PolicyEndpoint['namespaceLabels'],
): NetworkPolicyVerdict[] {
  return DIRECTIONS.map((direction) => {
    const [pod, peer] = direction === 'Ingress' ? [to, from] : [from, to];
    return evaluateNetworkPolicies(policies, describePod(pod), direction, (rule) =>
      matchAll([
        allowsPortOfPod(rule, to, port),
        matchPeers(rule, { ...describePod(peer), namespaceLabels }),
      ]),
    );
  });
}

/** Decides whether a pod's port is open to at least one source. */
export function evaluateAnyIngress(
  policies: readonly NetworkPolicy[],
  pod: PodObject,
  port: number,
): NetworkPolicyVerdict {
  return evaluateNetworkPolicies(policies, describePod(pod), 'Ingress', (rule) =>
    allowsPortOfPod(rule, pod, port),
  );
}

/**
 * Decides whether a pod may send DNS queries. The address of the resolver is unknown, but it is outside the
 * pod's namespace, which is all that a peer with only a `podSelector` can mean.
 */
export function evaluateDnsEgress(
  policies: readonly NetworkPolicy[],
  pod: PodObject,
): NetworkPolicyVerdict {
  return evaluateNetworkPolicies(policies, describePod(pod), 'Egress', (rule) =>
    matchAll([
      // CoreDNS declares its UDP port under this name. Only a lookup shows whether it uses the other port.
      matchAny([
        allowsPort(rule, DNS_PORT, 'dns', 'UDP'),
        allowsPort(rule, OPENSHIFT_DNS_PORT, undefined, 'UDP') && null,
      ]),
      matchIfListed(rule.to, ({ namespaceSelector, ipBlock }) =>
        namespaceSelector || ipBlock ? null : false,
      ),
    ]),
  );
}

/** Lists the policies that restrict a pod's traffic in any of the directions. */
export function listIsolatingPolicies(
  policies: readonly NetworkPolicy[],
  pod: PodObject,
  directions: readonly Direction[] = DIRECTIONS,
): NetworkPolicy[] {
  return policies.filter(
    (policy) =>
      selectsEndpoint(policy, describePod(pod)) &&
      directions.some((direction) => isolates(policy, direction)),
  );
}

function describePod({ metadata, status }: PodObject): PolicyEndpoint {
  return { labels: metadata.labels ?? {}, namespace: metadata.namespace, address: status.podIP };
}

function allowsPortOfPod(rule: NetworkPolicyRule, pod: PodObject, wanted: number): boolean {
  const declared = listLongRunningContainers(pod).flatMap(listDeclaredPorts);
  return (
    allowsPort(rule, wanted) ||
    declared.some(({ name, port }) => port === wanted && allowsPort(rule, wanted, name))
  );
}

function isolates({ spec }: NetworkPolicy, direction: Direction): boolean {
  if (spec.policyTypes?.length) return spec.policyTypes.includes(direction);
  return direction === 'Ingress' || Boolean(spec.egress?.length);
}

/** `name` is the name under which the receiving container declares the port. */
export function allowsPort(
  { ports }: NetworkPolicyRule,
  wanted: number,
  name?: string,
  wantedProtocol = 'TCP',
): boolean {
  if (!ports?.length) return true;
  return ports.some(({ protocol, port, endPort }) => {
    if ((protocol ?? 'TCP') !== wantedProtocol) return false;
    if (typeof port === 'number') return port <= wanted && wanted <= (endPort ?? port);
    return !port || port === name;
  });
}

/** Evaluates a rule for the pod at the other end, which is in the policy's namespace. */
export function matchPeers({ from, to }: NetworkPolicyRule, pod: PolicyEndpoint): Match {
  return matchIfListed(from ?? to, (peer) => matchPeer(peer, pod));
}

function matchPeer(
  { podSelector, namespaceSelector, ipBlock }: z.infer<typeof peerSchema>,
  { labels, namespace, namespaceLabels, address }: PolicyEndpoint,
): Match {
  if (ipBlock) {
    const exceptions = (ipBlock.except ?? []).map((block) => negate(matchAddress(address, block)));
    // A match proves nothing, because network plugins differ in whether they apply an ipBlock to pods.
    return matchAll([matchAddress(address, ipBlock.cidr), ...exceptions, null]);
  }
  if (!matchesLabelSelector(podSelector, labels)) return false;
  const isUnknown = (key: string): boolean =>
    key === NAMESPACE_NAME_LABEL ? !namespace : !namespaceLabels;
  const keys = [
    ...Object.keys(namespaceSelector?.matchLabels ?? {}),
    ...(namespaceSelector?.matchExpressions ?? []).map(({ key }) => key),
  ];
  if (keys.some(isUnknown)) return null;
  return matchesLabelSelector(namespaceSelector, {
    ...namespaceLabels,
    [NAMESPACE_NAME_LABEL]: namespace,
  });
}
