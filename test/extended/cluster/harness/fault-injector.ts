import { registerCleanup } from './cleanup.ts';
import { getPod, listContainerStatuses } from './ensemble.ts';
import { IMAGES } from './images.ts';
import { runKubectl } from './kubernetes.ts';
import { makeNamespace } from './namespace.ts';

/** Injects faults through a privileged DaemonSet whose pods enter their node's namespaces. */
export interface FaultInjector {
  /** Sends SIGKILL to a container's PID 1, which is not possible from inside the container. */
  kill(namespace: string, pod: string, container: string): Promise<void>;
  /** Pauses or resumes a container's PID 1. */
  signal(namespace: string, pod: string, container: string, name: 'STOP' | 'CONT'): Promise<void>;
  /**
   * Partitions a pod from all other pods. The kubelet can still reach it, and with `exceptDns` it
   * can still reach DNS. Returns a function that heals the partition.
   */
  isolate(namespace: string, pod: string, exceptDns?: 'exceptDns'): Promise<() => Promise<void>>;
  /** Resets all TCP connections between a pod and the other pods. Returns a function that undoes it. */
  resetConnections(namespace: string, pod: string): Promise<() => Promise<void>>;
  /**
   * Drops the packets from one pod to another, in that direction only. Returns a function that
   * undoes it.
   */
  dropPackets(namespace: string, from: string, to: string): Promise<() => Promise<void>>;
  /** Acts like a NetworkPolicy that allows only the sidecar's port. Returns a function that undoes it. */
  blockNewConnections(
    namespace: string,
    pod: string,
    action: 'DROP' | 'REJECT',
  ): Promise<() => Promise<void>>;
  /**
   * Drops new connections to a port of every pod on a node, including future ones, except for the named
   * pods that run now. Returns a function that undoes it.
   */
  blockPortExceptOn(
    namespace: string,
    pods: readonly string[],
    port: number,
  ): Promise<() => Promise<void>>;
  /** Drops the DNS queries of pods that share a node. Returns a function that undoes it. */
  blockDns(namespace: string, pods: readonly string[]): Promise<() => Promise<void>>;
  /** Limits the traffic to a pod to a `tc` rate. Returns a function that removes the limit. */
  limitBandwidth(namespace: string, pod: string, rate: string): Promise<() => Promise<void>>;
}

/**
 * Starts the DaemonSet. The DaemonSet and its iptables rules are removed at the end of the test
 * file.
 */
export function startFaultInjector(): Promise<FaultInjector> {
  injector ??= createFaultInjector();
  return injector;
}

