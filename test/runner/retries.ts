import type { TestEvent } from 'node:test/reporters';
import { TimingError } from '../support/timing.ts';

/** The result of one run of a test file. It is `late` if every failure was a missed deadline. */
export type FileResult = 'passed' | 'late' | 'failed';

export type TestFailure = Extract<TestEvent, { type: 'test:fail' }>['data'];

/** Returns the result of a test file from the failures of its tests and hooks. */
export function classifyFailures(failures: readonly TestFailure[]): FileResult {
  if (failures.length === 0) return 'passed';
  const causes = failures.filter((failure) => !isConsequence(failure));
  return causes.length > 0 && causes.every(isMissedDeadline) ? 'late' : 'failed';
}

/** A suite fails if one of its tests fails, and it cancels its tests if its `before` hook fails. */
export function isConsequence({ nesting, details: { error } }: TestFailure): boolean {
  const type = 'failureType' in error ? error.failureType : undefined;
  return type === 'subtestsFailed' || (type === 'cancelledByParent' && nesting > 0);
}

/** An error from another process keeps its name, but not its class. */
function isMissedDeadline({ details: { error } }: TestFailure): boolean {
  const cause: unknown = error.cause;
  return cause instanceof Error && cause.name === TimingError.name;
}

/**
 * Reruns a test file while its only failures are missed deadlines, up to `QUORUM_TEST_TRIES` runs
 * in total, and prints each retry. Any other failure in any run is final, because a retry would
 * hide a race. The whole file runs again, because its tests may share servers. Returns whether the
 * file passed.
 */
export async function retryMissedDeadlines(
  file: string,
  firstResult: FileResult,
  rerun: () => Promise<FileResult>,
  maxAttempts = Number(process.env['QUORUM_TEST_TRIES'] ?? '1'),
): Promise<boolean> {
  let result = firstResult;
  for (let attempt = 2; result === 'late' && attempt <= maxAttempts; attempt += 1) {
    console.log(`RETRY test/${file}: attempt ${attempt} of ${maxAttempts} after a missed deadline`);
    result = await rerun();
  }
  return result === 'passed';
}
