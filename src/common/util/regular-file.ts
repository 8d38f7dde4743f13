import { closeSync, constants, createReadStream, fstatSync, openSync, type Stats } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

/** These flags keep `open` from blocking on a named pipe or acquiring a controlling terminal. */
const OPEN_FLAGS = constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOCTTY;

/** The size limit for configuration files equals that of a ConfigMap. */
export const MAX_CONFIG_BYTES = 1024 * 1024;

export interface OpenFile {
  readonly fd: number;
  /**
   * The maximum number of bytes to read. Files that report size 0, as those in /proc do, have no
   * limit.
   */
  readonly maxBytes: number;
}

/**
 * Opens a regular file without blocking, following symbolic links. Throws if the path is not a
 * regular file or is larger than `maxBytes`.
 */
export function openRegularFile(path: string, maxBytes: number): OpenFile {
  const fd = openSync(path, OPEN_FLAGS);
  try {
    const stats = fstatSync(fd);
    assertRegularFile(path, stats, maxBytes);
    return { fd, maxBytes: stats.size === 0 ? Number.POSITIVE_INFINITY : maxBytes };
  } catch (error) {
    closeSync(fd);
    throw error;
  }
}

/**
 * Reads a regular file as UTF-8, or in the encoding that its byte order mark names. For a pipe that
 * `readConfigFileOrPipe` has consumed, returns the cached text.
 */
export async function readRegularFile(path: string, maxBytes: number): Promise<string> {
  return pipeContents.get(path) ?? legacyHookDecode(await readBytes(path, maxBytes));
}

/** Caches the text of pipes, because a pipe can be read only once. */
const pipeContents = new Map<string, string>();
/**
 * How long to wait for data if a configuration file is a pipe. The timeout is long because the
 * writer may be a `kubectl` command that is waiting for the API server.
 */
const PIPE_TIMEOUT_MS = 30_000;

/** Reads a configuration file, which may be a pipe, as in `--config <(…)`. */
export async function readConfigFileOrPipe(path: string): Promise<string> {
  if (!pipeContents.has(path) && (await stat(path)).isFIFO()) {
    const pipe = openPipe(path).setTimeout(PIPE_TIMEOUT_MS, () =>
      pipe.destroy(
        new Error(
          `timed out reading the pipe ${path}: no data arrived for ${PIPE_TIMEOUT_MS / 1000} s`,
        ),
      ),
    );
    pipeContents.set(path, legacyHookDecode(await readStream(path, pipe, MAX_CONFIG_BYTES)));
  }
  return await readRegularFile(path, MAX_CONFIG_BYTES);
}

/** Opens a pipe as a socket, because a blocked file read would prevent the process from exiting. */
function openPipe(path: string): Socket {
  return new Socket({ fd: openSync(path, OPEN_FLAGS), readable: true, writable: false });
}

/** Reads a regular file of at most `maxBytes` asynchronously. Errors name the path. */
export async function readBytes(path: string, maxBytes: number): Promise<Buffer> {
  const file = await open(path, OPEN_FLAGS);
  try {
    assertRegularFile(path, await file.stat(), maxBytes);
    return await readStream(path, file.createReadStream({ autoClose: false }), maxBytes);
  } finally {
    await file.close();
  }
}

function assertRegularFile(path: string, stats: Stats, maxBytes: number): void {
  if (!stats.isFile())
    throw new Error(`${path} is ${describeFileType(stats)}; expected a regular file`);
  if (stats.size > maxBytes) throw createTooLargeError(path, String(stats.size), maxBytes);
}

/** Describes a file's type for an error message. */
function describeFileType(stats: Stats): string {
  if (stats.isFIFO()) return 'a pipe';
  if (stats.isDirectory()) return 'a folder';
  if (stats.isSocket()) return 'a socket';
  return stats.isFile() ? 'a regular file' : 'a device';
}

export function createTooLargeError(path: string, bytes: string, maxBytes: number): Error {
  return new Error(`${path} has ${bytes} bytes, which exceeds the limit of ${maxBytes} bytes`);
}

/**
 * The maximum size of an input file or of standard input. It allows `ss` or `netstat` output with
 * about a million sockets.
 */
const MAX_INPUT_BYTES = 256 * 1024 * 1024;

/**
 * Reads a file, a pipe, or standard input for `-`. Rejects if the input is of another type, too
 * large or unreadable.
 */
export async function readInput(path: string): Promise<Uint8Array> {
  if (path === '-') return await readStream('standard input', process.stdin, MAX_INPUT_BYTES);
  const stats = await stat(path);
  // There is no timeout, because `--input <(kubectl exec …)` may take any time.
  if (stats.isFIFO()) return await readStream(path, openPipe(path), MAX_INPUT_BYTES);
  assertInputFile(path, stats);
  return await readBytes(path, MAX_INPUT_BYTES);
}

/** Opens a file, a pipe or standard input (`-`) as a stream without a size limit. */
export async function openInput(path: string): Promise<Readable> {
  if (path === '-') return process.stdin;
  const stats = await stat(path);
  if (stats.isFIFO()) return openPipe(path);
  assertInputFile(path, stats);
  return createReadStream(path);
}

function assertInputFile(path: string, stats: Stats): void {
  if (stats.isFile()) return;
  throw new Error(
    `${path} is ${describeFileType(stats)}; expected a file, a pipe, or - for standard input`,
  );
}

async function readStream(name: string, stream: Readable, maxBytes: number): Promise<Buffer> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of stream) {
    pieces.push(piece);
    bytes += piece.length;
    if (bytes > maxBytes) throw createTooLargeError(name, `more than ${maxBytes}`, maxBytes);
  }
  return Buffer.concat(pieces);
}
