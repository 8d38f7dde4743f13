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
    const { name, skip, details } = data;
    if (skip) skipped.push({ name, reason: skip === true ? 'the test gives no reason' : skip });
    else if (details.type !== 'suite') passedCount += 1;
  }
  const summary: Summary = {
    result: classifyFailures(failures),
    passedCount,
    failed: failures.filter((failure) => !isConsequence(failure)).map(({ name }) => name),
    skipped,
  };
  yield JSON.stringify(summary);
}
