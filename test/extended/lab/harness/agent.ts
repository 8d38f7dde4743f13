import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { IMAGE_FLAGS } from '../../../support/image-flags.ts';
import { copyImageFiles } from '../../../support/image-layout.ts';
import { run } from '../../../support/programs.ts';
import type { Pod } from './fabric.ts';
import { type RunningProcess, start, UIDS } from './processes.ts';
import { getWorkspace } from './workspace.ts';

export const AGENT_PORT = 4888;

const ROOT = fileURLToPath(new URL('../../../../', import.meta.url));

let staged: Promise<string> | undefined;

/**
 * Copies the built program, as the image lays it out, to a directory that every uid can read,
 * because the checkout may be private. Returns that directory.
 */
export function stageAgent(): Promise<string> {
  staged ??= stageCheckout(ROOT, join(getWorkspace().directory, 'agent'));
  return staged;
}

/** Runs an agent on a Node.js other than the lab's own. */
export interface AgentRuntime {
  /** An executable that every uid may run. */
  readonly node: string;
  /** Node.js arguments that follow the image's flags. */
  readonly nodeArguments: readonly string[];
  readonly within: (command: readonly string[]) => readonly string[];
}

const DEFAULT_RUNTIME: AgentRuntime = {
  node: process.execPath,
  nodeArguments: [],
  within: (command) => command,
};

/** Starts the agent beside one member, as the image starts it. */
export function startAgent(
  code: string,
  directory: string,
  pod: Pod,
  args: readonly string[],
  { node, nodeArguments, within }: AgentRuntime = DEFAULT_RUNTIME,
  name = 'agent',
): RunningProcess {
  return start({
    namespace: pod.namespace,
    uid: UIDS.agent,
    workingDirectory: '/',
    logFile: join(directory, `${name}.log`),
    command: [
      node,
      ...IMAGE_FLAGS,
      ...nodeArguments,
      join(code, 'dist', 'main.js'),
      'serve',
      ...args,
    ],
    within: (command) => within([...buildHostnamePrefix(pod), ...command]),
    environment: { NODE_ENV: 'production' },
  });
}

/** The sidecar takes its pod's name from the host name. */
export function buildHostnamePrefix({ name }: Pod): string[] {
  return ['unshare', '--uts', 'sh', '-c', 'hostname "$0" && exec "$@"', name];
}

/** Copies the built agent of the checkout at `root` to `target`, and returns `target`. */
export async function stageCheckout(root: string, target: string): Promise<string> {
  copyImageFiles(root, target);
  await run('chmod', ['-R', 'a+rX', target]);
  return target;
}
