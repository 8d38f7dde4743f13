const INITIAL_BYTES = 4096;

/**
 * Bytes gathered from a stranger: never more than `maxBytes`, however they are cut into pieces. They are in one buffer
 * that doubles: a list of the pieces would cost a sender of single bytes nothing, and this process a hundred for each.
 */
export function createBoundedBuffer(maxBytes: number) {
  let buffer = Buffer.allocUnsafe(Math.min(INITIAL_BYTES, maxBytes));
  let used = 0;
  return {
    /** False, and nothing kept, once the limit would be passed. */
    add(chunk: Uint8Array): boolean {
      const needed = used + chunk.length;
      if (needed > maxBytes) {
        buffer = Buffer.alloc(0);
        used = 0;
        return false;
      }
      if (needed > buffer.length) {
        const grown = Buffer.allocUnsafe(Math.min(maxBytes, Math.max(needed, buffer.length * 2)));
        buffer.copy(grown, 0, 0, used);
        buffer = grown;
      }
      buffer.set(chunk, used);
      used = needed;
      return true;
    },
    /** Returns the collected bytes without copying them. */
    view: (): Buffer => buffer.subarray(0, used),
    size: () => used,
    text: () => buffer.toString('utf8', 0, used),
    /** A copy of what is held. */
    bytes: (): Buffer => Buffer.from(buffer.subarray(0, used)),
  };
}

type BoundedJson =
  | { readonly kind: 'json'; readonly value: unknown }
  /** `tooLarge`: it may well be JSON, but holds more than is read. */
  | { readonly kind: 'refused'; readonly reason: string; readonly tooLarge: boolean };

/**
 * Parses a stranger's JSON of at most `maxValues`, all of them together. A quarter of a megabyte of `{},` costs several
 * megabytes once parsed, so the text is counted first.
 */
export function parseBoundedJson(text: string, maxValues: number): BoundedJson {
  if (countValues(text) > maxValues) {
    const reason = `the answer has more than ${maxValues} values`;
    return { kind: 'refused', reason, tooLarge: true };
  }
  try {
    return { kind: 'json', value: JSON.parse(text) };
  } catch {
    return { kind: 'refused', reason: 'the answer is not JSON', tooLarge: false };
  }
}

const COMMA = 0x2c;
const OPEN_BRACKET = 0x5b;
const OPEN_BRACE = 0x7b;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;

/**
 * Every value but the first follows a comma, an opening bracket or a key after an opening brace, none of
 * them within a string. Up to its first fault a text is read as `JSON.parse` reads it.
 */
function countValues(text: string): number {
  let values = 1;
  for (let index = 0; index < text.length; index += 1) {
    const code = text.charCodeAt(index);
    if (code === QUOTE) index = findStringEnd(text, index);
    else if (code === COMMA || code === OPEN_BRACKET || code === OPEN_BRACE) values += 1;
  }
  return values;
}

/** Where the string that opens at `start` closes, or the text ends. */
function findStringEnd(text: string, start: number): number {
  for (let index = start + 1; index < text.length; index += 1) {
    const code = text.charCodeAt(index);
    if (code === QUOTE) return index;
    if (code === BACKSLASH) index += 1;
  }
  return text.length;
}

/** How long the server's answer may take, and how long it may be. */
export const SERVER_LIMITS = { timeoutMs: 2_000, maxBytes: 262_144 };

/** How long all answers of the proxy's admin may take together, and how long each may be. */
export const PROXY_LIMITS = { timeoutMs: 4_000, maxBytes: 1_048_576 };
