/** Evaluates the README's rules and the shipped ones on the metrics of many ensembles at once. */
import { readFileSync } from 'node:fs';
import { createProcessStatsReader } from '../../../src/agent/http/metrics/process.ts';
import { createMetricsRenderer, METRICS } from '../../../src/agent/http/metrics.ts';
import { createMetricCounterRecorder } from '../../../src/agent/loop/totals.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { queryAtEachEvaluation } from '../lab/accuracy/alerts/evaluate.ts';
import type { InputSeries } from '../lab/accuracy/alerts/series.ts';
import type { Life } from './modelled-pods.ts';

const STEP_SECONDS = 30;
const [STEPS_BEFORE, STEPS_AFTER] = [6, 10];

const readRoot = (path: string) =>
  readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

export const RULES = {
  README: readRoot('deploy/prometheus/basic-rules.yaml'),
  shipped: readRoot('deploy/prometheus/rules.yaml'),
};

/** Returns the names of the ensembles for which a critical alert fires at any time. */
export async function listPaged(
  rules: string,
  lives: ReadonlyMap<string, Life>,
): Promise<Set<string>> {
  const series: InputSeries[] = [];
  for (const [ensemble, { before, after }] of lives)
    for (const [index, report] of after.entries()) {
      const target = `job="quorum-probe",namespace="lab",ensemble="${ensemble}",pod="db-${index}",instance="${ensemble}-${index}"`;
      const first = await scrape(rules, before?.[index], target);
      const last = await scrape(rules, report, target);
      for (const name of new Set([...first.keys(), ...last.keys()])) {
        const values = [
          ...Array(STEPS_BEFORE).fill(first.get(name) ?? '_'),
          ...Array(STEPS_AFTER).fill(last.get(name) ?? 'stale'),
        ];
        // promtool's clock starts at 0, and every scan is fresh.
        const isTime = /_timestamp_seconds\{/.test(name);
        const shifted = values.map((value, step) =>
          isTime && /^\d/.test(value) ? step * STEP_SECONDS : value,
        );
        series.push({ series: name, values: shifted.join(' ') });
      }
    }
  const results = queryAtEachEvaluation({
    rules,
    query: 'count by (ensemble) (ALERTS{alertstate="firing",severity="critical"})',
    series,
    stepSeconds: STEP_SECONDS,
    evaluationSeconds: STEP_SECONDS,
    evaluations: STEPS_BEFORE + STEPS_AFTER,
  });
  return new Set(results.flatMap((result) => result.match(/(?<=ensemble=")[^"]+/g) ?? []));
}

const processStats = createProcessStatsReader()();
const totals = createMetricCounterRecorder(zookeeper).read();

/** Returns the value of each series that the rules read. */
async function scrape(
  rules: string,
  report: Report | undefined,
  target: string,
): Promise<Map<string, string>> {
  if (report === undefined) return new Map();
  const used = METRICS.filter(
    ({ name }) => name.startsWith('quorum_probe_') && rules.includes(name),
  );
  const text = await createMetricsRenderer(used, () => {}).render({
    report,
    ready: report.ready,
    totals,
    watched: {
      ports: report.ports,
      checks: report.checks.map(({ name }) => name),
      peers: report.peers.map(({ name }) => name),
    },
    build: { version: 'test', node: process.version },
    process: processStats,
    logLinesDropped: 0,
  });
  return new Map(
    [...`up 1\n${text}`.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)].map(
      ([, name, labels, value = '']) => [`${name}{${target}${labels ? `,${labels}` : ''}}`, value],
    ),
  );
}
