// Each file in outputs/ is what that release printed for `diagnose --from inputs/saved --json`.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { buildProgram } from '../support/built-program.ts';

const FOLDER = 'test/released/outputs';

test('the published schema of diagnose accepts the output of earlier releases', () => {
  const schema = readFileSync(join(buildProgram().path, '../diagnosis.schema.json'), 'utf8');
  const validate = new Ajv2020({
    validateFormats: false,
    allowUnionTypes: true,
    strictTuples: false,
  }).compile(JSON.parse(schema));
  const files = readdirSync(FOLDER);
  assert.ok(files.length > 0);
  for (const file of files) {
    const output = JSON.parse(gunzipSync(readFileSync(join(FOLDER, file))).toString());
    assert.equal(validate(output), true, `${file}: ${JSON.stringify(validate.errors)}`);
    assert.equal(validate({ ...output, members: undefined }), false);
  }
});
