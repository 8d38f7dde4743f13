import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupFilesByPart, PARTS } from './parts.ts';
import { retryTimingTest, TIMING_TESTS } from './retries.ts';

test('a failed test that is not a listed timing test is never retried', async () => {
  assert.equal(await retryTimingTest('main.test.ts', () => assert.fail('retried'), 3), false);
});

test('a timing test is retried until it passes or reaches the limit, and each retry is printed', async (t) => {
  const log = t.mock.method(console, 'log', () => {});
  assert.equal(await retryTimingTest('lab/plain.test.ts', async () => true, 3), true);
  assert.equal(log.mock.callCount(), 1);
  assert.equal(await retryTimingTest('lab/plain.test.ts', async () => false, 3), false);
  assert.equal(log.mock.callCount(), 3);
});

test('every timing test exists and runs in its own process', () => {
  const files = [...groupFilesByPart()].flatMap(([name, paths]) =>
    PARTS.get(name)?.sharedBy ? [] : paths,
  );
  for (const file of TIMING_TESTS.keys()) assert.ok(files.includes(file), file);
});
