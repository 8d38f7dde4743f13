import type { Profile } from '../../common/model/profile.ts';
import { createLogEntries } from './log-entries.ts';
import { createSection, getSectionBody, type RunbookSection, readChapters } from './sections.ts';

/** The chapter of RUNBOOK.md under which the entries of the log codes are listed. */
const LOG_CHAPTER_ANCHOR = 'log-codes';

/** The chapter that defines the shell variables and functions that the runbook's commands use. */
export const SETUP_ANCHOR = 'start-here';

/** The section with the steps around a change of the pod template. Each entry that links to it includes it. */
export const TEMPLATE_ANCHOR = 'changing-the-pod-template';

/** Everything that `explain` and `/runbook` can look up. */
export interface Runbook {
  /** The chapters that have entries, such as "Alerts" and "Findings". */
  readonly groups: readonly RunbookSection[];
  /** The names of all entries. */
  readonly codes: readonly string[];
  /** Returns the entry or chapter with this name or anchor, or `null`. Case is ignored. */
  find(name: string): RunbookSection | null;
}

/**
 * Combines RUNBOOK.md with the log codes of the profiles. `ownProfile` replaces the built-in profile
 * of the same name. Returns `null` if RUNBOOK.md is not installed.
 */
export async function loadRunbook(
  builtInProfiles: Iterable<Profile>,
  ownProfile: Profile | null = null,
): Promise<Runbook | null> {
  const written = await readChapters();
  if (written.length === 0) return null;
  const others = [...builtInProfiles].filter(({ name }) => name !== ownProfile?.name);
  const logEntries = createLogEntries(ownProfile === null ? others : [ownProfile, ...others]);
  const chapters = written.map((chapter) =>
    chapter.anchor === LOG_CHAPTER_ANCHOR ? { ...chapter, subsections: [...logEntries] } : chapter,
  );
  const entries = chapters.flatMap(({ subsections }) => subsections);
  const byAnchor = new Map<string, RunbookSection>();
  for (const section of [...chapters, ...entries]) {
    // A log signature can use the code of a finding or cause. The entry then includes both texts.
    const first = byAnchor.get(section.anchor);
    byAnchor.set(section.anchor, first === undefined ? section : appendSection(first, section));
  }
  const templateSteps = byAnchor.get(TEMPLATE_ANCHOR);
  for (const [anchor, entry] of byAnchor)
    if (templateSteps !== undefined && entry.markdown.includes(`](#${TEMPLATE_ANCHOR})`))
      byAnchor.set(anchor, { ...entry, markdown: `${entry.markdown}#${templateSteps.markdown}` });
  return {
    groups: chapters.filter(({ subsections }) => subsections.length > 0),
    codes: [...new Set(entries.map(({ title }) => title))],
    find: (name) => byAnchor.get(name.toLowerCase().replaceAll(' ', '-')) ?? null,
  };
}

function appendSection(first: RunbookSection, second: RunbookSection): RunbookSection {
  return { ...first, markdown: `${first.markdown.trimEnd()}\n\n${getSectionBody(second)}\n\n` };
}

/** Returns true if an entry has commands that need the definitions of the chapter `SETUP_ANCHOR`. */
export function needsSetup({ anchor, markdown }: RunbookSection): boolean {
  return anchor !== SETUP_ANCHOR && /```sh|\$[A-Z]{3}/.test(markdown);
}

/** Creates a section that links to every entry. */
export function createIndex({ groups }: Runbook): RunbookSection {
  const lists = groups.map(({ title, subsections }) => {
    const links = subsections.map((entry) => `- [${entry.title}](#${entry.anchor})\n`);
    return `#### ${title}\n\n${links.join('')}`;
  });
  return createSection(`## All codes\n\n${lists.join('\n')}`);
}
