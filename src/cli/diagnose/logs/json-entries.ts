/** Finds the log entries in a JSON document, such as an array or the response of a log store's API. */

import { isWholeLine, type LogEntry, parseFields, parseLine, parseRecord } from './entry.ts';
import {
  findPairName,
  findSource,
  hasMessage,
  isJsonObject,
  isStatefulPodName,
  type LogField,
  listFields,
  listSourceFields,
  MAX_NAME_LENGTH,
  removeLogExtension,
  selectFields,
} from './fields.ts';
import { createJsonParser } from './json-parser.ts';
import type { TextSplitter } from './lines.ts';
import { createTextSplitter, type EntryOutput, emitRecord } from './text-entries.ts';

/** The usual names of a list of entries. A list with another name counts if it contains messages. */
const LIST_NAME =
  /^(?:(?:log_?)?(?:events|entries|records|lines)|logs|hits|results?|data|items|messages|values|(?:data)?rows|streams)$/i;
const TIME_ONLY = /^(?:\d{10,19}(?:\.\d+)?|\d{4}-\d\d-\d\d[T ][\d:.,]+(?:Z|[+-][\d:]+)?)$/;
/** The fields that point to another page. `get-log-events` returns its tokens even on the last page. */
const NEXT_PAGE = /^(?:next_?(?:page_?)?token|nextLogId|meta\.page\.after)$/i;
/** The labels that tell servers apart. Others, such as a level or a parsed field, vary within one server. */
const SERVER_LABEL = /^stream\.(?:job|app|name|unit|service(?:_name)?|filename)$/;

interface EntryList {
  readonly name: string;
  readonly items: unknown[];
  /** The array or object in the document that holds the items. */
  readonly container: object;
}

/** What the enclosing objects say about the entries in a list. */
interface ListContext {
  readonly source: readonly LogField[];
  /** The names of the values, if each entry is an array. */
  readonly columns: readonly string[];
}

const NO_CONTEXT: ListContext = { source: [], columns: [] };

/** Returns whether the first JSON value in `sample` is a list of entries or contains one. */
export function startsWithEntryList(sample: string): boolean {
  let result: boolean | undefined;
  const parser = createJsonParser({
    onValue(value) {
      result ??= isJsonObject(value) ? findLists(value).length > 0 : holdsEntry(value);
    },
    onText() {},
    report() {},
    originals: null,
  });
  parser.write(sample);
  parser.end();
  return result ?? false;
}

/** Reads the entries of one or more JSON documents of any length. Other text is read as lines. */
export function createJsonSplitter(output: EntryOutput): TextSplitter {
  const { report } = output;
  const lines = createTextSplitter(undefined, output);
  const originals = output.keepsOriginal ? new WeakMap<object, string>() : null;
  // The objects that contained entries, and whether they named a source when they were first read.
  const envelopes = new WeakMap<object, boolean>();
  let entryCount = 0;
  let announcedCount = 0;
  let hasNextPage = false;

  function emit(entry: LogEntry, item: unknown): void {
    const original = typeof item === 'object' && item !== null ? originals?.get(item) : undefined;
    entryCount += 1;
    emitRecord(output, entry, original ?? (originals === null ? '' : JSON.stringify(item)));
  }

  function readItem(item: unknown, context: ListContext): void {
    const { source, columns } = context;
    if (typeof item === 'string') {
      const entry =
        source.length === 0
          ? parseLine(item, undefined, report)
          : parseRecord([['log', item], ...source], report);
      emit(entry, item);
    } else if (typeof item !== 'object' || item === null) report('no-message');
    else if (!isJsonObject(item) || !readEnvelope(item, context)) {
      const record = Array.isArray(item) ? convertRow(item, columns) : item;
      if (record === null) for (const inner of Object.values(item)) readItem(inner, context);
      else emit(parseRecord([...listFields(record, report), ...source], report), item);
    }
  }

  /** Reads the lists in an object. Returns false if the object is itself an entry. */
  function readEnvelope(object: Record<string, unknown>, outer: ListContext): boolean {
    const lists = findLists(object);
    if (lists.length === 0) return envelopes.has(object) && !hasMessage(listFields(object));
    const source = findEnvelopeSource(listOwnFields(object, lists));
    if (envelopes.get(object) === false && source.length > 0) report('late-labels');
    envelopes.set(object, source.length > 0);
    const columns = findColumns(object) ?? outer.columns;
    for (const { name, items } of lists) {
      const named: LogField[] = isStatefulPodName(name) ? [['pod', name]] : [];
      const context = { source: [...source, ...named, ...outer.source], columns };
      for (const item of items.splice(0)) readItem(item, context);
    }
    return true;
  }

  function checkCompleteness(response: Record<string, unknown>): void {
    // Only the last of several responses shows whether a page is missing.
    hasNextPage = listFields(response).some(([name, value]) => NEXT_PAGE.test(name) && value);
    if (response['timed_out'] === true) report('partial-response');
    const total = isJsonObject(response['hits']) ? response['hits']['total'] : null;
    const count = isJsonObject(total) ? total['value'] : total;
    if (typeof count === 'number') announcedCount = Math.max(announcedCount, count);
  }

  const parser = createJsonParser({
    onValue(value, isComplete) {
      lines.end();
      if (!isJsonObject(value)) {
        for (const item of Object.values(value)) readItem(item, NO_CONTEXT);
      } else if (!readEnvelope(value, NO_CONTEXT)) {
        emit(parseFields(listFields(value, report), { isExport: false, report }), value);
      } else if (isComplete) checkCompleteness(value);
    },
    onText: lines.write,
    report,
    originals,
  });
  return {
    write: parser.write,
    end() {
      parser.end();
      lines.end();
      if (hasNextPage || announcedCount > entryCount) report('partial-response');
    },
  };
}

