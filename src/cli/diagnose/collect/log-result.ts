import * as z from 'zod';
import { printableLinesSchema } from '../../../common/model/evidence-schema.ts';
import { logSignatureSchema } from '../../../common/model/log-schema.ts';
import { LOGGED_MEMBERSHIP_STATES } from '../logs/scanner.ts';

/**
 * The result of searching a server's log for known errors. `lines` holds the matching log lines.
 * `signature` holds a copy of the error's definition, because a later release may change that
 * definition. `unrecognized` holds the last error that no signature explains, and its root exception.
 * `notable` holds the most notable warning if there is no such error.
 * `tail` holds the last meaningful lines.
 */
export const logResultSchema = z.strictObject({
  state: z.enum(LOGGED_MEMBERSHIP_STATES),
  match: z.strictObject({ signature: logSignatureSchema, lines: printableLinesSchema }).nullable(),
  unrecognized: printableLinesSchema.optional(),
  notable: printableLinesSchema.optional(),
  tail: printableLinesSchema.optional(),
});
