import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  createNetlinkResponseParser,
  type NetlinkChunkParseResult,
} from '../../../src/agent/sockets/netlink-messages.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { TCP_STATES } from '../../../src/common/model/socket.ts';
import recorded from '../../fixtures/netlink/every-kind.json' with { type: 'json' };
import { listens, row } from '../connections/rows.ts';
import { doneMessage, errorMessage, message, rowMessage } from './messages.ts';

const SEQUENCE = 7;
const LITTLE = { littleEndian: true, sequence: SEQUENCE };

interface Taken {
  readonly piece: NetlinkChunkParseResult;
  readonly sockets: (Socket | string)[];
  readonly refused: string[];
}

/** Parses a netlink response and calls every accessor of each socket entry. */
function read(bytes: Uint8Array, littleEndian = true, sequence = SEQUENCE): Taken {
  const sockets: (Socket | string)[] = [];
  const refused: string[] = [];
  const piece = createNetlinkResponseParser(littleEndian).read(bytes, sequence, {
    keep(one) {
      one.remoteHash();
      one.queues();
      sockets.push(one.socket());
    },
    refuse: (reason) => void refused.push(reason),
  });
  return { piece, sockets, refused };
}

function withoutTcpInfo(one: Socket | string): Socket | string {
  if (typeof one === 'string') return one;
  const { tcpInfo: _tcpInfo, kernelId: _id, ...rest } = one;
  return rest;
}

const address = fc.oneof(
  fc.constantFrom('10.0.0.1', '127.0.0.1', '*'),
  fc.constantFrom('fd00::1', '2001:db8::2:1', '*'),
);
const end = fc.record({ address, port: fc.nat(65_535) }, { noNullPrototype: true });
const word = fc.nat(0xffff_ffff);
const socket: fc.Arbitrary<Socket> = fc
  .record(
    {
      local: end,
      remote: end,
      state: fc.constantFrom(...TCP_STATES.filter((state) => state !== 'listen')),
      txQueueBytes: word,
      rxQueueBytes: word,
      timer: fc.constantFrom('none', 'retransmit', 'keepalive', 'time-wait', 'window-probe'),
      retransmits: fc.nat(255),
      unansweredProbes: fc.nat(255),
      uid: fc.option(word),
    },
    { noNullPrototype: true },
  )
  // Both addresses must have the same family, because IPv4-mapped addresses are parsed as IPv4.
  .filter(({ local, remote }) => local.address.includes(':') === remote.address.includes(':'))
  .map(({ uid, ...rest }) => ({
    ...rest,
    owner: uid === null ? { kind: 'unknown' } : { kind: 'uid', uid },
    accepted: uid !== null,
  }));

test('sockets survive encoding and parsing in both byte orders', async () => {
  await fc.assert(
    fc.property(fc.array(socket, { maxLength: 8 }), fc.boolean(), (sockets, littleEndian) => {
      const writing = { littleEndian, sequence: SEQUENCE };
      const bytes = Buffer.concat([
        ...sockets.map((one) => rowMessage(one, writing)),
        doneMessage(writing),
      ]);
      const taken = read(bytes, littleEndian);
      assert.deepEqual(taken.sockets.map(withoutTcpInfo), sockets);
      assert.deepEqual(taken.piece, { end: { kind: 'done' }, interrupted: false });
    }),
  );
});

test('mapped addresses are read as IPv4', () => {
  const mapped = {
    ...row('10.0.0.1:2888', '10.0.0.2:40000'),
    local: { address: '::ffff:10.0.0.1', port: 2888 },
    remote: { address: '::ffff:10.0.0.2', port: 40_000 },
  };
  const [one] = read(rowMessage(mapped, LITTLE)).sockets;
  assert.deepEqual(withoutTcpInfo(one ?? ''), row('10.0.0.1:2888', '10.0.0.2:40000'));
});

const PIECES = recorded.exchanges.flatMap(({ pieces }) =>
  pieces.map((piece) => Buffer.from(piece, 'base64')),
);

test('arbitrary bytes never make the reader throw or invent rows', async () => {
  const mutated = fc
    .tuple(
      fc.constantFrom(...PIECES),
      fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 6 }),
      fc.nat(),
    )
    .map(([piece, changes, cut]) => {
      const bytes = Buffer.from(piece);
      for (const [at, value] of changes) bytes[at % bytes.length] = value;
      return bytes.subarray(0, cut % (bytes.length + 1));
    });
  const bytes = fc.oneof(mutated, fc.uint8Array({ maxLength: 600 }));
  await fc.assert(
    fc.property(bytes, fc.boolean(), (piece, littleEndian) => {
      const sequence = piece.length < 12 ? 0 : Buffer.from(piece).readUInt32LE(8);
      const taken = read(piece, littleEndian, sequence);
      assert.ok(taken.sockets.length + taken.refused.length <= piece.length / 16);
      assert.ok(['more', 'done', 'refused', 'garbled'].includes(taken.piece.end.kind));
    }),
    { numRuns: 2_000 },
  );
});

