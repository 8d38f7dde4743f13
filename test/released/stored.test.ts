import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { buildProgram } from '../support/built-program.ts';
import { findRegressions, RECORDS } from './records.ts';
import { openStoredInputs } from './stored-inputs.ts';

test('files stored with earlier releases open and give the same results', async () => {
  const installed = resolve(buildProgram().path, '../..');
  const answers = await openStoredInputs({ installed, deploy: resolve('deploy') });
  for (const [name, { answers: released = {} }] of RECORDS) {
    assert.deepEqual(findRegressions(answers, released, '/answers'), [], `stored with ${name}`);
  }
});
