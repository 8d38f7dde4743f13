/**
 * Reads the entries that `explain` knows in addition to the runbook. They come from the generated pages, because an
 * import of the metrics or the systems would split the sidecar's bundle into more files.
 */
import { createSection, type RunbookSection, readManualPage } from '../../page/runbook/sections.ts';
import { PROFILES_WITH_LOGS } from '../../systems/logs.ts';

/** Returns the text below a heading, with links that also work outside its page. */
async function readPageSection(page: string, heading: string): Promise<string | null> {
  const sections = (await readManualPage(page))?.markdown.split(/^(?=##+ )/m) ?? [];
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  return section?.slice(heading.length).replaceAll('](#', `](${page}#`) ?? null;
}

/** Returns the lists of the metrics and of the terms, and an entry for each row of their tables. */
export async function readReferenceEntries(): Promise<readonly RunbookSection[]> {
  const groups = ['## Metrics', '## Glossary'].map(async (heading) => {
    const text = (await readPageSection('REFERENCE.md', heading)) ?? '';
    const [, , ...rows] = text.matchAll(/^\| `?(.+?)(?:\{(.+)\})?`? \| (.+) \|$/gm);
    const subsections = rows.map(([, name, labels, meaning]) => {
      const labelList = labels === undefined ? '' : `Labels: ${labels.replaceAll(',', ', ')}\n`;
      return createSection(`### ${name}\n\n${meaning}\n\n${labelList}`);
    });
    return [{ ...createSection(`${heading}\n`), subsections }, ...subsections];
  });
  return (await Promise.all(groups)).flat();
}

/** Returns the logins and limits of a built-in system, or an empty text for any other name. */
export async function readSystemNotes(name: string): Promise<string> {
  const notes = PROFILES_WITH_LOGS.has(name)
    ? await readPageSection('PROFILES.md', `### ${name}`)
    : null;
  return notes === null ? '' : `\n\n#### Readiness, logins and limits${notes}`;
}
