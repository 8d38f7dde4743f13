import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import reportResult from './result-reporter.ts';

const PASSED = { type: 'test:pass', data: {} };
const SKIPPED = { type: 'test:pass', data: { skip: 'it takes long' } };
const FAILED = { type: 'test:fail', data: { nesting: 0, details: { error: new Error('wrong') } } };

const readResult = (...events: object[]) => text(reportResult(Readable.from(events)));

test('a skipped test keeps a file from passing, but does not hide a failure', async () => {
  assert.equal(await readResult(PASSED), 'passed');
  assert.equal(await readResult(PASSED, SKIPPED), 'skipped');
  assert.equal(await readResult(SKIPPED, FAILED), 'failed');
});
