import { closeSync, readSync } from 'node:fs';
import { endianness } from 'node:os';
import { join } from 'node:path';
import type { Counters } from '../model/report.ts';
import { type Kernel, kernelOf } from '../model/socket.ts';
import { type OpenFile, openRegular, readRegular, tooLong } from '../util/regular-file.ts';
import {
  type InterfaceCounters,
  parseCounters,
  parseInterfaceCounters,
  parseInUse,
} from './counters.ts';
import { createTableKeeper } from './keep.ts';
import {
  isPassthrough,
  type RowHead,
  readHead,
  readQueues,
  readSocket,
  remoteHash,
} from './proc-row.ts';
import type { KeepOptions, TableFile, TableReading, TableRow } from './table.ts';
import { createSlices, type ReadTiming, type Slices } from './timing.ts';

/** Each read is used up before the next: `readFileSync` takes a new buffer for each file of /proc, whose size is unknown. */
const buffer = Buffer.allocUnsafeSlow(64 * 1024);

/** The longest copy of a table that is read: a million rows. The kernel's own has no limit. */
const TABLE_BYTES = 256 * 1024 * 1024;

/** The longest text of counters that is read: `dev` of a host with ten thousand interfaces has a megabyte. */
const COUNTERS_BYTES = 4 * 1024 * 1024;

/**
 * `seq_read` fills one page of whole rows per call (`fs/seq_file.c`), so a read that leaves room for
 * several more rows was the last: asking again would walk the host-wide hash table once more for nothing.
 */
const LAST_READ_BYTES = 3500;

export const TABLE_FILES: readonly TableFile[] = ['tcp', 'tcp6'];

/**
 * Reads the socket tables below `root` (`/proc`, or a capture of the same shape), in slices. Throws the file system's
 * error when a file cannot be read, except that `tcp6` may be missing where IPv6 is switched off.
 */
export async function readTables(
  root: string,
  files: readonly TableFile[],
  options: TableOptions,
  timing: ReadTiming,
): Promise<TableReading> {
  const scanner = createTableScanner(options);
  const slices = createSlices(timing);
  try {
    for (const file of files) await readTable(root, file, scanner, slices);
  } finally {
    slices.end();
  }
  return { table: scanner.table(), longestHoldMs: slices.longestHoldMs() };
}

async function readTable(
  root: string,
  file: TableFile,
  scanner: TableScanner,
  slices: Slices,
): Promise<void> {
  const open = openTable(root, file);
  if (open === null) return;
  const { fd, mostBytes } = open;
  try {
    for (let bytes = 0, last = false; !last; ) {
      await slices.breathe();
      const length = readSync(fd, buffer, 0, buffer.length, null);
      scanner.push(buffer.subarray(0, length));
      last = length < LAST_READ_BYTES;
      bytes += length;
      // A copy that grows while it is read would never end.
      if (bytes > mostBytes) {
        throw tooLong(tablePath(root, file), `more than ${mostBytes}`, mostBytes);
      }
    }
    scanner.end();
  } finally {
    closeSync(fd);
  }
}

function tablePath(root: string, file: TableFile): string {
  return join(root, 'net', file);
}

function openTable(root: string, file: TableFile): OpenFile | null {
  try {
    return openRegular(tablePath(root, file), TABLE_BYTES);
  } catch (error) {
    if (file === 'tcp6' && isMissing(error)) return null;
    throw error;
  }
}

function isMissing(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ENOENT';
}

/** The tables of a live `/proc` that have a row: a protocol without a socket in use is not worth a walk through the host-wide hash table. */
export function filesInUse(root: string): readonly TableFile[] {
  return TABLE_FILES.filter((file) => {
    const isFirst = file === 'tcp';
    const text = readText(root, isFirst ? 'sockstat' : 'sockstat6');
    return text === null || parseInUse(text, isFirst ? 'TCP' : 'TCP6') !== 0;
  });
}

/** The kernel's TCP counters; `null` for what cannot be read. Never throws. */
export function readCounters(root: string): Counters {
  return parseCounters(readText(root, 'snmp'), readText(root, 'netstat'));
}

/** Interface counters by name; empty where `dev` cannot be read. Never throws. */
export function readInterfaceCounters(root: string): ReadonlyMap<string, InterfaceCounters> {
  return parseInterfaceCounters(readText(root, 'dev') ?? '');
}

