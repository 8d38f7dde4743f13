import ipaddr from 'ipaddr.js';
import {
  type Address,
  type Socket,
  type SocketTimer,
  TCP_STATES,
  type TcpState,
} from '../../common/model/socket.ts';
import type { SocketQueuesAndUid } from './table.ts';

/** The reason why a line of `/proc/net/tcp` or `tcp6` could not be parsed. */
export type SocketLineParseError =
  'no-slot' | 'short' | 'bad-address' | 'bad-state' | 'bad-number' | 'long';

const SPACE = 0x20;
const COLON = 0x3a;

/** TCP states, indexed by the value of the `st` column (`include/net/tcp_states.h`). */
export const TCP_STATE_BY_NUMBER: readonly (TcpState | null)[] = [
  null,
  ...TCP_STATES,
  // State 12 is TCP_NEW_SYN_RECV, a variant of SYN_RECV. /proc prints it as SYN_RECV, but other
  // kernel interfaces may report 12.
  'syn_recv',
];

/**
 * The TCP timer types, indexed by the value of the `tr` column of `/proc/net/tcp`
 * (`Documentation/networking/proc_net_tcp.rst`).
 */
export const TCP_TIMER_BY_NUMBER: readonly SocketTimer[] = [
  'none',
  'retransmit',
  'keepalive',
  'time-wait',
  'window-probe',
];

/**
 * The leading fields of a line of `/proc/net/tcp`. The scanner uses the ports and state to skip
 * irrelevant sockets without parsing the rest of the line.
 */
export interface SocketPortsAndState {
  /** The number of hex digits in an address: 8 for IPv4 and 32 for IPv6. */
  digits: number;
  /** The byte offset of the local address in the buffer. */
  at: number;
  localPort: number;
  remotePort: number;
  state: TcpState;
}

/** Returns the offset of the `tx_queue` column. */
function getQueuesOffset(head: SocketPortsAndState): number {
  return head.at + 2 * (head.digits + 6) + 3;
}

/**
 * Parses the ports and TCP state from the `/proc/net/tcp` line in `bytes[from, end)` and writes
 * them to `head`. Returns an error code if the line is malformed. Columns are located relative to
 * the first colon, because the line number before it gets wider above 9999.
 */
export function parseSocketPortsAndState(
  bytes: Uint8Array,
  from: number,
  end: number,
  head: SocketPortsAndState,
): SocketLineParseError | null {
  let colon = from;
  while (colon < end && bytes[colon] !== COLON) colon += 1;
  if (colon === end || colon === from || bytes[colon + 1] !== SPACE) return 'no-slot';
  const at = colon + 2;
  const digits = bytes[at + 8] === COLON ? 8 : 32;
  const remote = at + digits + 6;
  const state = remote + digits + 6;
  if (state + 2 > end) return 'short';
  if (bytes[at + digits] !== COLON || bytes[remote + digits] !== COLON) return 'bad-address';
  const localPort = parseHex(bytes, at + digits + 1, 4);
  const remotePort = parseHex(bytes, remote + digits + 1, 4);
  if (localPort < 0 || remotePort < 0) return 'bad-address';
  const name = TCP_STATE_BY_NUMBER[parseHex(bytes, state, 2)];
  if (name === undefined || name === null) return 'bad-state';
  head.digits = digits;
  head.at = at;
  head.localPort = localPort;
  head.remotePort = remotePort;
  head.state = name;
  return null;
}

/**
 * Parses the send and receive queue sizes and the owner's uid from a line of `/proc/net/tcp`. The
 * uid is -1 if no process holds the socket.
 */
export function parseSocketQueuesAndUid(
  bytes: Uint8Array,
  end: number,
  head: SocketPortsAndState,
):
  | (SocketQueuesAndUid & { readonly probes: number; readonly inode: number })
  | SocketLineParseError {
  const queues = getQueuesOffset(head);
  const uidEnd = findColumnEnd(bytes, queues + 38, end);
  const timeoutEnd = findColumnEnd(bytes, uidEnd, end);
  const inodeEnd = findColumnEnd(bytes, timeoutEnd, end);
  const uid = parseDecimal(bytes, queues + 38, uidEnd);
  // Despite its name, the `timeout` column holds the number of unanswered TCP keepalive or
  // zero-window probes (`icsk_probes_out` in `net/ipv4/tcp_ipv4.c`).
  const probes = parseDecimal(bytes, uidEnd, timeoutEnd);
  const inode = parseDecimal(bytes, timeoutEnd, inodeEnd);
  if (inodeEnd >= end && inode < 0) return 'short';
  const tx = parseHex(bytes, queues, 8);
  const rx = parseHex(bytes, queues + 9, 8);
  if (uid < 0 || probes < 0 || inode < 0 || tx < 0 || rx < 0) return 'bad-number';
  // Inode 0 means that no process holds the socket, because it was closed or has not been accepted
  // yet. Its uid is then meaningless.
  return { tx, rx, uid: inode === 0 ? -1 : uid, probes, inode };
}

/** Hashes the remote address without allocating a string. */
export function hashRemoteAddress(bytes: Uint8Array, head: SocketPortsAndState): number {
  const end = head.at + 2 * head.digits + 6;
  const last = parseHex(bytes, end - 8, 8);
  return head.digits === 8 ? last : (parseHex(bytes, end - 16, 8) % 2 ** 21) * 2 ** 32 + last;
}

/**
 * The source address 127.0.0.6 that mesh proxies use, as `/proc/net/tcp` prints it on little-endian
 * and big-endian machines.
 */
