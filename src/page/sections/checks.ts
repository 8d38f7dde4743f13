import {
  type Check,
  isCheckNotApplicable,
  NOT_APPLICABLE_REASON_PREFIX,
} from '../../common/model/report.ts';
import { renderStatusLabel } from '../components.ts';
import { addPeerNames } from '../displayed-members.ts';
import { renderIcon } from '../icons.ts';
import { type Markup, markup } from '../markup.ts';
import type { PageState } from '../view.ts';

/**
 * Renders the status and explanation of every health check. A check that does not apply to this
 * member is labelled as such instead of as passed.
 */
export function renderChecks(state: PageState): Markup {
  const items = state.report.checks.map((check) => renderCheck(check, state));
  return markup`<h2>Checks</h2><ul class="checks">${items}</ul>`;
}

function renderCheck(check: Check, state: PageState): Markup {
  const isSkipped = isCheckNotApplicable(check);
  const tone = isSkipped ? 'skipped' : check.status;
  const status = renderStatusLabel(tone, isSkipped ? NOT_APPLICABLE_REASON_PREFIX : check.status);
  const reason = isSkipped
    ? check.reason.slice(NOT_APPLICABLE_REASON_PREFIX.length).replace(/^: /, '')
    : check.reason;
  return markup`<li>${renderIcon(tone)}<span><strong>${check.name}</strong> ${status} <span class="muted">${addPeerNames(reason, state)}</span></span></li>`;
}
