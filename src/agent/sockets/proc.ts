import { closeSync, readSync } from 'node:fs';
import { endianness } from 'node:os';
import { join } from 'node:path';
import type { KernelTcpCounters } from '../../common/model/report.ts';
import { detectKernel, type KernelKind, type SocketTable } from '../../common/model/socket.ts';
import { getErrorCode } from '../../common/util/pure/errors.ts';
import {
  createTooLargeError,
  type OpenFile,
  openRegularFile,
  readRegularFile,
} from '../../common/util/regular-file.ts';
import {
  type InterfaceCounters,
  parseInterfaceCounters,
  parseKernelTcpCounters,
  parseSocketsInUse,
} from './counters.ts';
import {
  hashRemoteAddress,
  hasMeshProxySourceAddress,
  parseProcSocketLine,
  parseSocketPortsAndState,
  parseSocketQueuesAndUid,
  type SocketPortsAndState,
} from './proc-row.ts';
import type {
  ProcNetTcpFile,
  SocketTableBuilderOptions,
  SocketTableEntry,
  SocketTableReadResult,
} from './table.ts';
import { createSocketTableBuilder } from './table-builder.ts';
import { createTimeSlicer, type TimeSliceOptions, type TimeSlicer } from './timing.ts';

/**
 * All reads share this buffer. `readFileSync` would allocate a new one for each /proc file, because
 * their size is unknown.
 */
const buffer = Buffer.allocUnsafeSlow(64 * 1024);

/**
 * The maximum size of a saved copy of `/proc/net/tcp`, which allows about a million sockets. The
 * running kernel's file is read without a limit.
 */
const MAX_TABLE_BYTES = 256 * 1024 * 1024;

/**
 * The maximum size of a statistics file under `/proc/net`. For comparison, `/proc/net/dev` has
 * about 1 MB with 10,000 interfaces.
 */
const MAX_COUNTERS_BYTES = 4 * 1024 * 1024;

/**
 * A read of `/proc/net/tcp` below this size marks the end of the file, because all earlier reads
 * nearly fill a page (`seq_read` in `fs/seq_file.c`). Detecting the end this way saves one read,
 * which would make the kernel iterate over all sockets on the node.
 */
const LAST_READ_BYTES = 3500;

export const PROC_NET_TCP_FILES: readonly ProcNetTcpFile[] = ['tcp', 'tcp6'];

/**
 * Reads `net/tcp` and `net/tcp6` under `root` (`/proc` or a saved copy of it), yielding to the
 * event loop regularly. Throws if a file is unreadable, except for a missing `tcp6`, which means
 * that IPv6 is disabled.
 */
export async function readProcSocketTables(
  root: string,
  files: readonly ProcNetTcpFile[],
  options: ProcNetTcpParserOptions,
  timing: TimeSliceOptions,
): Promise<SocketTableReadResult> {
  const scanner = createProcNetTcpParser(options);
  const slices = createTimeSlicer(timing);
  try {
    for (const file of files) await readTable(root, file, scanner, slices);
  } finally {
    slices.end();
  }
  return { table: scanner.table(), longestHoldMs: slices.longestHoldMs() };
}

async function readTable(
  root: string,
  file: ProcNetTcpFile,
  scanner: TableScanner,
  slices: TimeSlicer,
): Promise<void> {
  const open = openTable(root, file);
  if (open === null) return;
  const { fd, maxBytes } = open;
  try {
    for (let bytes = 0, last = false; !last;) {
      await slices.yieldIfDue();
      const length = readSync(fd, buffer, 0, buffer.length, null);
      scanner.push(buffer.subarray(0, length));
      last = length < LAST_READ_BYTES;
      bytes += length;
      // Check the size again while reading, because the file may have grown since it was opened.
      if (bytes > maxBytes) {
        throw createTooLargeError(getTablePath(root, file), `more than ${maxBytes}`, maxBytes);
      }
    }
    scanner.end();
  } finally {
    closeSync(fd);
  }
}

function getTablePath(root: string, file: ProcNetTcpFile): string {
  return join(root, 'net', file);
}

function openTable(root: string, file: ProcNetTcpFile): OpenFile | null {
  try {
    return openRegularFile(getTablePath(root, file), MAX_TABLE_BYTES);
  } catch (error) {
    if (file === 'tcp6' && isMissing(error)) return null;
    throw error;
  }
}

function isMissing(error: unknown): boolean {
  return getErrorCode(error) === 'ENOENT';
}

/**
 * Returns which of `/proc/net/tcp` and `tcp6` contain sockets. Skipping an empty file saves CPU,
 * because the kernel walks the host-wide socket hash table for every read.
 */
export function listNonEmptySocketTables(root: string): readonly ProcNetTcpFile[] {
  return PROC_NET_TCP_FILES.filter((file) => {
    const isFirst = file === 'tcp';
    const text = readText(root, isFirst ? 'sockstat' : 'sockstat6');
    return text === null || parseSocketsInUse(text, isFirst ? 'TCP' : 'TCP6') !== 0;
  });
}

/** Reads only the TCP counters in `/proc/net/snmp`, which is cheap enough to do on every poll. */
export function readConnectionCounters(root: string): KernelTcpCounters {
  return parseKernelTcpCounters(readText(root, 'snmp'), null);
}

/** Reads the kernel's TCP counters. Unreadable counters are `null`. */
export function readKernelTcpCounters(root: string): KernelTcpCounters {
  return parseKernelTcpCounters(readText(root, 'snmp'), readText(root, 'netstat'));
}

