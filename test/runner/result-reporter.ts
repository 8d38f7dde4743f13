import type { TestEvent } from 'node:test/reporters';
import { classifyFailures, type TestFailure } from './retries.ts';

/** A reporter for `--test-reporter` that writes the `FileResult` after the last test has ended. */
export default async function* reportResult(
  events: AsyncIterable<TestEvent>,
): AsyncGenerator<string, void> {
  const failures: TestFailure[] = [];
  for await (const { type, data } of events) if (type === 'test:fail') failures.push(data);
  yield classifyFailures(failures);
}
