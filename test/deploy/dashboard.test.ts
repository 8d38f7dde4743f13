import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import * as z from 'zod';
import { generateDashboardFiles } from '../../deploy/generate/grafana/generate.ts';
import { buildRecordingRules } from '../../deploy/generate/prometheus/records.ts';
import { buildAlerts } from '../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS, parseGeneratorArgs } from '../../deploy/generate/prometheus/settings.ts';
import { FINDING_CODES } from '../../src/common/problems/findings.ts';
import { extractQueries } from './extract-queries.ts';
import { findUnknownNames } from './queries.ts';
import { deployFolder } from './render.ts';
import { readSections } from './runbook.ts';

const panelSchema = z.looseObject({
  title: z.string(),
  type: z.string(),
  description: z.string().optional(),
  gridPos: z.looseObject({ x: z.int(), y: z.int(), w: z.int(), h: z.int() }),
  targets: z.array(z.looseObject({ expr: z.string(), refId: z.string() })).default([]),
});
const dashboardSchema = z.looseObject({ uid: z.string(), panels: z.array(panelSchema) });

const dashboards = [...generateDashboardFiles(DEFAULT_SETTINGS)].map(([file, text]) => {
  const { uid, panels } = dashboardSchema.parse(JSON.parse(text));
  return { file, text, uid, panels: panels.filter(({ type }) => type !== 'row') };
});
const recorded = Object.values(buildRecordingRules(DEFAULT_SETTINGS)).map(({ record }) => record);

for (const { file, text, panels } of dashboards) {
  test(`${file} is up to date`, () => {
    const stored = readFileSync(join(deployFolder, 'grafana', file), 'utf8');
    assert.equal(stored, text, 'run `npm run dashboard`');
  });

  for (const { title, description, targets } of panels) {
    test(`the panel "${title}" of ${file} queries only exported or recorded metrics`, () => {
      assert.ok(description);
      assert.ok(targets.length > 0);
      for (const { expr } of targets) {
        assert.deepEqual(findUnknownNames(expr), []);
        for (const [name] of expr.matchAll(/\w+:\w+:\w+/g))
          assert.ok(recorded.includes(name), name);
      }
    });
  }

  test(`the variables and annotations of ${file} query only exported metrics`, () => {
    const others = extractQueries(text).filter(({ of }) => of !== 'panel');
    assert.deepEqual(new Set(others.map(({ of }) => of)), new Set(['variable', 'annotation']));
    for (const { expr } of others) assert.deepEqual(findUnknownNames(expr), []);
  });

  test(`the stat panels of ${file} show neither an old value nor 0 if their series disappear`, () => {
    const targets = panels.filter(({ type }) => type === 'stat').flatMap((panel) => panel.targets);
    assert.ok(targets.length > 0);
    for (const { expr, instant, range } of targets) {
      assert.deepEqual({ instant, range }, { instant: true, range: false }, expr);
      assert.doesNotMatch(expr, /vector\(/);
    }
  });

  test(`the panels of ${file} do not overlap`, () => {
    for (const [index, { title, gridPos: a }] of panels.entries()) {
      for (const { title: other, gridPos: b } of panels.slice(index + 1)) {
        const apart = a.x + a.w <= b.x || b.x + b.w <= a.x || a.y + a.h <= b.y || b.y + b.h <= a.y;
        assert.ok(apart, `${title} and ${other}`);
      }
    }
  });
}

test('every recording rule is used by an alert, a dashboard or another rule', () => {
  const used = [
    ...Object.values(buildRecordingRules(DEFAULT_SETTINGS)).map(({ record, expr }) =>
      expr.replaceAll(record, ''),
    ),
    ...buildAlerts(DEFAULT_SETTINGS).map(({ expr }) => expr),
    ...dashboards.map(({ text }) => text),
  ].join('\n');
  assert.deepEqual(
    recorded.filter((name) => !used.includes(name)),
    [],
  );
});

test('the dashboards link to each other and have distinct names', () => {
  const [ensemble, fleet] = dashboards;
  assert.ok(ensemble?.text.includes(`/d/${fleet?.uid}?`));
  assert.ok(fleet?.text.includes(`/d/${ensemble?.uid}?`));
  assert.notEqual(ensemble?.uid, fleet?.uid);
});

test('findings and alerts link to the runbook', () => {
  const anchors = readSections('RUNBOOK.md').map(({ anchor }) => anchor);
  const runbookUrl = 'https://wiki.example.org/quorum';
  const [ensemble, fleet] = generateDashboardFiles({ ...DEFAULT_SETTINGS, runbookUrl }).values();
  assert.ok(ensemble?.includes(`${runbookUrl}#\${__data.fields.Finding}`));
  for (const { code } of FINDING_CODES) assert.ok(anchors.includes(code), code);
  assert.ok(fleet?.includes(`"${runbookUrl}#alerts"`));
  assert.ok(anchors.includes('alerts'));
});

test('without a runbook URL, the dashboards have no link to it', () => {
  for (const { text } of dashboards) assert.doesNotMatch(text, /runbook"|example\.com/i);
});

test('dashboards can be generated with custom labels, job and URLs', () => {
  const { settings } = parseGeneratorArgs([
    '--by=namespace,statefulset',
    '--cluster-label=k8s',
    '--job=probes',
    '--runbook-url=https://wiki.example.org/quorum',
    '--page-url=https://ops.example.org/{k8s}/{pod}/',
  ]);
  for (const text of generateDashboardFiles(settings).values()) {
    assert.match(text, /k8s_namespace_statefulset:quorum_probe_in_quorum:sum/);
    assert.match(text, /job=\\"probes\\"/);
    assert.match(text, /https:\/\/wiki\.example\.org\/quorum/);
    assert.doesNotMatch(text, /[{,]ensemble=|\bcluster=|example\.com|"quorum-probe\\"/);
  }
  const ensemble = generateDashboardFiles(settings).get('dashboard.json') ?? '';
  assert.ok(ensemble.includes(`https://ops.example.org/\${k8s}/\${__data.fields.Member}/`));
});
