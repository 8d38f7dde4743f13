import { rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** Returns a command that runs `command` in the cgroup, with the same process ID. */
export function wrapInCgroup(folder: string, command: readonly string[]): string[] {
  return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(folder, 'cgroup.procs'), ...command];
}

/** Removes a cgroup with retries, because a process remains in it for a moment after exiting. */
export async function removeCgroup(folder: string): Promise<void> {
  for (let tries = 0; tries < 50; tries += 1) {
    try {
      rmdirSync(folder);
      return;
    } catch {
      await sleep(100);
    }
  }
  process.stderr.write(`bench: ${folder} could not be removed\n`);
}
