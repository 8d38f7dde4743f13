import * as z from 'zod';
import { count, words } from './evidence-schema.ts';
import { MAX_SERVER_MEMBERS, SERVER_ROLES, SERVER_STATES } from './server-status.ts';

const memberSchema = z.strictObject({
  hosts: z.array(words).max(8),
  voter: z.boolean(),
  self: z.boolean(),
});

/** Validates a `ServerStatus` that was saved to a file. `server-status.ts` documents the fields. */
export const serverStatusSchema = z.strictObject({
  state: z.enum(SERVER_STATES),
  reason: words.nullable(),
  warning: words.nullable(),
  stopRisk: words.nullable(),
  role: z.enum(SERVER_ROLES).nullable(),
  leader: words.nullable(),
  clusterId: words.nullable(),
  commits: z.strictObject({ position: words, pending: count }).nullable(),
  members: z.array(memberSchema).max(MAX_SERVER_MEMBERS).nullable(),
});
