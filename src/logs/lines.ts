import { TextDecoder } from 'node:util';
import { detectEncoding } from '../util/regular-file.ts';
import { parseLine } from './entry.ts';
import { pairWithOriginal } from './original.ts';

/**
 * The length at which a log line is truncated. The limit is large enough for a JSON entry with a
 * stack trace.
 */
export const MAX_LINE_LENGTH = 65_536;

export type ByteChunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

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

/** Decodes UTF-8 or UTF-16. The first chunk determines the encoding. */
export async function* decodeChunks(chunks: ByteChunks): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined;
  for await (const chunk of chunks) {
    decoder ??= new TextDecoder(detectEncoding(chunk));
    yield decoder.decode(chunk, { stream: true });
  }
}

/** Creates a splitter that passes on each line that is not empty. */
export function createLineSplitter(onLine: (line: string) => void): TextSplitter {
  let partial = '';
  return {
    write(text) {
      const lines = (partial + text).split(/[\r\n]+/);
      partial = (lines.pop() ?? '').slice(0, MAX_LINE_LENGTH);
      for (const line of lines) if (line !== '') onLine(line.slice(0, MAX_LINE_LENGTH));
    },
    end() {
      if (partial !== '') onLine(partial);
    },
  };
}

/** Returns the lines of `text` that are not blank. */
export function splitLines(text: string): string[] {
  return text.split(/[\r\n]+/).filter((line) => line.trim() !== '');
}

/**
 * Copies a part of a line that is kept for later. V8 represents a substring as a reference to the
 * original string, which would keep a whole chunk of the log in memory.
 */
export function copyText(text: string): string {
  return Buffer.from(text, 'utf16le').toString('utf16le');
}
