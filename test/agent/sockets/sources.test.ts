import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { NetlinkOpenResult } from '../../../src/agent/sockets/netlink.ts';
import { PROC_NET_TCP_FILES } from '../../../src/agent/sockets/proc.ts';
import {
  createNetlinkSourceWithProcFallback,
  createProcSocketSource,
  openNetlinkSource,
} from '../../../src/agent/sockets/source.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { listens, row } from '../connections/rows.ts';
import { createFakeProcDirectory } from '../loop/pod.ts';
import { type FakeKernelHandler, fakeNetlink, respondWithSockets } from './fake-kernel.ts';
import { errorMessage } from './messages.ts';
import { normalizeSocketTable } from './recording.ts';

const LISTENER = listens('10.96.8.10:3888');
const LINK = row('10.96.8.10:48836', '10.96.6.11:3888');
const CLIENT = row('10.96.8.10:2181', '10.96.1.1:50000');
const ROWS: readonly Socket[] = [LISTENER, LINK, CLIENT, listens('[fd00::1]:2181')];
const OPTIONS = {
  watched: { counted: [2181], peer: [2888, 3888], capture: [15_006], markers: [] },
  rowCap: 100,
  files: PROC_NET_TCP_FILES,
  whole: true,
};
const DUMP = 0x300;
const TEN_MINUTES_MS = 600_000;

/**
 * Creates an automatic source with a fake /proc folder and a fake kernel whose netlink responses
 * the test controls.
 */
function auto(t: TestContext, first: 'compare' | 'proc' = 'proc') {
  const rows = ROWS;
  const pod = createFakeProcDirectory(t, rows);
  const sourceEvents: string[] = [];
  let nowMs = 0;
  let answer: FakeKernelHandler = respondWithSockets(rows);
  let opened: (() => NetlinkOpenResult) | null = null;
  let opens = 0;
  const source = createNetlinkSourceWithProcFallback(pod.root, {
    first,
    async open() {
      opens += 1;
      if (opened !== null) return opened();
      const { netlink } = fakeNetlink((request, writing) => answer(request, writing));
      return { kind: 'open', netlink };
    },
    clock: () => nowMs,
    onError: (trouble) => void sourceEvents.push(trouble),
    onChange: (name) => void sourceEvents.push(`now ${name}`),
  });
  return {
    pod,
    sourceEvents,
    opens: () => opens,
    answers(next: FakeKernelHandler): void {
      answer = next;
    },
    opensAs(next: NetlinkOpenResult): void {
      opened = () => next;
    },
    passes(ms: number): void {
      nowMs += ms;
    },
    read: () => source.read(OPTIONS, TIMING),
  };
}

const TIMING = {
  sliceMs: 4,
  clock: () => 0,
  pause: () => Promise.resolve(),
  meter: {
    begin() {},
    end() {},
    spentMs: () => 0,
  },
};

test('the first scan uses /proc, and later scans use netlink once both agree', async (t) => {
  const { read, sourceEvents, opens } = auto(t);
  const first = await read();
  assert.equal(first.source, 'proc');
  assert.equal(opens(), 0);
  const second = await read();
  assert.equal(second.source, 'netlink');
  assert.deepEqual(normalizeSocketTable(second.table), normalizeSocketTable(first.table));
  assert.equal((await read()).source, 'netlink');
  assert.deepEqual(sourceEvents, ['now netlink']);
  assert.equal(opens(), 1);
});

test('a one-shot scan uses netlink only if it agrees with /proc', async (t) => {
  const agreeing = auto(t, 'compare');
  assert.equal((await agreeing.read()).source, 'netlink');
  const differing = auto(t, 'compare');
  differing.answers(respondWithSockets([LINK, CLIENT]));
  assert.equal((await differing.read()).source, 'proc');
});

const CHANGED: [string, readonly Socket[]][] = [
  ['lacks a listener', [LINK, CLIENT]],
  ['has an extra listener', [...ROWS, listens('10.96.8.10:2888')]],
  ['gives a listener to another uid', [listens('10.96.8.10:3888', 0), ...ROWS.slice(1)]],
  ['lacks a link', ROWS.filter((one) => one !== LINK)],
  ['lacks a client', ROWS.filter((one) => one !== CLIENT)],
  ['shows a link as closing', [LISTENER, { ...LINK, state: 'close_wait' }, ...ROWS.slice(2)]],
];

for (const [what, rows] of CHANGED) {
  test(`a dump that ${what} is rejected, and netlink is retried after ten minutes`, async (t) => {
    const { read, sourceEvents, answers, passes, opens } = auto(t);
    answers(respondWithSockets(rows));
    await read();
    assert.equal((await read()).source, 'proc');
    assert.deepEqual(sourceEvents, ['sources-differ']);
    passes(TEN_MINUTES_MS - 1);
    answers(respondWithSockets(ROWS));
    assert.equal((await read()).source, 'proc');
    assert.equal(opens(), 1);
    passes(1);
    assert.equal((await read()).source, 'netlink');
    assert.deepEqual(sourceEvents, ['sources-differ', 'now netlink']);
  });
}

