const INITIAL_BYTES = 64;

/**
 * Creates a buffer that collects at most `maxBytes` of a network response. Chunks are copied into
 * one growing buffer instead of a list, because each list entry has about a hundred bytes of
 * overhead, which adds up if a server sends one byte at a time.
 */
export function createBoundedBuffer(maxBytes: number) {
  let buffer = Buffer.allocUnsafe(Math.min(INITIAL_BYTES, maxBytes));
  let used = 0;
  return {
    /** Returns false and discards all input if the chunk would exceed the limit. */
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
    /** Returns a copy of the collected bytes. */
    bytes: (): Buffer => Buffer.from(buffer.subarray(0, used)),
  };
}

type BoundedJson =
  | { readonly kind: 'json'; readonly value: unknown }
  /** If `tooLarge` is true, the text may be valid JSON but has too many values. */
  | { readonly kind: 'refused'; readonly reason: string; readonly tooLarge: boolean };

/**
 * Parses untrusted JSON with at most `maxValues` values in total. The values are counted first,
 * because 256 KiB of `{},` take several megabytes once parsed.
 */
export function parseBoundedJson(text: string, maxValues: number): BoundedJson {
  if (countValues(text) > maxValues) {
    const reason = `the response exceeds the limit of ${maxValues} JSON values`;
    return { kind: 'refused', reason, tooLarge: true };
  }
  try {
    return { kind: 'json', value: JSON.parse(text) };
  } catch {
    return { kind: 'refused', reason: 'the response is not valid JSON', tooLarge: false };
  }
}

const COMMA = 0x2c;
const OPEN_BRACKET = 0x5b;
const OPEN_BRACE = 0x7b;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;

/**
 * Returns an upper bound for the number of values in a JSON text, without parsing it. The function
 * counts commas, `[` and `{` outside strings, because one of them precedes every nested value.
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

/** Returns the index of the closing quote, or the length of the text if there is none. */
function findStringEnd(text: string, start: number): number {
  for (let index = start + 1; index < text.length; index += 1) {
    const code = text.charCodeAt(index);
    if (code === QUOTE) return index;
    if (code === BACKSLASH) index += 1;
  }
  return text.length;
}

/** The timeout and the size limit for one request to the local server. */
export const SERVER_REQUEST_LIMITS = { timeoutMs: 2_000, maxBytes: 262_144 };

/**
 * The timeout for a login to the local server. A password hash is slow by design, and a busy server
 * needs many seconds for it. The server also finishes the hash of an abandoned login, so an early retry
 * only adds load.
 */
export const SERVER_LOGIN_TIMEOUT_MS = 30_000;

/** The total timeout for all requests to the mesh proxy, and the size limit for each response. */
export const PROXY_REQUEST_LIMITS = { timeoutMs: 4_000, maxBytes: 1_048_576 };
