import assert from 'node:assert/strict';
import { before } from 'node:test';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { type Ensemble, getPod, isReady, type Pod, waitUntilHealthy } from '../harness/ensemble.ts';
import { type FaultInjector, startFaultInjector } from '../harness/fault-injector.ts';
import { measureImpact, restartStatefulSet } from '../harness/impact.ts';
import { runKubectl, startApi } from '../harness/kubernetes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { startTimeline, type Timeline } from '../harness/timeline.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const TIMEOUT_MS = 240_000;
const DETECTION_TIMEOUT_MS = 60_000;
/** This period is several times longer than the controller would need to delete a second pod. */
const OBSERVATION_MS = 15_000;
/** Two members that form a quorum become ready in either order, because each kubelet probe has its own period. */
const READINESS_LAG_MS = 4_000;

let ensemble: Ensemble;
let faults: FaultInjector;
let timeline: Timeline;

before(async () => {
  const api = await startApi();
  ensemble = { namespace: await makeNamespace('gate'), api, pods: PODS };
  faults = await startFaultInjector();
  timeline = startTimeline(ensemble);
});

const measure = (what: () => Promise<unknown>) => measureImpact(ensemble, timeline, what);
const rollOut = () => restartStatefulSet(ensemble.namespace, 'zookeeper');

async function remove(...pods: readonly string[]): Promise<void> {
  await runKubectl(ensemble.namespace, ['delete', 'pod', '--wait=false', ...pods]);
}

const listPods = (): Promise<readonly Pod[]> =>
  Promise.all(PODS.map((pod) => getPod(ensemble.namespace, pod)));

clusterCase('quick', 'the gated example starts one member after the other', async () => {
  const from = timeline.now();
  await apply(ensemble.namespace, await renderExample());
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  return `healthy after ${formatSeconds(timeline.now() - from)}`;
});

clusterCase(
  'whole',
  'a rolling update right after the first start replaces one pod at a time',
  async () => {
    const { gap, longestGapMs, away } = await measure(rollOut);
    assert.equal(away, 1, 'only one server may be down at a time');
    assert.ok(longestGapMs < 15_000, gap);
    return `one member down at a time, ${gap}`;
  },
);

clusterCase('quick', 'a rolling update waits while a member is partitioned', async () => {
  const { namespace } = ensemble;
  const { gap, away } = await measure(async () => {
    const heal = await faults.isolate(namespace, 'zookeeper-0', 'exceptDns');
    await timeline.waitFor(timeline.now(), 'zookeeper-0', 'kubelet', false, DETECTION_TIMEOUT_MS);
    const uids = (await listPods()).map(({ metadata }) => metadata.uid);
    await runKubectl(namespace, ['rollout', 'restart', 'statefulset/zookeeper']);
    const status = ['rollout', 'status', 'statefulset/zookeeper', `--timeout=${OBSERVATION_MS}ms`];
    await assert.rejects(runKubectl(namespace, status), /timed out/);
    for (const [index, { metadata }] of (await listPods()).entries()) {
      assert.deepEqual([metadata.uid, metadata.deletionTimestamp], [uids[index], undefined]);
    }
    await heal();
    await runKubectl(namespace, ['rollout', 'status', 'statefulset/zookeeper', '--timeout=300s']);
  });
  assert.equal(away, 1, 'only one server may be down at a time');
  return `the rollout waited until the repair, ${gap}`;
});

clusterCase(
  'whole',
  'a rollout replaces one pod at a time if all pods have been ready for a minute',
  async () => {
    await eventually({
      what: 'all pods have been ready for a minute',
      withinMs: TIMEOUT_MS,
      check: async () => {
        const since = (await listPods()).map(
          ({ status }) =>
            status.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime,
        );
        return since.every((time) => Date.now() - Date.parse(time ?? '') > 60_000) ? true : null;
      },
    });
    const { gap, away } = await measure(rollOut);
    assert.equal(away, 1, 'only one server may be down at a time');
    return `one member down at a time, ${gap}`;
  },
);

clusterCase('whole', 'five consecutive rollouts replace one pod at a time', async () => {
  const { gap, away } = await measure(async () => {
    for (let count = 0; count < 5; count += 1) await rollOut();
  });
  assert.equal(away, 1, 'only one server may be down at a time');
  return `one member down at a time, ${gap}`;
});

