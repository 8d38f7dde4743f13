import { posix } from 'node:path';
import { Marked, Renderer } from 'marked';
import { getFirstDnsLabel } from '../../common/model/member-names.ts';
import type { Report } from '../../common/model/report.ts';
import { COPY_BUTTON } from '../components.ts';
import { renderDocument } from '../document.ts';
import { createUnescapedMarkup, EMPTY_MARKUP, type Markup, markup } from '../markup.ts';
import { inferPodNamespace, parsePodName } from '../pod-commands.ts';
import { SETUP_ANCHOR } from './lookup.ts';
import { isManualPageName, type RunbookSection, toAnchor } from './sections.ts';

/** The image has the runbook and the other pages of the manual, but none of the files to which they link. */
function resolveLink(href: string, isManualPage: boolean): string | null {
  const [file = '', anchor = ''] = href.split('#');
  if (file === '' && isManualPage) return href;
  if (file === '' || file === 'RUNBOOK.md') return `./${anchor}`;
  return isManualPageName(file) ? `./${href}` : null;
}

/** A runbook entry is a page of its own, whereas a page of the manual keeps its headings and anchors. */
function createMarkdown(isManualPage: boolean): Marked {
  return new Marked({
    renderer: {
      heading({ tokens, depth, text }) {
        const html = this.parser.parseInline(tokens);
        // The page template already shows the title.
        if (depth <= (isManualPage ? 1 : 3)) return '';
        return isManualPage
          ? `<h${depth} id="${toAnchor(text)}">${html}</h${depth}>`
          : `<h2>${html}</h2>`;
      },
      link({ href, tokens }) {
        // Returning false makes the Markdown library render an external link in its default way.
        if (/^https?:/.test(href)) return false;
        const label = createUnescapedMarkup(this.parser.parseInline(tokens));
        const target = resolveLink(href, isManualPage);
        if (target !== null) return markup`<a href="${target}">${label}</a>`.text;
        const path = posix.join('deploy', href.replace(/#.*/, ''));
        return markup`${label} (${path} in the source code)`.text;
      },
      code({ text }) {
        const lines = text.split('\n').map((line) => markup`${line}\n`);
        return markup`<div class="command"><pre class="scroll" tabindex="0">${lines}</pre>${COPY_BUTTON}</div>`
          .text;
      },
      table(token) {
        const table = Renderer.prototype.table.call(this, token);
        // A phone shows no header row, so each cell carries the name of its column.
        const names = token.header.map(({ text }) => text.replaceAll('`', ''));
        let index = 0;
        const labelled = table.replace(
          /<td\b/g,
          () => markup`<td data-column="${names[index++ % names.length] ?? ''}"`.text,
        );
        return `<div class="scroll" tabindex="0">${labelled}</div>`;
      },
    },
  });
}

const entryMarkdown = createMarkdown(false);
const manualMarkdown = createMarkdown(true);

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
  const markdown = section.isManualPage ? manualMarkdown : entryMarkdown;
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
