/** Decides which Istio resources and NetworkPolicies apply to the traffic between a set of pods. */
import * as z from 'zod';
import { labelSelectorSchema, matchesLabelSelector } from './label-selector.ts';
import type { PodObject } from './objects.ts';
import {
  type Match,
  matchAddress,
  matchAll,
  matchAny,
  matchIfListed,
  negate,
  type PodConnection,
  type PolicyVerdict,
} from './policy-match.ts';

/** The default of `meshConfig.rootNamespace`, whose resources apply to the whole mesh. */
export const ISTIO_ROOT_NAMESPACE = 'istio-system';

const labels = z.record(z.string(), z.string()).nullish();
const policyPort = z.object({
  protocol: z.string().nullish(),
  port: z.union([z.number(), z.string()]).nullish(),
  endPort: z.number().nullish(),
});
const policyPeer = z.object({
  podSelector: labelSelectorSchema,
  namespaceSelector: labelSelectorSchema,
  ipBlock: z.object({ cidr: z.string(), except: z.array(z.string()).nullish() }).nullish(),
});
const peers = z.array(policyPeer).nullish();
const rules = z
  .array(z.object({ ports: z.array(policyPort).nullish(), from: peers, to: peers }))
  .nullish();

const trafficResource = z.object({
  kind: z.string(),
  metadata: z.object({ name: z.string(), namespace: z.string() }),
  // A resource whose spec is not understood counts as one that selects every pod.
  spec: z
    .object({
      selector: labelSelectorSchema,
      podSelector: labelSelectorSchema,
      workloadSelector: z.object({ labels, matchLabels: labels }).nullish(),
      host: z.string().nullish(),
      hosts: z.array(z.string()).nullish(),
      policyTypes: z.array(z.string()).nullish(),
      ingress: rules,
      egress: rules,
    })
    .catch({}),
});
export type TrafficResource = z.infer<typeof trafficResource>;

export function parseTrafficResources(objects: readonly unknown[]): TrafficResource[] {
  return objects.flatMap((one) => trafficResource.safeParse(one).data ?? []);
}

/** Returns true if a resource selects the pod, or names a host that may be a Service in its namespace. */
export function mayApplyToPod(
  { kind, metadata, spec }: TrafficResource,
  { metadata: pod }: PodObject,
): boolean {
  const isLocal = metadata.namespace === pod.namespace;
  // A short host name is relative to the resource's namespace.
  const isOwnHost = (host: string): boolean =>
    host.split('.')[1] === pod.namespace ||
    /^\*(?:$|\.svc\b|(?:\.cluster)?\.local$)/.test(host) ||
    (isLocal && !host.includes('.'));
  // A VirtualService or ServiceEntry is exported to all namespaces by default.
  if (spec.hosts) return spec.hosts.some(isOwnHost);
  const isMeshWide = kind !== 'NetworkPolicy' && metadata.namespace === ISTIO_ROOT_NAMESPACE;
  const matchLabels = spec.workloadSelector?.labels ?? spec.workloadSelector?.matchLabels;
  return (
    (isLocal || isMeshWide) &&
    (!spec.host || isOwnHost(spec.host)) &&
    matchesLabelSelector(spec.selector ?? spec.podSelector ?? { matchLabels }, pod.labels ?? {})
  );
}

type NamespaceLabels = PodObject['metadata']['labels'];

/** Returns the verdicts for ingress and for egress. `namespaceLabels` is undefined if they were not read. */
export function evaluateNetworkPolicies(
  resources: readonly TrafficResource[],
  { from, to, port: wanted }: PodConnection,
  namespaceLabels: NamespaceLabels,
): PolicyVerdict[] {
  const coversPort = ({ protocol, port, endPort }: z.infer<typeof policyPort>): boolean =>
    (protocol ?? 'TCP') === 'TCP' &&
    (typeof port === 'number' ? port <= wanted && wanted <= (endPort ?? port) : !port);
  return (['Ingress', 'Egress'] as const).map((direction) => {
    const [pod, other] = direction === 'Ingress' ? [to, from] : [from, to];
    // The API server always fills in policyTypes.
    const policies = resources.filter(
      (one) => one.spec.policyTypes?.includes(direction) && mayApplyToPod(one, pod),
    );
    const matches = policies
      .flatMap(({ spec }) => (direction === 'Ingress' ? spec.ingress : spec.egress) ?? [])
      .map((rule) =>
        matchAll([
          matchIfListed(rule.ports, coversPort),
          matchIfListed(rule.from ?? rule.to, (peer) => matchPeer(peer, other, namespaceLabels)),
        ]),
      );
    return { isAllowed: policies.length === 0 || matchAny(matches), policies };
  });
}

const NAMESPACE_NAME_LABEL = 'kubernetes.io/metadata.name';

function matchPeer(
  { podSelector, namespaceSelector, ipBlock }: z.infer<typeof policyPeer>,
  pod: PodObject,
  namespaceLabels: NamespaceLabels,
): Match {
  if (ipBlock) {
    const exceptions = (ipBlock.except ?? []).map((block) => negate(matchAddress(pod, block)));
    // A match proves nothing, because network plugins differ in whether they apply an ipBlock to pods.
    return matchAll([matchAddress(pod, ipBlock.cidr), ...exceptions, null]);
  }
  if (!matchesLabelSelector(podSelector, pod.metadata.labels ?? {})) return false;
  const keys = [
    ...Object.keys(namespaceSelector?.matchLabels ?? {}),
    ...(namespaceSelector?.matchExpressions ?? []).map(({ key }) => key),
  ];
  if (!namespaceLabels && keys.some((key) => key !== NAMESPACE_NAME_LABEL)) return null;
  return matchesLabelSelector(namespaceSelector, {
    ...namespaceLabels,
    [NAMESPACE_NAME_LABEL]: pod.metadata.namespace,
  });
}
