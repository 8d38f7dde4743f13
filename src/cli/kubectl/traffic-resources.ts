/** Decides which Istio resources and NetworkPolicies apply to the traffic between a set of pods. */
import * as z from 'zod';
import { labelSelectorSchema, matchesLabelSelector } from './label-selector.ts';
import type { PodObject } from './objects.ts';

/** The default of `meshConfig.rootNamespace`, whose resources apply to the whole mesh. */
export const ISTIO_ROOT_NAMESPACE = 'istio-system';

const labels = z.record(z.string(), z.string()).nullish();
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
    })
    .catch({}),
});
type TrafficResource = z.infer<typeof trafficResource>;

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
