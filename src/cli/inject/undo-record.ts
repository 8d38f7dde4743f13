import * as z from 'zod';
import { UsageError } from '../../common/input/usage-error.ts';
import { tryParseJson } from '../../common/util/pure/json-fields.ts';
import { formatObjectName, type NamedObject } from './manifest.ts';
import type { FieldPath } from './sidecar-plan.ts';
import type { YamlPath } from './yaml/source.ts';

/**
 * The annotation that marks an object that `inject` changed. Its JSON value records
 * the changes to that object, so that `inject --remove` can revert them.
 */
const INJECTED_ANNOTATION = 'quorum-probe/injected';
export const INJECTED_ANNOTATION_PATH: FieldPath = ['metadata', 'annotations', INJECTED_ANNOTATION];

/**
 * The format of the annotation from which `inject --remove` restores a manifest. The field names
 * are stored in users' manifests and must not change.
 */
const undoRecordSchema = z.strictObject({
  /**
   * The manifest keys that `inject` created. `inject --remove` deletes each key unless the user has
   * added other entries below it.
   */
  made: z.array(z.string()).optional(),
  /**
   * The original value of each field that `inject` overwrote, as single-line YAML. An empty string
   * means that the key had no value.
   */
  was: z.record(z.string(), z.string().regex(/^.*$/)).optional(),
  /**
   * The original YAML text of each overwritten field that spanned several lines, so that `inject
   * --remove` can restore its formatting.
   */
  multiline: z
    .record(z.string(), z.object({ column: z.number(), flow: z.boolean(), text: z.string() }))
    .optional(),
  /**
   * The YAML aliases (`*name`) and merged values (`<<`) that `inject` replaced with copies, so that
   * `inject --remove` can restore them.
   */
  copies: z
    .array(
      z.object({
        path: z.array(z.union([z.string(), z.number()])).readonly(),
        anchor: z.string().nullable(),
      }),
    )
    .optional(),
  /**
   * The sidecar's environment variables as `inject` derived them from the manifest. The next run of
   * `inject` compares these values with the current values to detect and keep the user's edits.
   */
  said: z.record(z.string(), z.string()).optional(),
  /** The rules that `inject` appended to a NetworkPolicy's `ingress` and `egress`, as JSON. The ingress rule for Prometheus has the key `prometheus`. */
  rules: z.record(z.string(), z.string()).optional(),
});

const ADDITIONS: Readonly<Record<string, string>> = {
  Service: 'publishNotReadyAddresses',
  NetworkPolicy: "the rules for the sidecar's port",
};

/** What `inject --remove` needs to know to restore the original manifest. */
export type UndoRecord = z.infer<typeof undoRecordSchema>;

/**
 * Reads the annotation in which `inject` recorded its changes to an object. Returns `null` if
 * the annotation is missing, and throws a UsageError if it is invalid.
 */
export function readUndoRecord(object: NamedObject): UndoRecord | null {
  const annotation = object.metadata.annotations?.[INJECTED_ANNOTATION];
  if (annotation === undefined) return null;
  const { data } = undoRecordSchema.safeParse(tryParseJson(String(annotation)));
  if (data !== undefined) return data;
  const addition = ADDITIONS[object.kind] ?? 'the sidecar';
  throw new UsageError(
    `${formatObjectName(object)}: the annotation ${INJECTED_ANNOTATION} has an invalid value, so inject cannot revert its earlier changes; restore the original value, or remove the annotation and ${addition} manually`,
  );
}

/**
 * Formats a field path as it is stored in the `quorum-probe/injected` annotation, such as
 * `spec.template.spec.containers/NAME/readinessProbe`.
 */
export function formatFieldName(path: YamlPath): string {
  return path.join('.').replace(/\.containers\.([^.]+)\./, '.containers/$1/');
}

/** Whether `inject` created or replaced the field or one of its parents. */
export function isFieldRecorded({ made = [], was = {} }: UndoRecord, path: YamlPath): boolean {
  const name = `${formatFieldName(path)}.`;
  return [...made, ...Object.keys(was)].some((recorded) => name.startsWith(`${recorded}.`));
}
