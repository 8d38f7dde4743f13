import type { Socket } from '../../common/model/socket.ts';
import { getErrnoName, type NetlinkSocket } from './netlink.ts';
import {
  ADDRESS_FAMILIES,
  createNetlinkResponseParser,
  encodeSingleSocketRequest,
  encodeSocketDumpRequest,
  type NetlinkResponseStatus,
  type PortFilterMode,
  type SocketDumpRequest,
} from './netlink-messages.ts';
import { isSameSocket } from './netlink-row.ts';
import type { SocketEntryConsumer } from './table.ts';
import type { TimeSlicer } from './timing.ts';

type DumpQuery = Omit<SocketDumpRequest, 'sequence' | 'comparison'>;

/**
 * The error that is thrown if the socket table changed while the kernel was sending it. Sockets may
 * be missing from the response, so the caller should retry.
 */
export const SOCKET_DUMP_INTERRUPTED_ERROR = new Error(
  'the socket table changed while it was being read through netlink',
);

/**
 * The size of the receive buffer. It is large enough because the kernel sends a socket list in
 * chunks of at most 32 KiB (`netlink_recvmsg` in `net/netlink/af_netlink.c`).
 */
const BUFFER_BYTES = 64 * 1024;

/**
 * The maximum number of chunks in one netlink response, which allows 512 MiB or about a million
 * sockets. The kernel itself does not limit the size of the response.
 */
const MAX_CHUNKS = 16 * 1024;

/**
 * The maximum number of responses to read when querying one socket. Stale responses to earlier
 * requests can arrive before the expected response.
 */
const MAX_STALE_RESPONSES = 16;

/** The maximum number of kernel notifications about closed sockets that are read at one time. */
const MAX_EVENTS = 64;
/** The kernel sends notifications with sequence number 0. */
const NOTIFICATION_SEQUENCE = 0;

const EINVAL = 22;
const ENOENT = 2;
/**
 * The errno that the kernel returns if the requested socket is gone and a new socket uses the same
 * addresses and ports (`sock_diag_check_cookie` in `net/core/sock_diag.c`).
 */
const ESTALE = 116;

export type NetlinkClient = ReturnType<typeof createNetlinkClient>;

/**
 * Creates a client that queries the kernel for TCP sockets through netlink (sock_diag, the API that
 * `ss` uses). Requests must not overlap. The methods throw `SOCKET_DUMP_INTERRUPTED_ERROR` if the sockets
 * changed during a read, and another error if the kernel rejects the request or sends a malformed
 * response.
 */
