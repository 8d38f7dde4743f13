import { cp, mkdir } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { IMAGE_FLAGS } from '../../support/image-flags.ts';
import { run } from '../../support/programs.ts';
import type { Pod } from './fabric.ts';
import { type RunningProcess, start, UIDS } from './processes.ts';
import { getWorkspace } from './workspace.ts';

export const AGENT_PORT = 4888;

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

let staged: Promise<string> | undefined;

/**
 * Copies the built code and its production dependencies to a directory that every uid can read,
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
    within,
    environment: { NODE_ENV: 'production' },
  });
}

/** Copies the built agent of the checkout at `root` to `target`, and returns `target`. */
export async function stageCheckout(root: string, target: string): Promise<string> {
  const listing = await run('npm', ['ls', '--prefix', root, '--omit=dev', '--all', '--parseable']);
  const packages = listing.split('\n').filter((path) => path.includes('/node_modules/'));
  for (const path of [join(root, 'dist'), join(root, 'package.json'), ...packages]) {
    const copy = join(target, relative(root, path));
    await mkdir(dirname(copy), { recursive: true });
    await cp(path, copy, { recursive: true });
  }
  await run('chmod', ['-R', 'a+rX', target]);
  return target;
}
