import { tryParseJson } from '../kubernetes/objects.ts';
import {
  detectPrefix,
  isMessageField,
  type LogEntry,
  type LogField,
  normalizeText,
  parseFields,
  parseLine,
} from './entry.ts';
import { createLineSplitter, MAX_LINE_LENGTH, splitLines, type TextSplitter } from './lines.ts';
import { type LogLine, pairWithOriginal } from './original.ts';

interface EntryOutput {
  readonly onEntry: (entry: LogEntry) => void;
  /** Whether the entries include the original form of their lines. */
  readonly keepsOriginal: boolean;
}

/** The start of a JSON array, or of a pretty-printed JSON object. */
const JSON_DOCUMENT = /^\s*(?:\[\s*(?:\{\s*"|"|\]\s*$)|\{[ \t]*[\r\n])/;
/** The separators and notices that journalctl, grep and stern write themselves. */
const TOOL_NOTICE = /^(?:--$|-- (?:Logs|Journal|Boot|Reboot|No entries)|[+-] [\w. -]{1,320} › )/;
const MAX_SAMPLE_LINES = 200;
const MAX_CSV_COLUMNS = 1_000;

/** Creates a splitter for the format that the start of the input shows: JSON, CSV or lines. */
export function createEntrySplitter(start: string, output: EntryOutput): TextSplitter {
  if (JSON_DOCUMENT.test(start)) return createJsonSplitter(output);
  const sample = splitLines(start).slice(0, MAX_SAMPLE_LINES);
  const columns = normalizeText(sample[0] ?? '')
    .split(',')
    .map((name) => name.replace(/^"|"$/g, ''));
  const isCsv =
    columns.length > 1 &&
    columns.some(isMessageField) &&
    columns.every((name) => /^[\w@./ -]{0,200}$/.test(name));
  return isCsv
    ? createCsvSplitter(columns, output)
    : createTextSplitter(detectPrefix(sample), output);
}

/**
 * Reads lines. A line without a prefix continues the timestamped entry before it, because tools such
 * as journalctl prefix only the first line of a message, and keep its lines in order when they reverse.
 */
function createTextSplitter(prefix: RegExp | undefined, output: EntryOutput): TextSplitter {
  let pending: LogEntry | null = null;
  let pendingLines: LogLine[] = [];
  let pendingChars = 0;
  const finishEntry = (): void => {
    if (pending !== null) {
      output.onEntry(output.keepsOriginal ? { ...pending, lines: pendingLines } : pending);
    }
    pendingLines = [];
    pendingChars = 0;
  };
  const continueEntry = (entry: LogEntry, text: string): LogEntry => {
    if (pendingChars < MAX_LINE_LENGTH) return { ...entry, text: `${entry.text}\n${text}` };
    finishEntry();
    return { ...entry, text };
  };
  const lines = createLineSplitter((line) => {
    const entry = TOOL_NOTICE.test(normalizeText(line)) ? null : parseLine(line, prefix);
    if (entry === null) {
      if (pending === null) return;
      pending = continueEntry(pending, '');
    } else if (pending && pending.timeMs !== null && entry.timeMs === null && entry.pod === '') {
      pending = continueEntry(pending, entry.text);
    } else {
      finishEntry();
      pending = entry;
    }
    pendingChars += line.length;
    if (!output.keepsOriginal) return;
    for (const pair of pairWithOriginal(splitLines(entry?.text ?? ''), line))
      pendingLines.push(pair);
  });
  return {
    write: lines.write,
    end() {
      lines.end();
      finishEntry();
    },
  };
}

/** Passes on the entry that was parsed from `record`, which is a JSON element or a CSV row. */
function emitRecord(
  { onEntry, keepsOriginal }: EntryOutput,
  entry: LogEntry,
  record: string,
): void {
  onEntry(
    keepsOriginal ? { ...entry, lines: pairWithOriginal(splitLines(entry.text), record) } : entry,
  );
}

/** Reads the elements of JSON arrays one at a time, so that an array can have any length. */
function createJsonSplitter(output: EntryOutput): TextSplitter {
  let element = '';
  let depth = 0;
  let isInString = false;
  let isEscaped = false;
  // The rest of the input is read as lines if it turns out not to be JSON.
  let fallback: TextSplitter | null = null;
  const append = (text: string): void => {
    element += text.slice(0, MAX_LINE_LENGTH - element.length);
  };
  const finishElement = (): void => {
    const text = element.startsWith('"') ? tryParseJson(element) : element;
    if (element !== '')
      emitRecord(output, parseLine(typeof text === 'string' ? text : element), element);
    element = '';
  };
  return {
    write(text) {
      if (fallback !== null) return fallback.write(text);
      let start = 0;
      for (let at = 0; at < text.length; at += 1) {
        const char = text.charAt(at);
        if (depth === 0 && !isInString) {
          start = at;
          if ('[], \u00a0\t\r\n'.includes(char)) continue;
          if (char !== '{' && char !== '"') {
            fallback = createTextSplitter(undefined, output);
            return fallback.write(text.slice(at));
          }
        }
        if (isEscaped) isEscaped = false;
        else if (char === '"') isInString = !isInString;
        else if (isInString) isEscaped = char === '\\';
        else if (char === '{') depth += 1;
        else if (char === '}') depth -= 1;
        if (depth > 0 || isInString) continue;
        append(text.slice(start, at + 1));
        finishElement();
      }
      if (depth > 0 || isInString) append(text.slice(start));
    },
    end: () => (fallback === null ? finishElement() : fallback.end()),
  };
}

/** Reads the rows that follow the header of a CSV file (RFC 4180). A quoted value can span lines. */
function createCsvSplitter(columns: readonly string[], output: EntryOutput): TextSplitter {
  let values: string[] = [];
  let value = '';
  let row = '';
  let rowLength = 0;
  let isQuoted = false;
  let previous = '';
  let isHeader = true;
  const finishValue = (): void => {
    if (values.length < MAX_CSV_COLUMNS) values.push(value);
    value = '';
  };
  const finishRow = (): void => {
    finishValue();
    if (!isHeader && rowLength > 0) {
      const fields = values.map((text, at): LogField => [columns[at] ?? '', text]);
      // Kibana writes a dash for a field that a document lacks.
      const present = fields.filter(([, text]) => text !== '-' && text !== '');
      const messages = present.filter(([name]) => isMessageField(name));
      const { text } = parseLine(parseFields(messages).text);
      emitRecord(output, { ...parseFields(present), text }, row);
    }
    isHeader &&= rowLength === 0;
    values = [];
    row = '';
    rowLength = 0;
  };
  return {
    write(text) {
      for (const token of text.split(/([",\r\n])/)) {
        if (token === '') continue;
        if (output.keepsOriginal) row += token.slice(0, MAX_LINE_LENGTH - row.length);
        if (token === '"') {
          isQuoted = !isQuoted;
          if (isQuoted && previous === '"' && rowLength++ < MAX_LINE_LENGTH) value += '"';
        } else if (!isQuoted && token === ',') finishValue();
        else if (!isQuoted && (token === '\r' || token === '\n')) finishRow();
        else {
          value += token.slice(0, Math.max(0, MAX_LINE_LENGTH - rowLength));
          rowLength += token.length;
        }
        previous = token;
      }
    },
    end: finishRow,
  };
}
