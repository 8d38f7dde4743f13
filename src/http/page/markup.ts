import type { CheckStatus, Severity, Verdict } from '../../model/report.ts';

/** Text that is safe to send as HTML or SVG, made only by `markup` and `unsafeMarkup`. */
export interface Markup {
  readonly text: string;
}

export type MarkupValue = string | number | Markup | readonly Markup[];

/** A remedy may hold a whole manifest, which is to be copied from the page. */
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
 * Characters that do not show (controls, bidirectional overrides, lone surrogates) are spelled
 * out, since they could make a name look like another one.
 */
export function escapeMarkup(text: string): string {
  const short = text.length > MAX_VALUE_CHARS ? `${text.slice(0, MAX_VALUE_CHARS)}…` : text;
  return short
    .replace(
      /[\p{Cc}\p{Cf}\p{Cs}\p{Co}\u2028\u2029]/gu,
      (unseen) => `\\u{${(unseen.codePointAt(0) ?? 0).toString(16)}}`,
    )
    .replace(/[&<>"']/g, (sign) => ENTITIES.get(sign) ?? '');
}

/** Template tag: escapes every string it is given and leaves markup as it is. */
export function markup(parts: TemplateStringsArray, ...values: readonly MarkupValue[]): Markup {
  const text = parts.reduce((sum, part, i) => {
    const value = values[i - 1];
    return sum + (value === undefined ? '' : renderValue(value)) + part;
  });
  return { text };
}

/** Marks text as safe without escaping it: for the page's own style and script only. */
export function trustMarkup(text: string): Markup {
  return { text };
}

export const EMPTY_MARKUP: Markup = { text: '' };

function renderValue(value: MarkupValue): string {
  if (typeof value === 'string') return escapeMarkup(value);
  if (typeof value === 'number') return String(value);
  if ('text' in value) return value.text;
  return value.map((item) => item.text).join('');
}

/** By what a page is coloured: the verdict, or `settling` for all that passes by itself. */
export type Tone = Verdict | 'settling';

/** The leader's mark. */
export const LEADER_ICON = markup`<svg viewBox="0 0 18 18" class="star" aria-hidden="true"><path d="M9 1l2.4 5.2 5.6.7-4.1 3.9 1 5.6L9 13.7l-4.9 2.7 1-5.6L1 6.9l5.6-.7z"/></svg>`;

/** Shapes that differ without their colour, in a 24 by 24 box. */
const SHAPES = {
  tick: '<circle cx="12" cy="12" r="11"/><path d="M6.5 12.5l3.8 3.8 7.4-8"/>',
  warn: '<path class="fill" d="M12 1.5L23.4 22H.6z"/><path d="M12 9v6M12 18.4h.01"/>',
  cross: '<path class="fill" d="M7 1h10l6 6v10l-6 6H7l-6-6V7z"/><path d="M8 8l8 8M16 8l-8 8"/>',
  query:
    '<circle cx="12" cy="12" r="11"/><path d="M8.8 9.2a3.3 3.3 0 1 1 4.7 3q-1.5.7-1.5 2.3M12 18h.01"/>',
  clock: '<circle cx="12" cy="12" r="11"/><path d="M12 6v6.4l4.2 2.6"/>',
  dash: '<circle cx="12" cy="12" r="11"/><path d="M7.5 12h9"/>',
  note: '<circle cx="12" cy="12" r="11"/><path d="M12 11v6M12 7h.01"/>',
} as const;

/** What a mark stands for; `quiet-check` is a check that does not apply. */
type Kind = Tone | CheckStatus | Severity | 'quiet-check';

const SHAPE_OF: Readonly<Record<Kind, keyof typeof SHAPES>> = {
  ...{ settling: 'clock', healthy: 'tick', degraded: 'warn', broken: 'cross' },
  ...{ pass: 'tick', warn: 'warn', fail: 'cross', unknown: 'query', 'quiet-check': 'dash' },
  ...{ critical: 'cross', warning: 'warn', info: 'note' },
};

/** Signs that stand before a page's title, where only text can go. */
export const TITLE_SYMBOLS: Readonly<Record<Tone, string>> = {
  healthy: '✓',
  degraded: '⚠',
  broken: '✗',
  unknown: '?',
  settling: '◔',
};

export function renderIcon(kind: Kind): Markup {
  return markup`<svg class="mark ${kind}" viewBox="0 0 24 24" aria-hidden="true">${trustMarkup(SHAPES[SHAPE_OF[kind]])}</svg>`;
}
