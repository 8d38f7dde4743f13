import { join } from 'node:path';
import { before } from 'node:test';
import { clusterCase } from '../harness/case.ts';
import { type Ensemble, waitUntilHealthy } from '../harness/ensemble.ts';
import { type FaultInjector, startFaultInjector } from '../harness/fault-injector.ts';
import { assertStopWaitsForRepair } from '../harness/hold.ts';
import { runKubectl, startApi } from '../harness/kubernetes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { startTimeline, type Timeline } from '../harness/timeline.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const START_MS = 300_000;
const MESH = { 'sidecar.istio.io/inject': 'true' };
const EXAMPLE = join(import.meta.dirname, '../../../../deploy/examples/zookeeper-istio');

let ensemble: Ensemble;
let faults: FaultInjector;
let timeline: Timeline;

before(async () => {
  const api = await startApi();
  const namespace = await makeNamespace('mesh-hold', 'privileged');
  ensemble = { namespace, api, pods: PODS };
  faults = await startFaultInjector();
  timeline = startTimeline(ensemble);
  for (const file of ['peerauthentication.yaml', 'quick-elections.yaml']) {
    await runKubectl(namespace, ['apply', `--filename=${join(EXAMPLE, file)}`]);
  }
  const components = ['native-sidecar', 'native-sidecar-gate', 'hold'];
  const annotations = {
    'sidecar.istio.io/nativeSidecar': 'true',
    'traffic.sidecar.istio.io/excludeInboundPorts': '4888',
  };
  const labels = { 'app.kubernetes.io/name': 'zookeeper', ...MESH };
  const set = await renderExample({
    components: components.map((name) => `components/${name}`),
    statefulSet: [{ op: 'add', path: '/spec/template/metadata', value: { annotations, labels } }],
  });
  await apply(namespace, set);
  await waitUntilHealthy(ensemble, START_MS);
});

clusterCase(
  'whole',
  'in the mesh, a deleted pod waits to stop until a partitioned member is back',
  () => assertStopWaitsForRepair({ ensemble, faults, timeline, client: MESH }),
);
