/** Runs the built CLI against a Redis ensemble. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { waitForExit } from '../../../../support/programs.ts';
import { stageAgent } from '../../harness/agent.ts';
import { serveStatefulSet } from '../../harness/kubectl-server.ts';
import type { RedisEnsemble } from '../../systems/redis/with-password.ts';

interface RunningCommand {
  /** Resolves to the output, followed by `exit` and the exit code. Rejects if the command evicts a pod. */
  readonly result: Promise<string>;
  /** Signals the process group, as a terminal does. */
  signal(name: NodeJS.Signals): void;
  /** Makes every further write of the command fail, as after its terminal has closed. */
  closeOutput(): void;
}

export async function startCommand(
  t: TestContext,
  { profile, members }: RedisEnsemble,
  command: string,
  ...options: string[]
): Promise<RunningCommand> {
  const kubectl = await serveStatefulSet(t, {
    name: profile,
    members,
    replace: ({ pod }) => Promise.reject(new Error(`${pod.name} was evicted`)),
  });
  const args = [
    join(await stageAgent(), 'dist', 'main.js'),
    command,
    `statefulset/${profile}`,
    `--profile=${profile}`,
    ...options,
  ];
  const child = spawn(process.execPath, args, { env: kubectl.environment, detached: true });
  t.after(() => child.kill());
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
  }
  return {
    result: Promise.race([waitForExit(child), kubectl.failure])
      .then((code) => `${output}exit ${code}`)
      .finally(() => t.diagnostic(output)),
    closeOutput() {
      child.stdout.destroy();
      child.stderr.destroy();
    },
    signal(name) {
      if (child.pid !== undefined) process.kill(-child.pid, name);
    },
  };
}

export async function runCommand(...args: Parameters<typeof startCommand>): Promise<string> {
  return await (await startCommand(...args)).result;
}
