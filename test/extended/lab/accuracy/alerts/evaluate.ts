/** Evaluates an unmodified rule file on a recording with promtool. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { toolPath } from '../../../../support/tools.ts';
import type { Recording } from './recording.ts';
import type { Evaluation } from './score.ts';
import {
  buildInputSeries,
  INTERVAL_SECONDS,
  type InputSeries,
  listEvaluationSeconds,
  type Target,
} from './series.ts';

const ruleFileSchema = z.object({ groups: z.array(z.object({ name: z.string() })) });

export function evaluateRules(
  rulesFile: string,
  recording: Recording,
  target: Target,
): Evaluation[] {
  const results = queryAtEachEvaluation({
    rules: readFileSync(rulesFile, 'utf8'),
    query: 'count by (alertname) (ALERTS{alertstate="firing",severity="critical"})',
    series: buildInputSeries(recording, target),
    stepSeconds: INTERVAL_SECONDS,
    evaluationSeconds: INTERVAL_SECONDS,
    evaluations: listEvaluationSeconds(recording).length,
  });
  return results.map((result, step) => ({
    atSeconds: step * INTERVAL_SECONDS,
    pages: result.match(/(?<=alertname=")[^"]+/g) ?? [],
  }));
}

interface Simulation {
  /** The text of a rule file. */
  readonly rules: string;
  readonly query: string;
  readonly series: readonly InputSeries[];
  /** The time between two values of a series. */
  readonly stepSeconds: number;
  readonly evaluationSeconds: number;
  readonly evaluations: number;
}

/** Returns the query's result after each evaluation of the rules, as promtool prints it. */
export function queryAtEachEvaluation(simulation: Simulation): string[] {
  const { rules, query, series, stepSeconds, evaluationSeconds, evaluations } = simulation;
  const output = runUnitTest(rules, evaluationSeconds, {
    interval: `${stepSeconds}s`,
    input_series: series,
    // promtool prints a result only if it differs from the expectation. Each check therefore expects
    // nothing, and `vector(0)` makes it fail even if the query has no result.
    promql_expr_test: Array.from({ length: evaluations }, (_, step) => ({
      expr: `${query} or vector(0)`,
      eval_time: `${step * evaluationSeconds}s`,
    })),
  });
  const results = output.match(/^\s*got:.*$/gm) ?? [];
  if (results.length !== evaluations)
    throw new Error(`promtool could not evaluate the rules:\n${output}`);
  return results;
}

function runUnitTest(rules: string, evaluationSeconds: number, test: object): string {
  const folder = writeUnitTest(rules, evaluationSeconds, test);
  try {
    const { error, stdout, stderr } = spawnSync(
      toolPath('promtool'),
      ['test', 'rules', 'tests.json'],
      // promtool spends much of its time on garbage collection.
      { cwd: folder, encoding: 'utf8', maxBuffer: 2 ** 28, env: { ...process.env, GOGC: '800' } },
    );
    if (error) throw error;
    return stdout + stderr;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Writes the rules and `tests.json` into a new folder, which the caller must remove. */
export function writeUnitTest(rules: string, evaluationSeconds: number, test: object): string {
  const tests = {
    rule_files: ['rules.yaml'],
    evaluation_interval: `${evaluationSeconds}s`,
    group_eval_order: ruleFileSchema.parse(parse(rules)).groups.map(({ name }) => name),
    tests: [test],
  };
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-alerts-'));
  writeFileSync(join(folder, 'rules.yaml'), rules);
  writeFileSync(join(folder, 'tests.json'), JSON.stringify(tests));
  return folder;
}
