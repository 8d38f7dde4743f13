/**
 * A streaming JSON parser with bounded memory. It tolerates damage and reports it, because exported
 * logs are often cut or edited by hand, and their remaining entries are still useful. The package
 * `@streamparser/json` does not fit, because it stops at the first error.
 */

import { tryParseJson } from '../../../common/util/pure/json-fields.ts';
import type { TextSplitter } from './lines.ts';
import { MAX_LINE_LENGTH, type ReportOmission } from './omissions.ts';

/** The amount of an array or object that is kept in memory before its content is passed on. */
const MAX_BUFFERED_CHARS = 4_000_000;
/** The approximate size of a value without its text. */
const VALUE_OVERHEAD_CHARS = 32;
/** A string may need several characters in the input for each of its own, because of escapes. */
const MAX_ESCAPED_CHARS = 6 * MAX_LINE_LENGTH + 6;
const MAX_DEPTH = 32;
/** The end of a chunk waits for the next one, so that a short token is never split. */
const LOOKAHEAD_CHARS = 128;

const DOCUMENT_START = /\{\s*["}]|\[\s*(?:\{\s*["}]|\[\s*[[{"\d]|["\]])/y;
const SPACE = /\s+/y;
const WORD = /[^\s"{}[\],:]{1,100}/y;
const LITERAL = /^(?:true|false|null|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;
const REST_OF_LINE = /[^\r\n]*/y;
const STRING_CONTENT = /[^"\\]+|\\./sy;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

interface JsonConsumer {
  /**
   * Receives each top-level value. A long value arrives in several parts, each of which has the open
   * arrays and objects with their new content. The consumer may empty the arrays that it has read.
   */
  onValue(value: object, isComplete: boolean): void;
  /** Receives the text before, between and after the documents. */
  onText(text: string): void;
  readonly report: ReportOmission;
  /** If present, receives the original text of each array and object. */
  readonly originals: WeakMap<object, string> | null;
}

/** An array or object that is still open. */
interface Frame {
  readonly value: unknown[] | Record<string, unknown>;
  /** The name of the next member, or null if a name is expected. */
  key: string | null;
  chars: number;
  original: string;
}

export function createJsonParser({
  onValue,
  onText,
  report,
  originals,
}: JsonConsumer): TextSplitter {
  const stack: Frame[] = [];
  let carry = '';
  let isInTextLine = false;
  let ignoredDepth = 0;
  // The console of Kibana encloses a string in three quotes instead of escaping it.
  let quote: '"' | '"""' | null = null;
  let content = '';

  function keepOriginal(text: string): void {
    const frame = stack.at(-1);
    if (originals === null || frame === undefined) return;
    const kept = text.slice(0, MAX_LINE_LENGTH - frame.original.length);
    frame.original += kept;
    frame.chars += kept.length;
  }

  function attach(frame: Frame, value: unknown): void {
    if (Array.isArray(frame.value)) frame.value.push(value);
    else {
      // A repeated or missing name must not replace an earlier value.
      const key = frame.key ?? '';
      const isUsable = frame.key !== null && !(key in frame.value);
      frame.value[isUsable ? key : `${frame.chars}.${key}`] = value;
      frame.key = null;
    }
  }

  /** Passes on and releases the buffered content if the innermost open value has become too large. */
  function addSize(frame: Frame, chars: number): void {
    frame.chars += chars + VALUE_OVERHEAD_CHARS;
    const [root] = stack;
    if (frame.chars <= MAX_BUFFERED_CHARS || root === undefined) return;
    onValue(root.value, false);
    for (const [at, open] of stack.entries()) {
      const child = stack[at + 1]?.value;
      if (Array.isArray(open.value)) open.value.splice(0, Infinity, ...(child ? [child] : []));
      // An outer object keeps its members, because they may name the pod of the following entries.
      else if (child !== undefined) continue;
      else for (const key of Object.keys(open.value)) delete open.value[key];
      open.chars = 0;
    }
  }

  function addScalar(value: unknown): void {
    const frame = stack.at(-1);
    if (frame === undefined || ignoredDepth > 0) return;
    if (typeof value === 'string' && frame.key === null && !Array.isArray(frame.value)) {
      frame.key = value;
      frame.chars += value.length;
      return;
    }
    attach(frame, value);
    addSize(frame, typeof value === 'string' ? value.length : 0);
  }

  function finishString(): void {
    const text = quote === '"' ? unescapeString(content) : content;
    if (text.length > MAX_LINE_LENGTH) report('long-line');
    quote = null;
    content = '';
    addScalar(text.slice(0, MAX_LINE_LENGTH));
  }

  function open(bracket: string): void {
    if (stack.length >= MAX_DEPTH) {
      if (ignoredDepth++ === 0) report('deep-json');
      return;
    }
    const value: Frame['value'] = bracket === '[' ? [] : Object.create(null);
    const parent = stack.at(-1);
    if (parent !== undefined) attach(parent, value);
    stack.push({ value, key: null, chars: 0, original: bracket });
  }

  function close(): void {
    const frame = stack.pop();
    if (frame === undefined) return;
    originals?.set(frame.value, frame.original);
    const parent = stack.at(-1);
    if (parent === undefined) onValue(frame.value, true);
    else {
      keepOriginal(frame.original);
      addSize(parent, frame.chars);
    }
  }

  function closeAll(): void {
    ignoredDepth = 0;
    while (stack.length > 0) close();
  }

  // Each of the following functions reads one token and returns its length.
  function readString(text: string, at: number, delimiter: string): number {
    const isEnd = text.startsWith(delimiter, at) && !text.startsWith('""""', at);
    const token = isEnd ? delimiter : matchAt(STRING_CONTENT, text, at) || text.charAt(at);
    keepOriginal(token);
    if (isEnd) finishString();
    else content += token.slice(0, MAX_ESCAPED_CHARS - content.length);
    return token.length;
  }

  function readOutside(text: string, at: number): number {
    if (!isInTextLine) {
      const space = matchAt(SPACE, text, at);
      const isSeparator = ',]'.includes(text.charAt(at));
      if (space !== '') onText(space);
      if (space !== '' || isSeparator) return space.length || 1;
      if (matchAt(DOCUMENT_START, text, at) !== '') {
        open(text.charAt(at));
        return 1;
      }
    }
    const line = matchAt(REST_OF_LINE, text, at);
    isInTextLine = at + line.length === text.length;
    onText(line);
    return line.length;
  }

  function readInside(text: string, at: number, frame: Frame): number {
    const char = text.charAt(at);
    if (char === '{' || char === '[') {
      open(char);
      return 1;
    }
    const word = matchAt(WORD, text, at);
    if (word !== '' && !LITERAL.test(word)) {
      report('invalid-json');
      // Text in place of a top-level element may be the start of a plain log.
      if (stack.length > 1) return word.length;
      if (Array.isArray(frame.value) || /[\r\n]/.test(text.charAt(at - 1))) closeAll();
      return stack.length === 0 ? 0 : word.length;
    }
    if (char === '"') quote = text.startsWith('"""', at) ? '"""' : '"';
    const token = quote ?? (word || matchAt(SPACE, text, at) || char);
    keepOriginal(token);
    if (word !== '') addScalar(tryParseJson(word));
    else if (char === '}' || char === ']' || char === ',') {
      const isMismatched = char !== ',' && Array.isArray(frame.value) !== (char === ']');
      if (ignoredDepth === 0 && (isMismatched || frame.key !== null)) report('invalid-json');
      frame.key = null;
      if (char === ',') return 1;
      if (ignoredDepth > 0) ignoredDepth -= 1;
      else close();
    }
    return token.length;
  }

  function read(text: string, end: number): void {
    let at = 0;
    while (at < end) {
      const frame = stack.at(-1);
      if (quote !== null) at += readString(text, at, quote);
      else at += frame === undefined ? readOutside(text, at) : readInside(text, at, frame);
    }
    carry = text.slice(at);
  }

  return {
    write: (text) => read(carry + text, carry.length + text.length - LOOKAHEAD_CHARS),
    end() {
      read(carry, carry.length);
      if (stack.length > 0) report('truncated-json');
      if (quote !== null) finishString();
      closeAll();
    },
  };
}

function matchAt(pattern: RegExp, text: string, at: number): string {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0] ?? '';
}

/** Decodes the escapes of a string. Unlike `JSON.parse`, it accepts line breaks and a cut escape. */
function unescapeString(text: string): string {
  return text.replace(/\\(?:u([0-9a-fA-F]{4})|(.))/gs, (_, code?: string, char: string = '') =>
    code === undefined ? (ESCAPES[char] ?? char) : String.fromCharCode(Number.parseInt(code, 16)),
  );
}
