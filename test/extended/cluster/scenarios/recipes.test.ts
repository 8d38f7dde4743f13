// Adds, checks and removes the sidecar with the recipes that need no CLI, while a client writes.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { deployFolder } from '../../../deploy/render.ts';
import { eventually } from '../../../support/eventually.ts';
import { runGuideDrill } from '../drills/guide-drill.ts';
import { clusterCase } from '../harness/case.ts';
import { queryProbe } from '../harness/ensemble.ts';
import { IMAGES } from '../harness/images.ts';
import {
  expectNoSidecar,
  type GuideReader,
  listPodFields,
  openGuide,
} from '../harness/install-guide.ts';
import { renderZooKeeper, withLedger } from '../harness/rollout-fixture.ts';

const MEMBERS = 3;

async function expectGatedEnsemble(user: GuideReader): Promise<void> {
  assert.match(await user.follow('Check the sidecar'), /3 of 3 voters in quorum/);
  assert.equal(
    await listPodFields(user, '.spec.containers[*].readinessProbe.httpGet.path'),
    Array(2 * MEMBERS)
      .fill('/readyz')
      .join(' '),
  );
  const path = '{.spec.minReadySeconds} {.spec.updateStrategy.type}';
  assert.equal(
    await user.run(`kubectl get sts zookeeper -o jsonpath='${path}'`),
    '20 RollingUpdate',
  );
}

clusterCase('quick', "the guide's commands for kustomize and its drill work as printed", () =>
  withLedger('kustomize', MEMBERS, async ({ api, namespace, ledger }) => {
    const user = await openGuide(namespace);
    user.write('statefulset.yaml', await renderZooKeeper());
    await user.run('kubectl apply -f statefulset.yaml');
    await ledger.waitForMembers(MEMBERS);
    await ledger.reset();

    assert.match(
      await user.follow('Prepare the ensemble'),
      /^OrderedReady\ntrue\n.*\nzookeeper +N\/A +1 /,
    );
    await user.follow('Add the sidecar with kustomize');
    await expectGatedEnsemble(user);
    await eventually({
      what: "the status page shows the ensemble through the API server's proxy",
      withinMs: 30_000,
      check: async () => {
        const { status, body } = await queryProbe({ api, namespace, pods: [] }, 'zookeeper-0', '/');
        return status === 200 && /<html.*3 of 3 voters in quorum/s.test(body) ? true : null;
      },
    });
    await runGuideDrill({ api, namespace, ledger });
    await user.follow('Remove the sidecar with kustomize');
    await expectNoSidecar(user);
    return (await ledger.verify(MEMBERS)).summary;
  }),
);

/** The defaults of Bitnami's chart for the keys that the guide uses. */
const CHART_VALUES = `podManagementPolicy: Parallel
updateStrategy: {type: RollingUpdate, rollingUpdate: {}}
podLabels: {}
sidecars: []
extraVolumes: []
`;

/** Applies those keys to the example's StatefulSet, because Bitnami's images are no longer published. */
const CHART_TEMPLATE = `{{- $set := .Files.Get "statefulset.json" | fromJson }}
{{- $pod := $set.spec.template.spec }}
{{- $_ := set $set.spec "podManagementPolicy" .Values.podManagementPolicy }}
{{- $_ := set $set.spec "updateStrategy" .Values.updateStrategy }}
{{- $_ := merge $set.spec.template.metadata.labels .Values.podLabels }}
{{- with .Values.customReadinessProbe }}{{ $_ := set (first $pod.containers) "readinessProbe" . }}{{ end }}
{{- $_ := set $pod "containers" (concat $pod.containers .Values.sidecars) }}
{{- $_ := set $pod "volumes" (concat $pod.volumes .Values.extraVolumes) }}
{{ toYaml $set }}
`;

async function writeChart(user: GuideReader): Promise<void> {
  const documents = parseAllDocuments(await renderZooKeeper());
  const set = documents.find((one) => one.get('kind') === 'StatefulSet');
  const others = documents.filter((one) => one !== set).map((one) => JSON.stringify(one));
  user.write('CHART/Chart.yaml', 'apiVersion: v2\nname: zookeeper\nversion: 1.0.0\n');
  user.write('CHART/values.yaml', CHART_VALUES);
  user.write('CHART/statefulset.json', JSON.stringify(set));
  user.write('CHART/templates/statefulset.yaml', CHART_TEMPLATE);
  for (const [index, text] of others.entries()) user.write(`CHART/templates/${index}.yaml`, text);
}

clusterCase('whole', "the guide's commands for the values file work as printed", () =>
  withLedger('helm', MEMBERS, async ({ namespace, ledger }) => {
    const user = await openGuide(namespace);
    await writeChart(user);
    await user.run('helm install zookeeper CHART');
    await ledger.waitForMembers(MEMBERS);
    await ledger.reset();

    const uids = await listPodFields(user, '.metadata.uid');
    user.write('values.yaml', 'podManagementPolicy: OrderedReady\n');
    await user.follow('Moving to OrderedReady');
    await user.run('kubectl rollout status statefulset/zookeeper');
    assert.equal(await listPodFields(user, '.metadata.uid'), uids);

    const values = readFileSync(join(deployFolder, 'helm/zookeeper-gate-values.yaml'), 'utf8');
    user.write('gate-values.yaml', values.replace(/image: \S+/, `image: ${IMAGES.probe}`));
    await user.follow('Add the sidecar with Helm');
    await expectGatedEnsemble(user);
    await user.follow('Remove the sidecar with Helm');
    await expectNoSidecar(user);
    const withoutSidecars = await listPodFields(user, '.metadata.uid');
    await user.run('kubectl rollout status statefulset/zookeeper');
    assert.equal(await listPodFields(user, '.metadata.uid'), withoutSidecars);
    return (await ledger.verify(MEMBERS)).summary;
  }),
);
