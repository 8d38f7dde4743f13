import type {
  Address,
  Endpoint,
  Socket,
  SocketTimer,
  TcpInfo,
  TcpState,
} from '../../common/model/socket.ts';
import {
  formatAddress,
  getSocketOwner,
  TCP_STATE_BY_NUMBER,
  TCP_TIMER_BY_NUMBER,
} from './proc-row.ts';
import type { SocketQueuesAndUid, SocketTableEntry } from './table.ts';

/**
 * The size of `struct inet_diag_msg`, which describes one socket
 * (`include/uapi/linux/inet_diag.h`).
 */
const SOCKET_ENTRY_BYTES = 72;
/**
 * The length of the prefix that identifies a socket in a netlink entry. The reader saves this
 * prefix to query the socket again. The prefix holds the address family, three bytes of state and
 * `struct inet_diag_sockid`.
 */
const ID_BYTES = 52;
export const SOCKET_ID_OFFSET = 4;
/** The active TCP timer shows whether this field counts retransmissions or unanswered probes. */
const RETRIES_OFFSET = 3;
const UID_OFFSET = 64;
/**
 * The byte offset of the socket's inode number. The inode is 0 if no process holds the socket, and
 * the uid field is then meaningless.
 */
const INODE_OFFSET = 68;
const INET_DIAG_INFO = 2;
const AF_INET = 2;
const AF_INET6 = 10;

type Mutable<Fields> = { -readonly [Key in keyof Fields]: Fields[Key] };

/**
 * Creates a reusable cursor over the socket entries of a netlink response, which avoids allocating
 * an object for each socket.
 */
export function createSocketEntryReader(integers: IntegerReader) {
  const { u32 } = integers;
  let bytes: Uint8Array = new Uint8Array(0);
  let at = 0;
  let end = 0;

  // The ports and the state are plain fields, because V8 does not optimize the getters of an object literal.
  const row: Mutable<SocketTableEntry> = {
    state: 'close',
    localPort: 0,
    remotePort: 0,
    remoteHash() {
      if (u8(bytes, at) === AF_INET) return u32(bytes, at + 24);
      return (u32(bytes, at + 32) % 2 ** 21) * 2 ** 32 + u32(bytes, at + 36);
    },
    isPassthrough: () =>
      u8(bytes, at) === AF_INET &&
      networkU16(bytes, at + 8) === 0x7f00 &&
      networkU16(bytes, at + 10) === 6,
    queues: () => readQueues(bytes, at, row.state, integers),
    socket: () => readSocket({ bytes, at, end, state: row.state }, integers),
  };

  return {
    row,
    /**
     * Moves the cursor to the socket entry in `chunk[from, to)`. Returns an error code if the entry
     * is malformed, and otherwise `null`.
     */
    moveTo(chunk: Uint8Array, from: number, to: number): string | null {
      if (to - from < SOCKET_ENTRY_BYTES) return 'short';
      const family = u8(chunk, from);
      if (family !== AF_INET && family !== AF_INET6) return 'bad-address';
      const name = TCP_STATE_BY_NUMBER[u8(chunk, from + 1)];
      if (name === undefined || name === null) return 'bad-state';
      bytes = chunk;
      at = from;
      end = to;
      row.state = name;
      row.localPort = networkU16(chunk, from + 4);
      row.remotePort = networkU16(chunk, from + 6);
      return null;
    },
  };
}

/**
 * Returns true if a socket in this state needs its own netlink query on each poll. Listening
 * sockets are fetched in bulk instead, and closed sockets no longer change.
 */
function needsLookup(state: TcpState): boolean {
  return state !== 'listen' && state !== 'time_wait' && state !== 'close';
}

interface RowPosition {
  readonly bytes: Uint8Array;
  readonly at: number;
  readonly end: number;
  readonly state: TcpState;
}

