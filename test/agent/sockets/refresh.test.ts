import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { PROC_NET_TCP_FILES } from '../../../src/agent/sockets/proc.ts';
import {
  createNetlinkSourceWithProcFallback,
  createProcSocketSource,
  openNetlinkSource,
} from '../../../src/agent/sockets/source.ts';
import type { TimeSliceOptions } from '../../../src/agent/sockets/timing.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { listens, row } from '../connections/rows.ts';
import { createFakeProcDirectory } from '../loop/pod.ts';
import { type FakeKernelHandler, fakeNetlink, respondWithSockets } from './fake-kernel.ts';
import { errorMessage, rowMessage } from './messages.ts';

const LISTENER = listens('10.96.8.10:3888');
const INBOUND = row('10.96.8.10:3888', '10.96.7.10:50000');
const LINK = row('10.96.8.10:48836', '10.96.6.11:3888');
const CLIENT = row('10.96.8.10:2181', '10.96.1.1:50000');
const ROWS: readonly Socket[] = [LISTENER, INBOUND, LINK, CLIENT, listens('[fd00::1]:2181')];
const OPTIONS = {
  watched: { counted: [2181], peer: [2888, 3888], capture: [15_006], markers: [] },
  rowCap: 100,
  files: PROC_NET_TCP_FILES,
  whole: true,
};
const KNOWN = { ...OPTIONS, whole: false };
const TIMING: TimeSliceOptions = {
  sliceMs: 4,
  clock: () => 0,
  pause: () => Promise.resolve(),
  meter: { begin() {}, end() {}, spentMs: () => 0 },
};
const DUMP = 0x300;

/**
 * Creates a netlink-only source on a fake kernel whose sockets the test can change, and reads it
 * once.
 */
async function createNetlinkOnlySource(rows: readonly Socket[] = ROWS) {
  let answer: FakeKernelHandler = respondWithSockets(rows);
  const { netlink, requests, destroys } = fakeNetlink((request, writing) =>
    answer(request, writing),
  );
  const source = await openNetlinkSource(async () => ({ kind: 'open', netlink }));
  await source.read(OPTIONS, TIMING);
  return {
    requests,
    destroys,
    shows(next: readonly Socket[]): void {
      answer = respondWithSockets(next);
    },
    answers(next: FakeKernelHandler): void {
      answer = next;
    },
    sees: () => source.read(KNOWN, TIMING),
  };
}

const ends = (rows: readonly Socket[]): string[] =>
  rows.map(({ local, remote }) => `${local.port} ${remote.port}`);

test('a refresh returns current listeners and connections with their TCP info', async () => {
  const { shows, sees } = await createNetlinkOnlySource();
  const slow = { ...LINK, txQueueBytes: 44, timer: 'retransmit', retransmits: 2 } as const;
  shows([listens('10.96.8.10:3888', 1001, 3), INBOUND, slow, CLIENT, listens('*:2181')]);
  const { table, moved, source } = await sees();
  assert.equal(source, 'netlink');
  assert.equal(moved, false);
  assert.deepEqual(
    table.listeners.map(({ local, rxQueueBytes }) => [local.port, rxQueueBytes]),
    [
      [3888, 3],
      [2181, 0],
    ],
  );
  const [, link] = table.connections;
  assert.deepEqual(ends(table.connections), ends([INBOUND, LINK]));
  assert.deepEqual([link?.txQueueBytes, link?.retransmits], [44, 2]);
  assert.ok(table.connections.every(({ tcpInfo }) => tcpInfo !== undefined));
  assert.equal(
    table.ports.get(2181)?.states.established,
    1,
    'a refresh must not change the client counts',
  );
});

test('a refresh does not dump the connection table', async () => {
  const { requests, sees } = await createNetlinkOnlySource();
  requests.length = 0;
  await sees();
  const dumps = requests.filter((request) => (request.readUInt16LE(6) & DUMP) !== 0);
  assert.deepEqual(
    dumps.map((request) => request.readUInt32LE(20)),
    [1 << 10, 1 << 10],
  );
  assert.equal(requests.length, 4);
});

test('a closed connection is removed and triggers one full scan', async () => {
  const { shows, sees } = await createNetlinkOnlySource();
  shows(ROWS.filter((one) => one !== LINK));
  const gone = await sees();
  assert.deepEqual(ends(gone.table.connections), ends([INBOUND]));
  assert.equal(gone.moved, true);
  assert.equal((await sees()).moved, false);
});

test('a closed inbound connection is not mistaken for the listener that the kernel returns instead', async () => {
  const { answers, sees } = await createNetlinkOnlySource();
  answers((request, writing) =>
    (request.readUInt16LE(6) & DUMP) === 0 && request.readUInt16BE(26) === 50_000
      ? [rowMessage(LISTENER, writing)]
      : respondWithSockets(ROWS)(request, writing),
  );
  const { table, moved } = await sees();
  assert.deepEqual(ends(table.connections), ends([LINK]));
  assert.equal(moved, true);
});

test('a socket with the same endpoints but another cookie is a different connection', async () => {
  const { answers, sees } = await createNetlinkOnlySource();
  answers((request, writing) =>
    respondWithSockets(ROWS)(request, writing).map((message) => {
      if ((request.readUInt16LE(6) & DUMP) === 0) message.writeUInt32LE(99, 16 + 44);
      return message;
    }),
  );
  const { table, moved } = await sees();
  assert.deepEqual(table.connections, []);
  assert.equal(moved, true);
});

test('a stale cookie means that the connection is gone', async () => {
  const { answers, sees } = await createNetlinkOnlySource();
  answers((request, writing) =>
    (request.readUInt16LE(6) & DUMP) === 0
      ? [errorMessage(116, writing)]
      : respondWithSockets(ROWS)(request, writing),
  );
  assert.deepEqual((await sees()).table.connections, []);
});

