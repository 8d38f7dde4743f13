/** Runs the real `rollout` command against a simulated cluster. */

import { type Kubectl, parseKubectlError } from '../../../../src/cli/kubectl/kubectl.ts';
import { readRolloutArguments } from '../../../../src/cli/rollout/arguments.ts';
import { createRolloutClusterClient } from '../../../../src/cli/rollout/cluster.ts';
import { RolloutStoppedError } from '../../../../src/cli/rollout/engine.ts';
import { executeRollout } from '../../../../src/cli/rollout/execute.ts';
import { UsageError } from '../../../../src/common/input/usage-error.ts';
import {
  EPOCH_MS,
  KUBELET_TIMEOUT,
  type RolloutEnvironment,
  type RolloutExit,
} from '../product.ts';
import { listenInMemory } from './network.ts';

/**
 * An inspection aborts all requests to a kubelet that has been silent for this long
 * (`kubelet-requests.ts`). It measures real time, so this driver applies the rule in simulated time.
 */
const KUBELET_ABORT_MS = 8_000;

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

function createSimulatedKubectl(environment: RolloutEnvironment): Kubectl {
  const { runKubectl, forwardPort, readClockMs, sleepExactly } = environment;
  /** Each inspection has one signal for each kubelet. */
  const abortTimesMs = new WeakMap<AbortSignal, number>();

  async function waitForLostKubelet(timeoutMs: number, signal: AbortSignal | undefined) {
    if (signal === undefined) {
      await sleepExactly(timeoutMs);
      return { why: 'timeout', reason: `kubectl timed out after ${timeoutMs / 1_000} s` } as const;
    }
    const abortMs = abortTimesMs.get(signal) ?? readClockMs() + KUBELET_ABORT_MS;
    abortTimesMs.set(signal, abortMs);
    await sleepExactly(Math.max(0, abortMs - readClockMs()));
    return { why: 'aborted', reason: 'the kubelet answered no request in time' } as const;
  }

  return {
    async run(args, { input = '', timeoutMs, signal }) {
      const { stdout, stderr } = await runKubectl(args, input);
      const out = Buffer.from(stdout);
      if (stderr === KUBELET_TIMEOUT)
        return { kind: 'failed', out, ...(await waitForLostKubelet(timeoutMs, signal)) };
      return stderr === null ? { kind: 'ok', out } : parseKubectlError(stderr, 1, out);
    },
    async forward(pod, port, timeoutMs, signal, handoverOptions) {
      const target = await forwardPort(pod, port);
      if (target === KUBELET_TIMEOUT) return (await waitForLostKubelet(timeoutMs, signal)).reason;
      if (typeof target === 'string') return target;
      const listener = listenInMemory(target.describeServer);
      // An open port-forward stops the simulated clock, but a handover waits while it holds several.
      if (handoverOptions !== undefined) {
        target.close();
        return listener;
      }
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
