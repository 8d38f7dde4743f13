import type { CheckStatus, Severity, Verdict } from '../common/model/report.ts';
import { createUnescapedMarkup, type Markup, markup } from './markup.ts';

/**
 * The status that determines the colour and icon of the status page. It is the member's overall
 * health, such as `degraded`, or `settling` if the sidecar is starting or a healthy member is not
 * ready yet.
 */
export type DisplayStatus = Verdict | 'settling';

export const LEADER_ICON = markup`<svg viewBox="0 0 18 18" class="star" aria-hidden="true"><path d="M9 1l2.4 5.2 5.6.7-4.1 3.9 1 5.6L9 13.7l-4.9 2.7 1-5.6L1 6.9l5.6-.7z"/></svg>`;

/** Icons in a 24 by 24 box. Each has a distinct shape, so that colour is not the only cue. */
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

/**
 * Every status that has an icon. `skipped` marks a health check that does not apply to this member.
 */
type IconStatus = DisplayStatus | CheckStatus | Severity | 'skipped';

const SHAPE_BY_STATUS: Readonly<Record<IconStatus, keyof typeof SHAPES>> = {
  settling: 'clock',
  healthy: 'tick',
  degraded: 'warn',
  broken: 'cross',
  pass: 'tick',
  warn: 'warn',
  fail: 'cross',
  unknown: 'query',
  skipped: 'dash',
  critical: 'cross',
  warning: 'warn',
  info: 'note',
};

/** Text symbols for the page title, which cannot contain an icon. */
export const PAGE_TITLE_STATUS_SYMBOLS: Readonly<Record<DisplayStatus, string>> = {
  healthy: '✓',
  degraded: '⚠',
  broken: '✗',
  unknown: '?',
  settling: '◔',
};

export function renderIcon(status: IconStatus): Markup {
  return markup`<svg class="icon ${status}" viewBox="0 0 24 24" aria-hidden="true">${createUnescapedMarkup(SHAPES[SHAPE_BY_STATUS[status]])}</svg>`;
}

const FAVICON_COLOURS: Readonly<Record<DisplayStatus, string>> = {
  healthy: '#12704a',
  degraded: '#b37400',
  broken: '#b01c27',
  unknown: '#57536c',
  settling: '#2f5fb3',
};

/** Returns the icon for the browser tab as a data URL. */
export function createFaviconUrl(tone: DisplayStatus): string {
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 24 24" fill="${FAVICON_COLOURS[tone]}" stroke="#fff" stroke-width="2.6" stroke-linecap="round">${SHAPES[SHAPE_BY_STATUS[tone]]}</svg>`;
  return `data:image/svg+xml,${encodeURIComponent(svg)}`;
}
