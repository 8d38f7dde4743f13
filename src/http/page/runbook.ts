import { readFile } from 'node:fs/promises';

const RUNBOOK_FILE = new URL('../../../deploy/RUNBOOK.md', import.meta.url);

/** The part of the runbook from one heading to the next. */
export interface RunbookSection {
  readonly title: string;
  /** The anchor that GitHub generates for the heading. */
  readonly anchor: string;
  readonly markdown: string;
  readonly subsections: RunbookSection[];
}

let allSections: Promise<readonly RunbookSection[]> | null = null;

/** Returns the section with the given heading or anchor, or `null` if there is none. */
export async function readRunbookSection(name: string): Promise<RunbookSection | null> {
  allSections ??= readFile(RUNBOOK_FILE, 'utf8').then(splitSections, () => {
    allSections = null;
    return [];
  });
  const sections = await allSections;
  const anchor = name.toLowerCase();
  return (
    sections.find((section) => section.title === name || section.anchor === anchor) ??
    sections.find(({ markdown }) => markdown.includes(`<a id="${anchor}">`)) ??
    null
  );
}

function splitSections(text: string): readonly RunbookSection[] {
  let parent: RunbookSection | null = null;
  return text.split(/^(?=###? )/m).map((markdown) => {
    const title = /^#+ (.*)/.exec(markdown)?.[1] ?? '';
    const anchor = title
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-');
    const section = { title, anchor, markdown, subsections: [] };
    if (markdown.startsWith('### ')) parent?.subsections.push(section);
    else parent = section;
    return section;
  });
}
