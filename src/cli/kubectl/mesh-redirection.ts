/** Reads from a pod how Istio redirects its traffic. */
import { bypassesProxyOutbound } from '../../agent/evidence/mesh/outbound-redirection.ts';
import type { PodObject } from './objects.ts';
import { listLongRunningContainers } from './pods.ts';

export const AMBIENT_REDIRECTION_ANNOTATION = 'ambient.istio.io/redirection';
export const DATAPLANE_MODE_LABEL = 'istio.io/dataplane-mode';

/**
 * Returns true if a pod is in Istio's ambient mode. Istio sets the redirection annotation after it has
 * enrolled the pod. Otherwise a mesh sidecar takes precedence over the pod's label, and that label
 * over the namespace's (https://istio.io/latest/docs/ambient/usage/add-workloads/).
 */
export function isAmbientPod(
  { metadata: { labels, annotations }, spec }: PodObject,
  namespaceLabels?: PodObject['metadata']['labels'],
): boolean {
  const redirection = annotations?.[AMBIENT_REDIRECTION_ANNOTATION];
  if (redirection === 'enabled') return true;
  if (redirection === 'disabled' || annotations?.['sidecar.istio.io/status'] || spec.hostNetwork)
    return false;
  return (labels?.[DATAPLANE_MODE_LABEL] ?? namespaceLabels?.[DATAPLANE_MODE_LABEL]) === 'ambient';
}

export function hasIstioProxy(pod: Pick<PodObject, 'spec'>): boolean {
  return listLongRunningContainers(pod).some(({ name }) => name === 'istio-proxy');
}

/** The flags of `istio-iptables`, and the annotations that have the same meaning. */
const OUTBOUND_ANNOTATION_BY_FLAG = {
  '-o': 'traffic.sidecar.istio.io/excludeOutboundPorts',
  '-q': 'traffic.sidecar.istio.io/includeOutboundPorts',
  '-x': 'traffic.sidecar.istio.io/excludeOutboundIPRanges',
  '-i': 'traffic.sidecar.istio.io/includeOutboundIPRanges',
};

/**
 * Returns the directions in which a port is known to bypass the mesh proxy. Without Istio's CNI
 * plugin, mesh-wide exclusions appear only in the arguments of the init container
 * (`injection-template.yaml` in Istio's chart).
 */
export function findProxyBypass(
  { spec, status }: PodObject,
  port: number,
): { readonly inbound: boolean; readonly outbound: boolean } {
  const container = spec.initContainers?.find(({ name }) => name === 'istio-init');
  const args = [...(container?.command ?? []), ...(container?.args ?? [])];
  const readList = (flag: string): string[] | undefined =>
    args
      .findLast((_, index) => args[index - 1] === flag)
      ?.split(',')
      .map((entry) => entry.trim());
  const isListed = (flag: string): boolean => readList(flag)?.includes(String(port)) === true;
  // The excluded inbound ports (-d) apply only if all inbound ports are included (-b).
  const includesAll = readList('-b')?.includes('*') ?? true;
  const annotations = Object.fromEntries(
    Object.entries(OUTBOUND_ANNOTATION_BY_FLAG).map(([flag, name]) => [
      name,
      readList(flag)?.join(),
    ]),
  );
  const addresses = (status.podIPs ?? []).map(({ ip }) => ip);
  return {
    inbound: includesAll ? isListed('-d') : !isListed('-b'),
    outbound: bypassesProxyOutbound(annotations, addresses, port),
  };
}
