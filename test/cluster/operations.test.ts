import assert from 'node:assert/strict';
import { before } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../support/eventually.ts';
import { clusterCase, formatSeconds } from './case.ts';
import {
  type Ensemble,
  getPod,
  isReady,
  listContainerStatuses,
  waitUntilHealthy,
} from './ensemble.ts';
import { kubectl, runKubectl, startApi } from './kubernetes.ts';
import { makeNamespace, TEST_LABEL } from './namespace.ts';
import { apply, renderExample } from './overlay.ts';
import { countMaxUnready, startTimeline, type Timeline } from './timeline.ts';
import { startWriter } from './writer.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const TIMEOUT_MS = 120_000;

let ensemble: Ensemble;
let timeline: Timeline;

before(async () => {
  const api = await startApi();
  const namespace = await makeNamespace('operations');
  ensemble = { namespace, api, pods: PODS };
  timeline = startTimeline(ensemble);
  // A label of its own, so that a drain evicts no other pod of the cluster.
  const label = {
    op: 'add',
    path: `/spec/template/metadata/labels/${TEST_LABEL}`,
    value: namespace,
  };
  await apply(namespace, await renderExample({ statefulSet: [label] }));
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
});

clusterCase('whole', 'a rolling restart under a writing client goes one by one', async () => {
  const { namespace } = ensemble;
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const stopWriter = await startWriter(namespace);
  const from = timeline.now();
  await runKubectl(namespace, ['rollout', 'restart', 'statefulset/zookeeper']);
  await runKubectl(namespace, ['rollout', 'status', 'statefulset/zookeeper', '--timeout=300s']);
  const took = timeline.now() - from;
  const { writes, longestGapMs } = await stopWriter();
  assert.equal(
    countMaxUnready(timeline, from, PODS, 'server'),
    1,
    'servers that were away at once',
  );
  const unready = countMaxUnready(timeline, from, PODS, 'endpoints');
  assert.ok(longestGapMs < 15_000, `no write for ${longestGapMs} ms`);
  return `${formatSeconds(took)}, ${writes} writes, longest gap ${formatSeconds(longestGapMs / 1000)}; at most ${unready} out of the client service at once`;
});

clusterCase(
  'whole',
  'a drain of two followers evicts one, and the budget holds the other',
  async () => {
    const { namespace } = ensemble;
    // Without the leader: while the others elect they are unready, and the example's budget lets unready pods go.
    const { followers } = await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const node = (await getPod(namespace, 'zookeeper-0')).spec.nodeName ?? '';
    const from = timeline.now();
    const named = `statefulset.kubernetes.io/pod-name in (${followers.join(',')})`;
    const selector = `--pod-selector=${TEST_LABEL}=${namespace},${named}`;
    const drain = ['drain', node, selector, '--delete-emptydir-data'];
    try {
      // Where there is one node, the evicted pod has nowhere to go, and the drain cannot end.
      await kubectl([...drain, '--timeout=15s']).catch(() => '');
    } finally {
      await kubectl(['uncordon', node]);
    }
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    assert.equal(countMaxUnready(timeline, from, PODS, 'server'), 1);
    return `one member at a time; all healthy again ${formatSeconds(timeline.now() - from)} after the drain began`;
  },
);

clusterCase(
  'whole',
  'pods added beyond a static member list are not ready, and the members stay',
  async () => {
    const { namespace } = ensemble;
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const from = timeline.now();
    await runKubectl(namespace, ['scale', 'statefulset/zookeeper', '--replicas=5']);
    const refusal = await eventually({
      what: 'the probe of zookeeper-3 refuses its configuration, which names three members',
      withinMs: TIMEOUT_MS,
      ask: async () => {
        const statuses = listContainerStatuses(await getPod(namespace, 'zookeeper-3'));
        const probe = statuses.find(({ name }) => name === 'quorum-probe');
        if (probe?.lastState?.terminated?.exitCode !== 2) return null;
        return await runKubectl(namespace, [
          'logs',
          'zookeeper-3',
          '--container=quorum-probe',
          '--previous',
        ]);
      },
    });
    assert.match(refusal, /"zookeeper-3" is not among zookeeper-0 to zookeeper-2/);
    // Long enough for a readiness that is wrong to be given.
    await sleep(10_000);
    for (const pod of ['zookeeper-3', 'zookeeper-4']) {
      assert.ok(!isReady(await getPod(namespace, pod)), pod);
    }
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    await runKubectl(namespace, ['scale', 'statefulset/zookeeper', '--replicas=3']);
    await eventually({
      what: 'the added pods are gone',
      withinMs: TIMEOUT_MS,
      ask: async () =>
        (await runKubectl(namespace, ['get', 'pods', '--output=name'])).includes('zookeeper-3')
          ? null
          : true,
    });
    assert.equal(countMaxUnready(timeline, from, PODS, 'endpoints'), 0);
    return 'the probe of each added pod ends with 2 and says why; the three stay ready';
  },
);
