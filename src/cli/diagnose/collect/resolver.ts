/** Collects the evidence that tells a fault of DNS itself from a wrong name. */
import * as z from 'zod';
import { DEFAULT_KUBECTL_LIMITS, getObjects, type Kubectl } from '../../kubectl/kubectl.ts';
import { type PodObject, parseEndpointSlices } from '../../kubectl/objects.ts';
import type { PodFailureDetails } from './collection.ts';

export type ResolverState = NonNullable<PodFailureDetails['resolver']>;

/**
 * Returns whether the cluster's DNS Service has a ready pod. A failure gives null and is not reported,
 * because few users may read kube-system, and some distributions run their DNS elsewhere.
 */
export async function checkClusterDns(kubectl: Kubectl): Promise<boolean | null> {
  const { objects } = await getObjects(
    kubectl,
    ['endpointslices', '--namespace=kube-system', '-l', 'k8s-app=kube-dns'],
    parseEndpointSlices,
  );
  const slices = objects.filter(({ metadata }) => metadata.labels?.['k8s-app'] === 'kube-dns');
  if (slices.length === 0) return null;
  return slices.some(({ endpoints }) =>
    endpoints?.some(({ conditions }) => conditions?.ready !== false),
  );
}

const dnsConfigSchema = z.object({
  options: z.array(z.object({ name: z.string(), value: z.coerce.number().catch(1) })),
});

/**
 * Tests a running container's resolver with a member's name. That name may have no record, and one lost packet
 * can fail a lookup, so the resolver has failed only if it does not find the API server's Service either.
 * The result is unknown if the image lacks `getent`.
 */
export async function testResolver(
  kubectl: Kubectl,
  pod: PodObject,
  container: string,
  memberName: string,
): Promise<{ readonly lookup: ResolverState['lookup']; readonly names: readonly string[] }> {
  const lookUp = (name: string) => lookUpInContainer(kubectl, pod.metadata.name, container, name);
  const lookup = await lookUp(memberName);
  if (lookup !== 'failed') return { lookup, names: [memberName] };
  const apiName = chooseApiServerName(pod, memberName);
  const second = await lookUp(apiName);
  return { lookup: second, names: second === 'failed' ? [memberName, apiName] : [apiName] };
}

/**
 * The relative name works with any cluster domain. But musl applies no search domain to a name that has at least
 * `ndots` dots, so a pod with a lower limit needs the absolute name.
 */
function chooseApiServerName({ spec }: PodObject, memberName: string): string {
  const { options = [] } = dnsConfigSchema.safeParse(spec['dnsConfig']).data ?? {};
  const ndots = options.findLast(({ name }) => name === 'ndots')?.value;
  if (ndots === undefined || ndots > 1) return 'kubernetes.default';
  const domain = /\.svc\.(.+?)\.?$/.exec(memberName)?.[1] ?? 'cluster.local';
  return `kubernetes.default.svc.${domain}.`;
}

async function lookUpInContainer(
  kubectl: Kubectl,
  pod: string,
  container: string,
  dnsName: string,
): Promise<ResolverState['lookup']> {
  // glibc would otherwise wait 10 s for each search domain if the queries are dropped.
  const command = ['env', 'RES_OPTIONS=timeout:1 attempts:1', 'getent', 'ahosts', dnsName];
  const result = await kubectl.run(
    ['exec', pod, '-c', container, '--', ...command],
    DEFAULT_KUBECTL_LIMITS,
  );
  if (result.kind === 'ok') return 'resolved';
  // getent exits with 2 if it finds no address.
  return /terminated with exit code 2$/.test(result.reason) ? 'failed' : 'unknown';
}

/** Describes the pod's DNS settings if they bypass the cluster's DNS. */
export function describeOwnDnsSettings({ spec }: PodObject): string | null {
  const policy = spec.dnsPolicy ?? 'ClusterFirst';
  if (policy === 'Default') return 'dnsPolicy: Default';
  if (policy === 'None') return 'dnsPolicy: None';
  return policy === 'ClusterFirst' && spec.hostNetwork
    ? 'hostNetwork with dnsPolicy: ClusterFirst'
    : null;
}
