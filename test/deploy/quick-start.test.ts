import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import test, { type TestContext } from 'node:test';
import { readPackageVersion } from '../../src/common/util/version.ts';
import {
  readAlertRuleFile,
  readCodeBlocks,
  readPastedStatefulSet,
} from '../extended/cluster/harness/manual.ts';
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
  assert.deepEqual(readEnv(probe), { QUORUM_PROBE_REPLICAS: String(set.spec.replicas) });
  for (const container of [probe, getContainer(set, 'zookeeper')]) {
    assert.ok(container.image, container.name);
    assert.equal(container.readinessProbe?.httpGet?.path, '/readyz', container.name);
  }
});

const ENSEMBLE = { namespace: 'data', ensemble: 'db' };
const PAGE = {
  exp_labels: { ...ENSEMBLE, severity: 'critical' },
  exp_annotations: {
    summary:
      'No sidecar confirms that db accepts writes. Check that the pods and their sidecars run, and read /healthz on port 4888.',
  },
};
const TICKET = {
  exp_labels: { ...ENSEMBLE, severity: 'warning' },
  exp_annotations: {
    summary:
      'A member of db is missing or out of the quorum. /healthz?verbose on port 4888 shows what each sidecar sees.',
  },
};

/**
 * Each letter is a minute of one pod: in a quorum (1), out (0), unknown (?), in a quorum with blocked writes (b)
 * or a missing peer (p), refused clients (r) or a rejected login (l), with a sidecar that does not respond (d), or without a pod (-).
 */
function toSeries(history: string, index: number) {
  const labels = `job="quorum-probe",namespace="data",ensemble="db",pod="db-${index}"`;
  const define = (series: string, read: (letter: string) => number, absentIn = 'd-') => ({
    series,
    values: [...history]
      .map((letter) => (absentIn.includes(letter) ? 'stale' : read(letter)))
      .join(' '),
  });
  return [
    define(`up{${labels}}`, (letter) => Number(letter !== 'd'), '-'),
    define(`quorum_probe_in_quorum{${labels}}`, (letter) =>
      letter === '?' ? Number.NaN : Number(letter !== '0'),
    ),
    define(`quorum_probe_voters{${labels}}`, () => 3),
    define(`quorum_probe_writes_blocked{${labels}}`, (letter) => Number(letter === 'b')),
    define(`quorum_probe_finding{code="peer-missing",${labels}}`, (letter) =>
      Number(letter === 'p'),
    ),
    define(
      `quorum_probe_finding{code="server-rejects-connections",severity="warning",${labels}}`,
      (letter) => Number(letter === 'r'),
    ),
    define(
      `quorum_probe_finding{code="server-login-rejected",severity="info",${labels}}`,
      (letter) => Number(letter === 'l'),
    ),
  ];
}

const WORKING = '11111111';
const VANISHING = ['11111---', '11111---', '11111---'];

/** Runs the README's rules for seven minutes. The other alerts must not fire. */
function assertAlerts(
  t: TestContext,
  series: readonly object[],
  expected: Readonly<Record<string, readonly object[]>>,
): void {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-readme-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const scenario = {
    interval: '1m',
    input_series: series,
    alert_rule_test: ['EnsembleRejectsWrites', 'EnsembleLacksMember', 'EnsembleUnobserved'].map(
      (alertname) => ({ eval_time: '7m', alertname, exp_alerts: expected[alertname] ?? [] }),
    ),
  };
  const suite = { rule_files: ['rules.yaml'], evaluation_interval: '30s', tests: [scenario] };
  writeFileSync(join(folder, 'rules.yaml'), readAlertRuleFile());
  writeFileSync(join(folder, 'test.yaml'), JSON.stringify(suite));
  const output = run(toolPath('promtool'), ['test', 'rules', 'test.yaml'], { cwd: folder });
  assert.match(output, /SUCCESS/);
}

