import { type Document, isMap, Lexer, Parser } from 'yaml';
import * as z from 'zod';
import { describeCopyPasteError } from '../../agent/config/config-file.ts';
import { UsageError } from '../../common/input/usage-error.ts';
import { getErrorMessage } from '../../common/util/pure/errors.ts';
import { parseServices, type ServiceObject } from '../kubectl/objects.ts';
import { formatObjectName, parseStatefulSet, type StatefulSet } from './manifest.ts';
import { parseYamlSource, type YamlPath } from './yaml/source.ts';

/** One YAML document of the input. Concatenating the texts of all documents gives the input. */
export interface ManifestDocument {
  readonly text: string;
  /** The document itself if it is a StatefulSet, or the StatefulSets among the items of a List. */
  readonly sets: readonly StatefulSetInDocument[];
  readonly services: readonly ServiceInDocument[];
  /** All objects in the document, with Lists flattened. */
  readonly objects: readonly unknown[];
}

/** A StatefulSet and its position in a document. */
export interface StatefulSetInDocument {
  readonly path: YamlPath;
  readonly set: StatefulSet;
}

/** A Service and its position in a document. */
export interface ServiceInDocument {
  readonly path: YamlPath;
  readonly service: ServiceObject;
}

/** An object that `inject` can edit, and its position in a document. */
export type ObjectInDocument = StatefulSetInDocument | ServiceInDocument;

export function formatLocatedObjectName(located: ObjectInDocument): string {
  return formatObjectName('set' in located ? located.set : located.service);
}

/**
 * Splits YAML or JSON input into documents and parses them one at a time. Throws a UsageError that
 * names the line of a syntax error, or of a document that does not fit into a heap of `heapBytes`.
 */
export function parseManifests(
  text: string,
  source: string,
  heapBytes: number,
): readonly ManifestDocument[] {
  checkInputSize(text, source, heapBytes);
  return splitDocuments(text).map(({ text: documentText, line }) => {
    const createDepthError = () =>
      new UsageError(
        `${source}: the document at line ${line} contains itself through a YAML alias, or has more than ${MAX_NESTING_DEPTH} levels of nesting; remove the alias or flatten the document`,
      );
    if (isTextNestedTooDeeply(documentText)) throw createDepthError();
    const parsed = parseValue(documentText, line, text, source);
    if (isNestedTooDeeply(parsed, 0, new Map())) throw createDepthError();
    const objects = flattenLists(parsed, []);
    return {
      text: documentText,
      sets: objects.flatMap(({ path, value }) => {
        const set = parseStatefulSet(value);
        return set === null ? [] : [{ path, set }];
      }),
      services: objects.flatMap(({ path, value }) =>
        parseServices([value]).map((service) => ({ path, service })),
      ),
      objects: objects.map(({ value }) => value),
    };
  });
}

