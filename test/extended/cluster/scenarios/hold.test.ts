import assert from 'node:assert/strict';
import { before } from 'node:test';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { type Ensemble, getPod, waitUntilHealthy } from '../harness/ensemble.ts';
import { type FaultInjector, startFaultInjector } from '../harness/fault-injector.ts';
import { assertStopWaitsForRepair, ELECTION_MS } from '../harness/hold.ts';
import { runKubectl, startApi } from '../harness/kubernetes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { deletePods } from '../harness/pod-deletion.ts';
import { startTimeline, type Timeline } from '../harness/timeline.ts';
import { startWriter } from '../harness/writer.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const TIMEOUT_MS = 150_000;
/** This limit is well below the 60 s for which the preStop hook can delay a stop. */
const AT_ONCE_S = 30;

let ensemble: Ensemble;
let faults: FaultInjector;
let timeline: Timeline;

before(async () => {
  const api = await startApi();
  ensemble = { namespace: await makeNamespace('hold'), api, pods: PODS };
  faults = await startFaultInjector();
  timeline = startTimeline(ensemble);
  const native = ['native-sidecar', 'native-sidecar-gate', 'hold'];
  const components = native.map((name) => `components/${name}`);
  await apply(ensemble.namespace, await renderExample({ components }));
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
});

clusterCase('whole', 'a deleted pod waits to stop until a partitioned member is back', () =>
  assertStopWaitsForRepair({ ensemble, faults, timeline }),
);

clusterCase('whole', 'if two pods are deleted at once, one waits for the other', async () => {
  const { namespace } = ensemble;
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const stopWriter = await startWriter(namespace);
  const from = timeline.now();
  await deletePods(namespace, 'zookeeper-1', 'zookeeper-2');
  const took = timeline.now() - from;
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const { longestGapMs } = await stopWriter();
  assert.ok(longestGapMs < ELECTION_MS, `no write for ${longestGapMs} ms`);
  return `both were gone after ${formatSeconds(took)}; longest gap ${formatSeconds(longestGapMs / 1000)}`;
});

clusterCase('whole', 'an eviction of one of three healthy members is not held', async () => {
  const { namespace, api } = ensemble;
  const { followers } = await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const victim = followers[0] ?? '';
  const { uid } = (await getPod(namespace, victim)).metadata;
  const from = timeline.now();
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: victim } };
  const path = `/api/v1/namespaces/${namespace}/pods/${victim}/eviction`;
  assert.equal((await api.post(path, eviction)).status, 201);
  const took = await eventually({
    what: `${victim} has gone`,
    withinMs: TIMEOUT_MS,
    check: async () =>
      (await getPod(namespace, victim)).metadata.uid === uid ? null : timeline.now() - from,
  });
  assert.ok(took < AT_ONCE_S, `held for ${took} s`);
  return `gone after ${formatSeconds(took)}`;
});

clusterCase(
  'whole',
  'the hold delays the deletion of the whole StatefulSet by at most its wait',
  async () => {
    const { namespace } = ensemble;
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const from = timeline.now();
    await runKubectl(namespace, ['delete', 'statefulset', 'zookeeper', '--wait=false']);
    await eventually({
      what: 'no pod is left',
      withinMs: TIMEOUT_MS,
      check: async () =>
        (await runKubectl(namespace, ['get', 'pods', '--output=name'])).includes('zookeeper')
          ? null
          : true,
    });
    const took = timeline.now() - from;
    assert.ok(took < 60 + AT_ONCE_S, `held for ${took} s`);
    return `all gone after ${formatSeconds(took)}`;
  },
);
