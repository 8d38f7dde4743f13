/**
 * Provides the original form of each log line. The reader removes the text that exporting tools add,
 * but it cannot always tell that text from the server's own, and custom patterns may depend on it.
 */

import { tryParseJson } from '../../../common/util/pure/json-fields.ts';
import { stripEscapeSequences } from '../../../common/util/terminal.ts';

/** The two forms of a line. A form is empty if the line exists only in the other one. */
export interface LogLine {
  /** The server's own output. */
  readonly text: string;
  readonly original: string;
}

const MAX_JSON_DEPTH = 4;

// Stored profiles depend on exactly these prefixes being removed, so do not add others.
/** The prefix of `kubectl logs --prefix`, or of `docker compose logs`. */
const SOURCE_PREFIX = /^(?:\[pod\/[^/\]]{1,253}\/[^\]]{1,63}\]|[a-z][\w.-]{0,252} +\|) ?/;
/** The prefix of `kubectl logs --timestamps`, or of a container runtime's log file. */
const TIMESTAMP_PREFIX =
  /^\d{4}-\d\d-\d\dT[\d:.]{8,18}(?:Z|[+-]\d\d:\d\d) (?:std(?:out|err) [FP] )?/;

/** Pairs the lines of the server's output with the original lines of the record that contained it. */
export function pairWithOriginal(texts: readonly string[], record: string): LogLine[] {
  const originals = record
    .split(/[\r\n]+/)
    .flatMap((line) => readOriginal(line).split(/[\r\n]+/))
    .filter((line) => line !== '');
  return Array.from({ length: Math.max(texts.length, originals.length) }, (_, at) => ({
    text: texts[at] ?? '',
    original: originals[at] ?? '',
  }));
}

/** Removes only colors and the prefixes of kubectl and Docker, and joins all strings of a JSON line. */
function readOriginal(line: string): string {
  const text = stripEscapeSequences(line).replace(SOURCE_PREFIX, '').replace(TIMESTAMP_PREFIX, '');
  const json = /^\{[ "]/.test(text) ? tryParseJson(text) : null;
  return json === null ? text : joinStrings(json, 0);
}

function joinStrings(value: unknown, depth: number): string {
  if (typeof value === 'string') return value.trimEnd();
  if (typeof value !== 'object' || value === null || depth >= MAX_JSON_DEPTH) return '';
  return Object.values(value)
    .map((inner) => joinStrings(inner, depth + 1))
    .filter((text) => text !== '')
    .join(': ');
}
