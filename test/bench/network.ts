import { run, startProgram } from '../support/programs.ts';
import { isInstalled } from '../support/tools.ts';

/** An anonymous network namespace, which the kernel removes when its last process exits. */
export interface Namespace {
  /** Wraps `command` so that it runs in the namespace. */
  inside(command: readonly string[]): string[];
  /** The ID of a process in the namespace, which other tools use to refer to the namespace. */
  readonly pid: number;
  close(): Promise<void>;
}

/** Returns the reason why namespaces cannot be created, or `null`. */
export function checkNamespaceSupport(): string | null {
  if (process.getuid?.() !== 0) return 'root is needed to make network namespaces';
  const missing = ['unshare', 'nsenter', 'ip'].filter((tool) => !isInstalled(tool));
  return missing.length > 0 ? `not installed: ${missing.join(', ')}` : null;
}

/** Creates a network namespace that has only a loopback interface. */
export async function openNamespace(): Promise<Namespace> {
  const script = 'ip link set lo up && echo up && exec cat';
  const keeper = startProgram(['unshare', '--net', 'sh', '-c', script]);
  await keeper.nextLine();
  return {
    pid: keeper.pid,
    inside: (command) => ['nsenter', `--net=/proc/${keeper.pid}/ns/net`, '--', ...command],
    close: () => keeper.stop(),
  };
}

/** Connects two namespaces with a veth pair. `subnet` is the prefix of a /30, such as `10.9.1`. */
export async function joinNamespaces(
  node: Namespace,
  pod: Namespace,
  subnet: string,
): Promise<{ readonly podAddress: string }> {
  const nodeEnd = `veth${pod.pid}`;
  await run('ip', [
    ...['link', 'add', nodeEnd, 'netns', `${node.pid}`, 'type', 'veth'],
    ...['peer', 'name', 'eth0', 'netns', `${pod.pid}`],
  ]);
  await plugIn(node, nodeEnd, `${subnet}.1/30`);
  await plugIn(pod, 'eth0', `${subnet}.2/30`);
  return { podAddress: `${subnet}.2` };
}

async function plugIn(namespace: Namespace, device: string, address: string): Promise<void> {
  for (const change of [
    ['address', 'add', address, 'dev', device],
    ['link', 'set', device, 'up'],
  ]) {
    const [file = '', ...args] = namespace.inside(['ip', ...change]);
    await run(file, args);
  }
}