/** This function runs for each connection in every poll, so it avoids spreading and temporary objects. */
function readSocket(position: RowPosition, integers: IntegerReader): Socket {
  const { bytes, at, state } = position;
  const timer = readTimer(bytes, at);
  const info = findTcpInfo(position, integers);
  const queues = readQueues(bytes, at, state, integers);
  const { owner, accepted } = getSocketOwner(queues);
  const socket: Mutable<Socket> = {
    local: readEndpoint(bytes, at, 8, 4),
    remote: readEndpoint(bytes, at, 24, 6),
    state,
    txQueueBytes: queues.tx,
    rxQueueBytes: queues.rx,
    timer,
    retransmits: info?.retransmits ?? (timer === 'retransmit' ? u8(bytes, at + RETRIES_OFFSET) : 0),
    unansweredProbes: info?.unansweredProbes ?? queues.probes,
    owner,
    accepted,
  };
  // Keep the TCP statistics of closed sockets too, because the kernel's notification about a
  // closed socket contains its final byte counts.
  if ((state === 'established' || state === 'close') && info !== null)
    socket.tcpInfo = info.tcpInfo;
  if (needsLookup(state)) socket.kernelId = new Uint8Array(bytes.subarray(at, at + ID_BYTES));
  if (state === 'listen') {
    socket.acceptQueueLimit = integers.u32(bytes, at + 60);
    socket.inode = integers.u32(bytes, at + INODE_OFFSET);
    if (socket.local.address === '*' && u8(bytes, at) === AF_INET) socket.isIPv4Wildcard = true;
  }
  return socket;
}

/**
 * Treats an unknown TCP timer type as no timer instead of rejecting the socket. For example, Linux
 * 7.3 has an additional timer that runs briefly after data arrives.
 */
function readTimer(bytes: Uint8Array, at: number): SocketTimer {
  return TCP_TIMER_BY_NUMBER[u8(bytes, at + 2)] ?? 'none';
}

function readQueues(
  bytes: Uint8Array,
  at: number,
  state: TcpState,
  { u32 }: IntegerReader,
): Required<SocketQueuesAndUid> {
  const timer = readTimer(bytes, at);
  return {
    // Report an empty send queue for a listening socket, as /proc does. Netlink uses this field for
    // the listener's backlog limit.
    tx: state === 'listen' ? 0 : u32(bytes, at + 60),
    rx: u32(bytes, at + 56),
    uid: u32(bytes, at + INODE_OFFSET) === 0 ? -1 : u32(bytes, at + UID_OFFSET),
    probes: timer === 'keepalive' || timer === 'window-probe' ? u8(bytes, at + RETRIES_OFFSET) : 0,
  };
}

/**
 * Reads the local or remote IP address and port of a socket. `address` and `port` are byte offsets
 * from the start of the socket entry.
 */
function readEndpoint(bytes: Uint8Array, at: number, address: number, port: number): Endpoint {
  const length = u8(bytes, at) === AF_INET ? 4 : 16;
  return { address: readAddress(bytes, at + address, length), port: networkU16(bytes, at + port) };
}

/** The same few addresses recur in every poll. The cache is emptied when it has this many. */
const MAX_CACHED_ADDRESSES = 256;
const addressesByBytes = new Map<string, Address>();

function readAddress(bytes: Uint8Array, from: number, length: number): Address {
  const octets = bytes.subarray(from, from + length);
  const key: string = Reflect.apply(String.fromCharCode, null, octets);
  const cached = addressesByBytes.get(key);
  if (cached !== undefined) return cached;
  if (addressesByBytes.size >= MAX_CACHED_ADDRESSES) addressesByBytes.clear();
  const address = formatAddress([...octets]);
  addressesByBytes.set(key, address);
  return address;
}

/**
 * Finds and parses the TCP statistics (`tcp_info`) in a socket's netlink message. Returns `null` if
 * they were not requested, or if the socket is in TIME_WAIT or is an incomplete inbound connection.
 */
function findTcpInfo(
  { bytes, at, end }: RowPosition,
  integers: IntegerReader,
): ParsedTcpInfo | null {
  const { u16 } = integers;
  for (let attribute = at + SOCKET_ENTRY_BYTES; attribute + 4 <= end;) {
    const length = u16(bytes, attribute);
    if (length < 4 || attribute + length > end) return null;
    if (u16(bytes, attribute + 2) === INET_DIAG_INFO) {
      return readTcpInfo(bytes, attribute + 4, length - 4, integers);
    }
    attribute += alignToFourBytes(length);
  }
  return null;
}

/**
 * Returns true if two entries describe the same kernel socket, which means that their addresses,
 * ports and unique socket IDs (cookies) match.
 */
export function isSameSocket({ kernelId: a }: Socket, { kernelId: b }: Socket): boolean {
  if (a === undefined || b === undefined) return false;
  return a[0] === b[0] && a.every((byte, at) => at < SOCKET_ID_OFFSET || byte === b[at]);
}

/** The fields used from `struct tcp_info` (`include/uapi/linux/tcp.h`). */
interface ParsedTcpInfo {
  /** Consecutive retransmission timeouts (`icsk_retransmits`). */
  readonly retransmits: number;
  /**
   * The number of TCP keepalive or zero-window probes that the remote end has not acknowledged
   * (`icsk_probes_out`).
   */
  readonly unansweredProbes: number;
  readonly tcpInfo: TcpInfo;
}

