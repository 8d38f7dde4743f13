/**
 * The record of a qualification. Each event is one appended line, so a run that is killed at any moment
 * loses no earlier result.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';

const attempt = {
  check: z.string(),
  commit: z.string(),
  /** The file with the output, relative to the results folder. */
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

const FILE = 'journal.jsonl';

export function readJournal(folder: string): Entry[] {
  const path = join(folder, FILE);
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
  return lines.flatMap((line) => {
    try {
      return entrySchema.parse(JSON.parse(line));
    } catch (error) {
      // A crash of the machine can leave half a line.
      if (error instanceof SyntaxError) return [];
      throw new Error(`${path} has an unknown entry: use another results folder. It is: ${line}`);
    }
  });
}

/** Each entry starts with a line break, so that it is not joined to half a line. */
export function appendEntry(folder: string, entry: Entry): void {
  appendFileSync(join(folder, FILE), `\n${JSON.stringify(entry)}`);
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
