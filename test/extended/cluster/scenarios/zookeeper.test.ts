import assert from 'node:assert/strict';
import { before } from 'node:test';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import {
  type Ensemble,
  fetchReport,
  getPod,
  listContainerStatuses,
  waitUntilHealthy,
} from '../harness/ensemble.ts';
import { type FaultInjector, startFaultInjector } from '../harness/fault-injector.ts';
import { startApi } from '../harness/kubernetes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { deletePods } from '../harness/pod-deletion.ts';
import { startTimeline, type Timeline } from '../harness/timeline.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const TIMEOUT_MS = 120_000;
const DETECTION_TIMEOUT_MS = 30_000;

let ensemble: Ensemble;
let faults: FaultInjector;
let timeline: Timeline;

before(async () => {
  const api = await startApi();
  ensemble = { namespace: await makeNamespace('zookeeper'), api, pods: PODS };
  faults = await startFaultInjector();
  timeline = startTimeline(ensemble);
});

clusterCase(
  'whole',
  'the gated example becomes healthy under the restricted Pod Security level',
  async () => {
    const from = timeline.now();
    await apply(ensemble.namespace, await renderExample());
    const { leader } = await waitUntilHealthy(ensemble, TIMEOUT_MS);
    assert.equal((await fetchReport(ensemble, leader)).quorum.votes, 3);
    const ready = await Promise.all(
      PODS.map((pod) => timeline.waitFor(from, pod, 'endpoints', true, DETECTION_TIMEOUT_MS)),
    );
    return `three members in the client service after ${formatSeconds(Math.max(...ready))}`;
  },
);

clusterCase(
  'whole',
  'a leader whose server is killed leaves the client service until it serves again',
  async () => {
    const { leader } = await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const from = timeline.now();
    await faults.kill(ensemble.namespace, leader, 'zookeeper');
    await timeline.waitFor(from, leader, 'endpoints', false, DETECTION_TIMEOUT_MS);
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    return describeDelays(from, leader);
  },
);

clusterCase('whole', 'a follower that is partitioned leaves the client service', async () => {
  const { followers } = await waitUntilHealthy(ensemble, TIMEOUT_MS);
  return await isolateMember(followers[0] ?? '');
});

clusterCase('whole', 'a leader that is partitioned leaves the client service', async () => {
  const { leader } = await waitUntilHealthy(ensemble, TIMEOUT_MS);
  return await isolateMember(leader);
});

clusterCase(
  'whole',
  'a killed probe makes its pod unready until it restarts, and does not restart the server',
  async () => {
    const { followers } = await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const victim = followers[0] ?? '';
    const restarts = () => countRestarts(victim, 'zookeeper');
    const earlier = await restarts();
    const from = timeline.now();
    await faults.kill(ensemble.namespace, victim, 'quorum-probe');
    await timeline.waitFor(from, victim, 'endpoints', false, DETECTION_TIMEOUT_MS);
    await timeline.waitFor(from, victim, 'endpoints', true, DETECTION_TIMEOUT_MS);
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    assert.equal(await restarts(), earlier, 'the server was not restarted');
    return describeDelays(from, victim);
  },
);

clusterCase('whole', 'a member whose pod is deleted rejoins the quorum', async () => {
  const { followers } = await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const victim = followers[0] ?? '';
  const { metadata } = await getPod(ensemble.namespace, victim);
  const from = timeline.now();
  await deletePods(ensemble.namespace, victim);
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  assert.notEqual((await getPod(ensemble.namespace, victim)).metadata.uid, metadata.uid);
  return describeDelays(from, victim);
});

async function isolateMember(victim: string): Promise<string> {
  const heal = await faults.isolate(ensemble.namespace, victim);
  const from = timeline.now();
  const until = (source: 'probe' | 'kubelet' | 'endpoints') =>
    timeline.waitFor(from, victim, source, false, DETECTION_TIMEOUT_MS);
  const [probe, kubelet, endpoints] = await Promise.all([
    until('probe'),
    until('kubelet'),
    until('endpoints'),
  ]);
  await heal();
  const healed = timeline.now();
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const back = await timeline.waitFor(healed, victim, 'endpoints', true, DETECTION_TIMEOUT_MS);
  return `unready by the probe after ${formatSeconds(probe)}, by the kubelet ${formatSeconds(kubelet)}, out of the client service ${formatSeconds(endpoints)}; back ${formatSeconds(back)} after the repair`;
}

async function countRestarts(pod: string, container: string): Promise<number | undefined> {
  const statuses = listContainerStatuses(await getPod(ensemble.namespace, pod));
  return statuses.find(({ name }) => name === container)?.restartCount;
}

function describeDelays(from: number, pod: string): string {
  const changes = timeline.since(from, pod, 'endpoints');
  return changes
    .map(({ after, ready }) => `${ready ? 'in' : 'out'} after ${formatSeconds(after)}`)
    .join(', ');
}
