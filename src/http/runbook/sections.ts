import { readFile } from 'node:fs/promises';
import { PACKAGE_ROOT } from '../../util/package-root.ts';

const RUNBOOK_FILE = new URL('deploy/RUNBOOK.md', PACKAGE_ROOT);

/** The part of the runbook from one heading to the next. */
export interface RunbookSection {
  readonly title: string;
  /** The anchor that GitHub generates for the heading. */
  readonly anchor: string;
  /** The text of the section, which starts with its heading. */
  readonly markdown: string;
  readonly subsections: RunbookSection[];
}

let cachedChapters: Promise<readonly RunbookSection[]> | null = null;

/**
 * Returns the top-level sections of RUNBOOK.md. The file is read on the first call. If it is not
 * installed, the result is empty.
 */
export function readChapters(): Promise<readonly RunbookSection[]> {
  cachedChapters ??= readFile(RUNBOOK_FILE, 'utf8').then(splitChapters, () => {
    cachedChapters = null;
    return [];
  });
  return cachedChapters;
}

/** Returns the text of a section without its heading. */
export function getSectionBody({ markdown }: RunbookSection): string {
  return markdown.slice(markdown.indexOf('\n')).trim();
}

export function createSection(markdown: string): RunbookSection {
  const title = /^#+ (.*)/.exec(markdown)?.[1] ?? '';
  const anchor = title
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');
  return { title, anchor, markdown, subsections: [] };
}

function splitChapters(text: string): readonly RunbookSection[] {
  // The comments mark generated blocks.
  const sections = text
    .replace(/^<!--.*-->\n\n?/gm, '')
    .split(/^(?=###? )/m)
    .map(createSection);
  const chapters: RunbookSection[] = [];
  for (const section of sections) {
    if (section.markdown.startsWith('### ')) chapters.at(-1)?.subsections.push(section);
    else chapters.push(section);
  }
  for (const { markdown, subsections } of chapters) {
    subsections.push(...convertTableRows(markdown, sections));
  }
  return chapters;
}

/**
 * Creates a section for each alert that has only a table row. The section includes the findings
 * that the row refers to, so that the reader needs no second lookup.
 */
function convertTableRows(
  markdown: string,
  sections: readonly RunbookSection[],
): readonly RunbookSection[] {
  const rows = markdown.matchAll(/^\| <a id="[\w-]+"><\/a>(\w+) \| (.*) \| (.*) \|$/gm);
  return [...rows].map(([, name = '', meaning = '', reference = '']) => {
    const findings = sections
      .filter(({ anchor }) => reference.includes(`](#${anchor})`))
      .map((finding) => `#### ${finding.title}\n\n${getSectionBody(finding)}\n\n`);
    return createSection(
      `### ${name}\n\n${meaning}\n\n**See:** ${reference}\n\n${findings.join('')}`,
    );
  });
}
