import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import test from 'node:test';
import { readPackageVersion } from '../../src/util/version.ts';
import {
  readAlertRuleFile,
  readCodeBlocks,
  readPastedStatefulSet,
} from '../cluster/harness/manual.ts';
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
    `--patch=${readPastedStatefulSet('readiness')}`,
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

const TARGET = { job: 'quorum-probe', pod: 'zookeeper-0' };
const MEMBER_ALERT = {
  exp_labels: TARGET,
  exp_annotations: { summary: 'No sidecar confirms that zookeeper-0 is in a working quorum.' },
};
const ABSENCE_ALERT = {
  exp_labels: { job: TARGET.job },
  exp_annotations: { summary: 'No sidecar confirms that any member is in a working quorum.' },
};

for (const [behavior, inQuorum, up, alerts] of [
  ['is silent for a healthy member', '1 1 1 1', '1 1 1 1', []],
  ['is silent during an election', '1 1 0 0', '1 1 1 1', []],
  ['fires without a quorum', '1 0 0 0', '1 1 1 1', [MEMBER_ALERT]],
  ['fires if the state is unknown', '1 NaN NaN NaN', '1 1 1 1', [MEMBER_ALERT]],
  ['fires if a sidecar does not respond', '1 stale', '1 0 0 0', [MEMBER_ALERT]],
  ['keeps firing if the sidecar fails in an outage', '0 0 0 stale', '1 1 1 0', [MEMBER_ALERT]],
  ['fires if all sidecars vanish', '1 stale', '1 stale', [ABSENCE_ALERT]],
] as const) {
  test(`the main README's alerting rule ${behavior}`, { skip: skipWithout('promtool') }, (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-readme-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const labels = `{job="${TARGET.job}",pod="${TARGET.pod}"}`;
    const scenario = {
      interval: '30s',
      input_series: [
        { series: `quorum_probe_in_quorum${labels}`, values: inQuorum },
        { series: `up${labels}`, values: up },
      ],
      alert_rule_test: [
        { eval_time: '90s', alertname: 'ZooKeeperMemberOutOfQuorum', exp_alerts: alerts },
      ],
    };
    const suite = { rule_files: ['rules.yaml'], evaluation_interval: '30s', tests: [scenario] };
    writeFileSync(join(folder, 'rules.yaml'), readAlertRuleFile());
    writeFileSync(join(folder, 'test.yaml'), JSON.stringify(suite));
    const output = run(toolPath('promtool'), ['test', 'rules', 'test.yaml'], { cwd: folder });
    assert.match(output, /SUCCESS/);
  });
}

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
