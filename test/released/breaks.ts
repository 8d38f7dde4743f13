import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import * as z from 'zod';

const LINE = 116;

/** A released feature that was removed on purpose. */
const intendedBreak = z.strictObject({
  /** What users notice, in a sentence. */
  what: z.string(),
  /** False for an upgrade step after which every input still gives the same result. */
  changesResult: z.boolean().default(true),
  /** Why the old result was wrong. A release after 0.4.0 may not change a result without it. */
  wasWrong: z.string().trim().min(1).optional(),
  why: z.string(),
  /** The upgrade step for users. */
  do: z.string(),
  /** True if an installation to which the note applies must take the step, or it fails, restarts or alerts wrongly. */
  isRequired: z.boolean().default(false),
  /** The affected paths in the release records, or prefixes of them. */
  gone: z.array(z.string().startsWith('/')),
  /** The last version without the change. It selects the section of the changelog. `earlier-builds` precede e5a6a741. */
  after: z.string().default('0.1.0'),
});

type IntendedBreak = z.infer<typeof intendedBreak>;

export function readIntendedBreaks(): readonly IntendedBreak[] {
  const file = new URL('breaks.yaml', import.meta.url);
  return z.array(intendedBreak).parse(parse(readFileSync(file, 'utf8')));
}

/** Renders the changelog's notes for an upgrade from `version`. The reasons are for reviewers, and stay in breaks.yaml. */
export function renderUpgradeNotes(version: string): string {
  const notes = readIntendedBreaks().filter(({ after }) => after === version);
  const sections = {
    'Required steps': notes.filter(({ isRequired }) => isRequired),
    'Corrected and changed results': notes.filter(({ isRequired }) => !isRequired),
  };
  return Object.entries(sections)
    .filter(([, section]) => section.length > 0)
    .map(([heading, section]) => `#### ${heading}\n\n${renderList(section)}`)
    .join('\n');
}

function renderList(notes: readonly IntendedBreak[]): string {
  const lines = new RegExp(`.{1,${LINE}}(?: |$)`, 'g');
  return notes
    .map((one) => [`**${one.what}**`, one.do].join(' '))
    .map((note) => note.match(lines) ?? [])
    .map((text) => `- ${text.map((line) => line.trimEnd()).join('\n  ')}\n`)
    .join('');
}
