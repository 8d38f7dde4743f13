/** Checks whether members whose egress is isolated can still reach DNS, for which Kubernetes makes no exception. */
import { ADMIN_PORT_BY_MESH_CONTAINER } from '../../../profiles/detect.ts';
import { sanitizeLine } from '../../../util/terminal.ts';
import type { Kubectl } from '../../kubernetes/kubectl.ts';
import { evaluateDnsEgress, type NetworkPolicy } from '../../kubernetes/network-policies.ts';
import type { PodObject } from '../../kubernetes/objects.ts';
import { listLongRunningContainers } from '../../kubernetes/pods.ts';
import { listNames } from './ambient-policies.ts';
import type { DnsEgress } from './collection.ts';
import type { KubeletRequests } from './kubelet-requests.ts';
import { isPodRunning } from './read-pod.ts';
import {
  checkClusterDns,
  describeOwnDnsSettings,
  lookUpInContainer,
  type ResolverState,
} from './resolver.ts';

/** This name exists in every cluster, so a failed lookup cannot mean that a member has no record. */
const TEST_NAME = 'kubernetes.default.svc';

interface DnsCheck {
  readonly policies: readonly NetworkPolicy[];
  readonly pods: readonly PodObject[];
  readonly kubectl: Kubectl;
  readonly kubelets: KubeletRequests;
  readonly usesHostNames: boolean;
}

/** Returns null if the policies allow DNS, or if they may allow it and a lookup has worked. */
export async function checkDnsEgress(check: DnsCheck): Promise<DnsEgress | null> {
  const doubtful = check.pods
    .map((pod) => ({ pod, ...evaluateDnsEgress(check.policies, pod) }))
    .filter(({ isAllowed }) => isAllowed !== true);
  if (doubtful.length === 0) return null;
  const closed = doubtful.filter(({ isAllowed }) => isAllowed === false);
  const affected = closed.length > 0 ? closed : doubtful;
  // The newest pod shows best what a replacement would meet.
  const [tested] = affected
    .map(({ pod }) => pod)
    .filter((pod) => isPodRunning(pod) && describeOwnDnsSettings(pod) === null)
    .sort((a, b) => readCreatedAt(b).localeCompare(readCreatedAt(a)));
  const { test, detail } = await testLookup(tested, check);
  if (test === 'passed' && closed.length === 0) return null;
  return {
    policies: listNames(affected.flatMap(({ policies }) => policies)),
    pods: affected.map(({ pod }) => sanitizeLine(pod.metadata.name)).sort(),
    isCertain: closed.length > 0,
    usesHostNames: check.usesHostNames,
    test,
    details: [sanitizeLine(detail)],
  };
}

function readCreatedAt({ metadata }: PodObject): string {
  return metadata.creationTimestamp ?? '';
}

async function testLookup(
  pod: PodObject | undefined,
  { kubectl, kubelets }: DnsCheck,
): Promise<{ readonly test: DnsEgress['test']; readonly detail: string }> {
  if (pod === undefined)
    return { test: 'untested', detail: "no running member uses the cluster's DNS" };
  const { name } = pod.metadata;
  const lookup = await lookUpInPod(pod, kubelets);
  if (lookup === 'resolved')
    return { test: 'passed', detail: `a lookup of ${TEST_NAME} in ${name} worked` };
  if (lookup === 'unknown')
    return { test: 'untested', detail: `no container of ${name} can run getent` };
  return (await checkClusterDns(kubectl)) === false
    ? { test: 'untested', detail: "the cluster's DNS has no ready pod" }
    : { test: 'failed', detail: `two lookups of ${TEST_NAME} in ${name} failed` };
}

async function lookUpInPod(
  pod: PodObject,
  kubelets: KubeletRequests,
): Promise<ResolverState['lookup']> {
  // The lookups of a mesh proxy's own user bypass the mesh's DNS capture, unlike those of the server.
  const containers = listLongRunningContainers(pod).filter(
    ({ name }) => !ADMIN_PORT_BY_MESH_CONTAINER.has(name),
  );
  for (const { name } of containers) {
    const lookUp = () =>
      lookUpInContainer(kubelets.getClient(pod), pod.metadata.name, name, TEST_NAME);
    const result = await lookUp();
    // A lookup sends each query only once, so one lost packet can fail it.
    if (result !== 'unknown') return result === 'failed' ? await lookUp() : result;
  }
  return 'unknown';
}
