import type { TestEvent } from 'node:test/reporters';
import { classifyFailures, type TestFailure } from './retries.ts';

/**
 * A reporter for `--test-reporter` that writes the `FileResult` after the last test has ended, or
 * `skipped` if nothing failed but a test or a suite did not run.
 */
export default async function* reportResult(
  events: AsyncIterable<TestEvent>,
): AsyncGenerator<string, void> {
  const failures: TestFailure[] = [];
  let hasSkipped = false;
  for await (const { type, data } of events) {
    if (type === 'test:fail') failures.push(data);
    if (type === 'test:pass' && data.skip) hasSkipped = true;
  }
  yield hasSkipped && failures.length === 0 ? 'skipped' : classifyFailures(failures);
}
