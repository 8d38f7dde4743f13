/** A mistake in the user's input. The one-line message says where it is and how to fix it. */
export class UsageError extends Error {}

const MAX_QUOTE_LENGTH = 80;

/** Quotes user input for an error message, truncating it and escaping unprintable characters. */
export function quote(text: string): string {
  const truncated = text.length > MAX_QUOTE_LENGTH ? `${text.slice(0, MAX_QUOTE_LENGTH)}…` : text;
  return JSON.stringify(truncated).replace(
    /[^\x20-\x7e…]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** Describes an error. For a file system error, the result names the path and the cause. */
export function describeFileError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (!('code' in error) || !('path' in error)) return error.message;
  return `cannot read ${quote(String(error.path))}: ${describeErrorCode(String(error.code))}`;
}

/** Translates common file system error codes to English, and returns other codes unchanged. */
export function describeErrorCode(code: string): string {
  switch (code) {
    case 'ENOENT':
      return 'there is no such file';
    case 'EACCES':
    case 'EPERM':
      return 'permission denied';
    case 'ENOTDIR':
      return 'a part of the path is not a folder';
    default:
      return code;
  }
}

/** Returns a hint such as `did you mean --members?`, or `otherwise` if no candidate is similar. */
export function formatTypoSuggestion(
  word: string,
  candidates: readonly string[],
  otherwise: string,
): string {
  // If the word is the first part of several names, the shortest of them is no better a guess.
  const completions = candidates.filter((candidate) =>
    stripDashes(candidate).startsWith(`${stripDashes(word)}-`),
  );
  const closest = findClosestMatch(word, candidates);
  if (closest === null) return otherwise;
  return `did you mean ${completions.includes(closest) ? completions.join(' or ') : closest}?`;
}

/**
 * The minimum length of a prefix or suffix that leads to a "did you mean" suggestion. Shorter ones
 * match by chance: for example, `on` is a suffix of `json`.
 */
const MIN_AFFIX_LENGTH = 3;

/**
 * Returns the candidate most similar to `word`, or `null` if none is similar. Two words are similar
 * if at most a third of their letters differ, or if one is a prefix or suffix of the other. The
 * first candidate wins a tie.
 */
export function findClosestMatch(word: string, candidates: readonly string[]): string | null {
  const near = candidates.flatMap((candidate) => {
    const [a, b] = [stripDashes(word), stripDashes(candidate)];
    const [shorter, longer] = a.length < b.length ? [a, b] : [b, a];
    const isPart = longer.startsWith(shorter) || longer.endsWith(shorter);
    const edits = computeEditDistance(a, b);
    const isNear = edits <= Math.max(1, Math.floor(longer.length / 3));
    return isNear || (isPart && shorter.length >= MIN_AFFIX_LENGTH) ? [{ candidate, edits }] : [];
  });
  const fewest = Math.min(...near.map(({ edits }) => edits));
  return near.find(({ edits }) => edits === fewest)?.candidate ?? null;
}

/**
 * Normalizes a word for typo suggestions. Leading dashes are removed because they would make all
 * options look similar.
 */
function stripDashes(word: string): string {
  return word.slice(0, MAX_WORD_LENGTH).replace(/^-+/, '').toLowerCase();
}

/**
 * Words are truncated to this length before their edit distance is computed, because that
 * computation takes quadratic time.
 */
const MAX_WORD_LENGTH = 100;

/** Counts insertions, deletions, substitutions and adjacent swaps (optimal string alignment). */
export function computeEditDistance(from: string, to: string): number {
  const a = from.slice(0, MAX_WORD_LENGTH);
  const b = to.slice(0, MAX_WORD_LENGTH);
  let beforeLast: readonly number[] = [];
  let last: readonly number[] = Array.from({ length: b.length + 1 }, (_, column) => column);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = getCell(last, j - 1) + (a[i - 1] === b[j - 1] ? 0 : 1);
      const swapped =
        i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
          ? getCell(beforeLast, j - 2) + 1
          : replaced;
      row.push(Math.min(replaced, swapped, getCell(last, j) + 1, getCell(row, j - 1) + 1));
    }
    beforeLast = last;
    last = row;
  }
  return getCell(last, b.length);
}

function getCell(row: readonly number[], column: number): number {
  return row[column] ?? Number.POSITIVE_INFINITY;
}