clusterCase(
  'whole',
  'a rolling update that is restarted halfway replaces one pod at a time',
  async () => {
    const { gap, away } = await measure(async () => {
      const { namespace } = ensemble;
      const [, , last] = await listPods();
      await runKubectl(namespace, ['rollout', 'restart', 'statefulset/zookeeper']);
      await eventually({
        what: 'zookeeper-2 has been replaced',
        withinMs: DETECTION_TIMEOUT_MS,
        check: async () => {
          const pod = await getPod(namespace, 'zookeeper-2');
          return pod.metadata.uid !== last?.metadata.uid && isReady(pod) ? true : null;
        },
      });
      await rollOut();
    });
    assert.equal(away, 1, 'only one server may be down at a time');
    return `one member down at a time, ${gap}`;
  },
);

/**
 * Injects a fault into zookeeper-0, deletes zookeeper-2, and waits until the quorum returns without
 * intervention.
 */
async function recoverWithoutFirstPod(
  injectFault: () => Promise<() => Promise<void>>,
): Promise<string> {
  const { namespace } = ensemble;
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const repair = await injectFault();
  let back: number;
  let lag: number;
  try {
    await timeline.waitFor(timeline.now(), 'zookeeper-0', 'kubelet', false, DETECTION_TIMEOUT_MS);
    const from = timeline.now();
    await remove('zookeeper-2');
    await timeline.waitFor(from, 'zookeeper-2', 'probe', false, TIMEOUT_MS);
    back = await timeline.waitFor(from, 'zookeeper-2', 'endpoints', true, TIMEOUT_MS);
    await eventually({
      what: 'zookeeper-1 is ready too',
      withinMs: READINESS_LAG_MS,
      check: async () => (isReady(await getPod(namespace, 'zookeeper-1')) ? true : null),
    });
    lag = timeline.now() - from - back;
  } finally {
    await repair();
    // ZooKeeper keeps sending to the old address of zookeeper-2 until TCP times out after 15
    // minutes.
    await remove('zookeeper-0');
  }
  return `zookeeper-2 and the quorum were back after ${formatSeconds(back)}, and zookeeper-1 was ready ${formatSeconds(lag)} later`;
}

clusterCase('whole', 'a deleted pod is recreated while zookeeper-0 is partitioned', () =>
  recoverWithoutFirstPod(() => faults.isolate(ensemble.namespace, 'zookeeper-0', 'exceptDns')),
);

clusterCase('whole', 'a deleted pod is recreated while zookeeper-0 hangs', () =>
  recoverWithoutFirstPod(async () => {
    await faults.signal(ensemble.namespace, 'zookeeper-0', 'zookeeper', 'STOP');
    return () => faults.signal(ensemble.namespace, 'zookeeper-0', 'zookeeper', 'CONT');
  }),
);

clusterCase('whole', 'a rolling update recovers after a broken template is reverted', async () => {
  const { namespace } = ensemble;
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const { gap, away } = await measure(async () => {
    const [, , last] = await listPods();
    const wrong = { name: 'zookeeper', env: [{ name: 'JVMFLAGS', value: '-XX:NoSuchFlag' }] };
    const template = { spec: { containers: [wrong] } };
    const patch = JSON.stringify({ spec: { template } });
    await runKubectl(namespace, ['patch', 'statefulset', 'zookeeper', `--patch=${patch}`]);
    await eventually({
      what: 'the server of zookeeper-2 is in a crash loop',
      withinMs: DETECTION_TIMEOUT_MS,
      check: async () => {
        const { metadata, status } = await getPod(namespace, 'zookeeper-2');
        const server = status.containerStatuses?.find(({ name }) => name === 'zookeeper');
        return metadata.uid !== last?.metadata.uid && (server?.restartCount ?? 0) > 0 ? true : null;
      },
    });
    await runKubectl(namespace, ['rollout', 'undo', 'statefulset/zookeeper']);
    await remove('zookeeper-2');
    await runKubectl(namespace, ['rollout', 'status', 'statefulset/zookeeper', '--timeout=300s']);
  });
  assert.equal(away, 1, 'only one server may be down at a time');
  return `the rollout continued, ${gap}`;
});

clusterCase('whole', 'the ensemble recovers after all pods are deleted', async () => {
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  return `healthy again without intervention, ${(await measure(() => remove(...PODS))).gap}`;
});

clusterCase(
  'whole',
  'the ensemble recovers after two of three pods are deleted at once',
  async () => {
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const two = () => remove('zookeeper-0', 'zookeeper-1');
    return `healthy again without intervention, ${(await measure(two)).gap}`;
  },
);