test('a chunk that ends inside a message is never a complete response', () => {
  const [first = Buffer.alloc(0)] = PIECES;
  const sequence = first.readUInt32LE(8);
  const lengths: number[] = [];
  for (let at = 0; at < first.length; at += Math.ceil(first.readUInt32LE(at) / 4) * 4) {
    lengths.push(at);
  }
  for (let cut = 1; cut < first.length; cut += 1) {
    const { kind } = read(first.subarray(0, cut), true, sequence).piece.end;
    assert.equal(kind, lengths.includes(cut) ? 'more' : 'garbled', `${cut}`);
  }
});

test('kernel errors are returned rather than thrown', () => {
  for (const errno of [1, 2, 13, 22, 105]) {
    assert.deepEqual(read(errorMessage(errno, LITTLE)).piece.end, { kind: 'refused', errno });
  }
  const done = doneMessage(LITTLE);
  done.writeInt32LE(-12, 16);
  assert.deepEqual(read(done).piece.end, { kind: 'refused', errno: 12 });
  assert.equal(read(message(2, Buffer.alloc(0), LITTLE)).piece.end.kind, 'garbled');
  assert.equal(read(message(99, Buffer.alloc(8), LITTLE)).piece.end.kind, 'garbled');
});

test('an interrupted dump is flagged', () => {
  const writing = { ...LITTLE, flags: 0x12 };
  const link = row('10.0.0.1:3888', '10.0.0.2:40000');
  assert.equal(read(rowMessage(link, writing)).piece.interrupted, true);
  assert.equal(read(rowMessage(link, LITTLE)).piece.interrupted, false);
});

test('messages for another request are skipped', () => {
  const other = rowMessage(row('10.0.0.1:3888', '10.0.0.2:40000'), { ...LITTLE, sequence: 6 });
  const taken = read(Buffer.concat([other, errorMessage(1, { ...LITTLE, sequence: 6 })]));
  assert.deepEqual(taken.sockets, []);
  assert.deepEqual(taken.piece.end, { kind: 'more' });
});

test("a listener's queue limit is read, and not taken for unacknowledged bytes", () => {
  const listener = { ...listens('10.0.0.1:3888'), rxQueueBytes: 3 };
  const [one] = read(rowMessage({ ...listener, txQueueBytes: 511 }, LITTLE)).sockets;
  assert.deepEqual(one, { ...listener, acceptQueueLimit: 511, inode: 4711 });
});

test('malformed rows are counted by reason', () => {
  const good = rowMessage(row('10.0.0.1:3888', '10.0.0.2:40000'), LITTLE);
  const changed = (at: number, value: number): Buffer => {
    const bytes = Buffer.from(good);
    bytes[at] = value;
    return bytes;
  };
  assert.deepEqual(read(changed(16, 17)).refused, ['bad-address']);
  assert.deepEqual(read(changed(17, 0)).refused, ['bad-state']);
  assert.deepEqual(read(changed(17, 99)).refused, ['bad-state']);
  assert.deepEqual(read(message(20, Buffer.alloc(71), LITTLE)).refused, ['short']);
});

test('a timer that only newer kernels know hides no connection', () => {
  const link = row('10.0.0.1:3888', '10.0.0.2:40000');
  for (const timer of [5, 9]) {
    const bytes = rowMessage(link, LITTLE);
    bytes[18] = timer;
    const [one] = read(bytes).sockets;
    assert.ok(typeof one === 'object');
    assert.deepEqual([one.state, one.timer], ['established', 'none']);
  }
});

test('a short tcp_info yields the fields that it contains', () => {
  const link = { ...row('10.0.0.1:3888', '10.0.0.2:40000'), retransmits: 4 };
  const of = (infoBytes: number, socket: Socket = link): Socket => {
    const [one] = read(rowMessage(socket, { ...LITTLE, infoBytes })).sockets;
    assert.ok(one !== undefined && typeof one !== 'string');
    return one;
  };
  assert.equal(of(0).tcpInfo, undefined);
  assert.equal(of(3).tcpInfo, undefined);
  assert.equal(of(4).retransmits, 4);
  assert.equal(of(4).tcpInfo?.lastHeardMs, null);
  assert.equal(of(104).tcpInfo?.lastHeardMs, 0);
  assert.equal(of(104).tcpInfo?.sentBytes, null);
  assert.equal(of(232).tcpInfo?.sentBytes, 0);
  assert.equal(of(232).tcpInfo?.rttMs, null, 'not measured');
  assert.equal(of(232, { ...link, state: 'syn_sent' }).tcpInfo, undefined);
});

test('the TCP info recorded from a real kernel is parsed', () => {
  const sockets = PIECES.flatMap((piece) => read(piece, true, piece.readUInt32LE(8)).sockets);
  const sender = sockets.find(
    (one) => typeof one !== 'string' && one.remote.port === 3889 && one.tcpInfo?.sentBytes === 8,
  );
  assert.ok(sender !== undefined && typeof sender !== 'string' && sender.tcpInfo !== undefined);
  const { rttMs, pathMtuBytes, lastSentMs, ...bytes } = sender.tcpInfo;
  assert.ok(rttMs !== null && rttMs > 0 && rttMs < 100);
  assert.equal(pathMtuBytes, 65_535);
  assert.ok(lastSentMs !== null && lastSentMs < 60_000);
  assert.deepEqual([bytes.receivedBytes, bytes.retransmittedBytes], [0, 0]);
});
