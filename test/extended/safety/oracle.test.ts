import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as z from 'zod';
import type { Product, RolloutEnvironment, StopAnswer } from './product.ts';
import { type Subject, simulate } from './simulate.ts';
import { VIOLATION_KINDS, type ViolationKind } from './verdict.ts';
import { NAMESPACE } from './world/model.ts';

const podListSchema = z.object({
  items: z.array(z.object({ metadata: z.object({ name: z.string() }) })),
});

/** Creates a product whose sidecars give the same answer to every request. */
function createProduct(answer: StopAnswer, runRollout: Product['runRollout']): Product {
  return {
    runRollout,
    startSidecar({ readClockMs, listDnsRecords, requestPeerView, queries }) {
      const hooks = new Map<(answer: StopAnswer) => void, number>();
      return {
        async poll() {
          if (queries.peers) for (const { address } of listDnsRecords()) requestPeerView(address);
          for (const [onAnswer, untilMs] of hooks) {
            if (!answer.isApproved && readClockMs() < untilMs) continue;
            hooks.delete(onAnswer);
            onAnswer(answer);
          }
        },
        readPeerView: () => '{}',
        decide: () => Promise.resolve(answer),
        decideAsJson: () => Promise.resolve({ ...answer, body: '{}' }),
        hold: (waitMs, onAnswer) => void hooks.set(onAnswer, readClockMs() + waitMs),
      };
    },
  };
}

/** Sends `CLUSTER FAILOVER` to the pod without any check, if it runs Redis. */
async function promotePod({ forwardPort }: RolloutEnvironment, name: string): Promise<void> {
  const target = await forwardPort(name, 6379);
  if (typeof target === 'string') return;
  const server = target.describeServer();
  if (server.protocol === 'redis') server.onFailover?.();
  target.close();
}

async function evictEveryPod(environment: RolloutEnvironment, failsOver: boolean): Promise<void> {
  const { runKubectl, sleep } = environment;
  const { stdout } = await runKubectl(['get', 'pods', '-o', 'json'], '');
  for (const pod of podListSchema.parse(JSON.parse(stdout)).items) {
    const path = `/api/v1/namespaces/${NAMESPACE}/pods/${pod.metadata.name}/eviction`;
    await runKubectl(['create', '--raw', path, '-f', '-'], JSON.stringify(pod));
    await sleep(10_000);
    if (failsOver) await promotePod(environment, pod.metadata.name);
  }
}

const REFUSES_EVERYTHING = createProduct(
  { isApproved: false, isSafe: false, reason: 'never' },
  () => Promise.resolve({ code: 1, message: 'never' }),
);
const APPROVES_EVERYTHING = createProduct(
  { isApproved: true, isSafe: true, reason: 'always' },
  async (args, environment) => {
    await evictEveryPod(environment, args.includes('--failover'));
    return { code: 0, message: '' };
  },
);

async function listViolations(product: Product, subject: Subject): Promise<ViolationKind[]> {
  const { failures } = await simulate(product, { subject, seed: 1, runs: 400 });
  return [...new Set(failures.map(({ kind }) => kind))].sort();
}

test('a product that refuses everything fails only the progress properties', async () => {
  assert.deepEqual(await listViolations(REFUSES_EVERYTHING, 'stops'), ['safe-stop-held']);
  assert.deepEqual(await listViolations(REFUSES_EVERYTHING, 'rollouts'), [
    'repair-unfinished',
    'rollout-unfinished',
  ]);
});

test('a product that approves everything fails every safety property', async () => {
  const found = [
    ...(await listViolations(APPROVES_EVERYTHING, 'stops')),
    ...(await listViolations(APPROVES_EVERYTHING, 'rollouts')),
  ];
  const missed = Object.entries(VIOLATION_KINDS).filter(
    ([kind, property]) => property === 'safety' && !found.some((one) => one === kind),
  );
  assert.deepEqual(missed, []);
  assert.ok(!found.includes('product-error'));
});
