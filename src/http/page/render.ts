import { formatEnsembleLine } from '../../model/ensemble.ts';
import { formatDuration, getFirstDnsLabel } from '../../model/format.ts';
import type { Report } from '../../model/report.ts';
import { renderDiagram } from './diagram.ts';
import { checksSection, eventsSection, findingsSection } from './findings.ts';
import {
  EMPTY_MARKUP,
  type Markup,
  markup,
  renderIcon,
  TITLE_SYMBOLS,
  trustMarkup,
} from './markup.ts';
import { style } from './style.ts';
import {
  createNameFormatter,
  explainVerdict,
  formatClockTime,
  formatHeadline,
  getPhase,
  getTone,
} from './text.ts';
import { timelineSection } from './timeline.ts';
import type { PageState } from './view.ts';

/** The page's parts by the id of the element that holds them. */
export const SECTIONS = {
  verdict: verdictSection,
  picture: renderDiagram,
  findings: findingsSection,
  timeline: (state: PageState) =>
    timelineSection(state.timeline, state.nowMs, createNameFormatter(state)),
  transitions: eventsSection,
  checks: checksSection,
  scan: scanSection,
} as const;
type SectionId = keyof typeof SECTIONS;

/** The whole page, readable by itself: style and `script` are in it, and it loads nothing else. */
export function renderPage(state: PageState, script: string): string {
  const { report, profile } = state;
  const tone = getTone(report);
  const at = formatClockTime(new Date(state.nowMs).toISOString());
  const isStarting = getPhase(report) === 'starting';
  const section = (id: SectionId, name: string) =>
    markup`<section id="${id}" aria-label="${name}">${isStarting && id !== 'verdict' ? EMPTY_MARKUP : SECTIONS[id](state)}</section>`;
  const page = markup`<!doctype html>
<html lang="en" data-verdict="${report.verdict}" data-stream="none" data-now="${state.nowMs}" data-at="${at}">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${TITLE_SYMBOLS[tone]} ${stateWord(report)} · ${getFirstDnsLabel(report.member.name)}</title>
<link rel="icon" href="data:,">
<style>${trustMarkup(style)}</style>
</head>
<body>
<header>
<p class="who"><strong title="${report.member.name}">${getFirstDnsLabel(report.member.name)}</strong><span>${profile.title} · quorum-probe</span></p>
<p id="stream"><span class="dot" aria-hidden="true"></span><span id="stream-words">State of ${at} · <a href="">reload</a></span></p>
</header>
<main>
${section('verdict', 'Verdict')}
${section('picture', 'This member and its links')}
${section('findings', 'Findings')}
${section('timeline', 'Timeline')}
${section('transitions', 'What changed')}
${section('checks', 'Checks')}
</main>
<footer>
${section('scan', 'Scan')}
<nav aria-label="For programs"><a href="api/v1/report">report</a> <a href="metrics">metrics</a> <a href="readyz?verbose">readyz</a></nav>
</footer>
<p id="spoken" class="unseen" role="status">${stateWord(report)}, ${readinessBadge(report)[0]}. ${formatHeadline(report)}.</p>
<script type="module">${trustMarkup(script)}</script>
</body>
</html>
`;
  return page.text;
}

/** The verdict in a word, or what passes by itself instead. */
function stateWord(report: Report): string {
  return getPhase(report) ?? report.verdict;
}

function scanSection({ report }: PageState): Markup {
  const { scan } = report;
  const when =
    scan.at === null
      ? markup`No scan has succeeded yet`
      : markup`Scanned at ${formatClockTime(scan.at)}`;
  const cost = `${scan.rows} rows in ${scan.durationMs.toFixed(1)} ms, ${scan.cpuMs.toFixed(1)} ms of CPU (${scan.reason})`;
  return markup`<p>${when}: ${cost}${scan.error === null ? '' : `. Last error: ${scan.error}`}${scan.truncated ? '. More rows than fit were left out' : ''}</p>`;
}

/** The ensemble's verdict, then this member's in words. */
function verdictSection(state: PageState): Markup {
  const { report, nowMs } = state;
  const tone = getTone(report);
  const phase = getPhase(report);
  const [words, badge] = readinessBadge(report);
  const first =
    phase === 'settling' || phase === 'starting'
      ? EMPTY_MARKUP
      : markup`<strong class="badge ${tone}">${phase ?? report.verdict}</strong> `;
  return markup`${together(state)}
<div class="verdict ${tone}">
${renderIcon(tone)}
<div>
<p class="badges">${first}<strong class="badge ${badge}">${words}</strong></p>
<h1>${formatHeadline(report)}${sinceWords(state)}</h1>
<p class="why">${explainVerdict(report, state.profile, nowMs)}</p>
</div>
</div>`;
}

/** The state of all members together; nothing where only their probes could tell, and those are not asked. */
function together({ report, ensemble: { asked }, nowMs }: PageState): Markup {
  const { ensemble } = report;
  const phase = getPhase(report);
  if (phase === 'starting' || (!asked && ensemble.verdict === 'unknown')) return EMPTY_MARKUP;
  const isElecting = phase === 'electing' && ensemble.verdict === 'broken';
  const [tone, word] = isElecting
    ? (['settling', 'electing'] as const)
    : ([ensemble.verdict, ensemble.verdict] as const);
  return markup`<p class="together ${tone}">${renderIcon(tone)}<span><strong>Ensemble ${word}</strong> ${formatEnsembleLine(ensemble, nowMs)}</span></p>`;
}

/** Kinds of changes by which the headline changes. */
const HEADLINED = ['role', 'ready', 'verdict'];

/** How long the headline has been true: since the last change of what it says, or since readiness began. */
function sinceWords({ report, transitions, nowMs }: PageState): Markup {
  const last = transitions.findLast(({ kind }) => HEADLINED.includes(kind));
  const since = last?.at ?? report.readiness.since;
  const heldMs = since === null ? Number.NaN : nowMs - Date.parse(since);
  if (since === null || !(heldMs >= 1_000)) return EMPTY_MARKUP;
  return markup` <small>for ${formatDuration(heldMs)}</small>`;
}

/** Readiness in a word, and its colour. */
const BADGES = {
  ready: ['ready', 'yes'],
  settling: ['settling', 'settling'],
  'awaiting-server': ['waiting for the server', 'settling'],
  unknown: ['readiness unknown', 'unknown'],
  out: ['not ready', 'no'],
} as const satisfies Record<Report['readiness']['state'], readonly [string, string]>;

function readinessBadge(report: Report): readonly [words: string, tone: string] {
  return getPhase(report) === 'starting'
    ? ['not ready yet', 'settling']
    : BADGES[report.readiness.state];
}
