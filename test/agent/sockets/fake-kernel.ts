import type { NetlinkSocket } from '../../../src/agent/sockets/netlink.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { getSocketFamily } from './kernel-text.ts';
import { doneMessage, errorMessage, type NetlinkEncodingOptions, rowMessage } from './messages.ts';

const LISTEN_ONLY = 1 << 10;

/** Returns the chunks of the kernel's response to a request. */
export type FakeKernelHandler = (request: Buffer, writing: NetlinkEncodingOptions) => Buffer[];

/** Creates a fake netlink socket that records its requests. */
export function fakeNetlink(answer: FakeKernelHandler): {
  readonly netlink: NetlinkSocket;
  readonly requests: Buffer[];
  readonly isClosed: () => boolean;
  /** Queues a destroy notification or an errno. */
  readonly destroys: (event: Socket | number) => void;
} {
  const requests: Buffer[] = [];
  let pieces: (Buffer | number)[] = [];
  const events: (Buffer | number)[] = [];
  let closed = false;
  const send = (bytes: Uint8Array): number => {
    const request = Buffer.from(bytes);
    requests.push(request);
    pieces = answer(request, { littleEndian: true, sequence: request.readUInt32LE(8) });
    return request.length;
  };
  const receive = (into: Uint8Array): number => receiveNext(pieces, into);
  const netlink: NetlinkSocket = {
    send,
    receive,
    receiveEvent: (into) => receiveNext(events, into),
    close() {
      closed = true;
    },
  };
  return {
    netlink,
    requests,
    isClosed: () => closed,
    destroys(event) {
      const unasked = { littleEndian: true, sequence: 0 };
      events.push(typeof event === 'number' ? event : rowMessage(event, unasked));
    },
  };
}

/** Delivers the next chunk or errno, or -EAGAIN if the queue is empty. */
function receiveNext(pieces: (Buffer | number)[], into: Uint8Array): number {
  const piece = pieces.shift() ?? -11;
  if (typeof piece === 'number') return piece;
  into.set(piece.subarray(0, into.length));
  return piece.length;
}

const DUMP = 0x300;
const ENOENT = 2;

/** Responds with the given rows, using the same inodes as `fileText`. */
export function respondWithSockets(rows: readonly Socket[]): FakeKernelHandler {
  const lookUp = createLookupHandler(rows);
  return (request, writing) => {
    const family = request[16] === 2 ? 'tcp' : 'tcp6';
    const wantsListeners = request.readUInt32LE(20) === LISTEN_ONLY;
    if ((request.readUInt16LE(6) & DUMP) === 0) return lookUp(request, writing);
    const messages = rows
      .filter((row) => getSocketFamily(row) === family)
      .map((row, slot) => ({ row, inode: 4711 + slot }))
      .filter(({ row }) => (row.state === 'listen') === wantsListeners)
      .map(({ row, inode }) => rowMessage(row, { ...writing, inode }));
    return [...messages, doneMessage(writing)];
  };
}

/**
 * Responds with the first row that matches a lookup's endpoints and cookie. The rows are indexed,
 * because the agent looks up each of them in every poll.
 */
function createLookupHandler(rows: readonly Socket[]): FakeKernelHandler {
  const rowsById = new Map<string, { readonly row: Socket; readonly inode: number }>();
  for (const [slot, row] of rows.entries()) {
    const id = rowMessage(row, { littleEndian: true, sequence: 0 }).toString('hex', 20, 68);
    if (!rowsById.has(id)) rowsById.set(id, { row, inode: 4711 + slot });
  }
  return (request, writing) => {
    const found = rowsById.get(request.toString('hex', 24, 72));
    if (found === undefined) return [errorMessage(ENOENT, writing)];
    return [rowMessage(found.row, { ...writing, inode: found.inode })];
  };
}
