import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { run } from '../../../support/programs.ts';
import { deleteNamespace, getWorkspace } from './workspace.ts';

/** One pod: a network namespace with loopback and an eth0. */
export interface Pod {
  readonly index: number;
  readonly name: string;
  readonly address: string;
  readonly namespace: string;
}

/** An injected network fault. `heal` is idempotent. */
export interface NetworkFault {
  heal(): Promise<void>;
}

/** The pods and the router between them. The fabric is not connected to the host's network. */
export interface Fabric {
  readonly namespace: string;
  readonly pods: readonly Pod[];
  /** An address of the fabric itself, where the kubelet, a resolver or Prometheus would be. */
  readonly nodeAddress: string;
  /** Silently drops all packets between one pod and the others. */
  isolate(pod: Pod): Promise<NetworkFault>;
  /** Drops the traffic between two pods on one TCP port. */
  blockPort(a: Pod, b: Pod, port: number): Promise<NetworkFault>;
  /** Drops a random share of the packets from one pod to another. */
  dropRandomly(from: Pod, to: Pod, share: number): Promise<NetworkFault>;
  /** Drops all packets in each `[from, to]` direction. All rules take effect together. */
  partition(directions: readonly (readonly [Pod, Pod])[]): Promise<NetworkFault>;
  /** Drops packets larger than `bytes` without an ICMP error, like an MTU black hole. */
  dropLargePackets(from: Pod, to: Pod, bytes: number): Promise<NetworkFault>;
  /**
   * Gives a pod a new address, as if it had been recreated, and drops packets to the old one.
   * Returns the updated pod; `pods` keeps the old address.
   */
  renumber(pod: Pod): Promise<Pod>;
  remove(): void;
}

/** As in a real cluster, each pod has its own subnet and the addresses are not in order. */
const ADDRESSES = [
  '10.96.8.10',
  '10.96.6.11',
  '10.96.7.10',
  '10.96.9.12',
  '10.96.5.13',
  '10.96.4.14',
  ...Array.from({ length: 100 }, (_, index) => `10.96.${100 + index}.10`),
];
const NODE_ADDRESS = '10.96.0.1';

/**
 * Creates `size` pods and the router between them. `label` distinguishes the fabrics of one run.
 * With `inOwnNamespace`, this process's network namespace becomes the router's, so the process can
 * connect to the pods directly. The process must then have been started by `unshare --net`.
 * With `hasOwnHashTables`, the sockets of one namespace do not slow down the scans in another.
 */
export async function createFabric(
  label: string,
  size: number,
  { inOwnNamespace = false, hasOwnHashTables = false } = {},
): Promise<Fabric> {
  const { namespace } = getWorkspace();
  const fabric = namespace(`${label}-fabric`);
  const pods = ADDRESSES.slice(0, size).map((address, index) => ({
    index,
    name: `zk-${index}`,
    address,
    namespace: namespace(`${label}-${index}`),
  }));
  if (inOwnNamespace && Object.keys(networkInterfaces()).length > 0) {
    throw new Error('this network namespace is in use: start the process with unshare --net');
  }
  if (inOwnNamespace) await run('ip', ['netns', 'attach', fabric, String(process.pid)]);
  else await addNamespace(fabric, hasOwnHashTables);
  await run(
    'ip',
    ['-n', fabric, '-batch', '-'],
    `link set lo up\naddress add ${NODE_ADDRESS}/32 dev lo\n`,
  );
  await run('ip', ['netns', 'exec', fabric, 'tee', '/proc/sys/net/ipv4/ip_forward'], '1');
  for (const pod of pods) {
    await addNamespace(pod.namespace, hasOwnHashTables);
    await connect(fabric, pod, {
      routerInterface: getInterfaceName(pod),
      podInterface: 'eth0',
      route: 'default',
    });
  }

  const drop = async (rules: readonly (readonly string[])[]): Promise<NetworkFault> => {
    await updateDropRules(fabric, '-I', rules);
    let healed = false;
    return {
      async heal() {
        if (healed) return;
        healed = true;
        await updateDropRules(fabric, '-D', rules);
      },
    };
  };
  return {
    namespace: fabric,
    pods,
    nodeAddress: NODE_ADDRESS,
    isolate: (pod) =>
      drop([
        ['-i', getInterfaceName(pod)],
        ['-o', getInterfaceName(pod)],
      ]),
    blockPort: (a, b, port) =>
      drop(
        [
          [a, b],
          [b, a],
        ].flatMap(([from, to]) =>
          ['--dport', '--sport'].map((side) => [
            ...['-s', from?.address ?? '', '-d', to?.address ?? ''],
            ...['-p', 'tcp', side, String(port)],
          ]),
        ),
      ),
    dropRandomly: (from, to, share) =>
      drop([
        [
          ...matchDirection(from, to),
          '-m',
          'statistic',
          '--mode',
          'random',
          '--probability',
          `${share}`,
        ],
      ]),
    partition: (directions) => drop(directions.map(([from, to]) => matchDirection(from, to))),
    dropLargePackets: (from, to, bytes) =>
      drop([[...matchDirection(from, to), '-m', 'length', '--length', `${bytes + 1}:65535`]]),
    async renumber(pod) {
      const address = pod.address.replace(/\d+$/, (last) => `${Number(last) + 100}`);
      await run(
        'ip',
        ['-n', pod.namespace, '-batch', '-'],
        `address del ${pod.address}/24 dev eth0\naddress add ${address}/24 dev eth0\nroute replace default via ${getGateway(pod)}\n`,
      );
      await drop([['-d', pod.address]]);
      return { ...pod, address };
    },
    remove() {
      for (const name of [...pods.map((pod) => pod.namespace), fabric]) deleteNamespace(name);
    },
  };
}

