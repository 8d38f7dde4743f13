import { TextDecoder } from 'node:util';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { parseLine } from './entry.ts';
import { MAX_LINE_LENGTH, type ReportOmission } from './omissions.ts';
import { pairWithOriginal } from './original.ts';

type ByteChunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Splits a stream of text into records, such as lines. */
export interface TextSplitter {
  write(text: string): void;
  end(): void;
}

/** Streams one container's log line by line. It removes prefixes and colors, and unpacks JSON lines. */
export async function readLogLines(
  chunks: ByteChunks,
  onLine: (line: string, original: string) => void,
): Promise<void> {
  const splitter = createLineSplitter((raw) => {
    const lines = pairWithOriginal(splitLines(parseLine(raw).text), raw);
    for (const { text, original } of lines) onLine(text, original);
  });
  for await (const text of decodeChunks(chunks)) splitter.write(text);
  splitter.end();
}

/** Decodes UTF-8, or the encoding that a byte order mark in the first chunk names. */
export async function* decodeChunks(chunks: ByteChunks): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined;
  for await (const chunk of chunks) {
    decoder ??= new TextDecoder(getBOMEncoding(chunk) ?? 'utf-8');
    yield decoder.decode(chunk, { stream: true });
  }
}

/** Creates a splitter that passes on each line that is not empty. */
export function createLineSplitter(
  onLine: (line: string) => void,
  report?: ReportOmission,
): TextSplitter {
  let partial = '';
  const finishLine = (line: string): void => {
    if (line.length > MAX_LINE_LENGTH) report?.('long-line');
    if (line !== '') onLine(line.slice(0, MAX_LINE_LENGTH));
  };
  return {
    write(text) {
      const lines = (partial + text).split(/[\r\n]+/);
      // One more character than the limit shows that the line was cut.
      partial = (lines.pop() ?? '').slice(0, MAX_LINE_LENGTH + 1);
      for (const line of lines) finishLine(line);
    },
    end() {
      finishLine(partial);
      partial = '';
    },
  };
}

/** Returns the lines of `text` that are not blank. */
export function splitLines(text: string): string[] {
  return text.split(/[\r\n]+/).filter((line) => line.trim() !== '');
}
