import { formatDuration } from '../../../model/duration.ts';
import { formatEnsembleLine } from '../../../model/ensemble.ts';
import { renderTextWithInlineCode } from '../components.ts';
import { renderIcon } from '../icons.ts';
import { EMPTY_MARKUP, type Markup, markup } from '../markup.ts';
import {
  explainVerdict,
  formatHeadline,
  getDisplayStatus,
  getReadinessBadge,
  getTransientPhase,
} from '../text.ts';
import type { PageState } from '../view.ts';

/** Renders the verdicts of the ensemble and of this member. */
export function renderVerdict(state: PageState): Markup {
  const { report, profile, nowMs } = state;
  const tone = getDisplayStatus(report);
  const readiness = getReadinessBadge(report);
  const verdict =
    getTransientPhase(report) === null
      ? markup`<strong class="badge ${tone}">${report.verdict}</strong> `
      : EMPTY_MARKUP;
  return markup`${renderEnsembleVerdict(state)}
<div class="verdict ${tone}">${renderIcon(tone)}<div>
<p class="badges">${verdict}<strong class="badge ${readiness.tone}">${readiness.label}</strong></p>
<h1>${formatHeadline(report)}${renderDuration(state)}</h1>
<p class="reason">${renderTextWithInlineCode(explainVerdict(report, profile, nowMs))}</p>
</div></div>`;
}

/**
 * Renders the health of the whole ensemble. Without `--ask peers`, the verdict "unknown" is hidden,
 * because a follower normally has too little data to evaluate the ensemble.
 */
function renderEnsembleVerdict({ report, ensemble: { asked }, nowMs }: PageState): Markup {
  const { verdict } = report.ensemble;
  if (getTransientPhase(report) === 'starting' || (!asked && verdict === 'unknown'))
    return EMPTY_MARKUP;
  return markup`<p class="ensemble-verdict ${verdict}">${renderIcon(verdict)}<span><strong>Ensemble ${verdict}</strong> ${formatEnsembleLine(report.ensemble, nowMs)}</span></p>`;
}

/** Renders the time since the role, readiness or verdict last changed. */
function renderDuration({ report, transitions, nowMs }: PageState): Markup {
  const last = transitions.findLast(
    ({ kind }) => kind === 'role' || kind === 'ready' || kind === 'verdict',
  );
  const elapsedMs = nowMs - Date.parse(last?.at ?? report.readiness.since ?? '');
  return elapsedMs >= 1_000
    ? markup` <small>for ${formatDuration(elapsedMs)}</small>`
    : EMPTY_MARKUP;
}