/** The file's text, or `null` where it cannot be read, or is longer than any that is. */
function readText(root: string, file: string): string | null {
  try {
    const { fd } = openRegular(join(root, 'net', file), COUNTERS_BYTES);
    try {
      for (let text = ''; text.length <= COUNTERS_BYTES; ) {
        const bytes = readSync(fd, buffer, 0, buffer.length, null);
        if (bytes === 0) return text;
        text += buffer.toString('latin1', 0, bytes);
      }
      return null;
    } finally {
      closeSync(fd);
    }
  } catch {
    return null;
  }
}

/** Fails with one line where the table cannot be opened, for the check at the start. */
export function assertReadable(root: string): void {
  closeSync(openRegular(tablePath(root, 'tcp'), TABLE_BYTES).fd);
}

/** No kernel's line is longer. */
const VERSION_BYTES = 4_096;

/** Which kernel the tables are of; a copied folder may not say. */
export async function readKernel(root: string): Promise<Kernel> {
  try {
    return kernelOf(await readRegular(`${root}/version`, VERSION_BYTES));
  } catch {
    return 'unknown';
  }
}

export interface TableOptions extends KeepOptions {
  /** Byte order of the machine that wrote the table. */
  readonly littleEndian?: boolean;
}

type TableScanner = ReturnType<typeof createTableScanner>;

const NEWLINE = 0x0a;

/** Longer than any row: 150 bytes in tcp, about 180 in tcp6. */
const LONGEST_ROW_BYTES = 512;

/** Builds one `SocketTable` from the bytes of `/proc/net/tcp` and `tcp6`. */
export function createTableScanner(options: TableOptions) {
  const { littleEndian = endianness() === 'LE' } = options;
  const keeper = createTableKeeper(options);
  const head: RowHead = { digits: 8, at: 0, localPort: 0, remotePort: 0, state: 'close' };
  let rowBytes: Uint8Array = Buffer.alloc(0);
  let rowEnd = 0;
  const row: TableRow = {
    get state() {
      return head.state;
    },
    get localPort() {
      return head.localPort;
    },
    get remotePort() {
      return head.remotePort;
    },
    remoteHash: () => remoteHash(rowBytes, head),
    isPassthrough: () => isPassthrough(rowBytes, head, littleEndian),
    queues: () => readQueues(rowBytes, rowEnd, head),
    socket: () => readSocket(rowBytes, rowEnd, head, littleEndian),
  };
  function readRow(bytes: Uint8Array, from: number, end: number): void {
    if (isBlankOrHeader(bytes, from, end)) return;
    const wrong = end - from > LONGEST_ROW_BYTES ? 'long' : readHead(bytes, from, end, head);
    rowBytes = bytes;
    rowEnd = end;
    if (wrong === null) keeper.keep(row);
    else keeper.refuse(wrong);
  }

  return { ...createLineSplitter(readRow, () => keeper.refuse('long')), table: keeper.table };
}

/** Cuts pieces of any size into lines; a line that a piece's end tore is put together again. */
function createLineSplitter(
  onLine: (bytes: Uint8Array, from: number, end: number) => void,
  onTooLong: () => void,
) {
  const torn = Buffer.alloc(LONGEST_ROW_BYTES);
  let tornBytes = 0;
  let tornTooLong = false;

  function keepTorn(bytes: Uint8Array, from: number, end: number): void {
    const room = Math.min(end - from, LONGEST_ROW_BYTES - tornBytes);
    torn.set(bytes.subarray(from, from + room), tornBytes);
    tornBytes += room;
    if (room < end - from) tornTooLong = true;
  }

  function readTorn(): void {
    if (tornTooLong) onTooLong();
    else if (tornBytes > 0) onLine(torn, 0, tornBytes);
    tornBytes = 0;
    tornTooLong = false;
  }

  return {
    push(bytes: Uint8Array): void {
      let from = 0;
      while (from < bytes.length) {
        const newline = bytes.indexOf(NEWLINE, from);
        const end = newline < 0 ? bytes.length : newline;
        if (newline < 0 || tornBytes > 0) keepTorn(bytes, from, end);
        else onLine(bytes, from, end);
        if (newline < 0) return;
        if (tornBytes > 0) readTorn();
        from = newline + 1;
      }
    },
    /** Ends the present file: a last line without newline is read, and the next file may begin. */
    end: readTorn,
  };
}

/** The header begins `  sl`; every other line without a slot number is malformed. */
function isBlankOrHeader(bytes: Uint8Array, from: number, end: number): boolean {
  let at = from;
  while (at < end && bytes[at] === 0x20) at += 1;
  return at === end || (bytes[at] === 0x73 && bytes[at + 1] === 0x6c);
}
