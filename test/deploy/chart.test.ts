import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { PodMonitor } from '@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/PodMonitor';
import { PrometheusRule } from '@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/PrometheusRule';
import { ConfigMap } from 'kubernetes-models/v1/ConfigMap';
import { parse } from 'yaml';
import * as z from 'zod';
import { buildRuleFile } from '../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../deploy/generate/prometheus/settings.ts';
import { skipWithout, toolPath } from '../support/tools.ts';
import type { Manifest } from './manifest.ts';
import { deployFolder, parseManifestText } from './render.ts';
import { run } from './tools.ts';

const chart = join(deployFolder, 'chart');
const needsHelm = { skip: skipWithout('helm') };
const WITHOUT_OPERATOR = ['scrape.kind=ConfigMap', 'rules.kind=ConfigMap'];

function rendered(...settings: string[]): Manifest[] {
  const set = settings.flatMap((setting) => ['--set', setting]);
  return parseManifestText(run(toolPath('helm'), ['template', 'probe', chart, ...set]));
}

function kindsOf(manifests: readonly Manifest[]): string[] {
  return manifests.map(({ kind }) => kind).sort();
}

function checkedIn(file: string): unknown {
  return parse(readFileSync(join(deployFolder, file), 'utf8'));
}

const specOf = z.looseObject({ spec: z.unknown() });
const dataOf = z.looseObject({
  metadata: z.looseObject({ labels: z.record(z.string(), z.string()) }),
  data: z.record(z.string(), z.string()),
});

/** Returns the value of a key in one of the ConfigMaps. */
function held(manifests: readonly Manifest[], key: string): string {
  const text = manifests.map((one) => dataOf.safeParse(one).data?.data[key]).find(Boolean);
  assert.ok(text, key);
  return text;
}

/** If the chart removes a column's link to the runbook, it leaves an override without an effect. */
function dropEmptyOverrides(key: string, value: unknown): unknown {
  if (key !== 'overrides' || !Array.isArray(value)) return value;
  return value.filter((override) => !JSON.stringify(override).includes('"value":[]'));
}

test('the chart passes helm lint', needsHelm, () => {
  run(toolPath('helm'), ['lint', '--strict', chart]);
});

test(
  'the chart brings scraping, alerts and the dashboard, and no sidecar, gate or policy',
  needsHelm,
  () => {
    const manifests = rendered();
    assert.deepEqual(kindsOf(manifests), ['ConfigMap', 'PodMonitor', 'PrometheusRule']);
    assert.doesNotMatch(JSON.stringify(manifests), /readinessProbe/);
  },
);

test('the chart renders the same objects as the plain files in deploy/', needsHelm, () => {
  const manifests = rendered();
  const spec = (kind: string) => specOf.parse(manifests.find((one) => one.kind === kind)).spec;
  const monitor = specOf.parse(checkedIn('prometheus/podmonitor.yaml'));
  assert.deepEqual(spec('PodMonitor'), monitor.spec);
  assert.deepEqual(spec('PrometheusRule'), checkedIn('prometheus/rules.yaml'));
  for (const [key, file] of [
    ['quorum-probe.json', 'dashboard'],
    ['quorum-probe-fleet.json', 'fleet'],
  ] as const) {
    const dashboard: unknown = JSON.parse(held(manifests, key), dropEmptyOverrides);
    assert.deepEqual(dashboard, checkedIn(`grafana/${file}.json`));
  }
  const map = dataOf.parse(manifests.find(({ kind }) => kind === 'ConfigMap'));
  assert.equal(map.metadata.labels['grafana_dashboard'], '1');
});

test('without the operator, scraping and rules are ConfigMaps', needsHelm, () => {
  const manifests = rendered(...WITHOUT_OPERATOR);
  assert.deepEqual(new Set(kindsOf(manifests)), new Set(['ConfigMap']));
  assert.deepEqual(
    parse(held(manifests, 'quorum-probe.rules.yaml')),
    checkedIn('prometheus/rules.yaml'),
  );
  assert.deepEqual(
    parse(held(manifests, 'quorum-probe.scrape.yaml')),
    checkedIn('prometheus/scrape-config.yaml'),
  );
});

test('the chart uses the runbook URL and the scrape interval from its values', needsHelm, () => {
  const url = 'https://wiki.example.org/quorum';
  const text = JSON.stringify(rendered(`rules.runbookUrl=${url}`, 'scrape.interval=30s'));
  assert.ok(text.includes(`${url}#quorumlost`));
  // The dashboards link to the runbook too.
  assert.ok(text.includes(`${url}#\${__data.fields.Finding}`));
  assert.ok(!text.includes('quorum-probe.example.com'));
  assert.ok(text.includes('"interval":"30s"'));
  assert.ok(!text.includes('"interval":"15s"'));
});

test('the placeholder of earlier values files counts as no runbook URL', needsHelm, () => {
  const placeholder = 'rules.runbookUrl=https://quorum-probe.example.com/RUNBOOK.md';
  assert.deepEqual(rendered(placeholder), rendered());
  assert.doesNotMatch(JSON.stringify(rendered()), /example\.com/);
});

test('rules.keepFiringFor=false omits keep_firing_for', needsHelm, () => {
  const manifests = rendered('rules.keepFiringFor=false', ...WITHOUT_OPERATOR);
  assert.deepEqual(
    parse(held(manifests, 'quorum-probe.rules.yaml')),
    buildRuleFile({ ...DEFAULT_SETTINGS, supportsKeepFiringFor: false }),
  );
});

test('stored values for removed features have no effect', needsHelm, () => {
  const stored = [
    'scrape.keepList=true',
    'networkPolicy.enabled=false',
    'networkPolicy.namespaces={a,b}',
    'networkPolicy.prometheusNamespace=monitoring',
  ];
  assert.deepEqual(rendered(...stored), rendered());
});

test('each part can be switched off', needsHelm, () => {
  const off = ['scrape', 'rules', 'dashboard'].map((part) => `${part}.enabled=false`);
  assert.deepEqual(rendered(...off), []);
});

for (const [setting, complaint] of [
  ['scrape.enable=true', /additional properties 'enable' not allowed/],
  ['scrape.kind=ServiceMonitor', /kind/],
  ['networkPolicy.namespaces=a', /namespaces/],
  ['networkPolicy.enabled=true', /inject --prometheus-namespace.*networkPolicy\.enabled=false/],
  ['gate.enabled=true', /additional properties 'gate' not allowed/],
] as const) {
  test(`the chart refuses ${setting}`, needsHelm, () => {
    const { status, stderr } = spawnSync(
      toolPath('helm'),
      ['template', 'probe', chart, '--set', setting],
      { encoding: 'utf8' },
    );
    assert.notEqual(status, 0);
    assert.match(stderr, complaint);
  });
}

const MODELS: Readonly<Record<string, new (data: never) => { validate(): void }>> = {
  ConfigMap,
  PodMonitor,
  PrometheusRule,
};

test("the chart's objects conform to the Kubernetes schemas", needsHelm, () => {
  for (const manifest of [...rendered(), ...rendered(...WITHOUT_OPERATOR)]) {
    const Model = MODELS[manifest.kind];
    assert.ok(Model, manifest.kind);
    Reflect.construct(Model, [manifest]).validate();
  }
});
