import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { before } from 'node:test';
import { OVERLAYS } from '../../../deploy/overlays.ts';
import { deployFolder, parseManifestText } from '../../../deploy/render.ts';
import { run } from '../../../deploy/tools.ts';
import { toolPath } from '../../../support/tools.ts';
import { clusterCase } from '../harness/case.ts';
import { createCrds, dryRun } from '../harness/dry-run.ts';
import { makeNamespace } from '../harness/namespace.ts';

/** Manifests with Prometheus Operator and Istio resources that need no rendering. */
const CUSTOM = [
  'prometheus/podmonitor.yaml',
  'prometheus/prometheusrule.yaml',
  'istio/podmonitor.yaml',
];

let namespace = '';

before(async () => {
  namespace = await makeNamespace('dry-run');
  await createCrds();
});

clusterCase(
  'whole',
  'the API server accepts every overlay and example under strict validation',
  async () => {
    const overlays = OVERLAYS.map(({ title, render }) => ({ title, manifests: render() }));
    const files = CUSTOM.map((file) => ({
      title: file,
      manifests: parseManifestText(readFileSync(join(deployFolder, file), 'utf8')),
    }));
    const complaints: string[] = [];
    for (const { title, manifests } of [...overlays, ...files]) {
      const output = await dryRun(namespace, manifests);
      if (output !== '') complaints.push(`${title}: ${output}`);
    }
    if (complaints.length > 0) throw new Error(complaints.join('\n'));
    return `${overlays.length + files.length} sets of objects were accepted without a warning`;
  },
);

/** Chart values that enable different sets of objects. */
const CHARTED: readonly (readonly string[])[] = [
  [],
  ['rules.labels.release=prometheus'],
  ['scrape.kind=ConfigMap', 'rules.kind=ConfigMap'],
];

clusterCase(
  'whole',
  'the API server accepts the rendered chart under strict validation',
  async () => {
    const chart = join(deployFolder, 'chart');
    for (const settings of CHARTED) {
      const set = settings.flatMap((setting) => ['--set', setting]);
      const text = run(toolPath('helm'), ['template', 'quorum-probe', chart, ...set]);
      assert.equal(await dryRun(namespace, parseManifestText(text)), '', settings.join(' '));
    }
    return `${CHARTED.length} sets of values were accepted without a warning`;
  },
);
