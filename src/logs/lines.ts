import { TextDecoder } from 'node:util';
import { tryParseJson } from '../kubernetes/objects.ts';
import { detectEncoding } from '../util/regular-file.ts';
import { stripEscapeSequences } from '../util/terminal.ts';

/**
 * The length at which a log line is truncated. The limit is large enough for a JSON entry with a
 * stack trace.
 */
const MAX_LINE_LENGTH = 65_536;
const MAX_JSON_DEPTH = 4;

/** The prefix of `kubectl logs --prefix`, or of `docker compose logs`. */
const SOURCE_PREFIX = /^(?:\[pod\/([^/\]]{1,253})\/[^\]]{1,63}\]|([a-z][\w.-]{0,252}) +\|) ?/;

/** The prefix of `kubectl logs --timestamps`, or of a container runtime's log file. */
const TIMESTAMP_PREFIX =
  /^\d{4}-\d\d-\d\dT[\d:.]{8,18}(?:Z|[+-]\d\d:\d\d) (?:std(?:out|err) [FP] )?/;

/** Receives one line of the server's own output. `source` is the pod's name, or empty if the log has no prefixes. */
type LineHandler = (line: string, source: string) => void;

/** Streams a log line by line. It removes prefixes and colors, and unpacks JSON lines. */
export async function readLogLines(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  onLine: LineHandler,
): Promise<void> {
  let decoder: TextDecoder | undefined;
  let partial = '';
  for await (const chunk of chunks) {
    decoder ??= new TextDecoder(detectEncoding(chunk));
    const lines = (partial + decoder.decode(chunk, { stream: true })).split(/[\r\n]+/);
    partial = (lines.pop() ?? '').slice(0, MAX_LINE_LENGTH);
    for (const line of lines) unpackLine(line.slice(0, MAX_LINE_LENGTH), onLine);
  }
  unpackLine(partial, onLine);
}

function unpackLine(raw: string, onLine: LineHandler): void {
  const plain = raw.includes('\u001b') ? stripEscapeSequences(raw) : raw;
  const [prefix = '', pod, service] = SOURCE_PREFIX.exec(plain) ?? [];
  const source = pod ?? service ?? '';
  const text = plain.slice(prefix.length).replace(TIMESTAMP_PREFIX, '');
  const json = text.startsWith('{"') || text.startsWith('{ ') ? tryParseJson(text) : null;
  if (json === null) onLine(text, source);
  else for (const line of joinStrings(json, 0).split(/[\r\n]+/)) onLine(line, source);
}

/**
 * Joins all string values of a JSON log entry into one text, because every logging library names
 * its fields differently. The separator `: ` produces `ExceptionClass: message`, so the patterns
 * for plain-text logs also match.
 */
function joinStrings(value: unknown, depth: number): string {
  if (typeof value === 'string') return value.trimEnd();
  if (typeof value !== 'object' || value === null || depth >= MAX_JSON_DEPTH) return '';
  return Object.values(value)
    .map((inner) => joinStrings(inner, depth + 1))
    .filter((text) => text !== '')
    .join(': ');
}

/**
 * Copies a part of a line that is kept for later. V8 represents a substring as a reference to the
 * original string, which would keep a whole chunk of the log in memory.
 */
export function copyText(text: string): string {
  return Buffer.from(text, 'utf16le').toString('utf16le');
}
