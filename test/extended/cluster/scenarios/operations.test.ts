// Runs everyday kubectl commands against the gated example. gate.test.ts has the rollouts.
import assert from 'node:assert/strict';
import { before } from 'node:test';
import type { Report } from '../../../../src/common/model/report.ts';
import { eventually } from '../../../support/eventually.ts';
import { startProgram } from '../../../support/programs.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import {
  type Ensemble,
  fetchReport,
  getPod,
  isReady,
  listContainerStatuses,
  waitUntilHealthy,
} from '../harness/ensemble.ts';
import { IMAGES } from '../harness/images.ts';
import { kubectl, runKubectl, startApi } from '../harness/kubernetes.ts';
import { makeNamespace, TEST_LABEL } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { countMaxUnready, startTimeline, type Timeline } from '../harness/timeline.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const POD = 'zookeeper-0';
const TIMEOUT_MS = 120_000;

let ensemble: Ensemble;
let timeline: Timeline;

before(async () => {
  const api = await startApi();
  const namespace = await makeNamespace('operations');
  ensemble = { namespace, api, pods: PODS };
  timeline = startTimeline(ensemble);
  // The label is unique, so that the drain evicts no other pod in the cluster.
  const label = {
    op: 'add',
    path: `/spec/template/metadata/labels/${TEST_LABEL}`,
    value: namespace,
  };
  await apply(namespace, await renderExample({ statefulSet: [label] }));
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
});

clusterCase('whole', 'kubectl exec scans in the container, which has no shell', async () => {
  const scan = ['/nodejs/bin/node', '/app/dist/main.js', 'scan', '--json'];
  const exec = ['exec', POD, '--container=quorum-probe', '--', ...scan];
  const report: Report = JSON.parse(await runKubectl(ensemble.namespace, exec));
  assert.equal(report.verdict, 'healthy');
  return `${report.role}, ${report.verdict}`;
});

clusterCase('whole', 'the page is read through kubectl port-forward', async () => {
  const forward = ['port-forward', `pod/${POD}`, ':4888'];
  const forwarding = startProgram(['kubectl', '--namespace', ensemble.namespace, ...forward]);
  try {
    const port = /127\.0\.0\.1:(\d+)/.exec(await forwarding.nextLine())?.[1];
    const answer = await fetch(`http://127.0.0.1:${port}/`);
    assert.equal(answer.status, 200);
    const page = await answer.text();
    assert.match(page, /zookeeper-0/);
    return `${page.length} characters`;
  } finally {
    await forwarding.stop();
  }
});

clusterCase(
  'whole',
  'the image as an ephemeral container scans the pod that it is added to',
  async () => {
    const { namespace } = ensemble;
    const container = ['--container=look', '--profile=restricted', `--image=${IMAGES.probe}`];
    const scan = ['scan', '--json', '--ensemble-size=3'];
    await runKubectl(namespace, ['debug', POD, ...container, '--arguments-only', '--', ...scan]);
    const report = await eventually({
      what: 'the ephemeral container has printed its report',
      withinMs: 30_000,
      check: async (): Promise<Report> =>
        JSON.parse(await runKubectl(namespace, ['logs', POD, '--container=look'])),
    });
    assert.equal(report.inQuorum, true);
    return `${report.role}, ${report.verdict}`;
  },
);

clusterCase(
  'whole',
  'a drain of two followers evicts one, and the PodDisruptionBudget protects the other',
  async () => {
    const { namespace } = ensemble;
    // The leader is left out, because followers are unready during an election and the
    // PodDisruptionBudget allows evicting unready pods.
    const { followers } = await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const node = (await getPod(namespace, 'zookeeper-0')).spec.nodeName ?? '';
    const from = timeline.now();
    const named = `statefulset.kubernetes.io/pod-name in (${followers.join(',')})`;
    const selector = `--pod-selector=${TEST_LABEL}=${namespace},${named}`;
    const drain = ['drain', node, selector, '--delete-emptydir-data'];
    try {
      // On a single node the evicted pod cannot be rescheduled, so the drain times out.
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
  'pods added beyond a static member list are not ready, and the members stay ready',
  async () => {
    const { namespace } = ensemble;
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const from = timeline.now();
    await runKubectl(namespace, ['scale', 'statefulset/zookeeper', '--replicas=5']);
    await eventually({
      what: 'the probe of zookeeper-3 reports not-a-member',
      withinMs: TIMEOUT_MS,
      check: async () => {
        const { findings } = await fetchReport(ensemble, 'zookeeper-3');
        return findings.find(({ code }) => code === 'not-a-member') ?? null;
      },
    });
    const added = await getPod(namespace, 'zookeeper-3');
    const probe = listContainerStatuses(added).find(({ name }) => name === 'quorum-probe');
    assert.equal(probe?.restartCount, 0);
    assert.equal(isReady(added), false);
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    await runKubectl(namespace, ['scale', 'statefulset/zookeeper', '--replicas=3']);
    await eventually({
      what: 'the added pods are gone',
      withinMs: TIMEOUT_MS,
      check: async () =>
        (await runKubectl(namespace, ['get', 'pods', '--output=name'])).includes('zookeeper-3')
          ? null
          : true,
    });
    assert.equal(countMaxUnready(timeline, from, PODS, 'endpoints'), 0);
    return 'the added pod reports not-a-member, and the three members stay ready';
  },
);
