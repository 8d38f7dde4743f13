import * as z from 'zod';
import { REFUSAL_CODES } from '../problems/write-effects.ts';
import {
  countSchema,
  printableTextSchema,
  voterWeightSchema,
  watchedPrimarySchema,
} from './evidence-schema.ts';
import {
  MAX_SERVER_MEMBERS,
  REDUNDANCY_LEVELS,
  REPLICATION_ROLES,
  SERVER_ROLES,
  SERVER_STATES,
} from './server-status.ts';
import { DIGEST_GAPS } from './vocabulary.ts';

const memberSchema = z.strictObject({
  hosts: z.array(printableTextSchema).max(8),
  isMultihomed: z.boolean().optional(),
  voter: z.boolean(),
  self: z.boolean(),
  weight: voterWeightSchema.optional(),
});

/** Validates a `ServerStatus` that was saved to a file. `server-status.ts` documents the fields. */
export const serverStatusSchema = z.strictObject({
  state: z.enum(SERVER_STATES),
  reason: printableTextSchema.nullable(),
  warning: printableTextSchema.nullable(),
  blocksWrites: z.boolean().optional(),
  refusal: z.enum(REFUSAL_CODES).optional(),
  unreadRefusal: printableTextSchema.optional(),
  connectionRefusal: z
    .strictObject({ code: z.enum(REFUSAL_CODES), reason: printableTextSchema })
    .optional(),
  stopRisk: printableTextSchema.nullable(),
  isStopRiskRoutine: z.boolean().optional(),
  unreadStopRisk: printableTextSchema.optional(),
  isPermissionMissing: z.boolean().optional(),
  redundancy: z.enum(REDUNDANCY_LEVELS).optional(),
  replication: z
    .strictObject({
      role: z.enum(REPLICATION_ROLES),
      problem: printableTextSchema.nullable(),
      isDenied: z.boolean().optional(),
      group: printableTextSchema.optional(),
      watchedGroup: printableTextSchema.optional(),
      isNamedPrimary: z.boolean().optional(),
      isPersistent: z.boolean().optional(),
      needsManualFailover: z.boolean().optional(),
      openSlots: z.array(countSchema).optional(),
      dataFolder: printableTextSchema.optional(),
      writeRisk: printableTextSchema.optional(),
      isLastCandidate: z.boolean().optional(),
    })
    .optional(),
  failover: z
    .strictObject({
      activity: printableTextSchema.nullable(),
      isPrimaryDown: z.boolean().optional(),
      // Only the folders that release 0.4.0 saved have this field.
      command: printableTextSchema.optional(),
      ports: z.array(countSchema).max(MAX_SERVER_MEMBERS),
      obstacles: z.array(printableTextSchema).max(MAX_SERVER_MEMBERS).optional(),
      dataRisks: z.array(printableTextSchema).max(MAX_SERVER_MEMBERS).optional(),
      knownVoters: countSchema.optional(),
      primaries: z.array(watchedPrimarySchema).max(MAX_SERVER_MEMBERS).optional(),
    })
    .optional(),
  isVoteSuspended: z.boolean().optional(),
  role: z.enum(SERVER_ROLES).nullable(),
  leader: printableTextSchema.nullable(),
  clusterId: printableTextSchema.nullable(),
  commits: z
    .strictObject({
      position: printableTextSchema,
      entries: countSchema.optional(),
      pending: countSchema,
      responses: countSchema.optional(),
      isBlocked: z.boolean().optional(),
    })
    .nullable(),
  members: z.array(memberSchema).max(MAX_SERVER_MEMBERS).nullable(),
  laggingVoters: z.array(printableTextSchema).max(MAX_SERVER_MEMBERS).optional(),
  activeVoters: z.array(printableTextSchema.nullable()).max(MAX_SERVER_MEMBERS).optional(),
  isAlone: z.boolean().optional(),
  livePeers: countSchema.optional(),
  downPeers: z.array(printableTextSchema).max(MAX_SERVER_MEMBERS).optional(),
  ringPeers: z.array(printableTextSchema).max(MAX_SERVER_MEMBERS).optional(),
  departedPeers: z.array(printableTextSchema).max(MAX_SERVER_MEMBERS).optional(),
  isMarkedDown: z.boolean().optional(),
  isLoginRejected: z.boolean().optional(),
  isGarbled: z.boolean().optional(),
  isAwaitingPeer: z.boolean().optional(),
  hasDigestMismatch: z.boolean().optional(),
  digestGap: z.enum(DIGEST_GAPS).optional(),
  unsupportedRemedy: printableTextSchema.optional(),
  noQuorum: printableTextSchema.optional(),
  deniedRequest: printableTextSchema.optional(),
  areVotesUnread: z.boolean().optional(),
  isMemberListDynamic: z.boolean().optional(),
  isMemberListLeaderOnly: z.boolean().optional(),
  heartbeatMs: countSchema.optional(),
});
