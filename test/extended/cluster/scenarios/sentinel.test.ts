import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase } from '../harness/case.ts';
import { runKubectl } from '../harness/kubernetes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { runRollout } from '../harness/rollout-fixture.ts';

const FIRST_MASTER = 'redis-0';
const PODS = [FIRST_MASTER, 'redis-1', 'redis-2'];
const KEYS = Array.from({ length: 1_000 }, (_, index) => `key-${index}`);
const SENTINEL_PORT = ['-p', '26379'];

function runRedisCli(namespace: string, pod: string, args: readonly string[]): Promise<string> {
  return runKubectl(namespace, ['exec', pod, '--container=redis', '--', 'redis-cli', ...args]);
}

/** Counts the keys that have the written value, which is the key's own name. */
async function countIntactKeys(namespace: string, pod: string): Promise<number> {
  const values = (await runRedisCli(namespace, pod, ['MGET', ...KEYS])).split('\n');
  return KEYS.filter((key, index) => values[index] === key).length;
}

async function waitForEveryPod(
  what: string,
  check: (pod: string) => Promise<boolean>,
): Promise<void> {
  for (const pod of PODS) {
    await eventually({
      what: `${pod} ${what}`,
      withinMs: 180_000,
      check: async () => ((await check(pod)) ? true : null),
    });
  }
}

function waitForSync(namespace: string): Promise<void> {
  return waitForEveryPod('is the master or a synced replica', async (pod) =>
    /role:master|master_link_status:up/.test(
      await runRedisCli(namespace, pod, ['INFO', 'replication']),
    ),
  );
}

async function startRedisWithKeys(namespace: string, file: string): Promise<void> {
  const manifest = readFileSync(join(import.meta.dirname, file), 'utf8');
  await runKubectl(namespace, ['apply', '--filename=-'], manifest);
  await waitForEveryPod('knows the replicas and the other Sentinels', async (pod) =>
    /status=ok,.*slaves=2,sentinels=3/.test(
      await runRedisCli(namespace, pod, [...SENTINEL_PORT, 'INFO', 'sentinel']),
    ),
  );
  await waitForSync(namespace);
  await runRedisCli(namespace, FIRST_MASTER, ['-e', 'MSET', ...KEYS.flatMap((key) => [key, key])]);
  await waitForEveryPod(
    'has all keys',
    async (pod) => (await countIntactKeys(namespace, pod)) === KEYS.length,
  );
}

/** Restarts the pods of a manifest with `rollout`, and checks that no key is lost. */
async function restartWithKeys(purpose: string, file: string): Promise<string> {
  const namespace = await makeNamespace(purpose, 'privileged');
  await startRedisWithKeys(namespace, file);

  const { code, output, evicted } = await runRollout(namespace, [
    'statefulset/redis',
    '--restart',
    '--failover',
    '--yes',
    '--timeout=8m',
  ]);

  await waitForSync(namespace);
  const counts = await Promise.all(PODS.map((pod) => countIntactKeys(namespace, pod)));
  assert.deepEqual(
    counts,
    PODS.map(() => KEYS.length),
    `the pods have ${counts.join(', ')} of ${KEYS.length} keys`,
  );
  assert.equal(code, 0, output);
  assert.deepEqual([...evicted].sort(), PODS);
  assert.equal(evicted.at(-1), FIRST_MASTER);
  return `evicted ${evicted.join(', ')}; every pod has all ${KEYS.length} keys`;
}

clusterCase('whole', 'a rollout waits for slow Sentinel replicas', () =>
  restartWithKeys('sentinel', 'sentinel.yaml'),
);

clusterCase(
  'whole',
  'a rollout of Sentinels that use only addresses needs no headless Service',
  () => restartWithKeys('addresses', 'sentinel-addresses.yaml'),
);