/** Returns the pod's address on the network that `addSecondNetwork` creates. */
export function getSecondAddress({ address }: Pod): string {
  return address.replace(/^10\.96\./, '10.97.');
}

/** Gives each pod a second interface on another network, as Multus does. */
export async function addSecondNetwork({ namespace, pods }: Fabric): Promise<void> {
  for (const pod of pods) {
    await connect(
      namespace,
      { ...pod, address: getSecondAddress(pod) },
      {
        routerInterface: `second${pod.index}`,
        podInterface: 'net1',
        route: '10.97.0.0/16',
      },
    );
  }
}

function matchDirection(from: Pod, to: Pod): readonly string[] {
  return ['-s', from.address, '-d', to.address];
}

/** Returns the name of the router's end of a pod's veth pair. */
export function getInterfaceName(pod: Pod): string {
  return `pod${pod.index}`;
}

function getGateway({ address }: Pod): string {
  return address.replace(/\d+$/, '1');
}

/**
 * All namespaces of a host normally share one hash table of TCP connections, which each scan walks. Since
 * Linux 6.1, a setting of the creating namespace gives a new one its own table, here of the host's size.
 */
async function addNamespace(name: string, hasOwnHashTable: boolean): Promise<void> {
  if (!hasOwnHashTable) return void (await run('ip', ['netns', 'add', name]));
  const entries = Math.abs(Number(readFileSync('/proc/sys/net/ipv4/tcp_ehash_entries', 'latin1')));
  const script = `echo ${entries} > /proc/sys/net/ipv4/tcp_child_ehash_entries && ip netns add "$0"`;
  await run('unshare', ['--net', 'sh', '-c', script, name]);
}

interface VethPair {
  readonly routerInterface: string;
  readonly podInterface: string;
  /** The destinations that the pod reaches through this pair. */
  readonly route: string;
}

async function connect(
  fabric: string,
  pod: Pod,
  { routerInterface, podInterface, route }: VethPair,
): Promise<void> {
  const gateway = getGateway(pod);
  const veth = ['link', 'add', routerInterface, 'type', 'veth', 'peer', 'name', podInterface];
  await run('ip', ['-n', fabric, ...veth, 'netns', pod.namespace]);
  await run(
    'ip',
    ['-n', fabric, '-batch', '-'],
    `address add ${gateway}/24 dev ${routerInterface}\nlink set ${routerInterface} up\n`,
  );
  await run(
    'ip',
    ['-n', pod.namespace, '-batch', '-'],
    `link set lo up\naddress add ${pod.address}/24 dev ${podInterface}\nlink set ${podInterface} up\nroute add ${route} via ${gateway}\n`,
  );
}

/** Adds or deletes drop rules in one transaction, so that both directions fall silent together. */
async function updateDropRules(
  fabric: string,
  verb: '-I' | '-D',
  rules: readonly (readonly string[])[],
): Promise<void> {
  const lines = rules.map((rule) => `${verb} FORWARD ${rule.join(' ')} -j DROP`);
  const input = `*filter\n${lines.join('\n')}\nCOMMIT\n`;
  await run('ip', ['netns', 'exec', fabric, 'iptables-restore', '--noflush', '-w'], input);
}
