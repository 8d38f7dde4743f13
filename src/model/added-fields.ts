import * as z from 'zod';

/**
 * Marks a field that this release always writes, but that earlier releases with the same `schemaVersion`
 * did not. The published schemas do not require it, so that stored output stays valid.
 */
export const ADDED_LATER = { $comment: 'Earlier releases omit this field.' };

/** Converts a schema to JSON Schema, in which the fields with `ADDED_LATER` are optional. */
export function convertToJsonSchema(type: z.ZodType): object {
  return z.toJSONSchema(type, {
    override({ zodSchema, jsonSchema }) {
      if (!(zodSchema instanceof z.ZodObject) || jsonSchema.required === undefined) return;
      jsonSchema.required = jsonSchema.required.filter(
        (name) =>
          z.globalRegistry.get(zodSchema.shape[name])?.['$comment'] !== ADDED_LATER.$comment,
      );
    },
  });
}
