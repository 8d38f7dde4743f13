import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as z from 'zod';
import { diagnosisSchema } from '../../src/cli/diagnose/analyze/schema.ts';
import { ensembleDocumentSchema } from '../../src/common/model/ensemble-schema.ts';
import { buildProfileJsonSchema } from '../../src/common/model/profile-schema.ts';
import { reportSchema } from '../../src/common/model/report-schema.ts';

interface Node {
  readonly description?: string | undefined;
  readonly properties?: Readonly<Record<string, Node>> | undefined;
  readonly items?: Node | undefined;
  readonly anyOf?: readonly Node[] | undefined;
}

const node: z.ZodType<Node> = z.lazy(() =>
  z.object({
    description: z.string().optional(),
    properties: z.record(z.string(), node).optional(),
    // `false` ends a pair, whose members the field itself describes.
    items: z.union([node, z.literal(false).transform(() => undefined)]).optional(),
    anyOf: z.array(node).optional(),
  }),
);

/** The fields that neither say what they mean nor hold others that do. */
function silentFields(name: string, field: Node): readonly string[] {
  const below = [field, ...(field.anyOf ?? [])].flatMap((one) => [one, one.items ?? one]);
  const inner = below.flatMap(({ properties = {} }) => Object.entries(properties));
  if (inner.length > 0) return inner.flatMap(([own, one]) => silentFields(`${name}.${own}`, one));
  return below.some(({ description = '' }) => description !== '') ? [] : [name];
}

for (const [name, schema] of Object.entries({
  report: z.toJSONSchema(reportSchema),
  ensemble: z.toJSONSchema(ensembleDocumentSchema),
  diagnosis: z.toJSONSchema(diagnosisSchema),
  profile: buildProfileJsonSchema(),
})) {
  test(`every field in the schema of a ${name} says what it means`, () => {
    const parsed = node.parse(schema);
    assert.ok(Object.keys(parsed.properties ?? {}).length > 3);
    assert.deepEqual(silentFields(name, parsed), []);
  });
}
