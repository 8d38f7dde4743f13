import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { buildProgram } from '../support/built-program.ts';
import { findRegressions, RECORDS } from './records.ts';
import { openStoredInputs } from './stored-inputs.ts';

test('what users of a release stored opens, and is answered as it was', async () => {
  const installed = resolve(buildProgram().path, '../..');
  const answers = await openStoredInputs({ installed, deploy: resolve('deploy') });
  for (const [name, { answers: then = {} }] of RECORDS) {
    assert.deepEqual(findRegressions(answers, then, '/answers'), [], `stored with ${name}`);
  }
});