export function createNetlinkClient(netlink: NetlinkSocket, littleEndian: boolean) {
  const responses = createNetlinkResponseParser(littleEndian);
  const buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  let comparison: PortFilterMode = 'equal';
  /**
   * The sequence number of the latest request, which the kernel repeats in its response. It is
   * never 0, because notifications use 0.
   */
  let sequence = Math.floor(Math.random() * 2 ** 30);

  function nextSequence(): number {
    sequence = (sequence % (2 ** 32 - 1)) + 1;
    return sequence;
  }

  async function dumpOnce(
    query: DumpQuery,
    sink: SocketEntryConsumer,
    slices: TimeSlicer,
  ): Promise<NetlinkResponseStatus> {
    const request = encodeSocketDumpRequest(
      { ...query, sequence: nextSequence(), comparison },
      littleEndian,
    );
    const sent = netlink.send(request);
    if (sent < 0) return { kind: 'refused', errno: -sent };
    let interrupted = false;
    for (let chunks = 0; chunks < MAX_CHUNKS; chunks += 1) {
      await slices.yieldIfDue();
      const length = netlink.receive(buffer);
      if (length < 0) return { kind: 'refused', errno: -length };
      if (length === 0 || length > BUFFER_BYTES) {
        return {
          kind: 'garbled',
          reason: `a response chunk has an invalid size of ${length} bytes`,
        };
      }
      const chunk = responses.read(buffer.subarray(0, length), sequence, sink);
      interrupted ||= chunk.interrupted;
      if (chunk.end.kind === 'done' && interrupted) throw SOCKET_DUMP_INTERRUPTED_ERROR;
      if (chunk.end.kind !== 'more') return chunk.end;
    }
    return { kind: 'garbled', reason: `the response has more than ${MAX_CHUNKS} chunks` };
  }

  /**
   * Reads the kernel's response to a query for one socket. Returns `null` if the socket no longer
   * exists.
   */
  function receiveSocket(): Socket | null {
    const found: (Socket | string)[] = [];
    const sink: SocketEntryConsumer = {
      keep: (row) => void found.push(row.socket()),
      refuse: (reason) => void found.push(reason),
    };
    for (let chunks = 0; chunks < MAX_STALE_RESPONSES; chunks += 1) {
      const length = netlink.receive(buffer);
      const chunk = buffer.subarray(0, Math.min(length, BUFFER_BYTES));
      const end: NetlinkResponseStatus =
        length < 0
          ? { kind: 'refused', errno: -length }
          : responses.read(chunk, sequence, sink).end;
      if (hasErrno(end, ENOENT, ESTALE)) return null;
      if (end.kind === 'refused' || end.kind === 'garbled') throw toError(end);
      const [row] = found;
      if (typeof row === 'string')
        throw createMalformedError(`a socket entry is malformed (${row})`);
      if (row !== undefined) return row;
      if (end.kind === 'done')
        throw createMalformedError('the response ended without a socket entry');
    }
    throw createMalformedError('the query for a single socket received no matching response');
  }

  return {
    /** Requests all sockets that match `query` from the kernel, and passes each one to `sink`. */
    async dump(query: DumpQuery, sink: SocketEntryConsumer, slices: TimeSlicer): Promise<void> {
      let end = await dumpOnce(query, sink, slices);
      if (query.ports !== null && comparison === 'equal' && hasErrno(end, EINVAL)) {
        // Older kernels do not support filtering by an exact port, so retry with a port range. The
        // retry cannot produce duplicates, because the rejected request returned no sockets.
        comparison = 'range';
        end = await dumpOnce(query, sink, slices);
      }
      // A kernel without IPv6 responds with ENOENT.
      const isAbsent = query.family === ADDRESS_FAMILIES.tcp6 && hasErrno(end, ENOENT);
      if (end.kind !== 'done' && !isAbsent) throw toError(end);
    },
    /**
     * Returns the socket's current state, or `null` if it is closed or in TIME_WAIT. The lookup
     * never blocks and takes microseconds regardless of the table's size.
     */
    lookUp(socket: Socket): Socket | null {
      const { kernelId } = socket;
      if (kernelId === undefined) return socket;
      const sent = netlink.send(encodeSingleSocketRequest(kernelId, nextSequence(), littleEndian));
      if (sent < 0) throw toError({ kind: 'refused', errno: -sent });
      const found = receiveSocket();
      // If an inbound connection is gone, the kernel returns the port's listener instead.
      return found !== null && isSameSocket(found, socket) ? found : null;
    },
    /**
     * Reads the kernel's notifications about sockets that were closed since the last call, and
     * passes those sockets to `sink`. Notifications can be lost, so the list may be incomplete.
     */
    drain(sink: SocketEntryConsumer): void {
      for (let chunks = 0; chunks < MAX_EVENTS; chunks += 1) {
        const length = netlink.receiveEvent(buffer);
        if (length < 0 || length > BUFFER_BYTES) return;
        responses.read(buffer.subarray(0, length), NOTIFICATION_SEQUENCE, sink);
      }
    },
  };
}

function hasErrno(end: NetlinkResponseStatus, ...errnos: readonly number[]): boolean {
  return end.kind === 'refused' && errnos.includes(end.errno);
}

function toError(end: NetlinkResponseStatus): Error {
  if (end.kind === 'refused')
    return new Error(`the netlink request failed with ${getErrnoName(end.errno)}`);
  return createMalformedError(end.kind === 'garbled' ? end.reason : 'the response is incomplete');
}

function createMalformedError(reason: string): Error {
  return new Error(`invalid netlink response from the kernel: ${reason}`);
}