/**
 * Parses a `tcp_info`. Older kernels send a shorter struct, so missing fields are `null`. Returns
 * `null` if the struct has fewer than four bytes.
 */
function readTcpInfo(
  bytes: Uint8Array,
  at: number,
  length: number,
  { u32, u64 }: IntegerReader,
): ParsedTcpInfo | null {
  const end = Math.min(length, bytes.length - at);
  if (end < 4) return null;
  const word = (field: number): number | null => (field + 4 <= end ? u32(bytes, at + field) : null);
  const long = (field: number): number | null => (field + 8 <= end ? u64(bytes, at + field) : null);
  // Each number below is a byte offset in `struct tcp_info`. The trailing comment names the
  // kernel's field.
  return {
    retransmits: u8(bytes, at + 2), // tcpi_retransmits
    unansweredProbes: u8(bytes, at + 3), // tcpi_probes
    tcpInfo: {
      lastHeardMs: word(52), // tcpi_last_data_recv
      lastSentMs: word(44), // tcpi_last_data_sent
      rttMs: toMillis(discardZero(word(68))), // tcpi_rtt
      receivedBytes: long(128), // tcpi_bytes_received
      sentBytes: long(200), // tcpi_bytes_sent
      retransmittedBytes: long(208), // tcpi_bytes_retrans
      pathMtuBytes: discardZero(word(60)), // tcpi_pmtu
      lastAckMs: word(56), // tcpi_last_ack_recv
      sentSegments: word(156), // tcpi_data_segs_out
      retransmittedSegments: word(100), // tcpi_total_retrans
      duplicateSegments: word(216), // tcpi_dsack_dups
      outOfOrderSegments: word(224), // tcpi_rcv_ooopack
      sackedSegments: word(28), // tcpi_sacked
      segmentBytes: discardZero(word(16)), // tcpi_snd_mss
      windowLimitedMs: toMillis(long(176)), // tcpi_rwnd_limited
      bufferLimitedMs: toMillis(long(184)), // tcpi_sndbuf_limited
    },
  };
}

function toMillis(micros: number | null): number | null {
  return micros === null ? null : micros / 1000;
}

/** Converts 0 to `null`, because the kernel reports 0 for a value that it has not measured. */
function discardZero(value: number | null): number | null {
  return value === 0 ? null : value;
}

/** Reads unsigned integers in a fixed byte order. Bytes past the end of the buffer read as 0. */
interface IntegerReader {
  u16(bytes: Uint8Array, at: number): number;
  u32(bytes: Uint8Array, at: number): number;
  /** Reads a 64-bit integer. The result is exact up to 2^53, which is enough for byte counters. */
  u64(bytes: Uint8Array, at: number): number;
}

const LITTLE: IntegerReader = {
  u16: (bytes, at) => u8(bytes, at) + u8(bytes, at + 1) * 0x100,
  // This function calls no helpers, because it runs about 30 times per connection in every poll.
  u32: (bytes, at) =>
    (bytes[at] ?? 0) +
    (bytes[at + 1] ?? 0) * 0x100 +
    (bytes[at + 2] ?? 0) * 0x1_0000 +
    (bytes[at + 3] ?? 0) * 0x100_0000,
  u64: (bytes, at) => LITTLE.u32(bytes, at) + LITTLE.u32(bytes, at + 4) * 0x1_0000_0000,
};

const BIG: IntegerReader = {
  u16: (bytes, at) => u8(bytes, at) * 0x100 + u8(bytes, at + 1),
  u32: (bytes, at) => BIG.u16(bytes, at) * 0x1_0000 + BIG.u16(bytes, at + 2),
  u64: (bytes, at) => BIG.u32(bytes, at) * 0x1_0000_0000 + BIG.u32(bytes, at + 4),
};

function u8(bytes: Uint8Array, at: number): number {
  return bytes[at] ?? 0;
}

/** Reads a port number. Ports are big-endian (network byte order) regardless of the CPU. */
const networkU16 = BIG.u16;

export function getIntegerReader(littleEndian: boolean): IntegerReader {
  return littleEndian ? LITTLE : BIG;
}

/**
 * Rounds a length up to a multiple of four, because netlink messages and attributes are aligned to
 * four bytes.
 */
export function alignToFourBytes(length: number): number {
  return Math.ceil(length / 4) * 4;
}
