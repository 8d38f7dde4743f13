/** Evaluates the dashboards' queries on the results of the shipped rules. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { queryAtEachEvaluation } from '../extended/lab/accuracy/alerts/evaluate.ts';
import { skipWithout } from '../support/tools.ts';
import { expandVariables, listDashboardQueries } from './dashboard-queries.ts';
import { deployFolder } from './render.ts';

const skip = skipWithout('promtool');
const MINUTES = 16;
const VARIABLES = {
  cluster: '',
  namespace: 'data',
  ensemble: 'db',
  __range: `${MINUTES * 60 - 1}s`,
  __range_ms: `${MINUTES * 60_000}`,
  __interval: '1m',
  __interval_ms: '60000',
};

/**
 * Returns the value that a panel shows in the last minute. Each series has one value per minute, and a key of the
 * form `metric` or `metric,label="value"`.
 */
function readPanel(title: string, values: Readonly<Record<string, string>>): number {
  const query = listDashboardQueries().find(({ at }) => at.includes(title));
  assert.ok(query, title);
  const results = queryAtEachEvaluation({
    rules: readFileSync(join(deployFolder, 'prometheus/rules.yaml'), 'utf8'),
    query: `label_replace(${expandVariables(query, VARIABLES)}, "panel", "yes", "", "")`,
    series: Object.entries(values).map(([metric, text]) => ({
      series: `quorum_probe_${metric.replace(/^\w+/, '$&{namespace="data",ensemble="db",pod="db-0"')}}`,
      values: text,
    })),
    stepSeconds: 60,
    evaluationSeconds: 60,
    evaluations: MINUTES,
  });
  return Number(/panel="yes"[^}]*\} ([^,]+)/.exec(results.at(-1) ?? '')?.[1]);
}

test('the time before the installation is neither downtime nor observed', { skip }, () => {
  const installed = { in_quorum: '_x12 1 1 1 1' };
  assert.equal(readPanel('Availability', installed), 1);
  assert.equal(readPanel('Observed', installed), 0.25);
});

test('a lost quorum and blocked writes are downtime, but an unknown state is not', { skip }, () => {
  const history = { in_quorum: '1x7 0x3 NaN+0x3', writes_blocked: '0x5 1 1 0x7' };
  assert.equal(readPanel('Availability', history), 0.5);
  assert.equal(readPanel('Observed', history), 0.75);
});

test('the fleet counts an ensemble whose writes are blocked despite a quorum', { skip }, () => {
  assert.equal(readPanel('Writes failing', { in_quorum: '1x15', writes_blocked: '0x15' }), 0);
  assert.equal(readPanel('Writes failing', { in_quorum: '1x15', writes_blocked: '1x15' }), 1);
});

test('the panel of sockets shows a state only while it has sockets', { skip }, () => {
  const series = 'sockets,port="2888",state="established"';
  assert.equal(readPanel('Sockets', { [series]: '2x15' }), 2);
  assert.equal(readPanel('Sockets', { [series]: '2x13 0 0' }), Number.NaN);
});

test('the panel of errors counts the first error of a kind, but only for ten minutes', {
  skip,
}, () => {
  const series = 'scan_errors_total,reason="netlink-failed"';
  assert.equal(readPanel('Errors of the probes', { [series]: '_x12 1 1 1 1' }), 1);
  assert.equal(readPanel('Errors of the probes', { [series]: '1x15' }), 0);
});

test('no subquery over the whole period has a fixed step, which VictoriaMetrics limits to 34 days', () => {
  for (const { at, expr } of listDashboardQueries()) assert.doesNotMatch(expr, /\$__range:\d/, at);
});
