import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { readPackageVersion } from '../../src/util/version.ts';
import { skipWithout, toolPath } from '../support/tools.ts';
import { getContainer, getStatefulSet } from './manifest.ts';
import { deployFolder, parseManifestText } from './render.ts';
import { run } from './tools.ts';

const readme = readFileSync(join(deployFolder, 'README.md'), 'utf8');
const kustomizations = [...readme.matchAll(/```yaml\n# (kustomization\.yaml[^\n]*)\n(.*?)```/gs)];

test('the README shows a component and an example in use', () => {
  assert.equal(kustomizations.length, 2);
});

for (const [, title, kustomization = ''] of kustomizations) {
  test(`the README's ${title} adds the probe with your image`, {
    skip: skipWithout('kubectl'),
  }, () => {
    const folder = realpathSync(mkdtempSync(join(tmpdir(), 'quorum-probe-readme-')));
    try {
      for (const part of ['components', 'examples']) {
        cpSync(join(deployFolder, part), join(folder, 'quorum-probe/deploy', part), {
          recursive: true,
        });
      }
      const statefulSet = join(import.meta.dirname, '../fixtures/statefulset/plain.yaml');
      cpSync(statefulSet, join(folder, 'statefulset.yaml'));
      writeFileSync(join(folder, 'kustomization.yaml'), kustomization);
      const rendered = run(toolPath('kubectl'), ['kustomize', folder]);
      const probe = getContainer(getStatefulSet(parseManifestText(rendered)), 'quorum-probe');
      assert.equal(probe.image, `registry.example.com/quorum-probe:${readPackageVersion()}`);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
}
