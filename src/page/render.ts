import { getFirstDnsLabel } from '../common/model/member-names.ts';
import type { Report, Verdict } from '../common/model/report.ts';
import { renderDocument } from './document.ts';
import { createFaviconUrl, type DisplayStatus, PAGE_TITLE_STATUS_SYMBOLS } from './icons.ts';
import { createUnescapedMarkup, type Markup, markup } from './markup.ts';
import { renderRecentStateChanges } from './sections/changes.ts';
import { renderChecks } from './sections/checks.ts';
import { renderConnectionDiagram } from './sections/diagram.ts';
import { renderFindings } from './sections/findings.ts';
import { renderConnectivityMatrix } from './sections/matrix.ts';
import { renderPorts } from './sections/ports.ts';
import { renderQuorum } from './sections/quorum.ts';
import { renderPeerTables } from './sections/tables.ts';
import { renderTimeline } from './sections/timeline.ts';
import { DISCONNECTED_BANNER, renderHealthBanner } from './sections/verdict.ts';
import {
  formatClockTime,
  formatCount,
  formatHealthHeadline,
  getDisplayStatus,
  getReadinessBadge,
  getWarmUpPhase,
} from './text.ts';
import type { PageState } from './view.ts';

/**
 * The sections of the status page, in display order. Each key is the section's HTML element ID,
 * which also identifies the section in live updates from `/api/v1/stream`. A section is folded if it
 * repeats the Ports and Quorum sections in more detail.
 */
export const STATUS_PAGE_SECTIONS = {
  verdict: { label: 'Verdict', render: renderHealthBanner },
  findings: { label: 'Findings', render: renderFindings },
  ports: { label: 'Ports', render: renderPorts },
  graph: { label: 'Quorum', render: renderQuorum },
  checks: { label: 'Checks', render: renderChecks },
  timeline: { label: 'Timeline', render: renderTimeline },
  transitions: { label: 'What changed', render: renderRecentStateChanges },
  ensemble: {
    label: 'Connectivity between members',
    render: renderConnectivityMatrix,
    isFolded: true,
  },
  picture: { label: "This member's connections", render: renderConnectionDiagram, isFolded: true },
  tables: { label: 'Peers and connections', render: renderPeerTables, isFolded: true },
  scan: { label: 'Last scan', render: renderScan },
} as const;

/**
 * The parts of the status page that change over time. Browsers receive them as live updates in the
 * `page` event of `/api/v1/stream`, or from `/?format=json`.
 */
export interface PageUpdate {
  readonly title: string;
  readonly verdict: Verdict;
  /** The favicon as a data URL. */
  readonly icon: string;
  /** The announcement for screen readers. */
  readonly spoken: string;
  /** The HTML of each section and of the header's name, by element ID. */
  readonly sections: Readonly<Record<string, string>>;
}

export function renderPageUpdate(state: PageState): PageUpdate {
  const { report } = state;
  const status = getWarmUpPhase(report) ?? report.verdict;
  // Until the socket table has been read once, render only the health summary, because the other
  // sections would wrongly show every port as closed.
  const sections = Object.entries(STATUS_PAGE_SECTIONS).map(([id, { render }]) => [
    id,
    status === 'starting' && id !== 'verdict' ? '' : render(state).text,
  ]);
  return {
    title: formatTitle(report),
    verdict: report.verdict,
    icon: createFaviconUrl(getTabStatus(report).tone),
    spoken: `${status}, ${getReadinessBadge(report).label}. ${formatHealthHeadline(report)}. Ensemble ${report.ensemble.verdict}.`,
    sections: { member: renderMember(state).text, ...Object.fromEntries(sections) },
  };
}

/** The header changes too, because a forwarded port can lead to another pod after a reconnection. */
function renderMember({ report, profile }: PageState): Markup {
  const system = report.profile === 'unknown' ? '' : `${profile.title} · `;
  return markup`<strong title="${report.member.name}">${getFirstDnsLabel(report.member.name)}</strong> <span class="muted">${system}quorum-probe</span>`;
}

/** Renders the content that the page's script shows when it stops hearing from the sidecar. */
function renderDisconnectedTemplate(): Markup {
  const spoken = 'unknown. This page has no connection to the sidecar.';
  return markup`<template id="disconnected" data-status="${PAGE_TITLE_STATUS_SYMBOLS.unknown} unknown" data-icon="${createFaviconUrl('unknown')}" data-spoken="${spoken}">${DISCONNECTED_BANNER}</template>`;
}

/** A tab says only "healthy" if the whole ensemble is. A follower often knows nothing about the others. */
function getTabStatus(report: Report): { tone: DisplayStatus; label: string } {
  const tone = getDisplayStatus(report);
  const { verdict } = report.ensemble;
  if (tone !== 'healthy' || verdict === 'healthy')
    return { tone, label: getWarmUpPhase(report) ?? report.verdict };
  return verdict === 'unknown'
    ? { tone, label: 'member healthy' }
    : { tone: verdict, label: `ensemble ${verdict}` };
}

function formatTitle(report: Report): string {
  const { tone, label } = getTabStatus(report);
  return `${PAGE_TITLE_STATUS_SYMBOLS[tone]} ${label} · ${getFirstDnsLabel(report.member.name)}`;
}

/** Renders the complete status page. It needs JavaScript only for live updates and copy buttons. */
export function renderPage(state: PageState): string {
  const { report, nowMs } = state;
  const update = renderPageUpdate(state);
  const sections = Object.entries(STATUS_PAGE_SECTIONS).map(([id, section]) => {
    const html = markup`<section id="${id}" aria-label="${section.label}">${createUnescapedMarkup(update.sections[id] ?? '')}</section>`;
    // Live updates replace only the content of a section. The <details> element is outside it, so
    // it stays open even if the section is empty for a while.
    return 'isFolded' in section
      ? markup`<details class="fold"><summary>${section.label}</summary>${html}</details>\n`
      : markup`${html}\n`;
  });
  return renderDocument({
    title: update.title,
    iconUrl: update.icon,
    attributes: markup`data-verdict="${report.verdict}" data-stream="none" data-now="${nowMs}"`,
    body: markup`<header>
<p id="member">${renderMember(state)}</p>
<p id="stream">As of ${formatClockTime(new Date(nowMs).toISOString())} · <a href="">reload</a></p>
</header>
<main class="cards">${sections}</main>
<footer><nav aria-label="API"><a href="api/v1/report">report</a> <a href="api/v1/events">events</a> <a href="metrics">metrics</a> <a href="readyz?verbose">readyz</a></nav></footer>
<p id="spoken" class="sr-only" role="status">${update.spoken}</p>
${renderDisconnectedTemplate()}`,
  });
}

function renderScan({ report: { scan } }: PageState): Markup {
  const cost = `${formatCount(scan.rows, 'socket')} in ${scan.durationMs.toFixed(1)} ms, using ${scan.cpuMs.toFixed(1)} ms of CPU`;
  const sentences = [
    scan.at === null
      ? 'The socket table has not been read successfully yet.'
      : `The scan at ${formatClockTime(scan.at)} read ${cost} (trigger: ${scan.reason}).`,
    scan.truncated &&
      'Some sockets were ignored because the pod has more sockets than quorum-probe can store.',
    scan.error !== null && `Last error: ${scan.error}`,
  ];
  return markup`<p class="muted">${sentences.filter(Boolean).join(' ')}</p>`;
}
