// Reads what `diagnose` shows first. Only its JSON output has the types of the steps.
import assert from 'node:assert/strict';
import { selectPlan } from '../../../../src/cli/diagnose/analyze/plan.ts';
import { diagnosisSchema } from '../../../../src/cli/diagnose/analyze/schema.ts';
import { formatDiagnosis } from '../../../../src/cli/diagnose/format.ts';
import type { Steps } from '../../../../src/common/problems/steps.ts';

export interface PrintedCause {
  readonly code: string;
  /** The sentences below the code, which name the affected pods. */
  readonly summary: string;
  readonly steps: Steps;
}

export interface Screen {
  /** The text output for the same diagnosis. */
  readonly text: string;
  readonly headline: string;
  /** The first cause, which is the only one that the text output prints with commands. */
  readonly cause: PrintedCause | undefined;
}

/** The output can also contain messages on standard error. */
export function parseScreen(output: string): Screen {
  const json = /^\{$.*^\}$/ms.exec(output)?.[0] ?? assert.fail(`diagnose has failed: ${output}`);
  const diagnosis = diagnosisSchema.parse(JSON.parse(json));
  const { causes, summary } = diagnosis;
  const isShown = causes.some(({ severity, follows }) => severity !== 'info' && !follows);
  const plan = isShown ? selectPlan(causes) : undefined;
  // A plan that offers a rollback joins that offer to the step which the rollback replaces.
  const original = causes.flatMap(({ steps }) => steps.map(({ text }) => text));
  const steps = plan?.steps.filter(({ text, commands }) => commands || original.includes(text));
  return {
    text: formatDiagnosis(diagnosis, { colour: false, width: 120 }),
    headline: summary,
    cause: plan && { code: plan.code, summary: plan.summary, steps: steps ?? [] },
  };
}
