/** Decides which Istio resources and NetworkPolicies apply to the traffic between a set of pods. */
import * as z from 'zod';
import { labelSelectorSchema, matchesLabelSelector } from './label-selector.ts';
import type { PodObject } from './objects.ts';

/** The default of `meshConfig.rootNamespace`, whose resources apply to the whole mesh. */
export const ISTIO_ROOT_NAMESPACE = 'istio-system';

const labels = z.record(z.string(), z.string()).nullish();
const policyPort = z.object({
  protocol: z.string().nullish(),
  port: z.union([z.number(), z.string()]).nullish(),
  endPort: z.number().nullish(),
});
const rules = z.array(z.object({ ports: z.array(policyPort).nullish() })).nullish();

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

/** Returns the NetworkPolicies that isolate a pod in a direction in which none of them allows a TCP port. */
export function findPoliciesBlockingPort(
  resources: readonly TrafficResource[],
  pod: PodObject,
  wanted: number,
): TrafficResource[] {
  const coversPort = ({ protocol, port, endPort }: z.infer<typeof policyPort>): boolean =>
    (protocol ?? 'TCP') === 'TCP' &&
    (typeof port === 'number' ? port <= wanted && wanted <= (endPort ?? port) : !port);
  return (['Ingress', 'Egress'] as const).flatMap((direction) => {
    // The API server always fills in policyTypes.
    const isolating = resources.filter(
      (one) => one.spec.policyTypes?.includes(direction) && mayApplyToPod(one, pod),
    );
    const isAllowed = isolating
      .flatMap(({ spec }) => (direction === 'Ingress' ? spec.ingress : spec.egress) ?? [])
      .some(({ ports }) => !ports?.length || ports.some(coversPort));
    return isAllowed ? [] : isolating;
  });
}
