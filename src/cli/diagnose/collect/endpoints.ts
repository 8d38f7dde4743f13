import type { EndpointSliceObject } from '../../kubectl/objects.ts';
import type { ClusterResources } from './cluster-resources.ts';

/** The label that links an EndpointSlice to its Service (`discovery.k8s.io/v1`). */
const SERVICE_LABEL = 'kubernetes.io/service-name';

export function listEndpointAddresses(
  slices: readonly EndpointSliceObject[],
  service: string,
): string[] {
  return listSlicesOfService(slices, service).flatMap(({ endpoints }) =>
    (endpoints ?? []).flatMap(({ addresses }) => addresses ?? []),
  );
}

export function listSlicesOfService(
  slices: readonly EndpointSliceObject[],
  service: string,
): EndpointSliceObject[] {
  return slices.filter(({ metadata }) => metadata.labels?.[SERVICE_LABEL] === service);
}

/** Returns the DNS name of each pod that the headless Service publishes, without the cluster's domain. */
export function listPublishedNames({
  set,
  slices,
  namespace,
}: ClusterResources): Map<string, string> {
  const service = set?.spec.serviceName;
  if (!service || slices === null || namespace === null) return new Map();
  const hostnames = listSlicesOfService(slices, service)
    .flatMap(({ endpoints }) => endpoints ?? [])
    .flatMap(({ hostname, conditions }) =>
      hostname && conditions?.ready !== false ? hostname : [],
    );
  return new Map(hostnames.map((name) => [name, `${name}.${service}.${namespace}.svc`]));
}

/** Returns the addresses of the headless Service's endpoints. */
export function listPublishedAddresses({ set, slices }: ClusterResources): string[] {
  const service = set?.spec.serviceName;
  return service && slices !== null ? listEndpointAddresses(slices, service) : [];
}
