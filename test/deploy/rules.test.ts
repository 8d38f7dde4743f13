import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { parse } from 'yaml';
import * as z from 'zod';
import { generateRuleFiles } from '../../deploy/generate/prometheus/generate.ts';
import { buildRecordingRules } from '../../deploy/generate/prometheus/records.ts';
import { DEFAULT_SETTINGS, parseGeneratorArgs } from '../../deploy/generate/prometheus/settings.ts';
import { generateChartFiles } from '../../deploy/generate/scraping.ts';
import { FINDING_CODES } from '../../src/common/problems/findings.ts';
import { OUTAGE_REASONS } from '../../src/common/problems/outage-reasons.ts';
import { loadRunbook } from '../../src/page/runbook/lookup.ts';
import { PROFILES } from '../../src/systems/index.ts';
import { findUnknownNames } from './queries.ts';
import { deployFolder } from './render.ts';
import { readSections } from './runbook.ts';

const rulesFile = join(deployFolder, 'prometheus/rules.yaml');
const unitTestsFile = join(deployFolder, 'prometheus/rules.test.yaml');

const alertSchema = z.strictObject({
  alert: z.string(),
  expr: z.string(),
  for: z.string().optional(),
  keep_firing_for: z.string().optional(),
  labels: z.strictObject({
    severity: z.enum(['critical', 'warning']),
    reason: z.string().optional(),
  }),
  annotations: z.strictObject({
    summary: z.string(),
    description: z.string(),
    details: z.string().optional(),
  }),
});
const recordSchema = z.strictObject({ record: z.string(), expr: z.string() });
const rulesText = readFileSync(rulesFile, 'utf8');
const { groups } = z
  .strictObject({
    groups: z.array(
      z.strictObject({
        name: z.string(),
        interval: z.string().optional(),
        rules: z.array(z.union([alertSchema, recordSchema])),
      }),
    ),
  })
  .parse(parse(rulesText));
const rules = groups.flatMap((group) => group.rules);
const alerts = rules.filter((rule) => 'alert' in rule);
const pages = alerts.filter(({ labels }) => labels.severity === 'critical');

const { tests: unitTests, group_eval_order: evaluationOrder } = z
  .looseObject({
    group_eval_order: z.array(z.string()),
    tests: z.array(
      z.looseObject({
        name: z.string(),
        alert_rule_test: z.array(
          z.strictObject({
            eval_time: z.string(),
            alertname: z.string(),
            exp_alerts: z.array(z.unknown()).optional(),
          }),
        ),
      }),
    ),
  })
  .parse(parse(readFileSync(unitTestsFile, 'utf8')));

/** Alerts that a unit test expects to fire, or to stay silent. */
function expected(kind: 'fires' | 'silent', name: RegExp): Set<string> {
  const checks = unitTests
    .filter((each) => name.test(each.name))
    .flatMap((each) => each.alert_rule_test);
  return new Set(
    checks
      .filter(({ exp_alerts }) => (exp_alerts === undefined) === (kind === 'silent'))
      .map(({ alertname }) => alertname),
  );
}

test('the unit tests fix the order of all groups, so that their results are repeatable', () => {
  assert.deepEqual(
    evaluationOrder,
    groups.map(({ name }) => name),
  );
});

test('every alert has a unit test in which it fires, and one in which it does not', () => {
  const names = new Set(alerts.map(({ alert }) => alert));
  assert.deepEqual(expected('fires', /./), names);
  assert.deepEqual(expected('silent', /./), names);
});

test('no alert fires for a healthy ensemble behind a mesh that closes idle connections', () => {
  const names = new Set(alerts.map(({ alert }) => alert));
  assert.deepEqual(expected('silent', /idle election links/), names);
  assert.deepEqual(expected('fires', /idle election links/), new Set());
});

