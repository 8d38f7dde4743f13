import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import * as z from 'zod';

const LINE = 116;

/** Something that a release offered and that is gone on purpose. */
const intendedBreak = z.strictObject({
  /** What users notice, in a sentence. */
  what: z.string(),
  why: z.string(),
  /** What a user does about it. */
  do: z.string(),
  /** Where it stands in the records, as paths or their beginnings. */
  gone: z.array(z.string().startsWith('/')),
});

export function readIntendedBreaks(): readonly z.infer<typeof intendedBreak>[] {
  const file = new URL('breaks.yaml', import.meta.url);
  return z.array(intendedBreak).parse(parse(readFileSync(file, 'utf8')));
}

/** The section "Upgrading" of the changelog. */
export function renderUpgradeNotes(): string {
  const lines = new RegExp(`.{1,${LINE}}(?: |$)`, 'g');
  return readIntendedBreaks()
    .map((one) => `**${one.what}** ${one.why} ${one.do}`.match(lines) ?? [])
    .map((text) => `- ${text.map((line) => line.trimEnd()).join('\n  ')}\n`)
    .join('');
}
