/** The socket options of a transparent proxy, which Node.js does not expose. They need CAP_NET_ADMIN. */
import { Socket } from 'node:net';
import koffi from 'koffi';
import { PROXY_MARK } from './settings.ts';

const AF_INET = 2;
const SOCK_STREAM = 1;
const SOL_IP = 0;
const SOL_SOCKET = 1;
const IP_TRANSPARENT = 19;
const SO_MARK = 36;
const SO_ORIGINAL_DST = 80;
const SOCKADDR_IN_BYTES = 16;

export const KEEPALIVE_MS = 180_000;

const libc = koffi.load('libc.so.6');
const openSocket = libc.func('int socket(int, int, int)');
const setOption = libc.func('int setsockopt(int, int, int, void *, uint32_t)');
const getOption = libc.func('int getsockopt(int, int, int, void *, void *)');

export interface Destination {
  readonly host: string;
  readonly port: number;
}

/** Connects without being redirected. `localAddress` may belong to another pod. */
export function connectAsProxy(destination: Destination, localAddress?: string): Socket {
  const fd: number = openSocket(AF_INET, SOCK_STREAM, 0);
  setIntegerOption(fd, SOL_SOCKET, SO_MARK, PROXY_MARK);
  setIntegerOption(fd, SOL_IP, IP_TRANSPARENT, 1);
  return new Socket({ fd, allowHalfOpen: true })
    .connect({ ...destination, localAddress })
    .setNoDelay(true)
    .setKeepAlive(true, KEEPALIVE_MS);
}

function setIntegerOption(fd: number, level: number, option: number, value: number): void {
  if (setOption(fd, level, option, Int32Array.of(value), Int32Array.BYTES_PER_ELEMENT) !== 0)
    throw new Error(
      `cannot set socket option ${option} (errno ${koffi.errno()}): run the stand-in with CAP_NET_ADMIN`,
    );
}

/** Returns the address that the caller dialed, or null if the kernel no longer tracks the connection. */
export function readOriginalDestination(socket: Socket): Destination | null {
  const { fd }: { fd: number } = Reflect.get(socket, '_handle');
  const address = Buffer.alloc(SOCKADDR_IN_BYTES);
  if (getOption(fd, SOL_IP, SO_ORIGINAL_DST, address, Int32Array.of(address.length)) !== 0)
    return null;
  return { host: address.subarray(4, 8).join('.'), port: address.readUInt16BE(2) };
}
