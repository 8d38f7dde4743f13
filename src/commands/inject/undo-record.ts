import * as z from 'zod';
import { UsageError } from '../../config/usage-error.ts';
import { tryParseJson } from '../../kubernetes/objects.ts';
import { formatObjectName, type StatefulSet } from './manifest.ts';
import type { FieldPath } from './sidecar.ts';

/**
 * The annotation that marks a StatefulSet to which `inject` added the sidecar. Its JSON value
 * records the changes, so that `inject --remove` can revert them.
 */
export const INJECTED_ANNOTATION = 'quorum-probe/injected';
export const INJECTED_ANNOTATION_PATH: FieldPath = ['metadata', 'annotations', INJECTED_ANNOTATION];

/**
 * The format of the annotation from which `inject --remove` restores a manifest. The field names
 * are stored in users' manifests and must not change.
 */
const undoRecordSchema = z.strictObject({
  /** The keys that `inject` created. Each is removed again if nothing else is left in it. */
  made: z.array(z.string()).optional(),
  /** The replaced values as single-line YAML, by field. An empty string is a key without a value. */
  was: z.record(z.string(), z.string().regex(/^.*$/)).optional(),
  /** The exact source of replaced entries that spanned several lines, by field. */
  multiline: z
    .record(z.string(), z.object({ column: z.number(), flow: z.boolean(), text: z.string() }))
    .optional(),
  /** The places where an alias or a merged value was replaced with a copy. */
  copies: z
    .array(
      z.object({
        path: z.array(z.union([z.string(), z.number()])).readonly(),
        anchor: z.string().nullable(),
      }),
    )
    .optional(),
  /**
   * The sidecar's environment variables that `inject` derived from the manifest. If a variable has
   * a different value later, the user set it, and the next `inject` keeps it.
   */
  said: z.record(z.string(), z.string()).optional(),
});

/** What `inject --remove` needs to know to restore the original manifest. */
export type UndoRecord = z.infer<typeof undoRecordSchema>;

/**
 * Reads the annotation in which `inject` recorded its changes to a StatefulSet. Returns `null` if
 * the annotation is missing, and throws a UsageError if it is invalid.
 */
export function readUndoRecord(set: StatefulSet): UndoRecord | null {
  const annotation = set.metadata.annotations?.[INJECTED_ANNOTATION];
  if (annotation === undefined) return null;
  const { data } = undoRecordSchema.safeParse(tryParseJson(String(annotation)));
  if (data !== undefined) return data;
  throw new UsageError(
    `${formatObjectName(set)}: the annotation ${INJECTED_ANNOTATION} is not as inject wrote it; restore the annotation, or remove it and the probe manually`,
  );
}

/**
 * Formats a field path as a key for the undo annotation, such as
 * `spec.template.spec.containers/NAME/readinessProbe`.
 */
export function formatFieldName(path: FieldPath): string {
  return path.join('.').replace(/\.containers\.([^.]+)\./, '.containers/$1/');
}
