import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import reportResult from './result-reporter.ts';

const pass = (data: object) => ({ type: 'test:pass', data: { details: {}, ...data } });
const PASSED = pass({ name: 'works' });
const SKIPPED = pass({ name: 'waits', skip: 'it takes long' });
const FAILED = {
  type: 'test:fail',
  data: { name: 'breaks', nesting: 0, details: { error: new Error('wrong') } },
};

const readSummary = (...events: object[]) => json(reportResult(Readable.from(events)));

test('the summary names the failed tests, and the skipped ones with their reasons', async () => {
  assert.deepEqual(await readSummary(PASSED, SKIPPED, FAILED), {
    result: 'failed',
    passedCount: 1,
    failed: ['breaks'],
    skipped: [{ name: 'waits', reason: 'it takes long' }],
  });
});

test('a suite does not count as a test that has passed', async () => {
  const suite = pass({ name: 'a suite', details: { type: 'suite' } });
  assert.deepEqual(await readSummary(suite), {
    result: 'passed',
    passedCount: 0,
    failed: [],
    skipped: [],
  });
});
