import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before } from 'node:test';
import { clusterCase } from '../harness/case.ts';
import { type Ensemble, getPod, isReady, waitUntilHealthy } from '../harness/ensemble.ts';
import { listEvictedPods } from '../harness/evictions.ts';
import { expectNoSidecar, listPodFields, openGuide } from '../harness/install-guide.ts';
import { runKubectl, startApi } from '../harness/kubernetes.ts';
import { readApplyCommand, readCodeBlocks, readPastedStatefulSet } from '../harness/manual.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';
import { renderExample } from '../harness/overlay.ts';
import { loadReadmeAlerts } from '../harness/readme-alert.ts';
import { expectReadmeOutput } from '../harness/readme-commands.ts';
import { withLedger } from '../harness/rollout-fixture.ts';
import { openShell } from '../harness/shell.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const TIMEOUT_MS = 240_000;

let api: Ensemble['api'];

before(async () => {
  api = await startApi();
});

type Step = 'monitoring' | 'readiness';

/** Returns the example's manifests with the YAML of a step of the README. */
function paste(step: Step): Promise<string> {
  return renderExample({ components: [], mergePatch: readPastedStatefulSet(step) });
}

/** Installs the YAML of a step of the README in a new namespace, and checks the `curl` commands on a follower. */
async function installReadmeStep(step: Step): Promise<Ensemble> {
  const installed = { namespace: await makeNamespace(`readme-${step}`), api, pods: PODS };
  const shell = await openShell(installed.namespace);
  writeFileSync(join(shell.folder, 'statefulset.yaml'), await paste(step));
  await shell.run(readApplyCommand());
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

for (const step of ['monitoring', 'readiness'] as const)
  clusterCase('whole', `the guide's commands remove the pasted YAML for ${step}`, () =>
    withLedger(`pasted-${step}`, PODS.length, async ({ namespace, ledger }) => {
      const user = await openGuide(namespace);
      user.write('statefulset.yaml', await paste(step));
      await user.run(readApplyCommand());
      await waitUntilHealthy({ namespace, api, pods: PODS }, TIMEOUT_MS);
      await ledger.waitForMembers(PODS.length);
      await ledger.reset();
      assert.match(
        await user.run('kubectl logs zookeeper-0 --tail=1'),
        /Defaulted container "zookeeper"/,
      );

      const onDelete = { op: 'add', path: '/spec/updateStrategy', value: { type: 'OnDelete' } };
      user.write(
        'statefulset.yaml',
        await renderExample({ components: [], statefulSet: [onDelete] }),
      );
      const output = await user.follow('Remove the pasted YAML');
      assert.deepEqual(new Set(listEvictedPods(output)), new Set(PODS));
      await expectNoSidecar(user);

      const uids = await listPodFields(user, '.metadata.uid');
      const [, switchBack = ''] = readCodeBlocks('Switching to OnDelete and back', 'sh');
      await user.run(switchBack.replace('NAME', 'zookeeper'));
      await user.run('kubectl rollout status statefulset/zookeeper');
      assert.equal(await listPodFields(user, '.metadata.uid'), uids);
      return (await ledger.verify(PODS.length)).summary;
    }),
  );
