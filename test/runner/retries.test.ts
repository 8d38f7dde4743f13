import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../support/eventually.ts';
import { assertWithin, TimingError } from '../support/timing.ts';
import {
  classifyFailures,
  type FileResult,
  retryMissedDeadlines,
  type TestFailure,
} from './retries.ts';

function buildFailure(failureType: string, cause: Error, nesting = 1): TestFailure {
  const error = Object.assign(new Error('failed'), { failureType, cause });
  return {
    name: 'a test',
    nesting,
    testNumber: 1,
    parentId: 0,
    testId: 1,
    tags: [],
    details: { duration_ms: 1, error },
  };
}

const LATE = buildFailure('testCodeFailure', new TimingError('too slow'));
const UNSAFE = buildFailure('testCodeFailure', new assert.AssertionError({ message: 'approved' }));
const SUITE = buildFailure('subtestsFailed', new Error('1 subtest failed'), 0);

test('a file is late only if every failure is a missed deadline', () => {
  assert.equal(classifyFailures([]), 'passed');
  assert.equal(classifyFailures([LATE, SUITE]), 'late');
  assert.equal(classifyFailures([LATE, UNSAFE, SUITE]), 'failed');
  assert.equal(classifyFailures([SUITE]), 'failed');
});

test('a cancelled test has the result of the hook that failed', () => {
  const cancelled = buildFailure('cancelledByParent', new Error('cancelled'));
  const classifyHook = (cause: Error) =>
    classifyFailures([cancelled, buildFailure('hookFailed', cause, 0)]);
  assert.equal(classifyHook(new TimingError('too slow')), 'late');
  assert.equal(classifyHook(new Error('cannot start')), 'failed');
});

test('a failure that is not a missed deadline is never retried', async () => {
  const rerun = () => assert.fail('retried');
  assert.equal(await retryMissedDeadlines('a.test.ts', 'failed', rerun, 3), false);
  assert.equal(await retryMissedDeadlines('a.test.ts', 'passed', rerun, 3), true);
});

test('a late file is retried until it passes, fails or reaches the limit, and each retry is printed', async (t) => {
  const log = t.mock.method(console, 'log', () => {});
  const retry = (...results: FileResult[]) =>
    retryMissedDeadlines('a.test.ts', 'late', async () => results.shift() ?? 'passed', 3);
  assert.equal(await retry('late', 'passed'), true);
  assert.equal(await retry('failed', 'passed'), false);
  assert.equal(await retry('late', 'late', 'passed'), false);
  assert.equal(log.mock.callCount(), 5);
});

test('the deadline helpers throw a TimingError', async () => {
  assertWithin(10, 10, 'a response');
  assert.throws(() => assertWithin(11, 10, 'a response'), TimingError);
  assert.throws(() => assertWithin(null, 10, 'a response'), TimingError);
  await assert.rejects(
    eventually({ what: 'a start', withinMs: 0, check: () => null }),
    TimingError,
  );
});
