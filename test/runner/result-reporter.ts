import type { TestEvent } from 'node:test/reporters';
import { classifyFailures, isConsequence, type TestFailure } from './retries.ts';
import type { Summary } from './summary.ts';

/** A reporter for `--test-reporter` that writes the file's `Summary` as JSON after the last test has ended. */
export default async function* reportResult(
  events: AsyncIterable<TestEvent>,
): AsyncGenerator<string, void> {
  const failures: TestFailure[] = [];
  const skipped: Summary['skipped'] = [];
  let passedCount = 0;
  for await (const { type, data } of events) {
    if (type === 'test:fail') failures.push(data);
    if (type !== 'test:pass') continue;
    const { name, skip, file, details } = data;
    if (skip) skipped.push({ name, reason: skip === true ? 'the test gives no reason' : skip });
    // `node --test` reports a file without any test as a test that has passed.
    else if (details.type !== 'suite' && name !== file) passedCount += 1;
  }
  const summary: Summary = {
    result: classifyFailures(failures),
    passedCount,
    failed: failures.filter((failure) => !isConsequence(failure)).map(({ name }) => name),
    skipped,
  };
  yield JSON.stringify(summary);
}
