import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { buildTestProgramCommand, waitForExit } from '../../../support/programs.ts';
import type { Fabric } from './fabric.ts';

/**
 * Starts one of the lab's programs in the namespace of the fabric or of a pod, and calls `onLine`
 * for each line of its output. The program's path is relative to `test/`.
 */
export function startInFabric(
  fabric: Pick<Fabric, 'namespace'>,
  program: string,
  args: readonly string[],
  onLine: (line: string) => void,
): { stop(): Promise<void> } {
  const command = buildTestProgramCommand(program, ...args);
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
