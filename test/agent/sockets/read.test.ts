import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { parseKernelTcpCounters } from '../../../src/agent/sockets/counters.ts';
import {
  assertSocketTableReadable,
  listNonEmptySocketTables,
  readInterfaceCounters,
  readKernelTcpCounters,
  readProcSocketTables,
} from '../../../src/agent/sockets/proc.ts';
import { createCpuMeter, type TimeSliceOptions } from '../../../src/agent/sockets/timing.ts';
import { CAPTURES } from '../../support/captures.ts';
import { makeFifo } from '../../support/pipe.ts';
import { listens, row } from '../connections/rows.ts';
import { fileText } from './kernel-text.ts';

const OPTIONS = {
  watched: { counted: [2181], peer: [2888, 3888], capture: [], markers: [] },
  rowCap: 100_000,
  littleEndian: true,
};

function folder(t: TestContext, files: Readonly<Record<string, string>>): string {
  const root = mkdtempSync(join(tmpdir(), 'quorum-probe-read-'));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  mkdirSync(join(root, 'net'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, 'net', name), text);
  return root;
}

/**
 * Creates timing options with a clock that advances by `stepMs` on each call, and counts the yields
 * to the event loop.
 */
function timing(sliceMs: number, stepMs: number): TimeSliceOptions & { pauses(): number } {
  let nowMs = 0;
  let pauses = 0;
  return {
    sliceMs,
    clock() {
      nowMs += stepMs;
      return nowMs;
    },
    pause() {
      pauses += 1;
      return Promise.resolve();
    },
    meter: createCpuMeter(),
    pauses: () => pauses,
  };
}

const CAPTURE = join(CAPTURES, 'zookeeper/none-basic/healthy/0');

test('both files of a capture are read into one table', async () => {
  const { table } = await readProcSocketTables(CAPTURE, ['tcp', 'tcp6'], OPTIONS, timing(4, 0));
  assert.ok(table.rowsRead > 0);
  assert.deepEqual(table.malformed, {});
  const single = await readProcSocketTables(CAPTURE, ['tcp6'], OPTIONS, timing(4, 0));
  assert.ok(single.table.rowsRead <= table.rowsRead);
});

test('tcp6 may be missing, tcp may not', async (t) => {
  const root = folder(t, { tcp: fileText([listens('*:3888')]) });
  const { table } = await readProcSocketTables(root, ['tcp', 'tcp6'], OPTIONS, timing(4, 0));
  assert.equal(table.listeners.length, 1);
  assertSocketTableReadable(root);
  const without = folder(t, { tcp6: fileText([listens('*:3888')]) });
  await assert.rejects(
    readProcSocketTables(without, ['tcp', 'tcp6'], OPTIONS, timing(4, 0)),
    /ENOENT.*net\/tcp/,
  );
  assert.throws(() => assertSocketTableReadable(without), /ENOENT/);
});

test('a table that is not a regular file fails in one line without blocking', async (t) => {
  for (const [file, place, expected] of [
    ['tcp', makeFifo, /net\/tcp is a pipe; expected a regular file/],
    ['tcp6', makeFifo, /net\/tcp6 is a pipe; expected a regular file/],
    ['tcp6', (path: string) => mkdirSync(path), /net\/tcp6 is a folder; expected a regular file/],
    ['tcp', (path: string) => symlinkSync('/dev/zero', path), /net\/tcp is a device/],
    [
      'tcp',
      (path: string) => sparseFile(path, 300_000_000),
      /has 300000000 bytes, which exceeds the limit of 268435456/,
    ],
  ] as const) {
    const root = folder(t, { tcp: fileText([]) });
    const path = join(root, 'net', file);
    rmSync(path, { force: true });
    place(path);
    await assert.rejects(
      readProcSocketTables(root, ['tcp', 'tcp6'], OPTIONS, timing(4, 0)),
      expected,
    );
    if (file === 'tcp') assert.throws(() => assertSocketTableReadable(root), expected);
  }
});

test('special or oversized counter files give unknown counters without blocking', (t) => {
  for (const place of [
    makeFifo,
    (path: string) => mkdirSync(path),
    (path: string) => symlinkSync('/dev/zero', path),
    (path: string) => sparseFile(path, 300_000_000),
  ]) {
    const root = folder(t, {});
    for (const name of ['sockstat', 'sockstat6', 'snmp', 'netstat', 'dev']) {
      place(join(root, 'net', name));
    }
    assert.deepEqual(readKernelTcpCounters(root), parseKernelTcpCounters(null, null));
    assert.equal(readInterfaceCounters(root).size, 0);
    assert.deepEqual(listNonEmptySocketTables(root), ['tcp', 'tcp6']);
  }
});

function sparseFile(path: string, bytes: number): void {
  writeFileSync(path, '');
  truncateSync(path, bytes);
}

const LONG = Array.from({ length: 3_000 }, (_, at) =>
  row(`10.96.8.10:${at + 1}`, `10.96.8.${at % 250}:3888`),
);

test('a long table is read in slices, and the loop runs between them', async (t) => {
  const root = folder(t, { tcp: fileText(LONG), tcp6: '' });
  const quick = timing(4, 0);
  const { table } = await readProcSocketTables(root, ['tcp', 'tcp6'], OPTIONS, quick);
  assert.equal(table.connections.length, 3_000);
  assert.equal(quick.pauses(), 0);
  const slow = timing(4, 5);
  const sliced = await readProcSocketTables(root, ['tcp', 'tcp6'], OPTIONS, slow);
  assert.deepEqual(sliced.table, table);
  // Every read exceeds the time slice. The scan reads 450,000 bytes in seven chunks of up to
  // 65,536, then the end of the file, and then an empty file.
  assert.equal(slow.pauses(), 9);
  assert.equal(sliced.longestHoldMs, 5);
});

test('a scan does not yield before its time slice is used up', async (t) => {
  const root = folder(t, { tcp: fileText(LONG) });
  const some = timing(12, 5);
  await readProcSocketTables(root, ['tcp'], OPTIONS, some);
  assert.ok(some.pauses() >= 1 && some.pauses() < 4);
});

test('hints, counters and interfaces of a capture are read, and of an empty folder are null', (t) => {
  assert.deepEqual(listNonEmptySocketTables(CAPTURE), ['tcp6']);
  assert.notEqual(readKernelTcpCounters(CAPTURE).activeOpens, null);
  assert.notEqual(readKernelTcpCounters(CAPTURE).listenDrops, null);
  const empty = folder(t, {});
  assert.deepEqual(listNonEmptySocketTables(empty), ['tcp', 'tcp6']);
  assert.ok(Object.values(readKernelTcpCounters(empty)).every((value) => value === null));
  assert.equal(readInterfaceCounters(empty).size, 0);
});
