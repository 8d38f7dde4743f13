/**
 * Edits YAML and JSON as text. Printing a parsed document would change its formatting, and
 * `inject --remove` must restore the original bytes.
 */
import { isCollection, isMap, isNode, isPair, type Pair, type YAMLMap } from 'yaml';
import { getYamlEntryKey, type YamlCollection } from './source.ts';

/** Replaces the characters from `start` up to `end` with `text`. */
export interface TextEdit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/**
 * Text to insert into a manifest, formatted in three styles so that the editor can match the
 * surrounding text: block YAML, indented JSON and single-line JSON.
 */
export interface YamlFragment {
  /** Lines of block YAML, without indentation. */
  readonly block: readonly string[];
  /**
   * The value as lines of indented JSON, for insertion into a `{…}` or `[…]` that has one entry per
   * line.
   */
  readonly flow: readonly string[];
  readonly inline: string;
}

/** Applies edits to a text. An edit that starts inside another edit's range is dropped. */
export function applyEdits(text: string, edits: readonly TextEdit[]): string {
  let offset = 0;
  let result = '';
  for (const edit of edits.toSorted((a, b) => a.start - b.start)) {
    if (edit.start < offset) continue;
    result += text.slice(offset, edit.start) + edit.text;
    offset = edit.end;
  }
  return result + text.slice(offset);
}

/** Returns the offset of the first character of a node or a mapping entry. */
export function getNodeStartOffset(entry: unknown): number {
  const node = isPair(entry) ? entry.key : entry;
  return (isNode(node) && node.range?.[0]) || 0;
}

/** Returns the offset after a node or a mapping entry, excluding trailing comments. */
function getEnd(entry: unknown): number {
  if (isBlockCollection(entry)) return getEnd(entry.items.at(-1));
  if (isPair(entry)) return Math.max(getEnd(entry.key), getEnd(entry.value));
  return (isNode(entry) && entry.range?.[1]) || 0;
}

export function isBlockCollection(node: unknown): node is YamlCollection & { flow?: false } {
  return isCollection(node) && !node.flow;
}

/** Returns the source text of a node or a mapping entry. */
export function getSourceText(text: string, entry: unknown): string {
  return text.slice(getNodeStartOffset(entry), getEnd(entry));
}

export function getNodeColumn(text: string, node: unknown): number {
  return getNodeStartOffset(node) - findLineStart(text, getNodeStartOffset(node));
}

function findLineStart(text: string, offset: number): number {
  return text.lastIndexOf('\n', offset - 1) + 1;
}

/** Returns the offset of the next line break, or the end of the text. */
function findLineEnd(text: string, offset: number): number {
  const lineFeed = text.indexOf('\n', offset);
  if (lineFeed === -1) return text.length;
  return text[lineFeed - 1] === '\r' ? lineFeed - 1 : lineFeed;
}

/**
 * Returns the offset at which the last line of a YAML entry ends. The search starts one character
 * early, because the range of a multi-line string (`|`) includes its final line break.
 */
function findLastLineEnd(text: string, entry: unknown): number {
  return findLineEnd(text, getEnd(entry) - 1);
}

function findColonEnd(text: string, pair: Pair): number {
  return text.indexOf(':', getEnd(pair.key)) + 1;
}

function insertText(offset: number, text: string): TextEdit {
  return { start: offset, end: offset, text };
}

function deleteText(start: number, end: number): TextEdit {
  return { start, end, text: '' };
}

/**
 * Indents each of `lines` and puts a line break before it, so that the result can be appended to an
 * existing line. The line break is CRLF if `text` uses CRLF.
 */
function formatLines(text: string, lines: readonly string[], indent: string): string {
  const lineBreak = text[findLineEnd(text, 0)] === '\r' ? '\r\n' : '\n';
  return lines.map((line) => lineBreak + indent + line).join('');
}

/**
 * Returns an edit that deletes all lines from the offset `start` to the end of the YAML `entry`.
 * The edit also deletes the preceding line break.
 */
function deleteLines(text: string, start: number, entry: unknown): TextEdit {
  const previousLineEnd = findLineEnd(text, findLineStart(text, start) - 1);
  return deleteText(previousLineEnd, findLastLineEnd(text, entry));
}

export function replaceNode(node: unknown, replacement: string): TextEdit {
  return { start: getNodeStartOffset(node), end: getEnd(node), text: replacement };
}

