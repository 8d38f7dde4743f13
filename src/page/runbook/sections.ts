import { readFile } from 'node:fs/promises';
import { PACKAGE_ROOT } from '../../common/package-root.ts';

const RUNBOOK_FILE = new URL('deploy/RUNBOOK.md', PACKAGE_ROOT);

/** The part of the runbook from one heading to the next. */
export interface RunbookSection {
  readonly title: string;
  /** The anchor that GitHub generates for the heading. */
  readonly anchor: string;
  /** The text of the section, which starts with its heading. */
  readonly markdown: string;
  readonly subsections: RunbookSection[];
  /** Set for a whole page of the manual to which the runbook links. */
  readonly isManualPage?: true;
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

/** Returns the anchor that GitHub generates for a heading. */
export function toAnchor(title: string): string {
  return title
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');
}

export function createSection(markdown: string): RunbookSection {
  const title = /^#+ (.*)/.exec(markdown)?.[1] ?? '';
  return { title, anchor: toAnchor(title), markdown, subsections: [] };
}

/** The pattern admits no path, so a request can reach only the pages beside RUNBOOK.md. */
export function isManualPageName(name: string): boolean {
  return /^[A-Z-]+\.md$/.test(name);
}

const manualPages = new Map<string, RunbookSection>();

/** Reads another page of the manual, such as OPERATIONS.md. Returns `null` if it is not installed. */
export async function readManualPage(name: string): Promise<RunbookSection | null> {
  if (!isManualPageName(name) || name === 'RUNBOOK.md') return null;
  const cached = manualPages.get(name);
  if (cached !== undefined) return cached;
  const text = await readFile(new URL(name, RUNBOOK_FILE), 'utf8').catch(() => null);
  if (text === null) return null;
  const page: RunbookSection = { ...createSection(text), isManualPage: true };
  manualPages.set(name, page);
  return page;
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
