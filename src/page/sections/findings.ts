import { canReadSockets } from '../../agent/http/health.ts';
import type { Finding } from '../../common/model/report.ts';
import { groupFindingsByCause, SYMPTOMS_HEADING } from '../../common/problems/finding-groups.ts';
import { hasFindingTrait } from '../../common/problems/findings.ts';
import { renderOmittedItemsNote, renderTextWithInlineCode } from '../components.ts';
import { addPeerNames, listDisplayedMembers } from '../displayed-members.ts';
import { renderIcon } from '../icons.ts';
import { EMPTY_MARKUP, type Markup, markup } from '../markup.ts';
import { fillInPodName, renderMemberPageAccess } from '../pod-commands.ts';
import { findMainProblem, formatCount } from '../text.ts';
import { MAX_DISPLAYED_MEMBERS } from '../timeline.ts';
import type { PageState } from '../view.ts';

const MAX_FINDINGS = 12;
const MAX_EVIDENCE_ROWS = 8;

/**
 * Renders the problems that the sidecar has detected. The most important problem comes first, with
 * its cause and suggested fix but without its summary, which the page shows directly above.
 * Unrelated problems follow, and informational ones are collapsed.
 */
export function renderFindings(state: PageState): Markup {
  const { report } = state;
  const { following, others, notes } = groupFindingsByCause(report.findings);
  const main = findMainProblem(report);
  const remaining = [...others, ...notes].filter((finding) => finding !== main);
  const visible = remaining.slice(0, MAX_FINDINGS - 1);
  const renderCard = (finding: Finding) => markup`<article class="finding ${finding.severity}">
<h3>${renderIcon(finding.severity)} ${renderSentence(finding.summary, state)}</h3>${renderDetails(finding, state)}</article>`;
  const collapsed = visible.filter(({ severity }) => severity === 'info').map(renderCard);
  return markup`<h2 class="sr-only">Findings</h2>
${main === null ? renderNoFinding(state) : markup`<article class="finding">${renderDetails(main, state)}${renderSymptoms(following, state)}</article>`}
${renderFaultyPeers(state)}
${visible.filter(({ severity }) => severity !== 'info').map(renderCard)}
${collapsed.length === 0 ? EMPTY_MARKUP : markup`<details id="notes"><summary>${formatCount(collapsed.length, 'informational finding')}</summary>${collapsed}</details>`}
${renderOmittedItemsNote(remaining.length - visible.length)}`;
}

function renderNoFinding({ report }: PageState): Markup {
  if (report.verdict === 'healthy')
    return markup`<p class="muted no-problem">quorum-probe found no problem with this member.</p>`;
  if (!canReadSockets(report))
    return markup`<p>quorum-probe cannot read the sockets of this pod, so it cannot identify a cause.</p>`;
  return markup`<p>quorum-probe has not identified a cause yet. The <a href="#checks">checks</a> show what it has observed.</p>`;
}

/**
 * Names the other members that are faulty, and renders the commands or links that open their
 * status pages, because only a member's own page shows the cause of its fault.
 */
function renderFaultyPeers(state: PageState): Markup {
  if (state.report.verdict === 'broken') return EMPTY_MARKUP;
  const faulty = listDisplayedMembers(state, MAX_DISPLAYED_MEMBERS).filter(
    ({ self, isFaulty }) => isFaulty && !self,
  );
  const commands = renderMemberPageAccess(faulty, state.probePort);
  if (commands.length === 0) return EMPTY_MARKUP;
  const states = faulty.map((member) => `${member.shortName} is ${member.state}`).join(', ');
  return markup`<div class="hint"><p><strong>${states}.</strong> To see the cause, open the member's own page:</p>${commands}</div>`;
}

function renderDetails(
  { code, severity, certainty, evidence, cause, remedy }: Finding,
  state: PageState,
): Markup {
  const { report, runbookUrl } = state;
  // The severity of an outage is reduced only to delay alerts, so `info` would contradict the verdict.
  const isReduced = severity === 'info' && hasFindingTrait(code, 'normal-in-election');
  const rating = isReduced
    ? markup`<span class="muted">expected during a start or an election</span>`
    : markup`<span class="badge ${severity}">${severity}</span> <span class="muted">${certainty}</span>`;
  return markup`<dl><dt>Cause</dt><dd>${renderSentence(cause, state)}</dd>
<dt class="remedy">Remedy</dt><dd class="remedy">${renderRemedy(fillInPodName(remedy, report))}</dd>
${evidence.length === 0 ? EMPTY_MARKUP : markup`<dt>Evidence</dt><dd>${renderEvidence(evidence)}</dd>`}
<dt>Runbook</dt><dd>${renderRunbookLink(code, runbookUrl)} ${rating}</dd></dl>`;
}

function renderSentence(text: string, state: PageState): readonly Markup[] {
  return renderTextWithInlineCode(addPeerNames(text, state));
}

/**
 * Renders each sentence of a finding's suggested fix on its own line, because each sentence is
 * usually a separate step or an alternative.
 */
function renderRemedy(remedy: string): readonly Markup[] {
  const sentences = remedy.match(/(?:`[^`]*`|.)+?(?:\. (?=[A-Z])|$)/gs) ?? [];
  return sentences.map((sentence) => markup`<p>${renderTextWithInlineCode(sentence)}</p>`);
}

function renderSymptoms(symptoms: readonly Finding[], state: PageState): Markup {
  if (symptoms.length === 0) return EMPTY_MARKUP;
  const items = symptoms.map(
    ({ code, summary }) =>
      markup`<li>${renderRunbookLink(code, state.runbookUrl)}: ${renderSentence(summary, state)}</li>`,
  );
  return markup`<div class="symptoms"><p>${SYMPTOMS_HEADING}:</p><ul>${items}</ul></div>`;
}

function renderEvidence(evidence: readonly string[]): Markup {
  const rows = evidence.slice(0, MAX_EVIDENCE_ROWS).map((row) => markup`<li>${row}</li>`);
  return markup`<ul class="evidence scroll" tabindex="0" aria-label="Evidence">${rows}</ul>${renderOmittedItemsNote(evidence.length - rows.length)}`;
}

/**
 * Renders a link to the runbook section for a problem code. The link points to `--runbook-url` if
 * that is set, and otherwise to the runbook that this sidecar serves.
 */
export function renderRunbookLink(code: string, runbookUrl: string | null): Markup {
  const url = runbookUrl === null ? `runbook/${code}` : `${runbookUrl}#${code}`;
  return markup`<a href="${url}" rel="noreferrer">${code}</a>`;
}
