import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import test from 'node:test';
import { readPackageVersion } from '../../src/util/version.ts';
import { readCodeBlocks, readPastedStatefulSet } from '../cluster/harness/manual.ts';
import { buildProgram } from '../support/built-program.ts';
import { skipWithout, toolPath } from '../support/tools.ts';
import { getContainer, getStatefulSet, readEnv } from './manifest.ts';
import { deployFolder, parseManifestText } from './render.ts';
import { run } from './tools.ts';

const recipes = readFileSync(join(deployFolder, 'RECIPES.md'), 'utf8');
const kustomizations = [...recipes.matchAll(/```yaml\n# (kustomization\.yaml[^\n]*)\n(.*?)```/gs)];

test('the recipes show a component and an example in use', () => {
  assert.equal(kustomizations.length, 2);
});

for (const [, title, kustomization = ''] of kustomizations) {
  test(`the recipe's ${title} adds the probe with your image`, {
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

test("the guide's pasted YAML turns a plain StatefulSet into a valid gated one", {
  skip: skipWithout('kubectl'),
}, () => {
  const rendered = run(toolPath('kubectl'), [
    'patch',
    '--local',
    `--filename=${join(deployFolder, 'examples/zookeeper/statefulset.yaml')}`,
    `--patch=${readPastedStatefulSet()}`,
    '--output=yaml',
  ]);
  const set = getStatefulSet(parseManifestText(rendered));
  const probe = getContainer(set, 'quorum-probe');
  assert.equal(readEnv(probe)['QUORUM_PROBE_REPLICAS'], String(set.spec.replicas));
  for (const container of [probe, getContainer(set, 'zookeeper')]) {
    assert.ok(container.image, container.name);
    assert.equal(container.readinessProbe?.httpGet?.path, '/readyz', container.name);
  }
});

test("promtool accepts the main README's alerting rule", { skip: skipWithout('promtool') }, (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-readme-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'rules.yaml');
  writeFileSync(file, readCodeBlocks('README.md', 'Alert on it', 'yaml').join('\n'));
  assert.match(run(toolPath('promtool'), ['check', 'rules', file]), /SUCCESS: 1 rules found/);
});

test("the guide's recipe for Argo CD and Flux renders a sidecar that monitors", {
  skip: skipWithout('helm'),
}, (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-readme-'));
  t.after(() => rmSync(folder, { recursive: true }));
  cpSync(join(import.meta.dirname, '../fixtures/chart'), join(folder, 'CHART'), {
    recursive: true,
  });
  writeFileSync(join(folder, 'values.yaml'), 'replicaCount: 3\n');
  const render = (commands: string) => {
    const script = [
      `helm() { command '${toolPath('helm')}' "$@"; }`,
      `quorum-probe() { '${process.execPath}' '${resolve(buildProgram().path)}' "$@"; }`,
      commands.replace('RELEASE', 'zookeeper').replace('NAMESPACE', 'search'),
      'cat rendered.yaml',
    ];
    return run('bash', ['-eo', 'pipefail', '-c', script.join('\n')], { cwd: folder });
  };
  const [recipe = ''] = readCodeBlocks('deploy/RECIPES.md', 'Argo CD and Flux', 'sh');
  const [first, second] = [render(recipe), render(recipe.replace(' --on-delete', ''))];
  assert.match(first, /type: OnDelete/);
  assert.doesNotMatch(second, /type: OnDelete/);
  const set = getStatefulSet(parseManifestText(second));
  const probe = getContainer(set, 'quorum-probe');
  assert.equal(probe.image, `registry.example.com/quorum-probe:${readPackageVersion()}`);
  assert.equal(probe.readinessProbe, undefined);
  assert.deepEqual(
    getStatefulSet(parseManifestText(first)).spec.template,
    set.spec.template,
    'the second commit replaces no pod',
  );
});