test('the comparison is repeated if the table changed meanwhile', async (t) => {
  const { read, sourceEvents, answers } = auto(t);
  const dumps: Socket[][] = [[...ROWS].filter((one) => one !== LINK), [...ROWS]];
  let requests = 0;
  answers((request, writing) => {
    // One scan sends four requests: listeners and connections, each for IPv4 and IPv6.
    const dump = dumps[Math.min(Math.floor(requests / 4), 1)] ?? [];
    if ((request.readUInt16LE(6) & DUMP) !== 0) requests += 1;
    return respondWithSockets(dump)(request, writing);
  });
  await read();
  assert.equal((await read()).source, 'netlink');
  assert.deepEqual(sourceEvents, ['now netlink']);
});

test('without koffi, /proc is used permanently and without an error', async (t) => {
  const { read, sourceEvents, opens, opensAs, passes } = auto(t);
  opensAs({ kind: 'absent', reason: 'koffi cannot be loaded' });
  for (let reading = 0; reading < 3; reading += 1) {
    assert.equal((await read()).source, 'proc');
    passes(TEN_MINUTES_MS);
  }
  assert.deepEqual(sourceEvents, ['now proc']);
  assert.equal(opens(), 1);
});

test('if netlink is denied, /proc is used and netlink is retried after ten minutes', async (t) => {
  const { read, sourceEvents, opens, opensAs, passes } = auto(t);
  opensAs({ kind: 'denied', reason: 'socket(AF_NETLINK): EPERM' });
  await read();
  assert.equal((await read()).source, 'proc');
  await read();
  assert.equal(opens(), 1);
  passes(TEN_MINUTES_MS);
  await read();
  assert.equal(opens(), 2);
  assert.deepEqual(
    sourceEvents,
    ['netlink-failed'],
    'a failed retry must not keep the alert firing',
  );
});

test('a netlink error falls back to /proc within the same scan', async (t) => {
  const { read, sourceEvents, answers, passes } = auto(t);
  const { table } = await read();
  assert.equal((await read()).source, 'netlink');
  answers((_request, writing) => [errorMessage(13, writing)]);
  const reading = await read();
  assert.equal(reading.source, 'proc');
  assert.deepEqual(normalizeSocketTable(reading.table), normalizeSocketTable(table));
  assert.deepEqual(sourceEvents, ['now netlink', 'now proc', 'netlink-failed']);
  answers(respondWithSockets(ROWS));
  assert.equal((await read()).source, 'proc');
  passes(TEN_MINUTES_MS);
  assert.equal((await read()).source, 'netlink');
});

test('a libc error falls back to /proc within the same scan', async (t) => {
  const { read, sourceEvents, opensAs } = auto(t);
  const { netlink } = fakeNetlink(respondWithSockets(ROWS));
  const fails = (): never => {
    throw new Error('too many calls');
  };
  opensAs({ kind: 'open', netlink: { ...netlink, receive: fails } });
  await read();
  assert.equal((await read()).source, 'proc');
  assert.deepEqual(sourceEvents, ['netlink-failed']);
});

test('the netlink-only source fails at startup if netlink is unavailable', async () => {
  const open = () =>
    Promise.resolve({ kind: 'denied', reason: 'socket(AF_NETLINK): EPERM' } as const);
  await assert.rejects(openNetlinkSource(open), /EPERM; use --socket-source auto or proc/);
});

test('the netlink-only source fails at startup if the kernel lacks sock_diag', async () => {
  const { netlink } = fakeNetlink((_request, writing) => [errorMessage(2, writing)]);
  await assert.rejects(
    openNetlinkSource(async () => ({ kind: 'open', netlink })),
    /ENOENT/,
  );
});

test('the netlink-only source recovers after a failed scan', async (t) => {
  let answer: FakeKernelHandler = respondWithSockets(ROWS);
  const closed: (() => boolean)[] = [];
  const source = await openNetlinkSource(async () => {
    const { netlink, isClosed } = fakeNetlink((request, writing) => answer(request, writing));
    closed.push(isClosed);
    return { kind: 'open', netlink };
  });
  const read = () => source.read(OPTIONS, TIMING);
  const proc = createProcSocketSource(createFakeProcDirectory(t, ROWS).root);
  const { table } = await proc.read(OPTIONS, TIMING);
  assert.deepEqual(normalizeSocketTable((await read()).table), normalizeSocketTable(table));
  answer = (_request, writing) => [errorMessage(1, writing)];
  await assert.rejects(
    read(),
    /cannot read the socket table through netlink: the netlink request failed with EPERM/,
  );
  answer = respondWithSockets(ROWS);
  assert.deepEqual(normalizeSocketTable((await read()).table), normalizeSocketTable(table));
  assert.deepEqual(
    closed.map((isClosed) => isClosed()),
    [true, true, false],
  );
});
