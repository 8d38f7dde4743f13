import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { waitForExit } from '../../support/programs.ts';
import type { Fabric } from './fabric.ts';

/**
 * Starts one of the lab's programs in the namespace of the fabric or of a pod, and calls `onLine`
 * for each line of its output.
 */
export function startInFabric(
  fabric: Pick<Fabric, 'namespace'>,
  program: string,
  args: readonly string[],
  onLine: (line: string) => void,
): { stop(): Promise<void> } {
  const path = fileURLToPath(new URL(program, import.meta.url));
  const command = [process.execPath, '--import', 'tsx', path, ...args];
  const child = spawn('ip', ['netns', 'exec', fabric.namespace, ...command], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = waitForExit(child);
  createInterface({ input: child.stdout }).on('line', onLine);
  return {
    async stop() {
      child.kill('SIGKILL');
      await ended;
    },
  };
}
