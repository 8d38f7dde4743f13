import { closeSync, constants, fstatSync, openSync, type Stats } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { Socket } from 'node:net';
import type { Readable } from 'node:stream';

/** Opening a named pipe waits for its other end, and opening a terminal may adopt it, where these are not given. */
const FLAGS = constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOCTTY;

/** Texts that people and machines write as settings; a ConfigMap holds no more. */
export const SETTINGS_BYTES = 1024 * 1024;

export interface OpenFile {
  readonly fd: number;
  /** How much may be read of it. The kernel gives files of /proc the length 0, and they have no limit. */
  readonly mostBytes: number;
}

/**
 * Opens a regular file for reading, symbolic links followed, without waiting for anything. Throws one line
 * that names the path where it is something else, or longer than `mostBytes`.
 */
export function openRegular(path: string, mostBytes: number): OpenFile {
  const fd = openSync(path, FLAGS);
  try {
    const stats = fstatSync(fd);
    refuse(path, stats, mostBytes);
    return { fd, mostBytes: stats.size === 0 ? Number.POSITIVE_INFINITY : mostBytes };
  } catch (error) {
    closeSync(fd);
    throw error;
  }
}

/** The text of a regular file, as `readBytes` reads it, or what a pipe gave to `readSettings`. */
export async function readRegular(path: string, mostBytes: number): Promise<string> {
  return piped.get(path) ?? textIn(await readBytes(path, mostBytes));
}

/** How much of a text is looked at to tell its encoding. */
const SAMPLE_BYTES = 4096;

/**
 * The text in UTF-8 or, as PowerShell's `>` writes it, in UTF-16 of either byte order, without its byte order mark.
 * With `fatal`, throws a TypeError for what is neither.
 */
export function textIn(bytes: Uint8Array, options: { readonly fatal?: boolean } = {}): string {
  return new TextDecoder(encodingOf(bytes), options).decode(bytes);
}

export function encodingOf(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  // Without a byte order mark, every second byte of Latin text is 0.
  const sample = bytes.subarray(0, SAMPLE_BYTES);
  const nulls = [0, 0];
  for (const [at, byte] of sample.entries()) {
    if (byte === 0) nulls[at % 2] = (nulls[at % 2] ?? 0) + 1;
  }
  const [even = 0, odd = 0] = nulls;
  if (odd > sample.length / 4) return 'utf-16le';
  return even > sample.length / 4 ? 'utf-16be' : 'utf-8';
}

/** What pipes gave: it is no longer in them, and may be asked for again. */
const piped = new Map<string, string>();
/** How long a pipe may say nothing, such as that of a `kubectl` that asks a cluster first. */
const PIPE_SILENCE_MS = 30_000;

/** The text of a file that a command is started with, which may come through a pipe, as in `--config <(…)`. */
export async function readSettings(path: string): Promise<string> {
  if (!piped.has(path) && (await stat(path)).isFIFO()) {
    const pipe = openPipe(path).setTimeout(PIPE_SILENCE_MS, () =>
      pipe.destroy(
        new Error(`${path} is a pipe to which nobody has written for ${PIPE_SILENCE_MS / 1000} s`),
      ),
    );
    piped.set(path, textIn(await readStream(path, pipe, SETTINGS_BYTES)));
  }
  return await readRegular(path, SETTINGS_BYTES);
}

/** Waits for what somebody else writes without holding up anything, not even the end of the program. */
function openPipe(path: string): Socket {
  return new Socket({ fd: openSync(path, FLAGS), readable: true, writable: false });
}

/** A regular file of at most `mostBytes`, read without holding up anything else. Rejects with one line that names the path. */
export async function readBytes(path: string, mostBytes: number): Promise<Buffer> {
  const file = await open(path, FLAGS);
  try {
    refuse(path, await file.stat(), mostBytes);
    return await readStream(path, file.createReadStream({ autoClose: false }), mostBytes);
  } finally {
    await file.close();
  }
}

function refuse(path: string, stats: Stats, mostBytes: number): void {
  if (!stats.isFile()) throw new Error(`${path} is ${kindOf(stats)}; give a regular file`);
  if (stats.size > mostBytes) throw tooLong(path, String(stats.size), mostBytes);
}

/** What a path leads to, in the words of a message. */
export function kindOf(stats: Stats): string {
  if (stats.isFIFO()) return 'a pipe';
  if (stats.isDirectory()) return 'a folder';
  if (stats.isSocket()) return 'a socket';
  return stats.isFile() ? 'a regular file' : 'a device';
}

/** The error of a text of `bytes`, which is longer than `mostBytes`. */
export function tooLong(path: string, bytes: string, mostBytes: number): Error {
  return new Error(`${path} has ${bytes} bytes; at most ${mostBytes} are read`);
}

/** The longest listing that is read: a million rows. */
const INPUT_BYTES = 256 * 1024 * 1024;

/**
 * The contents of a file, of a pipe or, for `-`, of standard input. Rejects with one line that names it where
 * it is something else, too long, or cannot be read.
 */
export async function readInput(path: string): Promise<Uint8Array> {
  if (path === '-') return await readStream('standard input', process.stdin, INPUT_BYTES);
  const stats = await stat(path);
  // A pipe gives what somebody else writes, as `--input <(kubectl exec …)` does: waiting for that is meant.
  if (stats.isFIFO()) return await readStream(path, openPipe(path), INPUT_BYTES);
  if (!stats.isFile()) {
    throw new Error(`${path} is ${kindOf(stats)}; give a file, a pipe, or - for standard input`);
  }
  return await readBytes(path, INPUT_BYTES);
}

async function readStream(name: string, stream: Readable, mostBytes: number): Promise<Buffer> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of stream) {
    pieces.push(piece);
    bytes += piece.length;
    if (bytes > mostBytes) throw tooLong(name, `more than ${mostBytes}`, mostBytes);
  }
  return Buffer.concat(pieces);
}
