import { endianness } from 'node:os';
import { getSystemErrorName } from 'node:util';
import { getErrorMessage } from '../../common/util/pure/errors.ts';

/** A non-blocking NETLINK_SOCK_DIAG socket. Each call returns a byte count or a negative errno. */
export interface NetlinkSocket {
  send(request: Uint8Array): number;
  /** Returns the full length of the next message, even if it did not fit into the buffer. */
  receive(into: Uint8Array): number;
  /**
   * Receives a notification about a destroyed socket. Returns -EAGAIN if none is pending or the
   * kernel does not send them, and -ENOBUFS if notifications were lost.
   */
  receiveEvent(into: Uint8Array): number;
  close(): void;
}

export type NetlinkOpenResult =
  | { readonly kind: 'open'; readonly netlink: NetlinkSocket }
  /**
   * Netlink is unavailable because the optional FFI package `koffi` is not installed or the kernel
   * does not support socket queries. This is not treated as an error.
   */
  | { readonly kind: 'absent'; readonly reason: string }
  | { readonly kind: 'denied'; readonly reason: string };

/**
 * Socket constants from the Linux headers `include/linux/socket.h` and
 * `include/uapi/linux/netlink.h`.
 */
const AF_NETLINK = 16;
const SOCK_RAW = 3;
const SOCK_CLOEXEC = 0o2000000;
const NETLINK_SOCK_DIAG = 4;
const MSG_TRUNC = 0x20;
const MSG_DONTWAIT = 0x40;
/** The size of the kernel's `struct sockaddr_nl`. */
const ADDRESS_BYTES = 12;
/**
 * The bit mask of the netlink multicast groups that announce destroyed TCP sockets:
 * `SKNLGRP_INET_TCP_DESTROY` (1) and `SKNLGRP_INET6_TCP_DESTROY` (3) in
 * `include/uapi/linux/sock_diag.h`.
 */
const DESTROYED_TCP = (1 << 0) | (1 << 2);
const NO_GROUPS = 0;
const EAGAIN = 11;

/**
 * Opens a netlink socket by calling libc through the optional `koffi` package. For memory safety,
 * every length passed to libc is that of its buffer and never comes from received data.
 */
export async function openNetlink(): Promise<NetlinkOpenResult> {
  const loaded = await loadLibc();
  if (typeof loaded === 'string') return { kind: 'absent', reason: loaded };
  try {
    return open(loaded);
  } catch (error) {
    const reason = getErrorMessage(error);
    return { kind: 'denied', reason: `cannot call libc to open a netlink socket: ${reason}` };
  }
}

type Libc = Exclude<Awaited<ReturnType<typeof loadLibc>>, string>;

function open(libc: Libc): NetlinkOpenResult {
  const calls = bindLibcCalls(libc);
  const opened = openSocket(calls, NO_GROUPS);
  if (typeof opened === 'string') {
    // Sandboxed kernels such as gVisor do not implement socket diagnostics.
    const isUnsupported = /EPROTONOSUPPORT|EAFNOSUPPORT/.test(opened);
    return { kind: isUnsupported ? 'absent' : 'denied', reason: opened };
  }
  const { fd, receive } = opened;
  const { send, close, result } = calls;
  // Subscribe to notifications about destroyed sockets. A failure is tolerated, because polling
  // each known socket also reveals that it has closed.
  const events = openSocket(calls, DESTROYED_TCP);
  const netlink: NetlinkSocket = {
    send: (request) => result(send(fd, request, request.length, MSG_DONTWAIT)),
    receive,
    receiveEvent: typeof events === 'string' ? () => -EAGAIN : events.receive,
    close() {
      close(fd);
      if (typeof events !== 'string') close(events.fd);
    },
  };
  return { kind: 'open', netlink };
}

type Calls = ReturnType<typeof bindLibcCalls>;

function bindLibcCalls({ libc, errno }: Libc) {
  return {
    socket: libc.func('int socket(int, int, int)'),
    bind: libc.func('int bind(int, const void *, unsigned int)'),
    connect: libc.func('int connect(int, const void *, unsigned int)'),
    send: libc.func('long send(int, const void *, size_t, int)'),
    recv: libc.func('long recv(int, void *, size_t, int)'),
    close: libc.func('int close(int)'),
    /** Converts a libc return value of -1 to the negative errno. */
    result: (value: unknown): number => (Number(value) < 0 ? -errno() : Number(value)),
  };
}

/**
 * Opens a socket that subscribes to the multicast `groups`. Returns an error message on failure.
 */
function openSocket({ socket, bind, connect, recv, close, result }: Calls, groups: number) {
  const fd = result(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (fd < 0) return `socket(AF_NETLINK): ${getErrnoName(-fd)}`;
  const bound =
    groups === NO_GROUPS ? 0 : result(bind(fd, encodeKernelAddress(groups), ADDRESS_BYTES));
  // A connected socket accepts messages only from the kernel (`net/netlink/af_netlink.c`).
  const done =
    bound < 0 ? bound : result(connect(fd, encodeKernelAddress(NO_GROUPS), ADDRESS_BYTES));
  if (done < 0) {
    close(fd);
    return `${bound < 0 ? 'bind' : 'connect'}(AF_NETLINK): ${getErrnoName(-done)}`;
  }
  return {
    fd,
    receive: (into: Uint8Array): number =>
      result(recv(fd, into, into.length, MSG_DONTWAIT | MSG_TRUNC)),
  };
}

/** Loads the C library of this process (glibc or musl). Returns an error message on failure. */
async function loadLibc() {
  try {
    const { default: koffi } = await import('koffi');
    return { libc: koffi.load(null), errno: () => koffi.errno() };
  } catch (error) {
    const reason = error instanceof Error ? error.message.split('\n')[0] : String(error);
    return `cannot load the optional npm package koffi, which netlink access requires: ${reason}`;
  }
}

/** Encodes a `sockaddr_nl` with port ID 0, which addresses the kernel. */
function encodeKernelAddress(groups: number): Uint8Array {
  const littleEndian = endianness() === 'LE';
  const address = new Uint8Array(ADDRESS_BYTES);
  const view = new DataView(address.buffer);
  view.setUint16(0, AF_NETLINK, littleEndian);
  view.setUint32(8, groups, littleEndian);
  return address;
}

/** Returns the symbolic name of an errno, such as `EPERM`. */
export function getErrnoName(errno: number): string {
  try {
    return getSystemErrorName(-errno);
  } catch {
    return `error ${errno}`;
  }
}