/** Reads the size of the range of ephemeral ports. The result is empty if that setting is unreadable. */
export function readSourcePortCount(root: string): Pick<SocketTable, 'sourcePortCount'> {
  const text = readText(join(root, 'sys'), 'ipv4/ip_local_port_range') ?? '';
  const [, first, last] = /^(\d+)\s+(\d+)\s*$/.exec(text) ?? [];
  const sourcePortCount = Number(last) - Number(first) + 1;
  return sourcePortCount > 0 ? { sourcePortCount } : {};
}

/** Reads the counters of each interface. The result is empty if `/proc/net/dev` is unreadable. */
export function readInterfaceCounters(root: string): ReadonlyMap<string, InterfaceCounters> {
  return parseInterfaceCounters(readText(root, 'dev') ?? '');
}

/** Returns the file's text, or `null` if it is unreadable or too large. */
function readText(root: string, file: string): string | null {
  try {
    const { fd } = openRegularFile(join(root, 'net', file), MAX_COUNTERS_BYTES);
    try {
      for (let text = ''; text.length <= MAX_COUNTERS_BYTES;) {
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

/** Throws if the socket table cannot be opened, so that a wrong path fails at startup. */
export function assertSocketTableReadable(root: string): void {
  closeSync(openRegularFile(getTablePath(root, 'tcp'), MAX_TABLE_BYTES).fd);
}

const MAX_VERSION_BYTES = 4_096;

/**
 * Identifies the kind of kernel from `/proc/version`. Returns `unknown` if the file is unreadable,
 * for example because a saved copy of /proc does not include it.
 */
export async function detectLinuxOrGvisor(root: string): Promise<KernelKind> {
  try {
    return detectKernel(await readRegularFile(`${root}/version`, MAX_VERSION_BYTES));
  } catch {
    return 'unknown';
  }
}

export interface ProcNetTcpParserOptions extends SocketTableBuilderOptions {
  /**
   * The byte order of the machine that produced the `/proc/net/tcp` text. The default is this
   * machine's byte order.
   */
  readonly littleEndian?: boolean;
}

type TableScanner = ReturnType<typeof createProcNetTcpParser>;

const NEWLINE = 0x0a;

/**
 * A line of the socket table that is longer than this is treated as malformed. Real lines have 150
 * bytes in `/proc/net/tcp` and about 180 in `tcp6`.
 */
const MAX_ROW_BYTES = 512;

/** Builds one `SocketTable` from the bytes of `/proc/net/tcp` and `tcp6`. */
export function createProcNetTcpParser(options: ProcNetTcpParserOptions) {
  const { littleEndian = endianness() === 'LE' } = options;
  const builder = createSocketTableBuilder(options);
  const head: SocketPortsAndState = {
    digits: 8,
    at: 0,
    localPort: 0,
    remotePort: 0,
    state: 'close',
  };
  let rowBytes: Uint8Array = Buffer.alloc(0);
  let rowEnd = 0;
  const row: SocketTableEntry = {
    get state() {
      return head.state;
    },
    get localPort() {
      return head.localPort;
    },
    get remotePort() {
      return head.remotePort;
    },
    remoteHash: () => hashRemoteAddress(rowBytes, head),
    isPassthrough: () => hasMeshProxySourceAddress(rowBytes, head, littleEndian),
    queues: () => parseSocketQueuesAndUid(rowBytes, rowEnd, head),
    socket: () => parseProcSocketLine(rowBytes, rowEnd, head, littleEndian),
  };
  function readRow(bytes: Uint8Array, from: number, end: number): void {
    if (isBlankOrHeader(bytes, from, end)) return;
    const error =
      end - from > MAX_ROW_BYTES ? 'long' : parseSocketPortsAndState(bytes, from, end, head);
    rowBytes = bytes;
    rowEnd = end;
    if (error === null) builder.keep(row);
    else builder.refuse(error);
  }

  return { ...createLineSplitter(readRow, () => builder.refuse('long')), table: builder.table };
}

/** Splits chunks into lines, and reassembles a line that spans chunks. */
function createLineSplitter(
  onLine: (bytes: Uint8Array, from: number, end: number) => void,
  onTooLong: () => void,
) {
  const partial = Buffer.alloc(MAX_ROW_BYTES);
  let partialBytes = 0;
  let isPartialTooLong = false;

  function appendPartial(bytes: Uint8Array, from: number, end: number): void {
    const room = Math.min(end - from, MAX_ROW_BYTES - partialBytes);
    partial.set(bytes.subarray(from, from + room), partialBytes);
    partialBytes += room;
    if (room < end - from) isPartialTooLong = true;
  }

  function flushPartial(): void {
    if (isPartialTooLong) onTooLong();
    else if (partialBytes > 0) onLine(partial, 0, partialBytes);
    partialBytes = 0;
    isPartialTooLong = false;
  }

  return {
    push(bytes: Uint8Array): void {
      let from = 0;
      while (from < bytes.length) {
        const newline = bytes.indexOf(NEWLINE, from);
        const end = newline < 0 ? bytes.length : newline;
        if (newline < 0 || partialBytes > 0) appendPartial(bytes, from, end);
        else onLine(bytes, from, end);
        if (newline < 0) return;
        if (partialBytes > 0) flushPartial();
        from = newline + 1;
      }
    },
    /** Ends the current file, and flushes a last line that has no newline. */
    end: flushPartial,
  };
}

/**
 * Returns true if a line of `/proc/net/tcp` is blank or is the header, which starts with the column
 * name `sl`.
 */
function isBlankOrHeader(bytes: Uint8Array, from: number, end: number): boolean {
  let at = from;
  while (at < end && bytes[at] === 0x20) at += 1;
  return at === end || (bytes[at] === 0x73 && bytes[at + 1] === 0x6c);
}