async function createFaultInjector(): Promise<FaultInjector> {
  const namespace = await makeNamespace('faults', 'privileged');
  await runKubectl(namespace, ['apply', '--filename=-'], JSON.stringify(MANIFEST));
  await runKubectl(namespace, ['rollout', 'status', 'daemonset/faults', '--timeout=60s']);
  const pods: { items: readonly { metadata: { name: string }; spec: { nodeName: string } }[] } =
    JSON.parse(await runKubectl(namespace, ['get', 'pods', '--output=json']));
  const onNode = async (node: string | undefined, script: string): Promise<void> => {
    const faults = pods.items.find(({ spec }) => spec.nodeName === node)?.metadata.name ?? '';
    await runKubectl(namespace, ['exec', faults, '--', 'bash', '-ec', script]);
  };
  const open = new Set<() => Promise<void>>();
  registerCleanup(() => Promise.all([...open].map((heal) => heal())));
  const signalContainer = async (
    victim: string,
    name: string,
    container: string,
    signal: string,
  ) => {
    const pod = await getPod(victim, name);
    const id = listContainerStatuses(pod).find((status) => status.name === container)?.containerID;
    await onNode(pod.spec.nodeName, buildSignalScript(id?.replace(/^.*:\/\//, '') ?? '', signal));
  };
  const drop = async (node: string | undefined, rules: readonly string[], action = 'DROP') => {
    const all = (how: '--insert' | '--delete') =>
      onNode(node, rules.map((rule) => buildIptablesCommand(how, rule, action)).join(' && '));
    const heal = async () => {
      if (open.delete(heal)) await all('--delete');
    };
    await all('--insert');
    open.add(heal);
    return heal;
  };
  return {
    kill: (victim, name, container) => signalContainer(victim, name, container, 'KILL'),
    signal: signalContainer,
    async limitBandwidth(victim, name, rate) {
      const { spec } = await getPod(victim, name);
      const index = await runKubectl(victim, [
        'exec',
        name,
        '--',
        'cat',
        '/sys/class/net/eth0/iflink',
      ]);
      const veth = `$(${NODE} ip -oneline link | sed -n 's/^${index.trim()}: \\([^@]*\\)@.*/\\1/p')`;
      await onNode(
        spec.nodeName,
        `${NODE} tc qdisc add dev ${veth} root tbf rate ${rate} burst 16kb latency 2s`,
      );
      return () => onNode(spec.nodeName, `${NODE} tc qdisc delete dev ${veth} root`);
    },
    async isolate(victim, name, exceptDns) {
      const { spec, status } = await getPod(victim, name);
      const rules = [
        ['--source', '--dport'],
        ['--destination', '--sport'],
      ].map(([end, port]) => {
        const others = exceptDns === undefined ? '' : ` --protocol tcp ! ${port} 53`;
        return `${end} ${status.podIP ?? ''}${others}`;
      });
      return await drop(spec.nodeName, rules);
    },
    async resetConnections(victim, name) {
      const { spec, status } = await getPod(victim, name);
      const rules = ['--source', '--destination'].map(
        (end) => `${end} ${status.podIP ?? ''} --protocol tcp`,
      );
      return await drop(spec.nodeName, rules, 'REJECT --reject-with tcp-reset');
    },
    async blockNewConnections(victim, name, action) {
      const { spec, status } = await getPod(victim, name);
      // The kernel limits the rate of ICMP errors, but not that of resets.
      const target = action === 'REJECT' ? 'REJECT --reject-with tcp-reset' : action;
      return await drop(
        spec.nodeName,
        [`--destination ${status.podIP ?? ''} --protocol tcp --syn ! --dport 4888`],
        target,
      );
    },
    async blockPortExceptOn(victim, names, port) {
      const { node, addresses } = await locatePods(victim, names);
      const rule = `--protocol tcp --syn --dport ${port}`;
      const unblock = await drop(node, [rule]);
      // Later rules are inserted before earlier ones.
      const exceptions = addresses.map((address) => `--destination ${address} ${rule}`);
      const removeExceptions = await drop(node, exceptions, 'ACCEPT');
      return () => unblock().then(removeExceptions);
    },
    async blockDns(victim, names) {
      const { node, addresses } = await locatePods(victim, names);
      return await drop(
        node,
        addresses.flatMap((address) =>
          ['udp', 'tcp'].map((protocol) => `--source ${address} --protocol ${protocol} --dport 53`),
        ),
      );
    },
    async dropPackets(victim, from, to) {
      const [sender, receiver] = await Promise.all([getPod(victim, from), getPod(victim, to)]);
      const rule = `--source ${sender.status.podIP ?? ''} --destination ${receiver.status.podIP ?? ''}`;
      return await drop(sender.spec.nodeName, [rule]);
    },
  };
}

async function locatePods(namespace: string, names: readonly string[]) {
  const pods = await Promise.all(names.map((name) => getPod(namespace, name)));
  return { node: pods[0]?.spec.nodeName, addresses: pods.map(({ status }) => status.podIP ?? '') };
}

let injector: Promise<FaultInjector> | undefined;

const NODE = 'nsenter --target 1 --mount --net --';

function buildIptablesCommand(how: string, rule: string, action: string): string {
  return `${NODE} iptables --wait ${how} FORWARD ${rule} --jump ${action}`;
}

/** Finds the container's PID 1 by the last number of its `NSpid` line. */
function buildSignalScript(containerId: string, signal: string): string {
  if (containerId === '') throw new Error('no such container runs');
  return `for group in $(grep -ls ${containerId} /proc/[0-9]*/cgroup); do
  status=\${group%cgroup}status
  if grep -qE '^NSpid:.*[[:space:]]1$' "$status"; then
    kill -${signal} "$(sed -n 's/^Pid:[[:space:]]*//p' "$status")"
    exit 0
  fi
done
exit 1`;
}

const LABELS = { app: 'faults' };
const MANIFEST = {
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name: 'faults' },
  spec: {
    selector: { matchLabels: LABELS },
    template: {
      metadata: { labels: LABELS },
      spec: {
        hostPID: true,
        hostNetwork: true,
        terminationGracePeriodSeconds: 0,
        tolerations: [{ operator: 'Exists' }],
        containers: [
          {
            name: 'faults',
            image: IMAGES.zookeeper,
            command: ['sleep', 'infinity'],
            securityContext: { privileged: true, runAsUser: 0 },
          },
        ],
      },
    },
  },
};