test('a closing connection is updated and triggers a full scan', async () => {
  const { shows, sees } = await createNetlinkOnlySource();
  shows(ROWS.map((one) => (one === LINK ? { ...one, state: 'close_wait' } : one)));
  const { table, moved } = await sees();
  assert.deepEqual(
    table.connections.map(({ state }) => state),
    ['established', 'close_wait'],
  );
  assert.equal(moved, true);
});

test('a refresh does not discover new connections', async () => {
  const { shows, sees } = await createNetlinkOnlySource();
  shows([...ROWS, row('10.96.8.10:48900', '10.96.7.10:3888')]);
  const { table, moved } = await sees();
  assert.deepEqual(ends(table.connections), ends([INBOUND, LINK]));
  assert.equal(moved, false);
});

test('a refresh updates the queued bytes of peer connections', async () => {
  const { shows, sees } = await createNetlinkOnlySource();
  shows(ROWS.map((one) => (one === INBOUND ? { ...one, rxQueueBytes: 700 } : one)));
  assert.equal((await sees()).table.connections[0]?.rxQueueBytes, 700);
  shows(ROWS);
  assert.equal((await sees()).table.connections[0]?.rxQueueBytes, 0);
});

test('only sockets destroyed on peer ports trigger a full scan', async () => {
  const { destroys, sees } = await createNetlinkOnlySource();
  destroys({ ...CLIENT, state: 'close' });
  assert.equal((await sees()).moved, false);
  destroys({ ...row('10.96.8.10:48901', '10.96.7.10:3888'), state: 'close' });
  assert.equal((await sees()).moved, true);
  assert.equal((await sees()).moved, false);
});

test('a flood of closing clients triggers no full scan and hides no lost peer', async () => {
  const { destroys, shows, sees } = await createNetlinkOnlySource();
  const ENOBUFS = -105;
  for (let event = 0; event < 100; event += 1) destroys({ ...CLIENT, state: 'close' });
  assert.equal((await sees()).moved, false, 'the first 64');
  assert.equal((await sees()).moved, false, 'the rest');
  destroys(ENOBUFS);
  assert.equal((await sees()).moved, false);
  destroys(ENOBUFS);
  shows(ROWS.filter((one) => one !== LINK));
  assert.equal((await sees()).moved, true);
});

test('the first scan and every /proc scan read the whole table', async (t) => {
  const { netlink } = fakeNetlink(respondWithSockets(ROWS));
  for (const source of [
    await openNetlinkSource(async () => ({ kind: 'open', netlink })),
    createProcSocketSource(createFakeProcDirectory(t, ROWS).root),
  ]) {
    assert.equal(source.canRefresh(), false);
    const { table } = await source.read(KNOWN, TIMING);
    assert.deepEqual(ends(table.connections), ends([INBOUND, LINK]));
  }
});

/**
 * Creates an automatic source that has switched to netlink. The fake kernel handles later requests
 * with `then`.
 */
async function createAutoSource(t: TestContext, then: FakeKernelHandler) {
  const sourceEvents: string[] = [];
  let answer: FakeKernelHandler = respondWithSockets(ROWS);
  const source = createNetlinkSourceWithProcFallback(createFakeProcDirectory(t, ROWS).root, {
    first: 'compare',
    async open() {
      const { netlink } = fakeNetlink((request, writing) => answer(request, writing));
      return { kind: 'open', netlink };
    },
    clock: () => 0,
    onError: (trouble) => void sourceEvents.push(trouble),
    onChange: (name) => void sourceEvents.push(`now ${name}`),
  });
  assert.equal((await source.read(OPTIONS, TIMING)).source, 'netlink');
  assert.equal(source.canRefresh(), true);
  answer = then;
  return { source, sourceEvents };
}

test('a rejected refresh falls back to /proc', async (t) => {
  const { source, sourceEvents } = await createAutoSource(t, (_request, writing) => [
    errorMessage(13, writing),
  ]);
  assert.equal((await source.read(KNOWN, TIMING)).source, 'proc');
  assert.equal(source.canRefresh(), false);
  assert.equal((await source.read(OPTIONS, TIMING)).source, 'proc');
  assert.deepEqual(sourceEvents, ['now netlink', 'now proc', 'netlink-failed']);
});

const BAD: [string, FakeKernelHandler][] = [
  ['nothing', () => []],
  ['garbage', () => [Buffer.alloc(40, 7)]],
  ['a cut message', (_request, writing) => [rowMessage(LINK, writing).subarray(0, 30)]],
  ['a row too short', (_request, writing) => [shortRow(writing.sequence)]],
  ['another error', (_request, writing) => [errorMessage(22, writing)]],
];

function shortRow(sequence: number): Buffer {
  const bytes = Buffer.alloc(40);
  bytes.writeUInt32LE(40, 0);
  bytes.writeUInt16LE(20, 4);
  bytes.writeUInt32LE(sequence, 8);
  return bytes;
}

for (const [what, bad] of BAD) {
  test(`a lookup that returns ${what} falls back to /proc without losing connections`, async (t) => {
    const { source, sourceEvents } = await createAutoSource(t, (request, writing) =>
      (request.readUInt16LE(6) & DUMP) === 0
        ? bad(request, writing)
        : respondWithSockets(ROWS)(request, writing),
    );
    const { table } = await source.read(KNOWN, TIMING);
    assert.deepEqual(ends(table.connections), ends([INBOUND, LINK]));
    assert.deepEqual(sourceEvents, ['now netlink', 'now proc', 'netlink-failed']);
  });
}
