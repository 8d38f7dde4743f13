import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { buildAvailabilityQuery } from '../../deploy/generate/grafana/availability.ts';
import { createEnsembleScope } from '../../deploy/generate/grafana/scope.ts';
import { DEFAULT_SETTINGS } from '../../deploy/generate/prometheus/settings.ts';
import { skipWithout, toolPath } from '../support/tools.ts';
import { expandVariables } from './dashboard-queries.ts';
import { HISTORIES, type History, type Phase } from './outage-histories.ts';
import { deployFolder } from './render.ts';
import { run } from './tools.ts';

const skip = skipWithout('promtool');
const PAGES = 'ALERTS{severity="critical",alertstate="firing"}';
const RESOLVES_SECONDS = 120;

function sumSeconds(phases: readonly Phase[]): number {
  return phases.reduce((sum, [seconds]) => sum + seconds, 0);
}

function buildSeries(phases: readonly Phase[], intervalSeconds: number): object[] {
  const scrapes = phases
    .flatMap(([seconds, samples]) => Array.from({ length: seconds }, () => samples))
    .filter((_, second) => second % intervalSeconds === 0);
  return [...new Set(scrapes.flatMap(Object.keys))].map((series) => ({
    series: series.replace('{pod=', '{namespace="data",ensemble="db",pod='),
    values: scrapes.map((samples) => samples[series] ?? 'stale').join(' '),
  }));
}

function buildChecks({ phases, page }: History, intervalSeconds: number): object[] {
  const expect = (expr: string, seconds: number, name?: string): object => ({
    expr: `max by (alertname) (${expr})`,
    eval_time: `${seconds}s`,
    exp_samples: name === undefined ? [] : [{ labels: `{alertname="${name}"}`, value: 1 }],
  });
  const checks = [expect(`max_over_time(${PAGES}[1d])`, sumSeconds(phases), page?.name)];
  if (page === undefined) return checks;
  const endSeconds = sumSeconds(phases.slice(0, -1));
  for (let seconds = page.bySeconds; seconds < endSeconds; seconds += intervalSeconds)
    checks.push(expect(PAGES, seconds, page.name));
  return [...checks, expect(PAGES, endSeconds + RESOLVES_SECONDS)];
}

function assertChecksPass(
  phases: readonly Phase[],
  intervalSeconds: number,
  checks: readonly object[],
): void {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-outages-'));
  const file = join(folder, 'test.yaml');
  const interval = `${intervalSeconds}s`;
  try {
    writeFileSync(
      file,
      JSON.stringify({
        rule_files: [join(deployFolder, 'prometheus/rules.yaml')],
        evaluation_interval: interval,
        tests: [
          {
            interval,
            input_series: buildSeries(phases, intervalSeconds),
            promql_expr_test: checks,
          },
        ],
      }),
    );
    assert.match(run(toolPath('promtool'), ['test', 'rules', file]), /SUCCESS/);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

for (const [name, history] of Object.entries(HISTORIES)) {
  for (const intervalSeconds of [15, 30]) {
    test(`${history.page?.name ?? 'nothing'} pages for ${name}, at an interval of ${intervalSeconds} s`, {
      skip,
    }, () => {
      assertChecksPass(history.phases, intervalSeconds, buildChecks(history, intervalSeconds));
    });
  }
}

test('neither an outage nor time without evidence counts as available', { skip }, () => {
  const series = 'quorum_probe_in_quorum{pod="db-0"}';
  const expr = expandVariables(
    {
      at: 'Availability',
      of: 'panel',
      expr: buildAvailabilityQuery(createEnsembleScope(DEFAULT_SETTINGS)),
    },
    { cluster: '', namespace: 'data', ensemble: 'db', __range: '8m', __range_s: '480' },
  );
  assertChecksPass(
    [
      [120, { [series]: 1 }],
      [120, {}],
      [120, { [series]: Number.NaN }],
      [120, { [series]: 0 }],
    ],
    15,
    [
      {
        expr,
        eval_time: '479s',
        exp_samples: [{ labels: '{namespace="data",ensemble="db"}', value: 0.25 }],
      },
    ],
  );
});
