import { ROUTINE_WARNING } from '../../../systems/shared/logs/common.ts';
import { findLevel } from './line-kinds.ts';
import { removeNumbers } from './tail.ts';

const MAX_CANDIDATES = 16;
/** Further repeats add no weight, so that a frequent complaint cannot hide a worse message. */
const MAX_COUNTED_REPEATS = 3;
const FAILURE_WEIGHT = MAX_COUNTED_REPEATS;
const ERROR_WEIGHT = 2 * FAILURE_WEIGHT;
const FAILURE_TEXT =
  /\b(?:cannot|can't|could not|unable|fail|refus|reject|denied|invalid|exceed|too (?:many|long|large)|timed? ?out|expired|corrupt|mismatch|lost|slow)|exception/i;

interface Candidate<Message> {
  readonly message: Message;
  readonly repeats: number;
  readonly weight: number;
}

interface NotableMessages<Message> {
  add(message: Message, isError: boolean): void;
  remove(message: Message): void;
  clear(): void;
  /** Prefers an error, then a message that reports a failure, then a repeated one, then the newest. */
  findMostNotable(): Message | null;
}

/** Creates a collector for the warnings and errors of a log. Its memory use is constant. */
export function createNotableMessages<
  Message extends { readonly text: string },
>(): NotableMessages<Message> {
  // The latest occurrence of each message, oldest first.
  const candidates = new Map<string, Candidate<Message>>();
  const sortByWeight = () => [...candidates].sort(([, a], [, b]) => a.weight - b.weight);
  return {
    add(message, isError) {
      if (ROUTINE_WARNING.test(message.text)) return;
      const key = removeNumbers(message.text);
      const repeats = Math.min((candidates.get(key)?.repeats ?? 0) + 1, MAX_COUNTED_REPEATS);
      const weight =
        repeats +
        (isError ? ERROR_WEIGHT : 0) +
        (FAILURE_TEXT.test(message.text) ? FAILURE_WEIGHT : 0);
      candidates.delete(key);
      candidates.set(key, { message, repeats, weight });
      if (candidates.size > MAX_CANDIDATES) candidates.delete(sortByWeight()[0]?.[0] ?? '');
    },
    remove: ({ text }) => candidates.delete(removeNumbers(text)),
    clear: () => candidates.clear(),
    findMostNotable: () => sortByWeight().at(-1)?.[1].message ?? null,
  };
}

/** Returns whether a message reports a failure, unlike a warning about a default or a deprecation. */
export function reportsFailure(lines: readonly string[]): boolean {
  return lines.some((line) => FAILURE_TEXT.test(line));
}

/** Joins a quoted message and its root exception for a headline, without the time and the logger. */
export function summarizeMessage(lines: readonly string[]): string {
  const [message = '', ...rest] = lines.map((line) =>
    removeLinePrefix(line).replace(/[:\s]+$/, ''),
  );
  // A message often repeats the text of its exception.
  const additions = rest.filter((line) => !message.includes(line.replace(/^\S+: /, '')));
  return [message, ...additions].join(': ');
}

function removeLinePrefix(line: string): string {
  const level = findLevel(line);
  if (level === undefined || !/^\[?\d/.test(line)) return line.replace(/^\s*Caused by: /, '');
  const afterLevel = line.slice(line.indexOf(level) + level.length);
  return afterLevel.replace(/^[\]>:|\s]*(?:(?:\[.*?\]|\S+) +- )?/, '') || line;
}
