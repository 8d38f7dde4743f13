import * as z from 'zod';
import { countSchema, printableText } from './evidence-schema.ts';
import { MAX_SERVER_MEMBERS, SERVER_ROLES, SERVER_STATES } from './server-status.ts';

const memberSchema = z.strictObject({
  hosts: z.array(printableText).max(8),
  voter: z.boolean(),
  self: z.boolean(),
});

/** Validates a `ServerStatus` that was saved to a file. `server-status.ts` documents the fields. */
export const serverStatusSchema = z.strictObject({
  state: z.enum(SERVER_STATES),
  reason: printableText.nullable(),
  warning: printableText.nullable(),
  stopRisk: printableText.nullable(),
  role: z.enum(SERVER_ROLES).nullable(),
  leader: printableText.nullable(),
  clusterId: printableText.nullable(),
  commits: z
    .strictObject({
      position: printableText,
      pending: countSchema,
      responses: countSchema.optional(),
      isBlocked: z.boolean().optional(),
    })
    .nullable(),
  members: z.array(memberSchema).max(MAX_SERVER_MEMBERS).nullable(),
});
