import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import { decodeChunks, splitLines } from './lines.ts';

/** The amount of input from which the format is detected. */
const SAMPLE_BYTES = 65_536;

/** The magic numbers of archives, as hexadecimal digits at a byte offset. */
const ARCHIVES = [
  { name: 'a zip archive', offset: 0, magic: '504b0304', command: 'unzip -p FILE' },
  { name: 'compressed with zstd', offset: 0, magic: '28b52ffd', command: 'zstd -dc FILE' },
  { name: 'compressed with xz', offset: 0, magic: 'fd377a585a', command: 'xz -dc FILE' },
  { name: 'compressed with bzip2', offset: 0, magic: '425a68', command: 'bzip2 -dc FILE' },
  { name: 'a tar archive', offset: 257, magic: '757374617200', command: 'tar -xOf FILE' },
  { name: 'a tar archive', offset: 257, magic: '75737461722020', command: 'tar -xOf FILE' },
];
const GZIP_MAGIC = '1f8b';

/** About a tenth of random bytes are control characters. */
const MAX_CONTROL_SHARE = 0.04;
/** A short log can exceed that share with a few control characters. */
const ALWAYS_ALLOWED_CONTROLS = 4;

const KUBECTL_ERROR =
  /^(?:Error from server\b|Unable to connect to the server|The connection to the server |unable to retrieve container logs|No resources found|error: (?:You must be logged in|error from server|container \S+ is not valid|a container name must|expected 'logs|unknown (?:shorthand )?flag|the server doesn't have|context |current-context|timed out waiting))/;
const KUBECTL_NOTICE =
  /^(?:Defaulted container |Found \d+ pods|See 'kubectl|POD or TYPE|E\d{4} .{0,40} memcache\.go)/;

/** A row of `ss`, `netstat` or /proc/net/tcp. */
const SOCKET_ROW =
  /^\s{0,9}(?:(?:tcp\s+)?(?:LISTEN|ESTAB|TIME-WAIT|SYN-SENT|CLOSE-WAIT)\s+\d+\s+\d+\s|tcp[46]{0,2}\s+\d+\s+\d+\s|TCP\s+\S+:\d+\s|\d+: [0-9A-F]{8,32}:[0-9A-F]{4} )/;

type LogInput =
  | { readonly kind: 'text'; readonly start: string; readonly texts: AsyncIterable<string> }
  | { readonly kind: 'not-a-log'; readonly reason: string };

/** Decompresses and decodes the input, or says what the input is if its start is clearly not a log. */
export async function decodeLogInput(input: AsyncIterable<Uint8Array>): Promise<LogInput> {
  let { head, chunks } = await peek(input);
  if (hasMagic(head, 0, GZIP_MAGIC)) {
    // The callback ignores errors because the reader of the decompressed stream also receives them.
    ({ head, chunks } = await peek(pipeline(Readable.from(chunks), createGunzip(), () => {})));
  }
  const start = legacyHookDecode(head.subarray(0, SAMPLE_BYTES));
  const reason = describeBinaryInput(head, start) ?? describeOtherText(start);
  return reason === null
    ? { kind: 'text', start, texts: decodeChunks(chunks) }
    : { kind: 'not-a-log', reason };
}

async function peek(
  input: AsyncIterable<Uint8Array>,
): Promise<{ head: Buffer; chunks: AsyncIterable<Uint8Array> }> {
  const iterator = input[Symbol.asyncIterator]();
  const pieces: Uint8Array[] = [];
  for (let bytes = 0; bytes < SAMPLE_BYTES;) {
    const next = await iterator.next();
    if (next.done) break;
    pieces.push(next.value);
    bytes += next.value.length;
  }
  const head = Buffer.concat(pieces);
  async function* replay(): AsyncGenerator<Uint8Array> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  return { head, chunks: replay() };
}

function hasMagic(head: Buffer, offset: number, magic: string): boolean {
  return head.toString('hex', offset, offset + magic.length / 2) === magic;
}

function describeBinaryInput(head: Buffer, start: string): string | null {
  const archive = ARCHIVES.find(({ offset, magic }) => hasMagic(head, offset, magic));
  if (archive !== undefined) {
    return `the input is ${archive.name}; run ${archive.command} | quorum-probe diagnose --log -`;
  }
  // Null bytes do not count, because a log that was truncated during rotation starts with them.
  const text = start.replaceAll('\0', '');
  const controls = text.replaceAll('\u001b', '').replace(/[\P{Cc}\s]+/gu, '').length;
  return controls > Math.max(ALWAYS_ALLOWED_CONTROLS, text.length * MAX_CONTROL_SHARE)
    ? 'the input is binary data, not a log; pass the text that the server logged'
    : null;
}

function describeOtherText(start: string): string | null {
  const lines = splitLines(start).filter((line) => !KUBECTL_NOTICE.test(line));
  const [first] = lines;
  if (first !== undefined && lines.every((line) => KUBECTL_ERROR.test(line))) {
    return `the input is an error message of kubectl, not a log; correct the kubectl command: ${sanitizeLine(first)}`;
  }
  const rows = lines.filter((line) => SOCKET_ROW.test(line)).length;
  return rows > 0 && rows >= lines.length / 3
    ? 'the input is a socket listing, not a log; run quorum-probe scan --input FILE'
    : null;
}
