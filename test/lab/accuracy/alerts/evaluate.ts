/** Evaluates an unmodified rule file on a recording with promtool. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { toolPath } from '../../../support/tools.ts';
import type { Recording } from './recording.ts';
import type { Evaluation } from './score.ts';
import {
  buildInputSeries,
  INTERVAL_SECONDS,
  listEvaluationSeconds,
  type Target,
} from './series.ts';

const ruleFileSchema = z.object({ groups: z.array(z.object({ name: z.string() })) });

/**
 * promtool prints a result only if it differs from the expectation. Each test therefore expects
 * nothing, and `vector(0)` makes it fail even if no alert fires. A missing result is then an error
 * rather than a quiet evaluation.
 */
const PAGES_QUERY =
  'count by (alertname) (ALERTS{alertstate="firing",severity="critical"}) or vector(0)';

export function evaluateRules(
  rulesFile: string,
  recording: Recording,
  target: Target,
): Evaluation[] {
  const rules = readFileSync(rulesFile, 'utf8');
  const times = listEvaluationSeconds(recording);
  const output = runUnitTest(rules, {
    interval: `${INTERVAL_SECONDS}s`,
    input_series: buildInputSeries(recording, target),
    promql_expr_test: times.map((seconds) => ({ expr: PAGES_QUERY, eval_time: `${seconds}s` })),
  });
  const results = output.match(/^\s*got:.*$/gm) ?? [];
  if (results.length !== times.length)
    throw new Error(`promtool could not evaluate ${rulesFile}:\n${output}`);
  return results.map((result, step) => ({
    atSeconds: step * INTERVAL_SECONDS,
    pages: result.match(/(?<=alertname=")[^"]+/g) ?? [],
  }));
}

function runUnitTest(rules: string, test: object): string {
  const tests = {
    rule_files: ['rules.yaml'],
    evaluation_interval: `${INTERVAL_SECONDS}s`,
    group_eval_order: ruleFileSchema.parse(parse(rules)).groups.map(({ name }) => name),
    tests: [test],
  };
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-alerts-'));
  try {
    writeFileSync(join(folder, 'rules.yaml'), rules);
    writeFileSync(join(folder, 'tests.json'), JSON.stringify(tests));
    const { error, stdout, stderr } = spawnSync(
      toolPath('promtool'),
      ['test', 'rules', 'tests.json'],
      { cwd: folder, encoding: 'utf8' },
    );
    if (error) throw error;
    return stdout + stderr;
  } finally {
    rmSync(folder, { recursive: true });
  }
}
