import { type Document, Lexer, parseDocument, type Tags } from 'yaml';
import * as z from 'zod';
import { findPasteArtifact } from '../../config/config-file.ts';
import { UsageError } from '../../config/usage-error.ts';
import { tryParseJson } from '../../kubernetes/objects.ts';
import { getErrorMessage } from '../../model/format.ts';
import { parseStatefulSet, type StatefulSet } from './manifest.ts';

/** One document of a stream with the text that belongs to it; all texts together are the input. */
export interface ManifestDocument {
  readonly text: string;
  /** The StatefulSets in it: itself, or items of a List. */
  readonly sets: readonly LocatedSet[];
  /** All objects in it, those in Lists singly. */
  readonly objects: readonly unknown[];
}

export interface LocatedSet {
  /** From the document down. */
  readonly path: readonly (string | number)[];
  readonly set: StatefulSet;
}

/**
 * Keys merged with `<<` count, as for kubectl; keys written twice are left to whoever reads them next. Numbers are
 * printed as they were written: kubectl reads `0644` by YAML 1.1, as an octal.
 */
const OPTIONS = {
  merge: true,
  uniqueKeys: false,
  // The parser's own messages count lines from the start of the document.
  prettyErrors: false,
  logLevel: 'error',
  customTags: (tags: Tags): Tags => tags.map(asWritten),
} as const;

function asWritten(tag: Tags[number]): Tags[number] {
  if (typeof tag === 'string' || tag.collection !== undefined) return tag;
  const { stringify } = tag;
  if (stringify === undefined || !/:(?:int|float)$/.test(tag.tag)) return tag;
  return { ...tag, stringify: (node, ...rest) => node.source ?? stringify(node, ...rest) };
}

/**
 * The documents of a stream of YAML or JSON, one parsed at a time; throws a Problem that names the line where it is
 * neither, or the document that is too large for a heap of `heapBytes`.
 */
export function parseManifests(
  text: string,
  source: string,
  heapBytes: number,
): readonly ManifestDocument[] {
  checkInputSize(text, source, heapBytes);
  return splitDocuments(text).map(({ text: own, line }) => {
    const objects = flattenLists(parseValue(own, line, text, source), []);
    return {
      text: own,
      sets: objects.flatMap(({ path, value }) => {
        const set = parseStatefulSet(value);
        return set === null ? [] : [{ path, set }];
      }),
      objects: objects.map(({ value }) => value),
    };
  });
}

/** The texts between lines of `---` or `...`, each with the line of the stream on which it begins. */
function splitDocuments(text: string): readonly { readonly text: string; readonly line: number }[] {
  let line = 1;
  // A directive such as %YAML belongs to the document behind its line.
  return text.split(/^(?=---(?:\s|$))(?<!^%[^\n]*\n)|(?<=^\.{3}\r?\n)/m).map((own) => {
    const begin = line;
    line += countLineBreaks(own, own.length);
    return { text: own, line: begin };
  });
}

function countLineBreaks(text: string, end: number): number {
  return text.slice(0, end).split('\n').length - 1;
}

/** The value of a document, of which `stream` is the whole input. */
function parseValue(own: string, line: number, stream: string, source: string): unknown {
  const document = parseManifestDocument(own);
  const [error] = document.errors;
  if (error !== undefined) {
    const pasted = findPasteArtifact(stream);
    if (pasted !== null) throw new UsageError(`${source}: ${pasted}`);
    const at = line + countLineBreaks(own, error.pos[0]);
    throw new UsageError(
      `${source} is not YAML or JSON: ${error.message} at line ${at}; give rendered manifests`,
    );
  }
  try {
    return document.toJS();
  } catch (fault) {
    // It would grow beyond measure by its aliases.
    const reason = getErrorMessage(fault);
    throw new UsageError(`${source} cannot be read: ${reason}; give rendered manifests`);
  }
}

const list = z.object({ kind: z.string().endsWith('List'), items: z.array(z.unknown()) });

/** The objects of a document, those in Lists singly, with their places in it. */
function flattenLists(
  value: unknown,
  path: LocatedSet['path'],
): readonly { readonly path: LocatedSet['path']; readonly value: unknown }[] {
  const { data } = list.safeParse(value);
  if (data === undefined) return [{ path, value }];
  return data.items.flatMap((item, index) => flattenLists(item, [...path, 'items', index]));
}

/** One document of a stream, as it can be changed. */
export function parseManifestDocument(text: string): Document {
  return parseDocument(text, OPTIONS);
}

/** A changed document in the manner of the text that it was: its indentation, padding and line breaks. */
export function printPiece(document: Document, before: string): string {
  const indent = /^( +)\S/m.exec(before)?.[1]?.length;
  if (/^\s*\{/.test(before) && tryParseJson(before) !== null) {
    return JSON.stringify(document.toJS(), null, indent) + (/\s*$/.exec(before)?.[0] ?? '');
  }
  const text = document.toString({
    lineWidth: 0,
    indent: indent ?? 2,
    indentSeq: !/^( *)[^\s#-].*:\r?\n\1- /m.test(before),
    flowCollectionPadding: !/[{[][^\s\]}]/.test(before),
  });
  const ended = before.endsWith('\n') ? text : text.replace(/\n$/, '');
  return before.includes('\r\n') ? ended.replaceAll('\n', '\r\n') : ended;
}

/** Input, output and the texts between are alive at once. */
const BYTES_PER_CHARACTER = 16;
/**
 * Each key, value, comment, indentation, punctuation mark and line break is a token. A list of many small objects, in JSON,
 * needs 670 bytes of heap per token with all the copies of a change.
 */
const BYTES_PER_TOKEN = 1024;

/**
 * Throws a Problem for what would end the process for want of memory, where V8 lets the heap grow to `heapBytes`: an input
 * or one document that is too long. The tokens are counted without keeping them.
 */
export function checkInputSize(text: string, source: string, heapBytes: number): void {
  const maxCharacters = Math.floor(heapBytes / BYTES_PER_CHARACTER);
  const maxTokens = Math.floor(heapBytes / BYTES_PER_TOKEN);
  const refuse = (what: string): UsageError =>
    new UsageError(
      `${source}${what} fit into the heap that Node.js may use here; give it in parts, or run inject with more memory: node --max-old-space-size=1024 PATH/main.js inject`,
    );
  if (text.length > maxCharacters) {
    throw refuse(` has ${text.length} characters, and ${maxCharacters}`);
  }
  for (const { text: own, line } of splitDocuments(text)) {
    const tokens = new Lexer().lex(own);
    for (let count = 0; !tokens.next().done; count += 1) {
      if (count < maxTokens) continue;
      throw refuse(
        `: the document at line ${line} has more than ${maxTokens} tokens of YAML or JSON, which do not`,
      );
    }
  }
}
