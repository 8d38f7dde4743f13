import assert from 'node:assert/strict';
import { closeSync, constants, openSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { createLogWriter, type LogWriter } from '../../src/serve/log.ts';
import { makePipe, type Pipe } from '../support/pipe.ts';

const { O_WRONLY, O_NONBLOCK } = constants;
const LINE = `${'x'.repeat(99)}\n`;

interface Logging {
  readonly pipe: Pipe;
  readonly lines: LogWriter;
  /** The reported counts of dropped lines, in order. */
  readonly reportedDrops: readonly number[];
}

function createPipeLogger(t: TestContext, maxBytes: number): Logging {
  const pipe = makePipe(t);
  const fd = openSync(pipe.path, O_WRONLY | O_NONBLOCK);
  t.after(() => closeSync(fd));
  const reportedDrops: number[] = [];
  return {
    pipe,
    lines: createLogWriter(fd, maxBytes, (dropped) => reportedDrops.push(dropped)),
    reportedDrops,
  };
}

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await delay(5);
}

test('lines arrive whole and in order', async (t) => {
  const { pipe, lines } = createPipeLogger(t, 1 << 20);
  const written = Array.from({ length: 300 }, (_, index) => `${index} ${'y'.repeat(index * 7)}\n`);
  const long = `${'z'.repeat(20_000)}\n`;
  for (const line of [...written, long]) lines.write(line);
  let read = '';
  await until(() => {
    read += pipe.read();
    return read.length >= [...written, long].join('').length;
  });
  assert.equal(read, [...written, long].join(''));
  assert.equal(lines.dropped(), 0);
});

test('lines for a full pipe are dropped, counted and reported later', async (t) => {
  const { pipe, lines, reportedDrops } = createPipeLogger(t, 10 * LINE.length);
  pipe.fill();
  for (let index = 0; index < 25; index += 1) lines.write(LINE);
  assert.equal(lines.dropped(), 15);
  await lines.flush(50);
  assert.deepEqual(reportedDrops, []);
  pipe.read();
  await until(() => reportedDrops.length > 0);
  assert.deepEqual(reportedDrops, [15]);
  assert.equal(pipe.read(), LINE.repeat(10));
  lines.write(LINE);
  await lines.flush(5_000);
  assert.equal(pipe.read(), LINE);
  assert.deepEqual([reportedDrops, lines.dropped()], [[15], 15]);
});

test('lines keep their order after some were dropped', async (t) => {
  const { pipe, lines } = createPipeLogger(t, 3 * LINE.length);
  pipe.fill();
  for (const line of ['1\n', LINE, LINE, LINE, '2\n']) lines.write(line);
  assert.equal(lines.dropped(), 1);
  // The first write is still in flight and may complete during this read, so the result is kept.
  const before = pipe.read();
  await lines.flush(5_000);
  const read = before + pipe.read();
  assert.equal(read.slice(read.indexOf('1\n')), `1\n${LINE}${LINE}2\n`);
});

test('flushing stops at its timeout', async (t) => {
  const { pipe, lines } = createPipeLogger(t, 1024);
  pipe.fill();
  lines.write(LINE);
  const startMs = performance.now();
  await lines.flush(100);
  const tookMs = performance.now() - startMs;
  assert.ok(tookMs >= 95 && tookMs < 10_000, `${tookMs} ms`);
  pipe.read();
  await lines.flush(5_000);
  assert.equal(pipe.read(), LINE);
});

test('lines are dropped and counted after the reader closes the pipe', async (t) => {
  const { pipe, lines } = createPipeLogger(t, 10 * LINE.length);
  pipe.closeReader();
  for (let index = 0; index < 30; index += 1) lines.write(LINE);
  await lines.flush(50);
  assert.equal(lines.dropped(), 20);
});

test('lines are buffered and then dropped if the disk is full', async () => {
  // The descriptor stays open, because retried writes could otherwise reach a file that reuses its
  // number.
  const fd = openSync('/dev/full', 'w');
  const lines = createLogWriter(fd, 10 * LINE.length, () => assert.fail());
  for (let index = 0; index < 12; index += 1) lines.write(LINE);
  assert.equal(lines.dropped(), 2);
  await lines.flush(50);
  assert.equal(lines.dropped(), 2);
});