/** Splits the input at `---` and `...`, and returns each document with its first line number. */
function splitDocuments(text: string): readonly { readonly text: string; readonly line: number }[] {
  let line = 1;
  // A directive such as %YAML belongs to the document that follows it.
  const parts = text.split(
    /^(?=---(?:\s|$))(?<!^%[^\n]*\n)|^(?=---#)|^(?<=^(?:\.{3}(?: .*)?|---#.*)\r?\n)/m,
  );
  return parts.flatMap(splitJsonStream).map((documentText) => {
    const begin = line;
    line += countLineBreaks(documentText, documentText.length);
    return { text: documentText, line: begin };
  });
}

/** Splits JSON objects that follow each other without a separator, as in the output of jq. */
function splitJsonStream(text: string): string[] {
  if (!/^\s*\{\s*"/.test(text)) return [text];
  const starts = [0];
  let depth = 0;
  let isInString = false;
  for (const { 0: token, index } of text.matchAll(/\\.|["{]|\}\s*/g)) {
    if (token === '"') isInString = !isInString;
    if (isInString) continue;
    if (token === '{') depth += 1;
    if (!token.startsWith('}')) continue;
    depth -= 1;
    if (depth === 0 && text[index + token.length] === '{') starts.push(index + token.length);
  }
  return starts.map((start, index) => text.slice(start, starts[index + 1]));
}

function countLineBreaks(text: string, end: number): number {
  return text.slice(0, end).split('\n').length - 1;
}

/** A long List can use one anchor more often than the parser's default limit of 100 allows. */
const ALIAS_LIMIT = { maxAliasCount: 1_000 };

/**
 * Whether `inject` neither edits the object nor reads a server's configuration from it. Despite a
 * syntax error, such an object is read as far as possible and printed unchanged for kubectl to judge.
 */
function isUnrelatedObject(document: Document, text: string, stream: string): boolean {
  const kind = document.get('kind');
  const name = document.getIn(['metadata', 'name']);
  if (typeof kind !== 'string' || typeof name !== 'string') return false;
  // The text is searched because a syntax error can hide a second object from the parser.
  if (/^["']?kind["']?:\s*["']?(?:StatefulSet|Service|NetworkPolicy)\b|^\{\{/m.test(text))
    return false;
  if (kind === 'ConfigMap') return !stream.replace(text, '').includes(name);
  return !/^(?:StatefulSet|Service|NetworkPolicy)$|List$/.test(kind);
}

/** Parses one document. `stream` is the whole input, which error messages refer to. */
function parseValue(documentText: string, line: number, stream: string, source: string): unknown {
  // Only kubectl takes this line for a separator, so `splitDocuments` returns it on its own.
  if (documentText.startsWith('---#')) return null;
  const { document } = parseYamlSource(documentText);
  // The parser does not take a bare CR for a line break, so a comment would hide the lines after it.
  if (/^[ \t]*#[^\r\n]*\r+[^\r\n]/m.test(documentText) && !isMap(document.contents))
    throw new UsageError(`${source}: ${describeCopyPasteError(stream)}`);
  const [error] = document.errors;
  if (error !== undefined && !isUnrelatedObject(document, documentText, stream)) {
    const pasted = describeCopyPasteError(stream);
    if (pasted !== null) throw new UsageError(`${source}: ${pasted}`);
    const at = line + countLineBreaks(documentText, error.pos[0]);
    const remedy = documentText.includes('{{')
      ? 'inject needs rendered manifests, such as the output of helm template'
      : 'correct the syntax there';
    throw new UsageError(
      `${source} is not YAML or JSON: ${error.message} at line ${at}; ${remedy}`,
    );
  }
  try {
    return document.toJS(ALIAS_LIMIT);
  } catch (fault) {
    // The parser throws if an alias is undefined or if aliases expand exponentially.
    const reason = getErrorMessage(fault);
    throw new UsageError(
      `${source} cannot be read as YAML: ${reason}; inject needs rendered manifests, such as the output of helm template`,
    );
  }
}

/** The limit is far above the depth of real manifests, including CustomResourceDefinitions. */
const MAX_NESTING_DEPTH = 200;

/** Stops at the limit, because building the values of a deeper document can overflow the call stack. */
function isTextNestedTooDeeply(text: string): boolean {
  const parser = new Parser();
  for (const token of new Lexer().lex(text)) {
    Array.from(parser.next(token));
    // Besides the open collections, the stack holds the document and the current scalar.
    if (parser.stack.length > MAX_NESTING_DEPTH + 2) return true;
  }
  return false;
}

/**
 * Returns true if a value is nested too deeply for recursive code, which includes every value that
 * contains itself. `checkedDepths` avoids repeated visits to a value that aliases share.
 */
function isNestedTooDeeply(
  value: unknown,
  depth: number,
  checkedDepths: Map<object, number>,
): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if (depth >= MAX_NESTING_DEPTH) return true;
  if (depth <= (checkedDepths.get(value) ?? -1)) return false;
  checkedDepths.set(value, depth);
  return Object.values(value).some((inner) => isNestedTooDeeply(inner, depth + 1, checkedDepths));
}

const list = z.object({ kind: z.string().endsWith('List'), items: z.array(z.unknown()) });

/**
 * Returns the Kubernetes objects in a YAML document, each with its path in the document. A `kind:
 * List` object is replaced by its items.
 */
function flattenLists(
  value: unknown,
  path: YamlPath,
): readonly { readonly path: YamlPath; readonly value: unknown }[] {
  const { data } = list.safeParse(value);
  if (data === undefined) return [{ path, value }];
  return data.items.flatMap((item, index) => flattenLists(item, [...path, 'items', index]));
}

/**
 * Parses a YAML document after `inject` has edited its text. If the edit made the YAML invalid,
 * this function throws a UsageError that names the `edited` objects.
 */
export function parseEditedDocument(text: string, edited: readonly ObjectInDocument[]): unknown {
  const { document } = parseYamlSource(text);
  if (document.errors.length > 0) throw createUneditableManifestError(edited);
  try {
    return document.toJS(ALIAS_LIMIT);
  } catch {
    throw createUneditableManifestError(edited);
  }
}

/** Reads StatefulSets again from an edited document, and pairs each with its previous state. */
export function reparseStatefulSets<Previous extends StatefulSetInDocument>(
  text: string,
  sets: readonly Previous[],
): readonly (StatefulSetInDocument & { readonly previous: Previous })[] {
  const objects = flattenLists(parseEditedDocument(text, sets), []);
  const byPath = new Map(objects.map(({ path, value }) => [path.join('.'), value]));
  return sets.map((previous) => {
    const set = parseStatefulSet(byPath.get(previous.path.join('.')));
    if (set === null) throw createUneditableManifestError([previous]);
    return { path: previous.path, set, previous };
  });
}

export function createUneditableManifestError(edited: readonly ObjectInDocument[]): UsageError {
  const names = edited.map(formatLocatedObjectName).join(', ');
  return new UsageError(
    `${names}: the manifest has YAML syntax or a field type that inject cannot edit in place; normalize it first with kubectl create --dry-run=client -o yaml -f FILE`,
  );
}

/**
 * The estimated heap usage per character of input. The estimate allows for the input, the output
 * and intermediate copies being in memory at the same time.
 */
const BYTES_PER_CHARACTER = 16;
/**
 * The estimated heap usage per YAML token while a document is parsed. Each key, value, comment,
 * indentation, punctuation mark and line break is a token. The worst case is a JSON List of many
 * small objects.
 */
const BYTES_PER_TOKEN = 1024;

/**
 * Throws a UsageError if parsing the manifests would need more than `heapBytes` of memory, so that
 * the user gets an explanation instead of an out-of-memory crash. The check counts YAML tokens
 * without storing them.
 */
export function checkInputSize(text: string, source: string, heapBytes: number): void {
  const maxCharacters = Math.floor(heapBytes / BYTES_PER_CHARACTER);
  const maxTokens = Math.floor(heapBytes / BYTES_PER_TOKEN);
  const createSizeError = (problem: string): UsageError =>
    new UsageError(
      `${problem}; split the input into smaller files, or run inject with more memory: node --max-old-space-size=1024 PATH/main.js inject`,
    );
  if (text.length > maxCharacters) {
    throw createSizeError(
      `${source} has ${text.length} characters, but only ${maxCharacters} fit within the Node.js heap limit`,
    );
  }
  for (const { text: documentText, line } of splitDocuments(text)) {
    const tokens = new Lexer().lex(documentText);
    for (let count = 0; !tokens.next().done; count += 1) {
      if (count < maxTokens) continue;
      throw createSizeError(
        `${source}: the document at line ${line} has more than ${maxTokens} tokens of YAML or JSON and is too large to parse within the Node.js heap limit`,
      );
    }
  }
}
