import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as pause } from 'node:timers/promises';
import * as fc from 'fast-check';
import type { NetlinkSocket } from '../../../src/agent/sockets/netlink.ts';
import { createNetlinkSocketTableReader } from '../../../src/agent/sockets/netlink-table.ts';
import { createProcNetTcpParser, PROC_NET_TCP_FILES } from '../../../src/agent/sockets/proc.ts';
import type { TimeSliceOptions } from '../../../src/agent/sockets/timing.ts';
import type { SocketTable } from '../../../src/common/model/socket.ts';
import recorded from '../../fixtures/netlink/every-kind.json' with { type: 'json' };
import { row } from '../connections/rows.ts';
import { type FakeKernelHandler, fakeNetlink } from './fake-kernel.ts';
import { doneMessage, errorMessage, type NetlinkEncodingOptions, rowMessage } from './messages.ts';
import { normalizeSocketTable, replay, WATCHED } from './recording.ts';

const OPTIONS = { watched: WATCHED, rowCap: 1000 };

/** Returns the socket table, or the error message if the read fails. */
async function read(netlink: NetlinkSocket): Promise<SocketTable | string> {
  const timing: TimeSliceOptions = {
    sliceMs: 4,
    clock: () => performance.now(),
    pause: () => pause(),
    meter: { begin() {}, end() {}, spentMs: () => 0 },
  };
  const request = { ...OPTIONS, files: PROC_NET_TCP_FILES, whole: true };
  try {
    return (await createNetlinkSocketTableReader(netlink, true).read(request, timing)).table;
  } catch (error) {
    assert.ok(error instanceof Error);
    return error.message;
  }
}

test('a recorded dump gives the table that /proc showed at the same moment', async () => {
  const table = await read(replay(recorded.exchanges));
  assert.ok(typeof table !== 'string');
  const scanner = createProcNetTcpParser({ ...OPTIONS, littleEndian: true });
  for (const text of [recorded.tcp, recorded.tcp6]) {
    scanner.push(Buffer.from(text, 'latin1'));
    scanner.end();
  }
  assert.deepEqual(normalizeSocketTable(table), normalizeSocketTable(scanner.table()));
});

const readingOf = (answer: FakeKernelHandler) => read(fakeNetlink(answer).netlink);

test('range filters are used once the kernel rejects the equality filter', async () => {
  const { netlink, requests } = fakeNetlink((request, writing) =>
    request.length > 72 && request[76] === 11
      ? [errorMessage(22, writing)]
      : [doneMessage(writing)],
  );
  assert.notEqual(typeof (await read(netlink)), 'string');
  const filters = requests.filter(({ length }) => length > 72).map((request) => request[76]);
  assert.deepEqual(filters, [11, 2, 2]);
});

test('missing IPv6 support is tolerated, but missing TCP diagnostics is an error', async () => {
  const without = (family: number) => (request: Buffer, writing: NetlinkEncodingOptions) => [
    request[16] === family ? errorMessage(2, writing) : doneMessage(writing),
  ];
  assert.notEqual(typeof (await readingOf(without(10))), 'string');
  assert.equal(await readingOf(without(2)), 'the netlink request failed with ENOENT');
});

test('a rejected, truncated or endless dump is an error', async () => {
  const big = Buffer.alloc(70_000);
  const failures: [FakeKernelHandler, RegExp][] = [
    [(_request, writing) => [errorMessage(1, writing)], /EPERM/],
    [() => [], /EAGAIN/],
    [() => [Buffer.alloc(5)], /truncated/],
    [() => [big], /invalid size of 70000 bytes/],
    [
      (_request, writing) => {
        const rows = rowMessage(row('10.0.0.1:3888', '10.0.0.2:40000'), writing);
        return Array.from({ length: 16_385 }, () => rows);
      },
      /more than 16384 chunks/,
    ],
  ];
  for (const [answer, reason] of failures) {
    assert.match(String(await readingOf(answer)), reason);
  }
});

test('a repeatedly interrupted dump is an error', async () => {
  const reading = await readingOf((_request, writing) => [
    doneMessage({ ...writing, flags: 0x10 }),
  ]);
  assert.equal(reading, 'the socket table changed during each of 3 attempts to read it');
});

test('arbitrary kernel responses yield a table or a handled error', async () => {
  const change = fc.tuple(fc.nat(), fc.nat(), fc.nat(255));
  const changes = fc.array(change, { minLength: 1, maxLength: 6 });
  await fc.assert(
    fc.property(changes, async (changed) => {
      const exchanges = recorded.exchanges.map(({ request, pieces }) => ({
        request,
        pieces: [...pieces],
      }));
      for (const [exchange, at, value] of changed) {
        const { pieces } = exchanges[exchange % exchanges.length] ?? { pieces: [] };
        const bytes = Buffer.from(pieces[0] ?? '', 'base64');
        // Leave the length field of the first message intact, so that the replay can still find its
        // sequence number.
        bytes[4 + (at % (bytes.length - 4))] = value;
        pieces[0] = bytes.toString('base64');
      }
      const table = await read(replay(exchanges));
      assert.ok(typeof table === 'string' || table.rowsRead <= 60);
    }),
    { numRuns: 300 },
  );
});

test('requests match those that a real kernel accepted', async () => {
  const requests: Buffer[] = [];
  await read(replay(recorded.exchanges, requests));
  const unnumbered = (request: Buffer): string => {
    request.writeUInt32LE(0, 8);
    return request.toString('hex');
  };
  assert.deepEqual(
    requests.map(unnumbered),
    recorded.exchanges.map(({ request }) => unnumbered(Buffer.from(request, 'base64'))),
  );
});
