import { TCP_STATES, type TcpState } from '../../common/model/socket.ts';
import { memoizeByObject } from '../../common/util/pure/collections.ts';
import {
  alignToFourBytes,
  createSocketEntryReader,
  getIntegerReader,
  SOCKET_ID_OFFSET,
} from './netlink-row.ts';
import type { SocketEntryConsumer } from './table.ts';

/** The values of AF_INET and AF_INET6. */
export const ADDRESS_FAMILIES = { tcp: 2, tcp6: 10 } as const;

/**
 * How the kernel's socket filter matches a port: with one equality test (`equal`, since about Linux
 * 4.16), or with a lower and an upper bound (`range`, on all kernels).
 */
export type PortFilterMode = 'equal' | 'range';

export interface SocketDumpRequest {
  readonly sequence: number;
  readonly family: number;
  readonly states: readonly TcpState[];
  /**
   * The kernel returns only sockets whose local or remote port is in this list. `null` disables the
   * filter.
   */
  readonly ports: readonly number[] | null;
  readonly comparison: PortFilterMode;
  /** Whether the kernel should include the TCP statistics (`tcp_info`) of each socket. */
  readonly withInfo: boolean;
}

export const NON_LISTENING_TCP_STATES: readonly TcpState[] = TCP_STATES.filter(
  (state) => state !== 'listen',
);

const HEADER_BYTES = 16;
const REQUEST_BYTES = 56;
const ATTRIBUTE_HEADER_BYTES = 4;
const NLM_F_REQUEST = 1;
const NLM_F_DUMP = 0x300;
const IPPROTO_TCP = 6;
const INET_DIAG_REQ_BYTECODE = 1;
/**
 * The request flag that makes the kernel include each socket's TCP statistics (attribute 2,
 * INET_DIAG_INFO).
 */
const WITH_INFO = 1 << 1;

/**
 * Opcodes of the kernel's socket filter bytecode (`inet_diag_bc_run` in `net/ipv4/inet_diag.c`).
 */
const JMP = 1;
const SOURCE = { equal: [11], range: [2, 3] };
const DESTINATION = { equal: [12], range: [4, 5] };

/** Encodes a request for all sockets of one address family in the given states. */
export function encodeSocketDumpRequest(
  request: SocketDumpRequest,
  littleEndian: boolean,
): Uint8Array {
  const { ports, comparison } = request;
  const filter = ports === null ? [] : encodePortFilter(ports, comparison, littleEndian);
  const attributeBytes = filter.length === 0 ? 0 : ATTRIBUTE_HEADER_BYTES + filter.length;
  const { bytes, view } = encodeRequest(request, NLM_F_DUMP, attributeBytes, littleEndian);
  if (attributeBytes > 0) {
    view.setUint16(72, attributeBytes, littleEndian);
    view.setUint16(74, INET_DIAG_REQ_BYTECODE, littleEndian);
    bytes.set(filter, 76);
  }
  return bytes;
}

/** Encodes a netlink request for the current state and TCP statistics of a single socket. */
export function encodeSingleSocketRequest(
  kernelId: Uint8Array,
  sequence: number,
  littleEndian: boolean,
): Uint8Array {
  const family = kernelId[0] ?? 0;
  const wanted = { sequence, family, states: TCP_STATES, withInfo: true };
  const { bytes } = encodeRequest(wanted, 0, 0, littleEndian);
  bytes.set(kernelId.subarray(SOCKET_ID_OFFSET), 24);
  return bytes;
}

/** Encodes `struct nlmsghdr` and `struct inet_diag_req_v2`, and leaves space for attributes. */
function encodeRequest(
  { sequence, family, states, withInfo }: Omit<SocketDumpRequest, 'ports' | 'comparison'>,
  flags: number,
  attributeBytes: number,
  littleEndian: boolean,
) {
  const bytes = new Uint8Array(HEADER_BYTES + REQUEST_BYTES + attributeBytes);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, bytes.length, littleEndian);
  view.setUint16(4, SOCK_DIAG_BY_FAMILY, littleEndian);
  view.setUint16(6, NLM_F_REQUEST | flags, littleEndian);
  view.setUint32(8, sequence, littleEndian);
  bytes[16] = family;
  bytes[17] = IPPROTO_TCP;
  bytes[18] = withInfo ? WITH_INFO : 0;
  view.setUint32(20, encodeStateMask(states), littleEndian);
  return { bytes, view };
}

/**
 * Encodes TCP states as a bit mask for a netlink request. The kernel numbers the states from 1, so
 * bit 0 is unused.
 */
const encodeStateMask = memoizeByObject((states: readonly TcpState[]): number =>
  states.reduce((mask, state) => mask | (1 << (TCP_STATES.indexOf(state) + 1)), 0),
);

/**
 * Builds the bytecode for a kernel socket filter. The filter accepts a socket if its local or
 * remote port is in `ports`.
 *
 * Each comparison takes eight bytes: four for the opcode and jump offsets, and four for the port. A
 * jump to the end of the program accepts the socket. A jump past the end rejects the socket.
 */
