import type { Socket } from '../model/socket.ts';
import { errorName, type Netlink } from './netlink.ts';
import {
  createAnswerReader,
  type DumpRequest,
  dumpRequest,
  FAMILIES,
  lookupRequest,
  type PieceEnd,
  type PortComparison,
} from './netlink-messages.ts';
import { isSameSocket } from './netlink-row.ts';
import type { RowSink } from './table.ts';
import type { Slices } from './timing.ts';

type Wanted = Omit<DumpRequest, 'sequence' | 'comparison'>;

/** The table changed during a dump, so rows may be missing and the caller should retry. */
export const INTERRUPTED = new Error('the kernel interrupted a dump');

/** A dump arrives in chunks of at most 32 KiB (`net/netlink/af_netlink.c netlink_recvmsg`). */
const BUFFER_BYTES = 64 * 1024;

/** Limits a dump to 512 MiB, about a million rows. The kernel's table itself is unbounded. */
const MOST_PIECES = 16 * 1024;

/** Maximum number of responses to earlier requests that a lookup skips. */
const MOST_LEFT_OVERS = 16;

/** Maximum number of destroy notifications that one poll reads. */
const MOST_EVENTS = 64;
/** The kernel sends notifications with sequence number 0. */
const UNASKED = 0;

const EINVAL = 22;
const ENOENT = 2;
/** Another socket now uses the same four-tuple (`net/core/sock_diag.c sock_diag_check_cookie`). */
const ESTALE = 116;
const EAGAIN = 11;

export type Exchange = ReturnType<typeof createExchange>;

/**
 * Sends sock_diag requests to the kernel, one at a time. The methods throw `DUMP_INTERRUPTED`, or an
 * error if the kernel rejects the request or its response is malformed.
 */
export function createExchange(netlink: Netlink, littleEndian: boolean) {
  const answers = createAnswerReader(littleEndian);
  const buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  let comparison: PortComparison = 'equal';
  /** The sequence number matches a response to the last request. It is never 0. */
  let sequence = Math.floor(Math.random() * 2 ** 30);

  function nextSequence(): number {
    sequence = (sequence % (2 ** 32 - 1)) + 1;
    return sequence;
  }

  async function dumpOnce(wanted: Wanted, sink: RowSink, slices: Slices): Promise<PieceEnd> {
    const request = dumpRequest({ ...wanted, sequence: nextSequence(), comparison }, littleEndian);
    const sent = netlink.send(request);
    if (sent < 0) return { kind: 'refused', errno: -sent };
    let interrupted = false;
    for (let pieces = 0; pieces < MOST_PIECES; pieces += 1) {
      await slices.breathe();
      const length = netlink.receive(buffer);
      if (length < 0) return { kind: 'refused', errno: -length };
      if (length === 0 || length > BUFFER_BYTES) {
        return { kind: 'garbled', reason: `a piece of ${length} bytes` };
      }
      const piece = answers.read(buffer.subarray(0, length), sequence, sink);
      interrupted ||= piece.interrupted;
      if (piece.end.kind === 'done' && interrupted) throw INTERRUPTED;
      if (piece.end.kind !== 'more') return piece.end;
    }
    return { kind: 'garbled', reason: `more than ${MOST_PIECES} pieces` };
  }

  /** Reads the response to a lookup. Returns `null` if the socket no longer exists. */
  function receiveRow(): Socket | null {
    const found: (Socket | string)[] = [];
    const sink: RowSink = {
      keep: (row) => void found.push(row.socket()),
      refuse: (reason) => void found.push(reason),
    };
    for (let pieces = 0; pieces < MOST_LEFT_OVERS; pieces += 1) {
      const length = netlink.receive(buffer);
      const piece = buffer.subarray(0, Math.min(length, BUFFER_BYTES));
      const end: PieceEnd =
        length < 0 ? { kind: 'refused', errno: -length } : answers.read(piece, sequence, sink).end;
      if (isRefusedBy(end, ENOENT, ESTALE)) return null;
      if (end.kind === 'refused' || end.kind === 'garbled') throw failureOf(end);
      const [row] = found;
      if (typeof row === 'string') throw garbled(`a malformed row (${row})`);
      if (row !== undefined) return row;
      if (end.kind === 'done') throw garbled('an end without a row');
    }
    throw garbled('no response to a lookup');
  }

  return {
    /** Passes all matching rows to `sink`. */
    async dump(wanted: Wanted, sink: RowSink, slices: Slices): Promise<void> {
      let end = await dumpOnce(wanted, sink, slices);
      if (wanted.ports !== null && comparison === 'equal' && isRefusedBy(end, EINVAL)) {
        // Older kernels reject the equality filter before they send any row, so a retry is safe.
        comparison = 'range';
        end = await dumpOnce(wanted, sink, slices);
      }
      // A kernel without IPv6 responds with ENOENT.
      const isAbsent = wanted.family === FAMILIES.tcp6 && isRefusedBy(end, ENOENT);
      if (end.kind !== 'done' && !isAbsent) throw failureOf(end);
    },
    /**
     * Returns the socket's current state, or `null` if it is closed or in TIME_WAIT. The lookup
     * never blocks and takes microseconds regardless of the table's size.
     */
    lookUp(socket: Socket): Socket | null {
      const { kernelId } = socket;
      if (kernelId === undefined) return socket;
      const sent = netlink.send(lookupRequest(kernelId, nextSequence(), littleEndian));
      if (sent < 0) throw failureOf({ kind: 'refused', errno: -sent });
      const found = receiveRow();
      // If an inbound connection is gone, the kernel returns the port's listener instead.
      return found !== null && isSameSocket(found, socket) ? found : null;
    },
    /**
     * Passes the sockets destroyed since the last call to `sink`. Returns `some` if notifications
     * were lost.
     */
    drain(sink: RowSink): 'all' | 'some' {
      for (let pieces = 0; pieces < MOST_EVENTS; pieces += 1) {
        const length = netlink.receiveEvent(buffer);
        if (length === -EAGAIN) return 'all';
        if (length < 0 || length > BUFFER_BYTES) return 'some';
        answers.read(buffer.subarray(0, length), UNASKED, sink);
      }
      return 'some';
    },
  };
}

function isRefusedBy(end: PieceEnd, ...errnos: readonly number[]): boolean {
  return end.kind === 'refused' && errnos.includes(end.errno);
}

function failureOf(end: PieceEnd): Error {
  if (end.kind === 'refused') return new Error(`the kernel answered ${errorName(end.errno)}`);
  return garbled(end.kind === 'garbled' ? end.reason : 'an incomplete response');
}

function garbled(reason: string): Error {
  return new Error(`the kernel's answer cannot be read: ${reason}`);
}
