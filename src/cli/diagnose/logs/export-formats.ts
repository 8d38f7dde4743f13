import { isLogLine } from './analyzer.ts';
import { createCsvSplitter, detectCsvHeader } from './csv-entries.ts';
import { detectPrefix } from './entry.ts';
import { createJsonSplitter, startsWithEntryList } from './json-entries.ts';
import { splitLines, type TextSplitter } from './lines.ts';
import { createTextSplitter, type EntryOutput } from './text-entries.ts';

/** The start of a JSON array, or of a pretty-printed JSON object. */
const JSON_DOCUMENT = /^\s*(?:\[\s*(?:\{\s*"|\[|"|\]\s*$)|\{[ \t]*[\r\n])/;
const MAX_SAMPLE_LINES = 200;
/** The number of lines, such as titles or HTTP headers, that may precede a document or a table. */
const MAX_PREAMBLE_LINES = 30;

/** Creates a splitter for the format that the start of the input shows: JSON, CSV or lines. */
export function createEntrySplitter(start: string, output: EntryOutput): TextSplitter {
  if (JSON_DOCUMENT.test(start)) return createJsonSplitter(output);
  const lines = splitLines(start);
  const head = lines.slice(0, MAX_PREAMBLE_LINES);
  const jsonAt = head.findIndex((line) => /^\s*(?:\{|\[\s*(?:\{|$))/.test(line));
  const isDocument =
    jsonAt >= 0 &&
    !head.slice(0, jsonAt).some(isLogLine) &&
    startsWithEntryList(lines.slice(jsonAt).join('\n'));
  if (isDocument) return createJsonSplitter(output);
  const header = detectCsvHeader(head);
  return header !== null && !head.slice(0, header.lineIndex).some(isLogLine)
    ? createCsvSplitter(header, output)
    : createTextSplitter(detectPrefix(lines.slice(0, MAX_SAMPLE_LINES)), output);
}
