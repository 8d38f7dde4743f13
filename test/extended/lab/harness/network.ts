/** Network faults and layouts beyond the drop rules of `Fabric`. */
import { run } from '../../../support/programs.ts';
import { type Fabric, getInterfaceName, type Pod } from './fabric.ts';
import type { Place } from './system.ts';

const FILTER_PROGRAMS = ['iptables', 'ip6tables'];

/** Runs commands in a namespace. Arguments are separated by spaces; there is no quoting. */
async function runInNamespace({ namespace }: Fabric | Pod, ...commands: string[]): Promise<void> {
  for (const command of commands) {
    await run('ip', ['netns', 'exec', namespace, ...command.split(' ')]);
  }
}

/** Adds an iptables rule, such as `-p tcp -j DROP`, for all IPv4 traffic between the pods. */
export function filterAllTraffic(fabric: Fabric, rule: string): Promise<void> {
  return runInNamespace(fabric, `iptables -w -A FORWARD ${rule}`);
}

/** Adds an iptables rule for the IPv4 and IPv6 traffic between one pod and its peers. */
export async function filterPodTraffic(
  { fabric, pod }: Place,
  rule: string,
  directions: readonly ('egress' | 'ingress')[] = ['egress', 'ingress'],
): Promise<void> {
  for (const program of FILTER_PROGRAMS) {
    for (const direction of directions) {
      const match = `${direction === 'egress' ? '-i' : '-o'} ${getInterfaceName(pod)}`;
      await runInNamespace(fabric, `${program} -w -A FORWARD ${match} ${rule}`);
    }
  }
}

export function removePacketFilters(fabric: Fabric): Promise<void> {
  return runInNamespace(fabric, ...FILTER_PROGRAMS.map((program) => `${program} -w -F FORWARD`));
}

/** Makes the router see single segments, as a real network does, rather than batches of 64 kB. */
export function disableSegmentationOffload(pod: Pod): Promise<void> {
  return runInNamespace(pod, 'ip link set eth0 gso_max_segs 1');
}

/** Limits the traffic from one pod to another to a `tc` rate such as `1mbit`. */
export function limitBandwidth(from: Place, to: Place, rate: string): Promise<void> {
  const device = `dev ${getInterfaceName(to.pod)}`;
  return runInNamespace(
    to.fabric,
    `tc qdisc add ${device} root handle 1: htb`,
    `tc class add ${device} parent 1: classid 1:1 htb rate ${rate}`,
    `tc qdisc add ${device} parent 1:1 pfifo limit 30`,
    `tc filter add ${device} parent 1: protocol ip u32 match ip src ${from.pod.address} flowid 1:1`,
  );
}

export function getIpv6Address({ index }: Pod): string {
  return `fd00:${index + 1}::10`;
}

export async function addIpv6Network({ fabric, pod }: Place): Promise<void> {
  const address = getIpv6Address(pod);
  const gateway = address.replace(/10$/, '1');
  await run(
    'ip',
    ['netns', 'exec', fabric.namespace, 'tee', '/proc/sys/net/ipv6/conf/all/forwarding'],
    '1',
  );
  await runInNamespace(fabric, `ip address add ${gateway}/64 nodad dev ${getInterfaceName(pod)}`);
  await runInNamespace(
    pod,
    `ip address add ${address}/64 nodad dev eth0`,
    `ip route add default via ${gateway}`,
  );
}

export function getAliasAddress({ index }: Pod): string {
  return `10.97.${index}.10`;
}

/** Gives the pod's only interface a second address on another network. */
export async function addAliasNetwork({ fabric, pod }: Place): Promise<void> {
  const address = getAliasAddress(pod);
  const gateway = address.replace(/10$/, '1');
  await runInNamespace(fabric, `ip address add ${gateway}/24 dev ${getInterfaceName(pod)}`);
  await runInNamespace(
    pod,
    `ip address add ${address}/24 dev eth0`,
    `ip route add 10.97.0.0/16 via ${gateway} src ${address}`,
  );
}
