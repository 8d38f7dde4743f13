import { relative } from 'node:path';
import { Readable } from 'node:stream';
import type { TestEvent } from 'node:test/reporters';
import { spec } from 'node:test/reporters';
import { format } from 'node:util';
import type { TestFailure } from './retries.ts';

/** Tests that were skipped, counted by the reason they gave. */
type Skips = Map<string, number>;

/**
 * Prints failures and totals. With `isVerbose` it uses Node's spec reporter, which lists every
 * test.
 */
export async function* report(
  events: AsyncIterable<TestEvent>,
  isVerbose: boolean,
): AsyncGenerator<string, void> {
  const skips: Skips = new Map();
  const ran = filterSkips(events, skips);
  yield* isVerbose ? Readable.from(ran).compose(new spec()).setEncoding('utf8') : summarize(ran);
  yield formatSkips(skips);
}

export async function* summarize(events: AsyncIterable<TestEvent>): AsyncGenerator<string, void> {
  const startedMs = performance.now();
  let passed = 0;
  const failed: string[] = [];
  for await (const { type, data } of events) {
    if (type === 'test:stdout' || type === 'test:stderr') yield data.message;
    if (type === 'test:pass') passed += 1;
    if (type === 'test:fail') {
      failed.push(data.name);
      yield formatFailure(data);
    }
  }
  const seconds = Math.round((performance.now() - startedMs) / 1000);
  yield `${passed} tests passed and ${failed.length} failed in ${seconds} s\n`;
  yield failed.map((name) => `  failed: ${name}\n`).join('');
}

function formatFailure({ name, file, line, details }: TestFailure): string {
  const { cause } = details.error;
  // An error that cannot be cloned arrives from the test's process as an object without a prototype.
  const text = cause instanceof Error ? (cause.stack ?? cause.message) : format(cause);
  const place = file === undefined ? '' : ` (${relative('', file)}:${line})`;
  return `FAILED ${name}${place}\n${text.replaceAll(/^/gm, '  ')}\n\n`;
}

/** Formats one line for each reason, so that a missing tool is not reported once for every test. */
export function formatSkips(skips: ReadonlyMap<string, number>): string {
  return [...skips]
    .map(([reason, count]) => `${count} ${count === 1 ? 'test' : 'tests'} skipped: ${reason}\n`)
    .join('');
}

/** Removes the events of skipped tests and counts them in `skips`. */
export async function* filterSkips(
  events: AsyncIterable<TestEvent>,
  skips: Skips,
): AsyncGenerator<TestEvent, void> {
  let begun: TestEvent | null = null;
  for await (const event of events) {
    if (event.type === 'test:start') {
      if (begun !== null) yield begun;
      begun = event;
      continue;
    }
    const skip = event.type === 'test:pass' ? event.data.skip : undefined;
    if (typeof skip === 'string') {
      skips.set(skip, (skips.get(skip) ?? 0) + 1);
      begun = null;
      continue;
    }
    if (begun !== null) yield begun;
    begun = null;
    yield event;
  }
  if (begun !== null) yield begun;
}
