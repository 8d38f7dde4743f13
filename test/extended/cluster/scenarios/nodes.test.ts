// Drains and loses the nodes of a gated ensemble that has one member on each of three nodes.
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { before } from 'node:test';
import { eventually } from '../../../support/eventually.ts';
import { cacheFolder } from '../harness/cache.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { diagnose } from '../harness/diagnosing.ts';
import { type Ensemble, getPod, isReady, waitUntilHealthy } from '../harness/ensemble.ts';
import { kubectl, runKubectl, startApi } from '../harness/kubernetes.ts';
import { type Ledger, startLedger } from '../harness/ledger.ts';
import { readCommandBlocks } from '../harness/manual.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { listPodNames } from '../harness/rollout-fixture.ts';
import { openShell, type Shell } from '../harness/shell.ts';
import { addWorker, type Worker } from '../harness/workers.ts';

const PODS = listPodNames(3);
const TIMEOUT_MS = 300_000;

let ensemble: Ensemble;
let ledger: Ledger;
let shell: Shell;
/** The nodes of zookeeper-1 and zookeeper-2. The first node also runs the control plane, so it stays untouched. */
let second: Worker;
let third: Worker;

before(async () => {
  [second, third] = await Promise.all([addWorker(2), addWorker(3)]);
  const api = await startApi();
  const namespace = await makeNamespace('nodes');
  ensemble = { namespace, api, pods: PODS };
  shell = await openShell(namespace);
  await apply(namespace, createVolume(namespace, 'zookeeper-1', second));
  await apply(namespace, createVolume(namespace, 'zookeeper-2', third));
  const tolerations = [{ key: 'worker', operator: 'Exists' }];
  await apply(namespace, await renderExample({ pod: { tolerations } }));
  ledger = await startLedger(api, namespace, PODS);
});

/** A local volume that is reserved for the pod's claim keeps the pod on the worker. */
function createVolume(namespace: string, pod: string, { name: node }: Worker): string {
  const name = `${namespace}-${pod}`;
  const path = join(cacheFolder, 'state/volumes', name);
  mkdirSync(path);
  const onNode = { key: 'kubernetes.io/hostname', operator: 'In', values: [node] };
  const spec = {
    capacity: { storage: '10Gi' },
    accessModes: ['ReadWriteOnce'],
    claimRef: { namespace, name: `data-${pod}` },
    local: { path },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
  };
  return JSON.stringify({ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec });
}

/** Runs the manual's drain procedure as printed. */
async function drainByManual({ name }: Worker, pod: string) {
  const [lines = []] = readCommandBlocks('Draining a node');
  const script = lines
    .join('\n')
    .replaceAll('NAMESPACE', ensemble.namespace)
    .replaceAll('NAME', 'zookeeper')
    .replaceAll('NODE', name)
    .replaceAll('POD', pod);
  const result = await shell.attempt(script);
  console.log(result.output.replace(/^/gm, '    '));
  return result;
}

/** Asks whether the PodDisruptionBudget would let a plain drain evict the pod. */
async function isEvictionAllowed(name: string): Promise<boolean> {
  const { api, namespace } = ensemble;
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
  const path = `/api/v1/namespaces/${namespace}/pods/${name}/eviction?dryRun=All`;
  const { status, body } = await api.post(path, eviction);
  assert.ok(status === 201 || status === 429, body);
  return status === 201;
}

async function startMeasurement(): Promise<void> {
  // A case that failed may have left a node cordoned.
  await kubectl(['uncordon', second.name, third.name]);
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  // `--may-stop` refuses every stop until all pods have been ready for `minReadySeconds`.
  await runKubectl(ensemble.namespace, [
    'wait',
    'statefulset/zookeeper',
    `--for=jsonpath={.status.availableReplicas}=${PODS.length}`,
    `--timeout=${TIMEOUT_MS}ms`,
  ]);
  await ledger.waitForMembers(PODS.length);
  await ledger.reset();
}

clusterCase('whole', 'a drain evicts one member, and a second drain is refused', async () => {
  await startMeasurement();
  assert.equal((await drainByManual(second, 'zookeeper-1')).code, 0);
  assert.equal(isReady(await getPod(ensemble.namespace, 'zookeeper-1')), false);
  await ledger.waitForMembers(2);
  assert.equal(await isEvictionAllowed('zookeeper-2'), false);
  const { code, output } = await drainByManual(third, 'zookeeper-2');
  assert.notEqual(code, 0);
  assert.match(output.replace(/\s+/g, ' '), /zookeeper-1.*cannot be scheduled/);
  await ledger.waitForWrites();
  await kubectl(['uncordon', second.name, third.name]);
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  return (await ledger.verify(PODS.length)).summary;
});

clusterCase(
  'whole',
  "the manual's drain stops while the pod of a lost node is still Ready",
  async () => {
    const { namespace } = ensemble;
    await startMeasurement();
    const { uid } = (await getPod(namespace, 'zookeeper-1')).metadata;
    const restore = await third.cut();
    const cutMs = performance.now();
    const countSeconds = () => formatSeconds((performance.now() - cutMs) / 1000);

    assert.notEqual((await drainByManual(second, 'zookeeper-1')).code, 0);
    const refusedAfter = countSeconds();
    const { metadata } = await getPod(namespace, 'zookeeper-1');
    assert.deepEqual([metadata.uid, metadata.deletionTimestamp], [uid, undefined]);
    await ledger.waitForWrites();
    assert.ok(isReady(await getPod(namespace, 'zookeeper-2')), 'the lost pod is still Ready');
    const early = await diagnose(namespace);
    console.log(early.out);
    assert.notEqual(early.code, 0, early.out);

    await eventually({
      what: 'Kubernetes marks the lost pod as unready',
      withinMs: TIMEOUT_MS,
      check: async () => (isReady(await getPod(namespace, 'zookeeper-2')) ? null : true),
    });
    const window = countSeconds();
    const late = await diagnose(namespace);
    console.log(late.out);
    assert.equal(late.code, 1, late.out);
    assert.match(late.out, /^node-not-ready /m);
    assert.equal(await isEvictionAllowed('zookeeper-1'), false);

    await restore();
    await runKubectl(namespace, ['uncordon', second.name]);
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const [earlyTime, lateTime] = [early, late].map(({ ms }) => formatSeconds(ms / 1000));
    const { summary } = await ledger.verify(PODS.length);
    return `the drain stopped after ${refusedAfter}; the lost pod stayed Ready for ${window}; diagnose took ${earlyTime} before that and ${lateTime} afterwards; ${summary}`;
  },
);