for (const [behavior, pods, pages, tickets] of [
  ['are silent for a healthy ensemble', [WORKING, WORKING, WORKING], [], []],
  ['are silent during an election', ['11111110', '11111110', '11111110'], [], []],
  ['are silent during a rollout', ['111111-0', '1111-111', '1-011111'], [], []],
  ['page without a quorum', ['11111000', '11111000', '11111---'], [PAGE], []],
  ['page if every state is unknown', ['11111???', '11111???', '11111ddd'], [PAGE], []],
  ['page for blocked writes', ['11111bbb', WORKING, WORKING], [PAGE], []],
  ['page if all sidecars vanish', VANISHING, [PAGE], []],
  ['page if all sidecars crash', ['11111ddd', '11111ddd', '11111ddd'], [PAGE], []],
  ['page if all members refuse clients', ['11111rrr', '11111rrr', '11111rrr'], [PAGE], []],
  ['are silent if one member accepts clients', ['11111rrr', '11111rrr', WORKING], [], []],
  ['raise a ticket for a member that is out', ['10000000', WORKING, WORKING], [], [TICKET]],
  [
    'raise a ticket for a sidecar that does not respond',
    ['1ddddddd', WORKING, WORKING],
    [],
    [TICKET],
  ],
  ['raise a ticket for the missing pod of a voter', ['1-------', WORKING, WORKING], [], [TICKET]],
  [
    'raise a ticket for the missing pod of a replica',
    ['1ppppppp', WORKING, WORKING, '1-------'],
    [],
    [TICKET],
  ],
] as const) {
  test(`the main README's alerting rules ${behavior}`, { skip: skipWithout('promtool') }, (t) =>
    assertAlerts(t, pods.flatMap(toSeries), {
      EnsembleRejectsWrites: pages,
      EnsembleLacksMember: tickets,
    }),
  );
}

for (const [behavior, desired, ready, pages] of [
  ['page if the desired pods vanish', '3x7', '3x4 0x2', [PAGE]],
  ['are silent after a deletion', '3x4 stale', '3x4 stale', []],
  ['are silent after scaling to zero', '3x4 0x2', '3x4 0x2', []],
  ['are silent after the removal of the sidecars', '3x7', '3x7', []],
  ['page if kube-state-metrics does not know the ensemble', '_', '_', [PAGE]],
] as const) {
  test(`beside another ensemble, the main README's rules ${behavior}`, {
    skip: skipWithout('promtool'),
  }, (t) => {
    const labels = '{namespace="data",statefulset="db"}';
    const series = [
      ...VANISHING.flatMap(toSeries),
      ...[WORKING, WORKING, WORKING]
        .flatMap(toSeries)
        .map((one) => ({ ...one, series: one.series.replaceAll('"db', '"other') })),
      { series: `kube_statefulset_replicas${labels}`, values: desired },
      { series: `kube_statefulset_status_replicas_ready${labels}`, values: ready },
    ];
    assertAlerts(t, series, { EnsembleRejectsWrites: pages });
  });
}

test("the main README's rules raise a ticket without a login, and without any target", {
  skip: skipWithout('promtool'),
}, (t) => {
  const expect = (labels: object, problem: string) => ({
    EnsembleUnobserved: [
      {
        exp_labels: { ...labels, severity: 'warning' },
        exp_annotations: { summary: `${problem}, so an outage can go unnoticed.` },
      },
    ],
  });
  const series = ['llllllll', WORKING, WORKING].flatMap(toSeries);
  assertAlerts(t, series, expect(ENSEMBLE, 'The sidecars of db need a valid login'));
  assertAlerts(t, [], expect({ job: 'quorum-probe' }, 'Prometheus finds no sidecar'));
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
  const [recipe = ''] = readCodeBlocks('Argo CD and Flux', 'sh');
  const [first, second] = [
    render(recipe),
    render(recipe.replace('--on-delete', '--rolling-update')),
  ];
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
