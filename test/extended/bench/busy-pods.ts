/** Builds pods whose stand-in server is a healthy member of three, and has many idle clients. */
import { ZOOKEEPER_PORTS } from '../../demo/stand-in.ts';
import {
  buildTestProgramCommand,
  type Program,
  run,
  startProgram,
} from '../../support/programs.ts';
import type { Fabric, Pod } from '../lab/harness/fabric.ts';
import { connectCrowd, PROXY, ROUTE_TO_OUTSIDE } from './crowd.ts';
import { buildImageCommand, inNamespace } from './groups.ts';

export const HAZELCAST_PORT = 5_701;

/**
 * The port to which the clients connect, for each kind of port. `separate` and `proxied` imitate a
 * ZooKeeper leader without and with Istio's proxy, and `shared` imitates a Hazelcast member.
 */
export const CLIENT_PORTS = {
  separate: ZOOKEEPER_PORTS.client,
  shared: HAZELCAST_PORT,
  proxied: PROXY.port,
};

const PORT_RANGE_FILE = '/proc/sys/net/ipv4/ip_local_port_range';
/** The default range has too few source ports for a proxy with 50,000 clients. */
const WIDE_PORT_RANGE = '5000 65535';

export interface BusyPod extends Pod {
  readonly kind: keyof typeof CLIENT_PORTS;
  readonly clientCount: number;
}

/**
 * Starts each pod's server and connects its clients. Returns the program that plays the peers of all
 * pods. All programs end with the fabric.
 */
export async function startBusyPods(fabric: Fabric, pods: readonly BusyPod[]): Promise<Program> {
  await run('ip', ['netns', 'exec', fabric.namespace, ...ROUTE_TO_OUTSIDE]);
  const targets = pods.map(({ address, kind }) => `${address}:${CLIENT_PORTS[kind]}`);
  const peers = await startStandIn(fabric, 'peers');
  for (const pod of pods) {
    const { kind, address, clientCount } = pod;
    const inside = inNamespace(pod.namespace);
    const isProxy = kind === 'proxied';
    const outside = { inside: inNamespace(fabric.namespace) };
    await connectCrowd(clientCount, outside, {
      inside,
      isProxy,
      address,
      port: CLIENT_PORTS[kind],
    });
    if (isProxy) {
      await run('ip', ['netns', 'exec', pod.namespace, 'tee', PORT_RANGE_FILE], WIDE_PORT_RANGE);
      const server = { inside, address, port: ZOOKEEPER_PORTS.client };
      await connectCrowd(clientCount, { inside, isProxy }, server);
      await startStandIn(pod, 'proxy', address);
    }
    await startStandIn(pod, kind === 'shared' ? 'hazelcast' : 'zookeeper', address);
  }
  peers.tell(targets.join(' '));
  await peers.nextLine();
  return peers;
}

async function startStandIn({ namespace }: Fabric | Pod, ...args: string[]): Promise<Program> {
  const command = buildTestProgramCommand('extended/bench/busy-stand-in.ts', ...args);
  const program = startProgram(inNamespace(namespace)(command));
  await program.nextLine();
  return program;
}

/** Returns the command of the README's first manifest. It needs the size, because the stand-ins list no members. */
export function buildSidecarCommand(node: string, program: string): string[] {
  return [...buildImageCommand(node, program), '--ensemble-size=3'];
}
