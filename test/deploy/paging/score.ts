/** Scores the three alerts that page for an outage, with promtool on a virtual clock. */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import * as z from 'zod';
import { queryAtEachEvaluation } from '../../extended/lab/accuracy/alerts/evaluate.ts';
import { type Evaluation, scorePages } from '../../extended/lab/accuracy/alerts/score.ts';
import type { History } from './history.ts';
import { buildInputSeries, type Run, STEP_SECONDS } from './input-series.ts';
import type { Rule, Stack } from './stacks.ts';

/** `error` means that a rule could not be evaluated. `stuck` means that a page resolved too late. */
export type Fault = 'missed' | 'false' | 'early' | 'stuck' | 'error';

export interface Score {
  readonly faults: readonly Fault[];
  readonly delaySeconds?: number;
  /** Each alert that fired, as `NAME REASON`. */
  readonly pages: readonly string[];
}

export type Result = Run & Score;

export const PAGES: readonly unknown[] = ['QuorumLost', 'QuorumWritesFailing', 'QuorumTwoLeaders'];
export const GROUP_WAIT_SECONDS = 30;
/** A sidecar's timer needs a minute to recover, and the page then lasts for three more. */
const MAX_RESOLUTION_SECONDS = 400;
/** promtool limits a query to 10,000 samples, so it gets only a few runs at a time. */
const RUNS_AT_ONCE = 48;

const ruleSchema = z.object({
  alert: z.string().optional(),
  record: z.string().optional(),
  expr: z.string(),
  for: z.string().optional(),
  keep_firing_for: z.string().optional(),
  labels: z.record(z.string(), z.string()).optional(),
});
const fileSchema = z.object({ groups: z.array(z.object({ rules: z.array(ruleSchema) })) });

/** Reads the named alerts and the records that they need, without their annotations. */
export function readPagingRules(file: string, alerts = PAGES): Rule[] {
  const { groups } = fileSchema.parse(parse(readFileSync(file, 'utf8')));
  const rules = groups.flatMap((group) => group.rules);
  const needed = new Set(rules.filter(({ alert }) => alerts.includes(alert)));
  for (const { expr } of needed)
    for (const rule of rules) if (rule.record && expr.includes(rule.record)) needed.add(rule);
  return rules.filter((rule) => needed.has(rule));
}

export function scoreRuns(rules: readonly Rule[], stack: Stack, runs: readonly Run[]): Result[] {
  // All runs of a batch take as long as the longest.
  const waiting = runs.toSorted((a, b) => countSeconds(b) - countSeconds(a));
  const results: Result[] = [];
  for (let [longest] = waiting; longest !== undefined; [longest] = waiting) {
    const minSeconds = countSeconds(longest) * 0.7;
    const similar = waiting.filter((run) => countSeconds(run) >= minSeconds).length;
    const batch = waiting.splice(0, Math.min(similar, RUNS_AT_ONCE));
    results.push(...scoreBatch(stack.changeRules?.(rules) ?? rules, stack, batch));
  }
  return results;
}

function countSeconds({ history }: Run): number {
  return history.states.length;
}

/** Each run of the batch has its index as its namespace. */
function scoreBatch(rules: readonly Rule[], stack: Stack, runs: readonly Run[]): Result[] {
  const totalSeconds = Math.ceil(Math.max(...runs.map(countSeconds)) / 60 + 1) * 60;
  let answers: string[];
  try {
    answers = queryAtEachEvaluation({
      rules: JSON.stringify({ groups: [{ name: 'paging', rules }] }),
      query: 'ALERTS{alertstate="firing"}',
      series: runs.flatMap((run, index) => buildInputSeries(run, stack, `${index}`, totalSeconds)),
      stepSeconds: STEP_SECONDS,
      evaluationSeconds: stack.evaluationSeconds,
      evaluations: totalSeconds / stack.evaluationSeconds,
    });
  } catch (error) {
    if (!String(error).includes('same labelset')) throw error;
    // promtool stops at a rule that fails, so the runs that cause the failure must be found.
    if (runs.length === 1) return runs.map((run) => ({ ...run, faults: ['error'], pages: [] }));
    const half = Math.ceil(runs.length / 2);
    return [runs.slice(0, half), runs.slice(half)].flatMap((part) =>
      scoreBatch(rules, stack, part),
    );
  }
  const alerts = answers.map((answer) => answer.match(/\{[^}]*alertname[^}]*\}/g) ?? []);
  return runs.map((run, index) => {
    const evaluations = alerts.map((labels, step) => ({
      atSeconds: step * stack.evaluationSeconds - run.alignment.shiftSeconds,
      pages: labels.filter((each) => each.includes(`namespace="${index}"`)).map(formatPage),
    }));
    return { ...run, ...scoreEvaluations(run.history, evaluations) };
  });
}

function formatPage(labels: string): string {
  return (labels.match(/(?<=\b(?:alertname|reason)=")[^"]+/g) ?? []).join(' ');
}

export function scoreEvaluations(
  { outage, isSplitBrain }: History,
  evaluations: readonly Evaluation[],
): Score {
  const { outages, falsePages } = scorePages(
    outage ? [{ ...outage, failedSeconds: outage.endSeconds - outage.startSeconds }] : [],
    evaluations,
  );
  const faults: Fault[] = falsePages.length > 0 ? ['false'] : [];
  const result = { faults, pages: [...new Set(evaluations.flatMap(({ pages }) => pages))] };
  if (outage === undefined) return result;
  const page = outages[0]?.page;
  const sentAtSeconds = outage.startSeconds + (page?.delaySeconds ?? 0) + GROUP_WAIT_SECONDS;
  const namesSplitBrain = evaluations.some(
    ({ atSeconds, pages }) =>
      atSeconds <= sentAtSeconds && pages.some((each) => each.startsWith('QuorumTwoLeaders')),
  );
  if (!page || (isSplitBrain && !namesSplitBrain))
    return { ...result, faults: [...faults, 'missed'] };
  if (page.resolvedEarly) faults.push('early');
  const resolvedBySeconds = outage.endSeconds + MAX_RESOLUTION_SECONDS;
  if (evaluations.some(({ atSeconds, pages }) => atSeconds > resolvedBySeconds && pages.length > 0))
    faults.push('stuck');
  return { ...result, delaySeconds: page.delaySeconds };
}
