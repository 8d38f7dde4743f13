import { before } from 'node:test';
import { runInject } from '../../../cli/inject/fixtures.ts';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { HEALTHY, START_MS, waitForFirstLine } from '../harness/diagnosing.ts';
import { getPod, isReady } from '../harness/ensemble.ts';
import { startFaultInjector } from '../harness/fault-injector.ts';
import { IMAGES } from '../harness/images.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];

let namespace: string;

before(async () => {
  namespace = await makeNamespace('other-ports');
});

/** Waits until as many pods are ready as wanted. */
async function ready(many: number, withinMs: number): Promise<string> {
  const startMs = performance.now();
  await eventually({
    what: `${many} ready pods`,
    withinMs,
    check: async () => {
      const pods = await Promise.all(PODS.map((pod) => getPod(namespace, pod)));
      return pods.filter(isReady).length === many || null;
    },
  });
  return formatSeconds((performance.now() - startMs) / 1_000);
}

clusterCase(
  'whole',
  'inject --gate and diagnose handle a ZooKeeper with custom ports',
  async () => {
    const faults = await startFaultInjector();
    const text = (await renderExample({ components: [] }))
      .replaceAll('2181', '12181')
      .replaceAll('2888', '12888')
      .replaceAll('3888', '13888');
    await apply(namespace, runInject(text, '--gate', `--image=${IMAGES.probe}`).text);
    const began = await ready(3, START_MS);
    await waitForFirstLine(namespace, { line: HEALTHY, code: 0 });
    const heal = [
      await faults.isolate(namespace, 'zookeeper-1'),
      await faults.isolate(namespace, 'zookeeper-2'),
    ];
    const lost = await ready(0, 60_000);
    const output = await waitForFirstLine(namespace, { line: /^NOT HEALTHY/, code: 1 });
    for (const one of heal) await one();
    return `ready after ${began}; no pod ready ${lost} after two were partitioned, and ${output}; all back after ${await ready(3, START_MS)}`;
  },
);
