/**
 * The record of a qualification. Each event is one appended line, so a run that is killed at any moment
 * loses no earlier result. The first line names the release, and the file holds no output of a check.
 */
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import * as z from 'zod';

const attempt = {
  check: z.string(),
  commit: z.string(),
  /** The file with the output, relative to the results folder of the machine that ran the check. */
  log: z.string(),
};

const entrySchema = z.discriminatedUnion('event', [
  /** Every process of the attempt has `marker` in its environment. */
  z.object({ event: z.literal('started'), ...attempt, marker: z.uuid() }),
  z.object({
    event: z.literal('ended'),
    ...attempt,
    result: z.enum(['passed', 'failed', 'skipped in part', 'could not run']),
    seconds: z.number(),
    notes: z.array(z.string()),
  }),
  /** The check's earlier results no longer count. */
  z.object({ event: z.literal('requeued'), check: z.string() }),
]);

export type Entry = z.infer<typeof entrySchema>;
export type Started = Extract<Entry, { event: 'started' }>;
export type Ended = Extract<Entry, { event: 'ended' }>;
export type Verdict = Pick<Ended, 'result' | 'notes'>;

/** The journal of one release. A file that belongs to another release counts as empty. */
export interface JournalFile {
  readonly path: string;
  readonly version: string;
}

function formatHeader({ version }: JournalFile): string {
  return `${JSON.stringify({ version })}\n`;
}

/** Returns the text after the header, or null if the file is missing or belongs to another release. */
function readBody(file: JournalFile): string | null {
  const text = existsSync(file.path) ? readFileSync(file.path, 'utf8') : '';
  const header = formatHeader(file);
  return text.startsWith(header) ? text.slice(header.length) : null;
}

export function readJournal(file: JournalFile): Entry[] {
  return (readBody(file) ?? '').split('\n').flatMap((line) => {
    try {
      return entrySchema.parse(JSON.parse(line));
    } catch (error) {
      // A crash of the machine can leave half a line.
      if (error instanceof SyntaxError) return [];
      throw new Error(`${file.path} has an unknown entry: remove that line. It is: ${line}`);
    }
  });
}

/** The first entry of a release replaces the journal of the previous one. */
export function appendEntry(file: JournalFile, entry: Entry): void {
  const body = readBody(file);
  if (body === null) writeFileSync(file.path, formatHeader(file));
  const endsInHalfLine = body !== null && body !== '' && !body.endsWith('\n');
  appendFileSync(file.path, `${endsInHalfLine ? '\n' : ''}${JSON.stringify(entry)}\n`);
}

/** Returns the result that counts for a check, or null if the check must still run. */
export function findResult(journal: readonly Entry[], check: string): Ended | null {
  const last = journal.findLast((entry) => entry.check === check);
  return last?.event === 'ended' ? last : null;
}

/** Lists the attempts of a check that were interrupted since its last result. */
export function listInterruptions(journal: readonly Entry[], check: string): Started[] {
  const own = journal.filter((entry) => entry.check === check);
  return own
    .slice(own.findLastIndex(({ event }) => event === 'ended') + 1)
    .filter((entry) => entry.event === 'started');
}
