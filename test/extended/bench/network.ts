import { startProgram } from '../../support/programs.ts';
import { isInstalled } from '../../support/tools.ts';

/** An anonymous network namespace, which the kernel removes when its last process exits. */
export interface Namespace {
  /** Wraps `command` so that it runs in the namespace. */
  inside(command: readonly string[]): string[];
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
    inside: (command) => ['nsenter', `--net=/proc/${keeper.pid}/ns/net`, '--', ...command],
    close: () => keeper.stop(),
  };
}
