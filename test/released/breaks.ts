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
  /** The reason for the change. Only some entries of the first releases lack it. */
  why: z.string().optional(),
  /** The upgrade step for users, if there is one. */
  do: z.string().optional(),
  /** True if an installation to which the note applies must take the step, or it fails, restarts or alerts wrongly. */
  isRequired: z.boolean().default(false),
  /** The affected paths in the release records, or prefixes of them. */
  gone: z.array(z.string().startsWith('/')),
  /** The last version without the change. It selects the section of the changelog. `earlier-builds` precede e5a6a741. */
  after: z.string(),
});

type IntendedBreak = z.infer<typeof intendedBreak>;

export function readIntendedBreaks(): readonly IntendedBreak[] {
  const file = new URL('breaks.yaml', import.meta.url);
  return z.array(intendedBreak).parse(parse(readFileSync(file, 'utf8')));
}

/** Renders the required steps of an upgrade from `version`, and a link to the other entries. */
export function renderUpgradeNotes(version: string): string {
  const notes = readIntendedBreaks().filter(({ after }) => after === version);
  const required = notes.filter(({ isRequired }) => isRequired);
  const steps =
    required.length === 0
      ? 'This upgrade requires no step of its own.\n'
      : `#### Required steps\n\n${renderList(required)}`;
  const link = `For all corrected results, search [breaks.yaml](test/released/breaks.yaml) for \`after: ${version}\`.\n`;
  return required.length === notes.length ? steps : `${steps}\n${link}`;
}

function renderList(notes: readonly IntendedBreak[]): string {
  const lines = new RegExp(`.{1,${LINE}}(?: |$)`, 'g');
  return notes
    .map((one) => [`**${one.what}**`, one.do].join(' '))
    .map((note) => note.match(lines) ?? [])
    .map((text) => `- ${text.map((line) => line.trimEnd()).join('\n  ')}\n`)
    .join('');
}
