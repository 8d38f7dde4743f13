import {
  formatTransitionValue,
  isNotableTransition,
  type Transition,
} from '../../../model/transition.ts';
import { formatDuration } from '../../../util/pure/duration.ts';
import { EMPTY_MARKUP, type Markup, markup } from '../markup.ts';
import { formatClockTime, formatCount } from '../text.ts';
import type { PageState } from '../view.ts';

const VISIBLE_CHANGES = 8;
const MAX_CHANGES = 40;

/**
 * Renders the member's recent state changes, such as a new role, newest first. Older changes are
 * collapsed, and each timestamp is a permalink.
 */
export function renderRecentStateChanges({ transitions }: PageState): Markup {
  const changes = transitions.filter(isNotableTransition).slice(-MAX_CHANGES).reverse();
  if (changes.length === 0) return EMPTY_MARKUP;
  const items = changes.map((change, i) => {
    const { at, detail } = change;
    // Simultaneous changes share one timestamp and one anchor.
    const time =
      at === changes[i - 1]?.at
        ? EMPTY_MARKUP
        : markup`<a id="at=${at}" href="#at=${at}"><time datetime="${at}">${formatClockTime(at)}</time></a>`;
    return markup`<li>${time}<span title="${detail}">${describeChange(change)}</span></li>`;
  });
  const older = items.slice(VISIBLE_CHANGES);
  return markup`<h2>What changed</h2><ol class="changes">${items.slice(0, VISIBLE_CHANGES)}</ol>
${older.length === 0 ? EMPTY_MARKUP : markup`<details id="older-changes"><summary>${formatCount(older.length, 'older change')}</summary><ol class="changes">${older}</ol></details>`}`;
}

function describeChange({ kind, from, to, lastedMs, severity }: Transition): Markup {
  const after =
    lastedMs === null
      ? EMPTY_MARKUP
      : markup` <span class="muted">after ${formatDuration(lastedMs)}</span>`;
  if (kind === 'finding') {
    if (severity) return markup`<strong>${to}</strong> is now ${severity}${after}`;
    return to === 'none'
      ? markup`<strong>${from}</strong> resolved${after}`
      : markup`<strong>${to}</strong> found`;
  }
  const [before, now] = [formatTransitionValue(kind, from), formatTransitionValue(kind, to)];
  if (kind === 'ready') return markup`became <strong>${now}</strong>${after}`;
  return markup`${kind}: ${before} → <strong>${now}</strong>${after}`;
}
