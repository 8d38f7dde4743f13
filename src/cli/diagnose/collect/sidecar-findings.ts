/** Validates the findings in a sidecar's report, which is untrusted and may come from any release. */

import * as z from 'zod';
import { stepsSchema } from '../../../common/model/step-schema.ts';
import type { Immutable } from '../../../common/model/vocabulary.ts';
import { SEVERITIES } from '../../../common/problems/severity.ts';
import { removeCommands } from '../../../common/problems/steps.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';

const MAX_FINDINGS = 32;
const MAX_EVIDENCE_LINES = 16;
const MAX_TEXT_CHARS = 2_000;

const text = z.string().transform((value) => sanitizeLine(value, MAX_TEXT_CHARS));

export const reportedCodeSchema = z.string().regex(/^[a-z][a-z0-9-]{0,62}$/);

const finding = z.object({
  code: reportedCodeSchema,
  severity: z.enum(SEVERITIES).catch('warning'),
  certainty: z.enum(['suspected', 'confirmed']).catch('suspected'),
  summary: text,
  cause: text.catch(''),
  remedy: text.catch(''),
  // A later release can have other kinds of steps, and its text is then used. No command is taken from a sidecar.
  steps: stepsSchema
    .transform((steps) =>
      removeCommands(steps).map((step) => ({
        ...step,
        text: sanitizeLine(step.text, MAX_TEXT_CHARS),
      })),
    )
    .optional()
    .catch(undefined),
  evidence: z
    .array(text)
    .catch([])
    .transform((lines) => lines.slice(0, MAX_EVIDENCE_LINES)),
});

/** A finding whose code this release may not know. */
export type ReportedFinding = Immutable<z.infer<typeof finding>>;

/** Skips invalid entries. A report lists its most important findings first, so the last ones are cut. */
export const reportedFindingsSchema = z
  .array(z.unknown())
  .catch([])
  .transform((entries) =>
    entries.slice(0, MAX_FINDINGS).flatMap((entry) => finding.safeParse(entry).data ?? []),
  );