const MESH_PROXY_SOURCE_ADDRESS = { little: 0x0600_007f, big: 0x7f00_0006 } as const;

/** Whether the local address is 127.0.0.6, from which Istio and Kuma dial the application. */
export function hasMeshProxySourceAddress(
  bytes: Uint8Array,
  head: SocketPortsAndState,
  littleEndian: boolean,
): boolean {
  if (head.digits !== 8) return false;
  return (
    parseHex(bytes, head.at, 8) ===
    (littleEndian ? MESH_PROXY_SOURCE_ADDRESS.little : MESH_PROXY_SOURCE_ADDRESS.big)
  );
}

export function parseProcSocketLine(
  bytes: Uint8Array,
  end: number,
  head: SocketPortsAndState,
  littleEndian: boolean,
): Socket | SocketLineParseError {
  const { digits, localPort, remotePort, state } = head;
  const local = parseHexAddress(bytes, head.at, digits, littleEndian);
  const remote = parseHexAddress(bytes, head.at + digits + 6, digits, littleEndian);
  if (local === null || remote === null) return 'bad-address';
  const queues = parseSocketQueuesAndUid(bytes, end, head);
  if (typeof queues === 'string') return queues;
  const timer = TCP_TIMER_BY_NUMBER[parseHex(bytes, getQueuesOffset(head) + 18, 2)];
  const retransmits = parseHex(bytes, getQueuesOffset(head) + 30, 8);
  if (timer === undefined || retransmits < 0) return 'bad-number';
  return {
    local: { address: local, port: localPort },
    remote: { address: remote, port: remotePort },
    state,
    txQueueBytes: queues.tx,
    rxQueueBytes: queues.rx,
    timer,
    retransmits,
    unansweredProbes: queues.probes,
    ...getSocketOwner(queues),
    ...(state === 'listen' && { inode: queues.inode }),
    ...(state === 'listen' && local === '*' && digits === 8 && { isIPv4Wildcard: true }),
  };
}

/**
 * Returns a socket's owner and whether the socket has been accepted. A negative uid means that no
 * process holds the socket, so it counts as not accepted.
 */
export function getSocketOwner({ uid }: SocketQueuesAndUid): Pick<Socket, 'owner' | 'accepted'> {
  return uid < 0
    ? { owner: { kind: 'unknown' }, accepted: false }
    : { owner: { kind: 'uid', uid }, accepted: true };
}

const INVALID = 0xff;

/**
 * A lookup table from an ASCII code to its value as a hex digit. Other characters map to `INVALID`.
 */
const DIGIT = new Uint8Array(256).fill(INVALID);
for (let value = 0; value < 16; value += 1) {
  DIGIT[value.toString(16).charCodeAt(0)] = value;
  DIGIT[value.toString(16).toUpperCase().charCodeAt(0)] = value;
}

/** Parses `length` hex digits at `from`. Returns -1 for an invalid digit. */
function parseHex(bytes: Uint8Array, from: number, length: number): number {
  let value = 0;
  for (let at = from; at < from + length; at += 1) {
    const digit = DIGIT[bytes[at] ?? 0] ?? INVALID;
    if (digit === INVALID) return -1;
    value = value * 16 + digit;
  }
  return value;
}

/**
 * Parses an address of 8 or 32 hex digits, or returns `null` for an invalid digit. The kernel
 * prints each 32-bit word as a native integer (`net/ipv4/tcp_ipv4.c get_tcp4_sock`,
 * `net/ipv6/tcp_ipv6.c get_tcp6_sock`), so a little-endian machine shows the bytes reversed.
 */
function parseHexAddress(
  bytes: Uint8Array,
  from: number,
  digits: number,
  littleEndian: boolean,
): Address | null {
  const octets: number[] = [];
  for (let word = from; word < from + digits; word += 8) {
    for (let octet = 0; octet < 4; octet += 1) {
      const value = parseHex(bytes, word + (littleEndian ? 6 - octet * 2 : octet * 2), 2);
      if (value < 0) return null;
      octets.push(value);
    }
  }
  return formatAddress(octets);
}

/** Formats 4 or 16 octets in network byte order as an address. */
export function formatAddress(octets: readonly number[]): Address {
  if (octets.every((octet) => octet === 0)) return '*';
  if (octets.length === 4) return octets.join('.');
  const mapped = octets.slice(0, 10).every((octet) => octet === 0);
  if (mapped && octets[10] === 0xff && octets[11] === 0xff) {
    const v4 = octets.slice(12);
    return v4.every((octet) => octet === 0) ? '*' : v4.join('.');
  }
  return ipaddr.fromByteArray([...octets]).toString();
}

/** Returns the offset at which the next column ends, or `end` if there is no further column. */
function findColumnEnd(bytes: Uint8Array, from: number, end: number): number {
  let at = from;
  while (at < end && bytes[at] === SPACE) at += 1;
  while (at < end && bytes[at] !== SPACE) at += 1;
  return at;
}

/** Parses the space-padded decimal number in `bytes[from, end)`. Returns -1 if it is invalid. */
function parseDecimal(bytes: Uint8Array, from: number, end: number): number {
  let at = from;
  while (at < end && bytes[at] === SPACE) at += 1;
  if (at === end) return -1;
  let value = 0;
  for (; at < end; at += 1) {
    const digit = (bytes[at] ?? 0) - 0x30;
    if (digit < 0 || digit > 9) return -1;
    value = value * 10 + digit;
  }
  return value;
}
