import { before } from 'node:test';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { waitUntilHealthy } from '../harness/ensemble.ts';
import { type Api, startApi } from '../harness/kubernetes.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { deletePods } from '../harness/pod-deletion.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const TIMEOUT_MS = 120_000;
/** This limit is shorter than the grace period, which proves that the probe exits on SIGTERM. */
const GONE_WITHIN_S = 20;

const NATIVE = 'components/native-sidecar';
const VARIANTS = [
  { name: 'observe', components: ['components/observe'] },
  { name: 'native', components: [NATIVE] },
  { name: 'native-gate', components: [NATIVE, 'components/native-sidecar-gate'] },
] as const;

let api: Api;

before(async () => {
  api = await startApi();
});

for (const { name, components } of VARIANTS) {
  clusterCase('whole', `the example with ${components.join(' and ')} becomes healthy`, async () => {
    const namespace = await makeNamespace(name);
    const from = performance.now();
    await apply(namespace, await renderExample({ components }));
    await waitUntilHealthy({ namespace, api, pods: PODS }, TIMEOUT_MS);
    const tookMs = performance.now() - from;
    const deleted = performance.now();
    await deletePods(namespace, 'zookeeper-2');
    const gone = (performance.now() - deleted) / 1000;
    await dropNamespace(namespace);
    if (gone > GONE_WITHIN_S) throw new Error(`the pod took ${gone} s to end`);
    return `healthy after ${formatSeconds(tookMs / 1000)}, a deleted pod is gone after ${formatSeconds(gone)}`;
  });
}