test('each page is short, and reads no other alert', () => {
  for (const { alert, expr, annotations } of pages) {
    // vmalert sees a record late. QuorumTwoLeaders therefore has one proof for each of two gauges,
    // and excludes absent members from both of its counts. Two rules of QuorumLost read the ready replicas themselves.
    const allowance = expr.includes('kube_statefulset_status_replicas_ready') ? 500 : 0;
    const maxLength = alert === 'QuorumTwoLeaders' ? 1700 : 900 + allowance;
    assert.ok(expr.length < maxLength, `${alert} has an expression of ${expr.length} characters`);
    // The sentences about the cause come first, and only those that apply are shown.
    const fixedText = annotations.description.replace(/^.*-\}\}\n|\{\{.*?\}\}/gs, '');
    assert.ok(fixedText.length < 400, alert);
  }
  assert.doesNotMatch(rulesText, /ALERTS/);
});

test('each page has a reason, and names the ensemble and the first command', () => {
  for (const { alert, expr, labels, annotations } of pages) {
    assert.ok(labels.reason !== undefined || expr.includes('_reason:'), alert);
    assert.match(annotations.summary, /\$labels\.ensemble/);
    assert.match(annotations.description, /"quorum-probe .*diagnose statefulset\//);
  }
});

test('a comment stands above each alert', () => {
  assert.equal(rulesText.match(/^ *# .+\n *- alert: /gm)?.length, alerts.length);
});

test('no group has more than the 20 rules that Mimir accepts by default', () => {
  for (const { name, rules: own } of groups) assert.ok(own.length <= 20, name);
});

test('the rule file has every recording rule', () => {
  const recorded = rules.flatMap((rule) => ('record' in rule ? [rule.record] : []));
  for (const { record } of Object.values(buildRecordingRules(DEFAULT_SETTINGS)))
    assert.ok(recorded.includes(record), record);
});

test('explain answers for every code and reason that an alert can give', async () => {
  const runbook = await loadRunbook(PROFILES.values());
  const codes = [
    ...(rulesText.match(/(?<=quorum-probe explain )[\w-]+/g) ?? []),
    ...pages.flatMap(({ labels }) => labels.reason ?? []),
    ...OUTAGE_REASONS,
  ];
  assert.ok(codes.length > alerts.length);
  assert.deepEqual(
    codes.filter((code) => !runbook?.find(code)),
    [],
  );
});

test('without a runbook URL, each alert gives a command and no link', () => {
  for (const { annotations } of alerts)
    assert.match(annotations.description, /"quorum-probe explain \S/);
  assert.doesNotMatch(rulesText, /https?:/);
});

test('--no-keep-firing-for omits only that field', () => {
  const { settings } = parseGeneratorArgs(['--no-keep-firing-for']);
  const field = /^ *keep_firing_for: .*\n/gm;
  assert.match(rulesText, field);
  assert.equal(generateRuleFiles(settings).get('rules.yaml'), rulesText.replace(field, ''));
});

test('a rolling restart is among the unit tests, and fires nothing', () => {
  assert.ok(expected('silent', /rolling restart/).size > 10);
  assert.deepEqual(expected('fires', /rolling restart/), new Set());
});

test('the runbook has the anchor of each alert, to which a runbook URL links', () => {
  const anchors = readSections('RUNBOOK.md').map(({ anchor }) => anchor);
  for (const { alert } of alerts) assert.ok(anchors.includes(alert.toLowerCase()), alert);
});

test('the alerts query only exported metrics', () => {
  for (const { alert, annotations, expr } of alerts)
    assert.deepEqual(
      findUnknownNames(`${expr} ${annotations.description} ${annotations.details}`),
      [],
      alert,
    );
});

test('the recording rules query only exported metrics', () => {
  const records = rules.filter((rule) => 'record' in rule);
  assert.deepEqual(
    records.flatMap(({ expr }) => findUnknownNames(expr)),
    [],
  );
  for (const { record } of records)
    assert.match(
      record,
      /^cluster_namespace_ensemble(_role|_owner|_reason|_instance)?:\w+:(max|sum|count)$/,
    );
});

test('every recording rule that an alert uses exists', () => {
  const recorded = new Set(rules.flatMap((rule) => ('record' in rule ? [rule.record] : [])));
  const asked = alerts.flatMap(({ expr }) => expr.match(/\w+:\w+:\w+/g) ?? []);
  assert.ok(asked.length > 5);
  assert.deepEqual(
    asked.filter((name) => !recorded.has(name)),
    [],
  );
});

test('the generated files are up to date', () => {
  for (const [name, text] of generateRuleFiles(DEFAULT_SETTINGS)) {
    const file = join(deployFolder, 'prometheus', name);
    assert.equal(readFileSync(file, 'utf8'), text, `run \`npm run rules\` for ${name}`);
  }
});

test('every critical finding is covered by an alert', () => {
  const all = alerts.map(({ expr }) => expr).join(' ');
  const byQuorum = ['no-quorum', 'leader-without-quorum', 'duplicate-leader', 'stale-scan'];
  for (const { code, severity } of FINDING_CODES) {
    if (severity !== 'critical' || byQuorum.includes(code)) continue;
    assert.ok(all.includes(code), code);
  }
});

test('each finding is selected by exactly the alerts that it declares', () => {
  for (const { code, alerts: declared } of FINDING_CODES) {
    const selecting = alerts.filter(({ expr }) => new RegExp(`["|]${code}["|]`).test(expr));
    assert.deepEqual(
      new Set(selecting.map(({ alert }) => alert)),
      new Set('length' in declared ? declared : []),
      code,
    );
  }
});

test('only ensemble-wide failures and risks have critical severity', () => {
  assert.deepEqual(
    [...new Set(pages.map(({ alert }) => alert))],
    [
      'QuorumTwoLeaders',
      'QuorumLost',
      'QuorumWritesFailing',
      'QuorumNoLeader',
      'QuorumSplitBrainRisk',
      'QuorumMarginZero',
      'QuorumDataDiverged',
    ],
  );
});

test('rules can be generated with custom labels, job and runbook URL', () => {
  const { settings } = parseGeneratorArgs([
    '--by=namespace,statefulset',
    '--cluster-label=k8s_cluster',
    '--job=probes',
    '--runbook-url=https://wiki.example.org/quorum#top',
  ]);
  const text = generateRuleFiles(settings).get('rules.yaml') ?? '';
  assert.match(text, /k8s_cluster_namespace_statefulset:quorum_probe_in_quorum:max == 0/);
  assert.match(text, /by \(k8s_cluster, namespace, statefulset\)/);
  assert.match(text, /up\{job="probes"\} == 0/);
  assert.match(text, /runbook_url: https:\/\/wiki\.example\.org\/quorum#quorumlost/);
  assert.doesNotMatch(text, /ensemble="|\bcluster=|example\.com|#top|job="quorum-probe"/);
});

test('the cluster label can be omitted', () => {
  const { settings } = parseGeneratorArgs(['--cluster-label=']);
  assert.deepEqual(settings.by, ['namespace', 'ensemble']);
});

for (const [option, says] of [
  ['--by=namespace,', /"" is not a valid label/],
  ['--by=namespace,pod', /label pod .*--by/],
  ['--cluster-label=k8s-cluster', /"k8s-cluster" is not a valid label/],
  ['--job=a"b', /--job a"b /],
  ['--runbook-url=runbook.md', /--runbook-url runbook\.md /],
  ['--page-url=http://{node}/', /--page-url .*\{node\}.*\{cluster\}/],
  ['--page-url={instance}', /--page-url \{instance\} /],
  ['--colour=red', /--colour/],
] as const) {
  test(`the option ${option} is refused with a reason`, () => {
    assert.throws(() => parseGeneratorArgs([option]), says);
  });
}

test('the chart has up-to-date copies of the monitoring files', () => {
  for (const [name, text] of generateChartFiles()) {
    const copy = join(deployFolder, 'chart/files', name);
    assert.equal(readFileSync(copy, 'utf8'), text, `run \`npm run scraping\` for ${copy}`);
  }
});