/** Returns the lists of entries in an object. The result is empty if the object is itself an entry. */
function findLists(object: Record<string, unknown>): EntryList[] {
  const candidates = listCollections(object, '');
  if (candidates.length === 0) return [];
  const own = listOwnFields(
    object,
    candidates.filter(({ items }) => items.some((item) => typeof item === 'object')),
  );
  const isLogged = selectFields(own, 'level').length > 0;
  const named = candidates.filter(({ name }) => LIST_NAME.test(name));
  // A response can have a status message, and an entry can have a list of errors with messages.
  if (hasMessage(own)) return isLogged ? [] : named.filter(({ items }) => items.some(holdsEntry));
  const isLine = (item: unknown): boolean => typeof item === 'string' && isWholeLine(item);
  const filled = candidates.filter(({ items }) => items.some((i) => isLine(i) || holdsEntry(i)));
  // A list with a usual name is read in any case, so that its entries are counted as not understood.
  return filled.length === 0 && isLogged ? [] : [...new Set([...filled, ...named])];
}

/** Lists the arrays in an object, and the objects that map keys to entries. */
function listCollections(object: Record<string, unknown>, name: string): EntryList[] {
  const values = Object.values(object);
  const isEntry = (value: unknown): boolean =>
    isJsonObject(value) && ['message', 'msg', 'log'].some((key) => typeof value[key] === 'string');
  if (values.length > 1 && values.every(isEntry))
    return [{ name, items: values, container: object }];
  return Object.entries(object).flatMap(([key, value]): EntryList[] => {
    if (isJsonObject(value)) return listCollections(value, key);
    return Array.isArray(value) && !isPairList(value)
      ? [{ name: key, items: value, container: value }]
      : [];
  });
}

function listOwnFields(object: object, lists: readonly EntryList[]): LogField[] {
  return listFields(object, undefined, new Set(lists.map(({ container }) => container)));
}

/** Returns whether an item of a list is an entry with a message, or contains such entries. */
function holdsEntry(item: unknown): boolean {
  if (isJsonObject(item)) return findLists(item).length > 0 || hasMessage(listFields(item));
  return Array.isArray(item) && (isPairList(item) || isTimedLine(item) || item.some(holdsEntry));
}

function isPairList(items: readonly unknown[]): boolean {
  return items.length > 0 && items.every((item) => findPairName(item) !== null);
}

/** Returns whether an array has Loki's form `[TIME, LINE]`, optionally followed by labels. */
function isTimedLine([time, line, labels = {}]: readonly unknown[]): boolean {
  return (
    typeof time === 'string' &&
    TIME_ONLY.test(time) &&
    typeof line === 'string' &&
    isJsonObject(labels)
  );
}

/** Converts an array that is one entry to named values. Returns null if it is a list of entries. */
function convertRow(row: readonly unknown[], columns: readonly string[]): object | null {
  if (isPairList(row)) return row;
  if (columns.length > 0) return row.map((value, at) => ({ key: columns[at] ?? '', value }));
  if (isTimedLine(row)) return { time: row[0], log: row[1], labels: row[2] };
  return row.some(holdsEntry) || row.length === 0 ? null : row;
}

/** Returns the column names of a table, as Azure Monitor, Splunk and SQL endpoints list them. */
function findColumns(object: Record<string, unknown>): string[] | null {
  const columns = object['columns'] ?? object['fields'] ?? object['schema'];
  if (!Array.isArray(columns)) return null;
  return columns.map((column) => String(isJsonObject(column) ? column['name'] : column));
}

/** Returns the fields that attribute the entries in an object's lists to a pod or host. */
function findEnvelopeSource(fields: readonly LogField[]): LogField[] {
  const source = findSource(fields, true);
  const labels = fields
    .filter(([name]) => SERVER_LABEL.test(name))
    .map(([name, value]) => `${name.slice('stream.'.length)}=${removeLogExtension(value)}`);
  const host = source.host || labels.sort().join(',').slice(0, MAX_NAME_LENGTH);
  return listSourceFields({ ...source, host });
}
