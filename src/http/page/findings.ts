import { groupBy } from '../../model/collections.ts';
import { groupFindingsByCause, SYMPTOMS_HEADING } from '../../model/findings.ts';
import {
  formatDuration,
  formatTransitionValue,
  isNotableTransition,
  type Transition,
} from '../../model/format.ts';
import {
  type CheckStatus,
  type Finding,
  isNotApplicable,
  NOT_APPLICABLE,
  type Report,
} from '../../model/report.ts';
import { EMPTY_MARKUP, type Markup, markup, renderIcon } from './markup.ts';
import { canReadSockets, formatClockTime, formatCount, getPhase } from './text.ts';
import type { PageState } from './view.ts';

const MOST_FINDINGS = 12;
const MOST_ROWS = 8;

/** What is wrong, why, and what to do; under the first what follows from it; mere information is folded away. */
export function findingsSection({ report, runbookUrl }: PageState): Markup {
  const { first, following, others, notes } = groupFindingsByCause(report.findings);
  const grave = [...(first === null ? [] : [first]), ...others].slice(0, MOST_FINDINGS);
  const folded = notes.slice(0, MOST_FINDINGS - grave.length);
  const left = report.findings.length - grave.length - following.length - folded.length;
  const cards = grave.map((one) => card(one, one === first ? following : [], runbookUrl));
  return markup`<div class="line"><h2>Findings</h2>${grave.length === 0 ? markup`<p class="quiet">${nothingFound(report)}</p>` : EMPTY_MARKUP}</div>
${cards}
${
  folded.length > 0
    ? markup`<details id="notes"><summary>${formatCount(folded.length, 'informational finding')}</summary>${folded.map((note) => card(note, [], runbookUrl))}</details>`
    : EMPTY_MARKUP
}
${left > 0 ? markup`<p class="quiet">${left} more in the <a href="api/v1/report">report</a>.</p>` : EMPTY_MARKUP}`;
}

function nothingFound(report: Report): string {
  if (getPhase(report) === 'electing') return 'Nothing is wrong so far: elections take seconds.';
  if (report.verdict === 'healthy') return 'Nothing is wrong with this member.';
  if (report.verdict === 'unknown' && !canReadSockets(report)) {
    return 'The probe cannot see the sockets, so it cannot find anything.';
  }
  return 'No cause was found; see the checks.';
}

function card(
  { code, severity, certainty, summary, evidence, cause, remedy }: Finding,
  following: readonly Finding[],
  runbookUrl: string | null,
): Markup {
  return markup`<article class="finding ${severity}">
<h3>${renderIcon(severity)} ${summary}</h3>
<p class="tags"><span class="badge ${severity}">${severity}</span> ${certainty} <code>${code}</code></p>
<dl><dt>Cause</dt><dd>${cause}</dd><dt>Remedy</dt><dd>${remedy}</dd>
${evidence.length > 0 ? markup`<dt>Evidence</dt><dd>${rows(evidence)}</dd>` : EMPTY_MARKUP}
<dt>Runbook</dt><dd>${runbook(code, runbookUrl)}</dd></dl>
${following.length > 0 ? markup`<p class="tags">${SYMPTOMS_HEADING}:</p><ul class="also">${following.map((one) => markup`<li>${runbook(one.code, runbookUrl)}: ${one.summary}</li>`)}</ul>` : EMPTY_MARKUP}
</article>`;
}

function rows(evidence: readonly string[]): Markup {
  const left = evidence.length - MOST_ROWS;
  return markup`<ul class="rows" tabindex="0" aria-label="Evidence rows">${evidence.slice(0, MOST_ROWS).map((row) => markup`<li><code>${row}</code></li>`)}
${left > 0 ? markup`<li>and ${left} more</li>` : EMPTY_MARKUP}</ul>`;
}

/** The finding's section of the runbook: of the one that is configured, or of the copy that this probe serves. */
function runbook(code: string, runbookUrl: string | null): Markup {
  const url = runbookUrl === null ? `runbook/${code}` : `${runbookUrl}#${code}`;
  return markup`<a href="${url}" rel="noreferrer">${code}</a>`;
}

const MOST_EVENTS = 14;
const NO_FINDING = 'none';

/** The last changes, the newest first: those of one moment together, whose time is a link to it. */
export function eventsSection({ transitions }: PageState): Markup {
  const moments = [
    ...groupBy(transitions.filter(isNotableTransition), ({ at }) => at),
  ].toReversed();
  if (moments.length === 0) return EMPTY_MARKUP;
  const items = moments.slice(0, MOST_EVENTS).map(([at, changes]) => {
    const details = new Set(changes.map(({ detail }) => detail).filter((detail) => detail !== ''));
    return markup`<li id="at=${at}"><a href="#at=${at}"><time datetime="${at}">${formatClockTime(at)}</time></a>
<span>${changes.map((change, n) => markup`${n === 0 ? '' : ' · '}${words(change)}`)}${[...details].map((detail) => markup`<br>${detail}`)}</span></li>`;
  });
  return markup`<h2>What changed</h2><ol class="transitions">${items}</ol>`;
}

/** A finding begins or is resolved; everything else goes from one value to another. */
function words({ kind, from, to, lastedMs }: Transition): Markup {
  const after = lastedMs === null ? '' : ` after ${formatDuration(lastedMs)}`;
  if (kind === 'finding') {
    return to === NO_FINDING
      ? markup`<strong>${from}</strong> resolved${after}`
      : markup`<strong>${to}</strong> found`;
  }
  const [before, now] = [formatTransitionValue(kind, from), formatTransitionValue(kind, to)];
  if (kind === 'ready') return markup`<strong>${now}</strong>${after}`;
  return markup`${kind} ${before} <span aria-hidden="true">→</span><span class="unseen">to</span> <strong>${now}</strong>${after}`;
}

/** Every check with its reason; one that does not apply says so, and is no success. */
export function checksSection({ report }: PageState): Markup {
  const lines = report.checks.map((check) => {
    const { name, status, reason } = check;
    if (!isNotApplicable(check)) return checkLine(name, status, status, reason);
    const why = reason.slice(NOT_APPLICABLE.length).replace(/^: /, '');
    return checkLine(name, 'quiet-check', NOT_APPLICABLE, why);
  });
  return markup`<h2>Checks</h2><ul class="checks">${lines}</ul>`;
}

function checkLine(
  name: string,
  kind: CheckStatus | 'quiet-check',
  word: string,
  why: string,
): Markup {
  return markup`<li class="${kind}">${renderIcon(kind)}<span><strong>${name}</strong> <span class="status">${word}</span><br>${why}</span></li>`;
}
