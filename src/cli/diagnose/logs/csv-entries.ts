/** Reads the log entries in a table whose values are separated by commas or a similar character. */

import { isWholeLine, joinValues, type LogEntry, normalizeText, parseRecord } from './entry.ts';
import {
  classifyField,
  type FieldKind,
  findSource,
  hasMessage,
  type LogField,
  listSourceFields,
  parseJsonFields,
  selectFields,
  selectMessages,
  unwrapFields,
} from './fields.ts';
import type { TextSplitter } from './lines.ts';
import { MAX_LINE_LENGTH, type ReportOmission } from './omissions.ts';
import { createTextSplitter, type EntryOutput, emitRecord } from './text-entries.ts';
import { findTimestampMs } from './timestamps.ts';

const SEPARATORS = [',', ';', '\t', '|'];
/** The line with which a file tells a spreadsheet its separator. */
const SEPARATOR_HINT = /^"?sep=(.)/i;
const COLUMN_NAME = /^[\p{L}\p{N}_@./ ()[\]#:+%-]{0,200}$/u;
/** An empty row, or the rule below the header of a Markdown table. */
const EMPTY_ROW = /^[\s,;|:+"-]*$/;
const MAX_ROW_LENGTH = 16 * MAX_LINE_LENGTH;
const SEVERE_LEVEL = /^(?:err|error|severe|fatal|critical|panic)$/i;

interface CsvHeader {
  /** The number of lines before the header, without blank lines. */
  readonly lineIndex: number;
  readonly separator: string;
}

/** Finds the header among the first lines. It is the line with the most known column names. */
export function detectCsvHeader(lines: readonly string[]): CsvHeader | null {
  const hint = SEPARATOR_HINT.exec(lines[0] ?? '')?.[1];
  const candidates = lines.flatMap((line, lineIndex) =>
    (hint === undefined ? SEPARATORS : [hint]).flatMap((separator) => {
      const names = line.split(separator).map(parseColumnName);
      const known = countKnownColumns(names);
      const next = lines[lineIndex + 1] ?? '';
      // A single known word can also be a part of a log line, or the name of a Compose service.
      const isTable =
        names.length === 1
          ? next.startsWith('"')
          : (lineIndex === 0 && separator === ',') ||
            (next.includes(separator) &&
              !next.startsWith(`${line.split(separator)[0]}${separator}`));
      const isHeader = known > 1 || (known === 1 && isTable && hasMessageColumn(names));
      return isHeader ? [{ lineIndex, separator, known, width: names.length }] : [];
    }),
  );
  return candidates.sort((a, b) => b.known - a.known || b.width - a.width)[0] ?? null;
}

function parseColumnName(text: string): string {
  return normalizeText(text)
    .trim()
    .replace(/^["']|["']$/g, '')
    .trim();
}

function hasMessageColumn(names: readonly string[]): boolean {
  return hasMessage(names.map((name) => [name, '']));
}

/** Counts the columns with a known meaning. The result is 0 if the values cannot be a header. */
function countKnownColumns(names: readonly string[]): number {
  if (!names.every((name) => COLUMN_NAME.test(name) && findTimestampMs(name) === null)) return 0;
  const kinds: FieldKind[] = ['time', 'pod', 'container', 'host', 'stream', 'labels', 'level'];
  const others = names.filter((name) => kinds.includes(classifyField(name)));
  return others.length + (hasMessageColumn(names) ? 1 : 0);
}

/** Reads the rows of a table. The lines before its header, such as a title, are read as plain text. */
export function createCsvSplitter(header: CsvHeader, output: EntryOutput): TextSplitter {
  const { separator } = header;
  const preamble = createTextSplitter(undefined, output);
  let remainingPreambleLines = header.lineIndex;
  let isInPreambleLine = false;
  let columns: readonly string[] | null = null;
  let messageAt = -1;
  let isPadded = false;
  let pending: { entry: LogEntry; row: string } | null = null;

  function finishEntry(): void {
    if (pending !== null) emitRecord(output, pending.entry, pending.row);
    pending = null;
  }

  function readRow(values: string[], row: string): void {
    if (EMPTY_ROW.test(row)) return;
    // Files that were joined repeat their header, possibly with another order of the columns.
    if (
      columns === null ||
      (values.every((value) => COLUMN_NAME.test(value)) &&
        countKnownColumns(values.map(parseColumnName)) > 1)
    ) {
      columns = values.map(parseColumnName);
      const fields = unwrapFields(columns.map((name) => [name, '']));
      messageAt = fields.findIndex((field) => selectMessages([field]).length > 0);
      isPadded = row.includes(`${separator} `);
      return;
    }
    // A file without quotes may have line breaks and separators inside its messages.
    const isContinuation =
      values.length < columns.length &&
      findTimestampMs(row) === null &&
      (values.length <= Math.max(messageAt, 1) || /^\s/.test(row));
    if (pending !== null && (isContinuation || /^\s+at /.test(row))) {
      const { entry } = pending;
      const isFull = entry.text.length + row.length > MAX_LINE_LENGTH;
      if (isFull) finishEntry();
      const text = normalizeText(row.slice(0, MAX_LINE_LENGTH));
      pending = isFull
        ? { entry: { ...entry, text }, row }
        : { entry: { ...entry, text: `${entry.text}\n${text}` }, row: `${pending.row}\n${row}` };
      return;
    }
    const at = messageAt < 0 ? columns.length - 1 : messageAt;
    const end = at + 1 + values.length - columns.length;
    const cells =
      end > at + 1
        ? [...values.slice(0, at), values.slice(at, end).join(separator), ...values.slice(end)]
        : values;
    if (cells.some((cell) => cell.length > MAX_LINE_LENGTH) || row.length >= MAX_ROW_LENGTH)
      output.report('long-line');
    const fields = cells.map(
      (cell, index): LogField => [
        columns?.[index] ?? '',
        (isPadded ? cell.replace(/^\s/, '').trimEnd() : cell).slice(0, MAX_LINE_LENGTH),
      ],
    );
    finishEntry();
    pending = { entry: parseRow(fields, output.report), row: row.slice(0, MAX_LINE_LENGTH) };
  }

  const rows = createRowSplitter(separator, readRow, output.report);
  return {
    write(text) {
      let start = 0;
      for (; remainingPreambleLines > 0 && start < text.length; start += 1) {
        const char = text.charAt(start);
        const isLineEnd = char === '\r' || char === '\n';
        if (isLineEnd && isInPreambleLine) remainingPreambleLines -= 1;
        isInPreambleLine = !isLineEnd && (isInPreambleLine || char.trim() !== '');
      }
      preamble.write(text.slice(0, start));
      if (remainingPreambleLines === 0) preamble.end();
      rows.write(text.slice(start));
    },
    end() {
      rows.end();
      finishEntry();
    },
  };
}

function parseRow(cells: readonly LogField[], report: ReportOmission): LogEntry {
  // Kibana writes a dash for a field that a document lacks.
  const present = cells.filter(([, text]) => text !== '-' && text !== '');
  const fields = unwrapFields(
    present.flatMap((field): LogField[] => {
      const [name, text] = field;
      const nested = selectMessages([field]).length > 0 ? null : parseJsonFields(text.trim());
      return nested?.map(([key, value]) => [`${name}.${key}`, value]) ?? [field];
    }),
  );
  const messages = selectMessages(fields);
  if (messages.length === 0) return parseRecord(fields, report);
  // A level in a table does not show that the server wrote the other columns.
  const withoutLevel = fields.filter(([name]) => classifyField(name) !== 'level');
  const source = listSourceFields(findSource(withoutLevel, true));
  // The message is a line of its own, because patterns may be anchored to its start and its end.
  const entry = parseRecord([...messages, ...selectFields(fields, 'time'), ...source], report);
  const errors = selectFields(fields, 'error');
  const levels = selectFields(fields, 'level').filter(([, level]) => SEVERE_LEVEL.test(level));
  const hasWholeLine = messages.some(([, message]) => isWholeLine(message));
  const details = hasWholeLine ? errors : [...levels, ...messages, ...errors];
  return errors.length === 0 && (hasWholeLine || levels.length === 0)
    ? entry
    : { ...entry, text: `${entry.text}\n${normalizeText(joinValues(details))}` };
}

/**
 * Splits rows as in RFC 4180. A quote is an ordinary character unless a value starts with it. The
 * package csv-parse does not fit, because it discards a row that is too long or truncated.
 */
function createRowSplitter(
  separator: string,
  onRow: (values: string[], row: string) => void,
  report: ReportOmission,
): TextSplitter {
  const delimiters = new RegExp(
    String.raw`(["\r\n\u${separator.charCodeAt(0).toString(16).padStart(4, '0')}])`,
  );
  let values: string[] = [];
  let value = '';
  let row = '';
  let state: 'start' | 'plain' | 'quoted' | 'after-quote' = 'start';
  const append = (text: string): void => {
    value += text.slice(0, MAX_ROW_LENGTH - row.length);
  };
  const finishValue = (): void => {
    if (row.length < MAX_ROW_LENGTH || value !== '') values.push(value);
    value = '';
    state = 'start';
  };
  const finishRow = (): void => {
    finishValue();
    onRow(values, row);
    values = [];
    row = '';
  };
  function readToken(token: string): void {
    if (state === 'quoted') {
      if (token === '"') state = 'after-quote';
      else append(token);
    } else if (token === separator) finishValue();
    else if (token === '"' && state !== 'plain') {
      if (state === 'start') value = '';
      else append(token);
      state = 'quoted';
    } else {
      // If text follows the closing quote of several lines, that quote opened a value of a later row.
      if (state === 'after-quote' && token.trim() !== '' && /[\r\n]/.test(value))
        report('unclosed-quote');
      append(token);
      if (state !== 'start' || token.trim() !== '') state = 'plain';
    }
  }
  return {
    write(text) {
      for (const token of text.split(delimiters)) {
        if (token === '') continue;
        if (state !== 'quoted' && (token === '\r' || token === '\n')) finishRow();
        else {
          readToken(token);
          row += token.slice(0, MAX_ROW_LENGTH - row.length);
        }
      }
    },
    end() {
      if (state === 'quoted') report('unclosed-quote');
      finishRow();
    },
  };
}
