import assert from 'node:assert/strict';
import { before } from 'node:test';
import { clusterCase } from '../harness/case.ts';
import { type Ensemble, getPod, isReady, waitUntilHealthy } from '../harness/ensemble.ts';
import { runKubectl, startApi } from '../harness/kubernetes.ts';
import { readPastedStatefulSet } from '../harness/manual.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { loadReadmeAlerts } from '../harness/readme-alert.ts';
import { expectReadmeOutput } from '../harness/readme-commands.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const TIMEOUT_MS = 240_000;

let api: Ensemble['api'];

before(async () => {
  api = await startApi();
});

/** Installs the YAML of a step of the README in a new namespace, and checks the `curl` commands on a follower. */
async function installReadmeStep(step: 'monitoring' | 'readiness'): Promise<Ensemble> {
  const installed = { namespace: await makeNamespace(`readme-${step}`), api, pods: PODS };
  const mergePatch = readPastedStatefulSet(step);
  await apply(installed.namespace, await renderExample({ components: [], mergePatch }));
  const [follower] = (await waitUntilHealthy(installed, TIMEOUT_MS)).followers;
  assert.ok(follower !== undefined, 'the ensemble has no follower');
  await expectReadmeOutput(installed.namespace, follower);
  return installed;
}

clusterCase(
  'quick',
  "the README's manifests, curl commands and alert work as printed",
  async () => {
    const monitored = await installReadmeStep('monitoring');
    const alert = await loadReadmeAlerts(monitored);
    await alert.waitUntilInactive();
    await runKubectl(monitored.namespace, ['scale', 'statefulset/zookeeper', '--replicas=1']);
    // The rule waits for a minute before it fires, and the next step of the README uses that time.
    const gated = await installReadmeStep('readiness');
    await dropNamespace(gated.namespace);
    const summary = await alert.waitFor(
      'EnsembleRejectsWrites',
      'quorum_probe_in_quorum{pod="zookeeper-0"} == 0',
    );
    const survivor = await getPod(monitored.namespace, 'zookeeper-0');
    assert.ok(isReady(survivor), 'the monitoring container must not make its pod unready');
    await alert.stop();
    await dropNamespace(monitored.namespace);
    return `both manifests respond as printed, and the alert says: ${summary}`;
  },
);
