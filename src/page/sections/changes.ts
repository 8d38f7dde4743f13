import type { NameShortener } from '../../common/model/member-names.ts';
import {
  formatTransitionValue,
  isNotableTransition,
  type Transition,
} from '../../common/model/transition.ts';
import { formatDuration } from '../../common/util/pure/duration.ts';
import { createMemberNameFormatter } from '../displayed-members.ts';
import { type EnsembleChange, MAX_CHANGES } from '../ensemble-history.ts';
import { EMPTY_MARKUP, type Markup, markup } from '../markup.ts';
import { formatClockTime, formatCount } from '../text.ts';
import type { DisplayedVoterState } from '../timeline.ts';
import type { PageState } from '../view.ts';

const VISIBLE_CHANGES = 8;

const MEMBER_STATE_LABELS: Partial<Record<DisplayedVoterState, string>> = {
  working: 'back in the quorum',
  out: 'out of the quorum',
};

/**
 * Renders the recent changes of the member and the ensemble, such as a new role or leader, newest
 * first. Older changes are collapsed, and each timestamp is a permalink.
 */
export function renderRecentStateChanges(state: PageState): Markup {
  const formatName = createMemberNameFormatter(state);
  const ofMember = state.transitions
    .filter(isNotableTransition)
    .slice(-MAX_CHANGES)
    .map((change) => ({ at: change.at, detail: change.detail, text: describeChange(change) }));
  const ofEnsemble = state.history.changes.map((change) => ({
    at: change.at,
    detail: '',
    text: describeEnsembleChange(change, formatName),
  }));
  const changes = [...ofMember, ...ofEnsemble]
    .sort((a, b) => Date.parse(a.at) - Date.parse(b.at))
    .slice(-MAX_CHANGES)
    .reverse();
  if (changes.length === 0) return EMPTY_MARKUP;
  const items = changes.map(({ at, detail, text }, i) => {
    // Simultaneous changes share one timestamp and one anchor.
    const time =
      at === changes[i - 1]?.at
        ? EMPTY_MARKUP
        : markup`<a id="at=${at}" href="#at=${at}"><time datetime="${at}">${formatClockTime(at)}</time></a>`;
    return markup`<li>${time}<span title="${detail}">${text}</span></li>`;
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

function describeEnsembleChange(change: EnsembleChange, formatName: NameShortener): Markup {
  if (change.kind === 'leader')
    return markup`leader: ${change.from === null ? 'unknown' : formatName(change.from)} → <strong>${formatName(change.to)}</strong>`;
  const state = MEMBER_STATE_LABELS[change.to] ?? change.to;
  return markup`<strong>${formatName(change.name)}</strong> is ${state}`;
}
