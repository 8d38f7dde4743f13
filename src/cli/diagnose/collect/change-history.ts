/** The saved facts about changes to the pods. They contain no value that may be a secret. */
import * as z from 'zod';
import {
  printableLinesSchema as lines,
  printableTextSchema as text,
} from '../../../common/model/evidence-schema.ts';
import type { Immutable } from '../../../common/model/vocabulary.ts';

export const MAX_HISTORY_ITEMS = 64;
const list = <Item extends z.ZodRawShape>(item: Item) =>
  z.array(z.strictObject(item)).max(MAX_HISTORY_ITEMS);

/** The time between an event and the start of the diagnosis, or null if it is unknown. */
const ageMs = z.number().nullable();

/** The tool that would overwrite a change that is made with kubectl. */
const owner = z.strictObject({ kind: z.enum(['helm', 'gitops', 'operator']), name: text });
export type ObjectOwner = Immutable<z.infer<typeof owner>>;

export const changeHistorySchema = z.strictObject({
  set: z
    .strictObject({
      name: text,
      owner: owner.nullable(),
      updateRevision: text.nullable(),
      currentRevision: text.nullable(),
      /** The command that stops the controller from replacing pods. Null if it replaces none. */
      pauseCommand: text.nullable(),
      /** The command that reverses `pauseCommand`. It is present unless that is null. */
      resumeCommand: text.optional(),
    })
    .nullable(),
  pods: list({
    name: text,
    revision: text.nullable(),
    ageMs,
    serverAgeMs: ageMs,
    /** The fields in which only this pod differs from the others. */
    uniqueFields: lines,
  }),
  /** The ControllerRevisions, newest first. */
  revisions: list({
    name: text,
    number: z.int(),
    /** The time since the last write. A rollback writes a new number to an existing revision. */
    ageMs,
    /** The time since the revision was created. */
    creationAgeMs: ageMs.optional(),
  }),
  comparisons: list({ from: text, to: text, fields: lines }),
  /** The ConfigMaps that were written after the installation, and the pods that use them. */
  configMaps: list({ name: text, ageMs: z.number(), owner: owner.nullable(), pods: lines }),
  /** The volume claims by the pods that use them, or that would use them if they existed. */
  claims: list({ pod: text, ageMs: z.number() }).optional(),
});
export type ChangeHistory = Immutable<z.infer<typeof changeHistorySchema>>;