function encodePortFilter(
  ports: readonly number[],
  comparison: PortFilterMode,
  littleEndian: boolean,
): Uint8Array {
  const tests = ports.flatMap((port) =>
    [SOURCE[comparison], DESTINATION[comparison]].map((codes) => ({ port, codes })),
  );
  const testBytes = (comparison === 'equal' ? 8 : 16) + 4;
  const bytes = new Uint8Array(tests.length * testBytes);
  const view = new DataView(bytes.buffer);
  tests.forEach(({ port, codes }, index) => {
    const begin = index * testBytes;
    const isLast = index === tests.length - 1;
    const otherwise = isLast ? bytes.length + 4 : begin + testBytes;
    codes.forEach((code, step) => {
      const at = begin + step * 8;
      bytes[at] = code;
      bytes[at + 1] = 8;
      view.setUint16(at + 2, otherwise - at, littleEndian);
      view.setUint16(at + 6, port, littleEndian);
    });
    const jump = begin + testBytes - 4;
    bytes[jump] = JMP;
    bytes[jump + 1] = 4;
    view.setUint16(jump + 2, bytes.length - jump, littleEndian);
  });
  return bytes;
}

/**
 * The status of a netlink response after one chunk has been parsed: more chunks follow, the
 * response is complete, or it has failed.
 */
export type NetlinkResponseStatus =
  | { readonly kind: 'more' }
  | { readonly kind: 'done' }
  /**
   * The request failed. `errno` is the positive error number (`include/uapi/asm-generic/errno.h`).
   */
  | { readonly kind: 'refused'; readonly errno: number }
  /** The bytes are not valid netlink messages. */
  | { readonly kind: 'garbled'; readonly reason: string };

export interface NetlinkChunkParseResult {
  readonly end: NetlinkResponseStatus;
  /**
   * True if the socket table changed while the kernel was sending it, so sockets may be missing
   * from the response (NLM_F_DUMP_INTR).
   */
  readonly interrupted: boolean;
}

/** Netlink message types and flags from the Linux header `include/uapi/linux/netlink.h`. */
const NLMSG_NOOP = 1;
const NLMSG_ERROR = 2;
const NLMSG_DONE = 3;
const NLM_F_DUMP_INTR = 0x10;
/**
 * The netlink message type of socket queries and their responses
 * (`include/uapi/linux/sock_diag.h`).
 */
const SOCK_DIAG_BY_FAMILY = 20;

const MORE: NetlinkResponseStatus = { kind: 'more' };
const DONE: NetlinkResponseStatus = { kind: 'done' };

/**
 * Creates a parser for the kernel's responses to socket queries (NETLINK_SOCK_DIAG). The parser
 * returns errors as values and never throws.
 */
export function createNetlinkResponseParser(littleEndian: boolean) {
  const integers = getIntegerReader(littleEndian);
  const rows = createSocketEntryReader(integers);
  const { u16, u32 } = integers;

  /** Handles the message in `chunk[from, to)` and returns the status of the response. */
  function handleMessage(
    chunk: Uint8Array,
    from: number,
    to: number,
    sink: SocketEntryConsumer,
  ): NetlinkResponseStatus {
    const type = u16(chunk, from + 4);
    switch (type) {
      case NLMSG_NOOP:
        return MORE;
      case NLMSG_DONE:
        return to - from >= HEADER_BYTES + 4 ? decodeStatus(u32(chunk, from + HEADER_BYTES)) : DONE;
      case NLMSG_ERROR:
        if (to - from < HEADER_BYTES + 4)
          return markMalformed('a netlink error message contains no error number');
        return decodeStatus(u32(chunk, from + HEADER_BYTES));
      case SOCK_DIAG_BY_FAMILY: {
        const error = rows.moveTo(chunk, from + HEADER_BYTES, to);
        if (error === null) sink.keep(rows.row);
        else sink.refuse(error);
        return MORE;
      }
      default:
        return markMalformed(`unexpected netlink message type ${type}`);
    }
  }

  return {
    /**
     * Parses one chunk of a netlink response and passes each socket in it to `sink`. Messages with
     * another sequence number belong to other requests and are skipped.
     */
    read(chunk: Uint8Array, sequence: number, sink: SocketEntryConsumer): NetlinkChunkParseResult {
      let interrupted = false;
      for (let from = 0; from < chunk.length;) {
        if (from + HEADER_BYTES > chunk.length) {
          return { end: markMalformed('a netlink message is truncated'), interrupted };
        }
        const length = u32(chunk, from);
        if (length < HEADER_BYTES || from + length > chunk.length) {
          return {
            end: markMalformed(`a netlink message has an invalid length of ${length} bytes`),
            interrupted,
          };
        }
        if (u32(chunk, from + 8) === sequence) {
          if ((u16(chunk, from + 6) & NLM_F_DUMP_INTR) !== 0) interrupted = true;
          const end = handleMessage(chunk, from, from + length, sink);
          if (end.kind !== 'more') return { end, interrupted };
        }
        from += alignToFourBytes(length);
      }
      return { end: MORE, interrupted };
    },
  };
}

/**
 * Decodes the status code of a netlink response, which was read as an unsigned 32-bit integer. The
 * kernel sends 0 for success and a negative errno for a failure.
 */
function decodeStatus(number: number): NetlinkResponseStatus {
  const errno = 2 ** 32 - number;
  return number === 0
    ? DONE
    : errno > 4095
      ? markMalformed(`the error number ${number} is out of range`)
      : { kind: 'refused', errno };
}

function markMalformed(reason: string): NetlinkResponseStatus {
  return { kind: 'garbled', reason };
}
