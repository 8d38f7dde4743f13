import assert from 'node:assert/strict';
import { clusterCase } from '../harness/case.ts';
import { waitForHealthyDiagnosis } from '../harness/diagnosing.ts';
import { runKubectl } from '../harness/kubernetes.ts';
import { MESH } from '../harness/mesh.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';

const CODE = 'peer-sidecars-unreachable';

clusterCase(
  'whole',
  "diagnose reports that STRICT blocks the sidecars' port, and its remedy works",
  async () => {
    const namespace = await makeNamespace('mesh-peers', 'privileged');
    await MESH.enable(namespace);
    // Unlike `inject`, the component does not exclude the sidecars' port from the mesh.
    const manifest = await renderExample({
      components: ['components/observe'],
      // Only a sidecar that asks its peers uses that port.
      probe: { QUORUM_PROBE_ASK: 'server,peers' },
    });
    await apply(namespace, manifest);
    const { causes } = await waitForHealthyDiagnosis(namespace, [], (diagnosis) =>
      diagnosis.causes.some(({ code, certainty }) => code === CODE && certainty === 'confirmed'),
    );
    const remedy = causes.find(({ code }) => code === CODE)?.remedy ?? '';
    assert.match(
      remedy,
      /^Add \{name: tcp-probe, port: 4888\} to the ports of the headless Service/,
    );

    const patch = [{ op: 'add', path: '/spec/ports/-', value: { name: 'tcp-probe', port: 4888 } }];
    await runKubectl(namespace, [
      ...['patch', 'service/zookeeper-headless', '--type=json'],
      `--patch=${JSON.stringify(patch)}`,
    ]);
    await waitForHealthyDiagnosis(
      namespace,
      [],
      (diagnosis) =>
        diagnosis.gaps.length === 0 && diagnosis.causes.every(({ code }) => code !== CODE),
    );
    return 'the finding cleared without a restart';
  },
);
