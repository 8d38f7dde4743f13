/** Runs the real `rollout` command against a simulated cluster. */
import { readRolloutArguments } from '../../../src/commands/rollout/arguments.ts';
import { UsageError } from '../../../src/config/usage-error.ts';
import { type Kubectl, parseKubectlError } from '../../../src/kubernetes/kubectl.ts';
import { createRolloutClusterClient } from '../../../src/rollout/cluster.ts';
import { executeRollout, RolloutStoppedError } from '../../../src/rollout/execute.ts';
import { EPOCH_MS, type RolloutEnvironment, type RolloutExit } from '../product.ts';
import { listenInMemory } from './network.ts';

export async function runRollout(
  args: readonly string[],
  environment: RolloutEnvironment,
): Promise<RolloutExit> {
  const { readClockMs: clock, sleep: delay, print } = environment;
  const wallClock = (): Date => new Date(EPOCH_MS + clock());
  const kubectl = createSimulatedKubectl(environment);
  try {
    const settings = await readRolloutArguments(args);
    const collection = { kubectl, clock, wallClock, delay, onProgress: () => {} };
    const cluster = createRolloutClusterClient(settings, collection);
    const confirm = () => Promise.resolve(true);
    await executeRollout(settings, { cluster, clock, delay, print, confirm });
    return { code: 0, message: '' };
  } catch (error) {
    if (error instanceof RolloutStoppedError) return { code: 1, message: error.message };
    if (error instanceof UsageError) return { code: 2, message: error.message };
    throw error;
  }
}

function createSimulatedKubectl({ runKubectl, forwardPort }: RolloutEnvironment): Kubectl {
  return {
    async run(args, { input = '' }) {
      const { stdout, stderr } = await runKubectl(args, input);
      const out = Buffer.from(stdout);
      return stderr === null ? { kind: 'ok', out } : parseKubectlError(stderr, 1, out);
    },
    async forward(pod, port) {
      const target = await forwardPort(pod, port);
      if (typeof target === 'string') return target;
      const listener = listenInMemory(target.describeServer);
      return {
        port: listener.port,
        close() {
          listener.close();
          target.close();
        },
      };
    },
    end() {},
  };
}
