/** Text that is safe to send as HTML or SVG. Only the functions in this module create it. */
export interface Markup {
  readonly text: string;
}

export type MarkupValue = string | number | Markup | readonly Markup[];

/**
 * The maximum length of a string that is inserted into HTML. Longer strings are truncated. The
 * limit is high enough for a suggested fix that contains a Kubernetes manifest.
 */
const MAX_VALUE_CHARS = 2_400;
const ENTITIES: ReadonlyMap<string, string> = new Map([
  ['&', '&amp;'],
  ['<', '&lt;'],
  ['>', '&gt;'],
  ['"', '&quot;'],
  ["'", '&#39;'],
]);

/**
 * Escapes text from sockets, peers and servers for element content and quoted attributes.
 * Invisible characters (controls, bidirectional overrides, lone surrogates) are shown as escape
 * sequences, because they could make one name look like another.
 */
export function escapeMarkup(text: string): string {
  const short = text.length > MAX_VALUE_CHARS ? `${text.slice(0, MAX_VALUE_CHARS)}…` : text;
  return short
    .replace(
      /[\p{Cc}\p{Cf}\p{Cs}\p{Co}\u2028\u2029]/gu,
      (char) => `\\u{${(char.codePointAt(0) ?? 0).toString(16)}}`,
    )
    .replace(/[&<>"']/g, (char) => ENTITIES.get(char) ?? '');
}

/** A template tag that escapes interpolated strings and leaves nested markup unchanged. */
export function markup(parts: TemplateStringsArray, ...values: readonly MarkupValue[]): Markup {
  const text = parts.reduce((sum, part, i) => {
    const value = values[i - 1];
    return sum + (value === undefined ? '' : renderValue(value)) + part;
  });
  return { text };
}

/** Marks text as safe without escaping it. Never pass text from the network or from users. */
export function createUnescapedMarkup(text: string): Markup {
  return { text };
}

export const EMPTY_MARKUP: Markup = { text: '' };

function renderValue(value: MarkupValue): string {
  if (typeof value === 'string') return escapeMarkup(value);
  if (typeof value === 'number') return String(value);
  if ('text' in value) return value.text;
  return value.map((item) => item.text).join('');
}
