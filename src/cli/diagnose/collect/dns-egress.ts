/** Checks whether members whose egress is isolated can still reach DNS, for which Kubernetes makes no exception. */

import { stripDomain } from '../../../common/model/member-names.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import type { Kubectl } from '../../kubectl/kubectl.ts';
import { evaluateDnsEgress, type NetworkPolicy } from '../../kubectl/network-policies.ts';
import type { PodObject } from '../../kubectl/objects.ts';
import { listLongRunningContainers } from '../../kubectl/pods.ts';
import { ADMIN_PORT_BY_MESH_CONTAINER } from '../../shared/containers.ts';
import { listNames } from './ambient-policies.ts';
import type { DnsEgress } from './collection.ts';
import type { KubeletRequests } from './kubelet-requests.ts';
import { isPodRunning } from './read-pod.ts';
import { checkClusterDns, describeOwnDnsSettings, testResolver } from './resolver.ts';

interface DnsCheck {
  readonly policies: readonly NetworkPolicy[];
  readonly pods: readonly PodObject[];
  readonly kubectl: Kubectl;
  readonly kubelets: KubeletRequests;
  readonly usesHostNames: boolean;
  /** The names in the member lists. */
  readonly hostNames: readonly string[];
  readonly serviceName: string | null | undefined;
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
  check: DnsCheck,
): Promise<{ readonly test: DnsEgress['test']; readonly detail: string }> {
  if (pod === undefined)
    return { test: 'untested', detail: "no running member uses the cluster's DNS" };
  const { name } = pod.metadata;
  const host = choosePeerName(pod, check);
  // The lookups of a mesh proxy's own user bypass the mesh's DNS capture, unlike those of the server.
  const containers = listLongRunningContainers(pod).filter(
    (container) => !ADMIN_PORT_BY_MESH_CONTAINER.has(container.name),
  );
  for (const container of containers) {
    const { lookup, names } = await testResolver(
      check.kubelets.getClient(pod),
      pod,
      container.name,
      host,
    );
    if (lookup === 'unknown') continue;
    const subject = `${joinWithAnd(names)} in ${name}`;
    if (lookup === 'resolved') return { test: 'passed', detail: `a lookup of ${subject} worked` };
    return (await checkClusterDns(check.kubectl)) === false
      ? { test: 'untested', detail: "the cluster's DNS has no ready pod" }
      : { test: 'failed', detail: `the lookups of ${subject} failed` };
  }
  return { test: 'untested', detail: `no container of ${name} can run getent` };
}

/**
 * Prefers the name of the oldest running peer, which DNS has had most time to publish. Without a member list,
 * the members find each other through their Service.
 */
function choosePeerName(pod: PodObject, { pods, hostNames, serviceName }: DnsCheck): string {
  const [peerName] = pods
    // A pod's own name is in its /etc/hosts, so it tests nothing.
    .filter((peer) => peer !== pod && isPodRunning(peer))
    .sort((a, b) => readCreatedAt(a).localeCompare(readCreatedAt(b)))
    .flatMap(({ metadata }) => hostNames.filter((host) => stripDomain(host) === metadata.name));
  return peerName ?? (serviceName || 'kubernetes.default');
}