/** Adds an entry to a collection: after the key `afterKey` if that exists, and otherwise at the end. */
export function addEntry(
  text: string,
  collection: YamlCollection,
  entry: YamlFragment,
  afterKey?: string,
): TextEdit {
  const previous =
    collection.items.find((item) => afterKey !== undefined && getYamlEntryKey(item) === afterKey) ??
    collection.items.at(-1);
  if (previous === undefined) return insertText(getNodeStartOffset(collection) + 1, entry.inline);
  if (!collection.flow) {
    const column = getNodeColumn(text, collection);
    // Insert the new entry after any more deeply indented YAML comments, because they describe the
    // previous entry.
    const nestedComments = new RegExp(`(?:\\r?\\n {${column + 1},}#.*)*`, 'y');
    nestedComments.lastIndex = findLastLineEnd(text, previous);
    nestedComments.test(text);
    return insertText(nestedComments.lastIndex, formatLines(text, entry.block, ' '.repeat(column)));
  }
  const indent = text.slice(
    findLineStart(text, getNodeStartOffset(previous)),
    getNodeStartOffset(previous),
  );
  const added = indent.trim() === '' ? formatLines(text, entry.flow, indent) : ` ${entry.inline}`;
  return insertText(getEnd(previous), `,${added}`);
}

/** Removes an entry from a collection. This is the exact inverse of `addEntry`. */
export function removeEntry(text: string, collection: YamlCollection, entry: unknown): TextEdit {
  const items: readonly unknown[] = collection.items;
  const index = items.indexOf(entry);
  const [previous, next] = [items[index - 1], items[index + 1]];
  const start = getNodeStartOffset(entry);
  if (!collection.flow) {
    if (!isMap(collection)) return deleteLines(text, text.lastIndexOf('-', start), entry);
    const followsDash = text.slice(findLineStart(text, start), start).trim() !== '';
    return followsDash
      ? deleteText(start, getNodeStartOffset(next))
      : deleteLines(text, start, entry);
  }
  if (previous !== undefined) return deleteText(getEnd(previous), getEnd(entry));
  if (next !== undefined) return deleteText(start, getNodeStartOffset(next));
  // Remove the only entry of a `[…]` or `{…}`. Also remove any padding inside the brackets, because
  // a formatter must have added the padding after `inject` ran.
  const contentStart = getNodeStartOffset(collection) + 1;
  return deleteText(contentStart, start > contentStart ? getEnd(collection) - 1 : getEnd(entry));
}

/** Replaces the value of a mapping entry, which may be empty. A comment on the key's line stays. */
export function replaceValue(
  text: string,
  map: YAMLMap,
  pair: Pair,
  value: YamlFragment,
): readonly TextEdit[] {
  const colonEnd = findColonEnd(text, pair);
  const isEmpty = getSourceText(text, pair.value) === '';
  const isCollectionValue = /^[[{]/.test(value.inline);
  const inline = map.flow || isCollectionValue ? value.inline : value.block.join('');
  if (isBlockCollection(pair.value)) {
    return [{ start: colonEnd, end: getEnd(pair), text: ` ${inline}` }];
  }
  // Use block style only if the old entry is written as `key:` or `key: value`. Block style
  // discards the spaces after the colon, so `inject --remove` could not restore unusual spacing.
  const hasUsualSpacing = isEmpty || text.slice(colonEnd, getNodeStartOffset(pair.value)) === ' ';
  if (isCollectionValue && !map.flow && hasUsualSpacing) {
    const indent = ' '.repeat(getNodeColumn(text, map) + 2);
    return [
      deleteText(colonEnd, isEmpty ? colonEnd : getEnd(pair)),
      insertText(findLastLineEnd(text, pair), formatLines(text, value.block, indent)),
    ];
  }
  return [isEmpty ? insertText(colonEnd, ` ${inline}`) : replaceNode(pair.value, inline)];
}

/** Restores the inline value that `replaceValue` replaced. `original` is empty if the key had no value. */
export function restoreOriginalYamlValue(
  text: string,
  pair: Pair,
  original: string,
): readonly TextEdit[] {
  const colonEnd = findColonEnd(text, pair);
  const start = getNodeStartOffset(pair.value);
  const insertion = insertText(colonEnd, original === '' ? '' : ` ${original}`);
  if (getSourceText(text, pair.value) === '') return [insertion];
  if (original !== '' && !isBlockCollection(pair.value)) return [replaceNode(pair.value, original)];
  return findLineStart(text, start) > colonEnd
    ? [insertion, deleteLines(text, start, pair.value)]
    : [deleteText(colonEnd, getEnd(pair))];
}
