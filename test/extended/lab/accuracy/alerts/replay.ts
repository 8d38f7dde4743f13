/** Finds the paging alerts that the shipped rules fire on a recording, with their descriptions. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { buildRuleFile } from '../../../../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../../../../deploy/generate/prometheus/settings.ts';
import { toolPath } from '../../../../support/tools.ts';
import { writeUnitTest } from './evaluate.ts';
import type { Recording } from './recording.ts';
import { buildInputSeries, INTERVAL_SECONDS, listEvaluationSeconds } from './series.ts';

/** The interval of the groups with the paging rules. */
export const EVALUATION_SECONDS = 30;

const RULES = buildRuleFile(DEFAULT_SETTINGS);
const PAGING_ALERTS = new Set(
  RULES.groups.flatMap(({ rules }) =>
    rules.flatMap((rule) =>
      'alert' in rule && rule.labels.severity === 'critical' ? rule.alert : [],
    ),
  ),
);

export interface FiringAlert {
  readonly name: string;
  readonly reason: string;
  readonly description: string;
  /** The time of the first evaluation at which the alert fired. */
  readonly sinceMs: number;
}

/** Returns each alert once, in the order in which they began to fire. */
export async function replayRecording(recording: Recording): Promise<FiringAlert[]> {
  const times = listEvaluationSeconds(recording).filter((at) => at % EVALUATION_SECONDS === 0);
  const output = await runPromtool({
    interval: `${INTERVAL_SECONDS}s`,
    input_series: buildInputSeries(recording, 'sidecar'),
    // promtool prints a result only if it differs from the expectation, so each check expects nothing.
    alert_rule_test: times.flatMap((seconds) =>
      [...PAGING_ALERTS].map((alertname) => ({ alertname, eval_time: `${seconds}s` })),
    ),
    // promtool runs this query last, and only if it could evaluate all rules.
    promql_expr_test: [{ expr: 'count_over_time(up[1d])', eval_time: `${times.at(-1)}s` }],
  });
  assert.match(
    output,
    /expr: "count_over_time/,
    `promtool could not evaluate the rules:\n${output}`,
  );

  const alerts = new Map<string, FiringAlert>();
  for (const result of output.split(/^\s*alertname: /m).slice(1)) {
    const [, name, minutes = 0, seconds = 0] =
      /^(\w+), time: (?:(\d+)m)?(?:(\d+)s)?,/.exec(result) ?? [];
    const firing = [...result.matchAll(/Labels:.*\breason="(.*?)".*\n\s*Annotations:(.*)/g)];
    assert.ok(name && firing.length > 0, `promtool printed an unknown format:\n${result}`);
    const sinceMs = recording.startMs + (Number(minutes) * 60 + Number(seconds)) * 1000;
    for (const [, reason = '', annotations = ''] of firing) {
      const description = /\bdescription="((?:[^"\\]|\\.)*)"/.exec(annotations)?.[1] ?? '';
      const key = `${name} ${reason}`;
      if (!alerts.has(key)) alerts.set(key, { name, reason, description, sinceMs });
    }
  }
  return [...alerts.values()];
}

/** Does not block, because the same process keeps writing, scraping and renewing the fault. */
async function runPromtool(test: object): Promise<string> {
  const cwd = writeUnitTest(JSON.stringify(RULES), EVALUATION_SECONDS, test);
  try {
    const { stdout, stderr } = spawn(toolPath('promtool'), ['test', 'rules', 'tests.json'], {
      cwd,
    });
    return (await Promise.all([text(stdout), text(stderr)])).join('');
  } finally {
    rmSync(cwd, { recursive: true });
  }
}
