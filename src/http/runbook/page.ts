import { Marked, Renderer } from 'marked';
import { getFirstDnsLabel } from '../../model/member-names.ts';
import type { Report } from '../../model/report.ts';
import { COPY_BUTTON } from '../page/components.ts';
import { renderDocument } from '../page/document.ts';
import { createUnescapedMarkup, EMPTY_MARKUP, type Markup, markup } from '../page/markup.ts';
import { inferPodNamespace, parsePodName } from '../page/pod-commands.ts';
import { SETUP_ANCHOR } from './lookup.ts';
import type { RunbookSection } from './sections.ts';

const markdown = new Marked({
  renderer: {
    heading({ tokens, depth }) {
      // Omit the title of the runbook section, because the page template already shows it. Deeper
      // headings become `h2`.
      return depth <= 3 ? '' : `<h2>${this.parser.parseInline(tokens)}</h2>`;
    },
    link({ href, tokens }) {
      const label = createUnescapedMarkup(this.parser.parseInline(tokens));
      if (href.startsWith('#')) return markup`<a href="./${href.slice(1)}">${label}</a>`.text;
      // Returning false makes the Markdown library render an external link in its default way.
      if (/^https?:/.test(href)) return false;
      // The container image includes the runbook but no other documentation, so a link to another
      // file is rendered as plain text.
      const [file = ''] = href.split('#');
      return label.text.includes(file) ? label.text : markup`${label} (see ${file})`.text;
    },
    code({ text }) {
      const lines = text.split('\n').map((line) => markup`${line}\n`);
      return markup`<div class="command"><pre class="scroll" tabindex="0">${lines}</pre>${COPY_BUTTON}</div>`
        .text;
    },
    table(token) {
      return `<div class="scroll" tabindex="0">${Renderer.prototype.table.call(this, token)}</div>`;
    },
  },
});

/** Caches the HTML of each runbook section, so that its Markdown is converted only once. */
const renderedSections = new WeakMap<RunbookSection, Markup>();

/**
 * Renders one runbook section as an HTML page. The page ends with `setup`, the section that
 * defines the shell variables and functions that the runbook's commands use.
 */
export function renderRunbookPage(
  section: RunbookSection,
  setup: RunbookSection | null,
  report: Report,
): string {
  const links = section.subsections.map(
    ({ anchor, title }) => markup`<li><a href="./${anchor}">${title}</a></li>`,
  );
  const hasSetup = setup !== null && setup !== section;
  return renderDocument({
    title: `${section.title} · quorum-probe runbook`,
    iconUrl: 'data:,',
    attributes: EMPTY_MARKUP,
    body: markup`<header><p><strong>Runbook</strong> <span class="muted">quorum-probe</span></p>
<nav><a href="../">Status of ${getFirstDnsLabel(report.member.name)}</a> <a href="./findings">Findings</a> <a href="./alerts">Alerts</a> <a href="./">All codes</a></nav></header>
<main class="cards runbook"><section><h1>${section.title}</h1>
${hasSetup ? markup`<p class="muted">The commands use the variables and shell functions in <a href="#start-here">Start here</a>.</p>` : EMPTY_MARKUP}
${renderSection(section, report)}${links.length === 0 ? EMPTY_MARKUP : markup`<ul>${links}</ul>`}</section>
${hasSetup ? markup`<section id="start-here"><h2>${setup.title}</h2>${renderSection(setup, report)}</section>` : EMPTY_MARKUP}</main>`,
  });
}

function renderSection(section: RunbookSection, report: Report): Markup {
  const html =
    renderedSections.get(section) ??
    createUnescapedMarkup(markdown.parse(section.markdown, { async: false }));
  renderedSections.set(section, html);
  return section.anchor === SETUP_ANCHOR ? fillInVariables(html, report) : html;
}

/**
 * Replaces the runbook's example values of `POD`, `ENSEMBLE` and `NAMESPACE` with the values for
 * this pod, so that users can paste the commands unchanged.
 */
function fillInVariables({ text }: Markup, report: Report): Markup {
  const pod = parsePodName(report.member.name);

  const values = new Map([
    ['POD', pod],
    ['ENSEMBLE', pod?.replace(/-\d+$/, '')],
    ['NAMESPACE', inferPodNamespace(report)],
  ]);
  return createUnescapedMarkup(
    text.replace(/\b([A-Z]+)=[\w-]+ */g, (example, name: string) => {
      const value = values.get(name);
      return value ? `${name}=${value} `.padEnd(example.length) : example;
    }),
  );
}
