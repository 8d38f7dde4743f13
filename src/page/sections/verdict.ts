import { formatEnsembleHealthLine } from '../../common/model/ensemble.ts';
import { OUTAGE_REASON_DESCRIPTIONS } from '../../common/problems/outage-reasons.ts';
import { formatDuration } from '../../common/util/pure/duration.ts';
import { formatNameList } from '../../common/util/pure/lists.ts';
import { renderTextWithInlineCode } from '../components.ts';
import { addPeerNames, createMemberNameFormatter } from '../displayed-members.ts';
import { LEADER_ICON, renderIcon } from '../icons.ts';
import { EMPTY_MARKUP, type Markup, markup } from '../markup.ts';
import { findDisplayedLeaders } from '../member-states.ts';
import {
  explainMemberHealth,
  formatHealthHeadline,
  getDisplayStatus,
  getReadinessBadge,
  getWarmUpPhase,
} from '../text.ts';
import type { PageState } from '../view.ts';
import { renderRunbookLink } from './findings.ts';

/** The banner that replaces the verdict while the browser receives no updates. */
export const DISCONNECTED_BANNER = markup`<div class="verdict unknown">${renderIcon('unknown')}<div>
<p class="badges"><strong class="badge unknown">unknown</strong></p>
<h1>No connection to the sidecar</h1>
<p class="reason">Everything below is the last known state. Check that the sidecar and any port forwarding are still running. This page keeps trying to reconnect.</p>
</div></div>`;

/**
 * Renders the banner at the top of the status page, which shows the health of the whole cluster and
 * of the local member.
 */
export function renderHealthBanner(state: PageState): Markup {
  const { report, profile, nowMs } = state;
  const tone = getDisplayStatus(report);
  const readiness = getReadinessBadge(report);
  const verdict =
    getWarmUpPhase(report) === null
      ? markup`<strong class="badge ${tone}">${report.verdict}</strong> `
      : EMPTY_MARKUP;
  return markup`${renderBlockedWrites(state) ?? renderEnsembleVerdict(state)}
<div class="verdict ${tone}">${renderIcon(tone)}<div>
<p class="badges">${verdict}<strong class="badge ${readiness.tone}">${readiness.label}</strong></p>
<h1>${formatHealthHeadline(report)}${renderDuration(state)}</h1>
${renderLeader(state)}<p class="reason">${renderTextWithInlineCode(addPeerNames(explainMemberHealth(report, profile, nowMs), state))}</p>
</div></div>`;
}

/** Names the leader, or else the last known one. Some systems have no leader. */
function renderLeader(state: PageState): Markup {
  const formatName = createMemberNameFormatter(state);
  const leaders = findDisplayedLeaders(state).map(formatName);
  const last = state.history.leader;
  if (leaders.length > 0)
    return markup`<p class="leader">${LEADER_ICON}${leaders.length > 1 ? 'Leaders' : 'Leader'}: <strong>${formatNameList(leaders)}</strong></p>`;
  return last === null
    ? EMPTY_MARKUP
    : markup`<p class="leader">Last known leader: <strong>${formatName(last)}</strong></p>`;
}

/** Replaces the ensemble's verdict, which describes only the quorum and would then be misleading. */
function renderBlockedWrites({ report: { quorum }, runbookUrl }: PageState): Markup | null {
  const reason = quorum.writesBlockedBy ?? quorum.writesFailing;
  if (reason === undefined) return null;
  const headline = quorum.writesBlockedBy ? 'Writes are failing' : 'Writes keep failing';
  return markup`<p class="ensemble-verdict broken">${renderIcon('broken')}<span><strong>${headline}</strong> because ${OUTAGE_REASON_DESCRIPTIONS[reason]}: ${renderRunbookLink(reason, runbookUrl)}</span></p>`;
}

/**
 * Renders the health of the whole cluster. If this sidecar does not query the other sidecars
 * (`--ask peers`), an "unknown" result is hidden, because it is normal for a follower to have too
 * little data. It is shown if the voters are unknown, because its text says how to find them out.
 */
function renderEnsembleVerdict(state: PageState): Markup {
  const { report, ensemble, nowMs } = state;
  const { verdict } = report.ensemble;
  const isUninformative = !ensemble.asked && verdict === 'unknown' && !report.quorum.votersAssumed;
  if (getWarmUpPhase(report) === 'starting' || isUninformative) return EMPTY_MARKUP;
  // Without a quorum, every running member looks for a leader, so a list of them adds nothing.
  const isLooking = (name: string) =>
    ensemble.members.some((member) => member.name === name && member.report?.role === 'looking');
  const troubles = report.ensemble.troubles.filter(
    ({ kind, members }) => !(verdict === 'broken' && kind === 'out' && members.every(isLooking)),
  );
  const line = addPeerNames(
    formatEnsembleHealthLine({ ...report.ensemble, troubles }, nowMs),
    state,
  );
  return markup`<p class="ensemble-verdict ${verdict}">${renderIcon(verdict)}<span><strong>Ensemble ${verdict}</strong> ${line}</span></p>`;
}

/** The headline is the same for these verdicts, which differ when another member fails. */
const WORKING_VERDICTS: readonly string[] = ['healthy', 'degraded'];

/** Renders the time since the member's role, readiness or ability to work last changed. */
function renderDuration({ report, transitions, nowMs }: PageState): Markup {
  const last = transitions.findLast(({ kind, from, to }) =>
    kind === 'verdict'
      ? !(WORKING_VERDICTS.includes(from) && WORKING_VERDICTS.includes(to))
      : kind === 'role' || kind === 'ready',
  );
  const elapsedMs = nowMs - Date.parse(last?.at ?? report.readiness.since ?? '');
  return elapsedMs >= 1_000
    ? markup` <small>for ${formatDuration(elapsedMs)}</small>`
    : EMPTY_MARKUP;
}
