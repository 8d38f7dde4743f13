/** A mistake in the user's input. The one-line message says where it is and how to fix it. */
export class Problem extends Error {}

const LONGEST_QUOTE = 80;

/** Quotes user input for an error message, truncating it and escaping unprintable characters. */
export function quote(text: string): string {
  const cut = text.length > LONGEST_QUOTE ? `${text.slice(0, LONGEST_QUOTE)}…` : text;
  return JSON.stringify(cut).replace(
    /[^\x20-\x7e…]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** Describes an error. For a file system error, the result names the path and the cause. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (!('code' in error) || !('path' in error)) return error.message;
  return `cannot read ${quote(String(error.path))}: ${whyUnreadable(String(error.code))}`;
}

/** Translates common file system error codes to English, and returns other codes unchanged. */
export function whyUnreadable(code: string): string {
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
export function didYouMean(word: string, candidates: readonly string[], otherwise: string): string {
  const closest = nearest(word, candidates);
  return closest === null ? otherwise : `did you mean ${closest}?`;
}

/** Shorter prefixes and suffixes match by chance: `on` is a suffix of `json`. */
const LEAST_PART = 3;

/**
 * Returns the candidate most similar to `word`, or `null` if none is similar. Two words are similar
 * if at most a third of their letters differ, or if one is a prefix or suffix of the other. The
 * first candidate wins a tie.
 */
export function nearest(word: string, candidates: readonly string[]): string | null {
  const near = candidates.flatMap((candidate) => {
    const [a, b] = [bare(word), bare(candidate)];
    const [shorter, longer] = a.length < b.length ? [a, b] : [b, a];
    const isPart = longer.startsWith(shorter) || longer.endsWith(shorter);
    const edits = editDistance(a, b);
    const isNear = edits <= Math.max(1, Math.floor(longer.length / 3));
    return isNear || (isPart && shorter.length >= LEAST_PART) ? [{ candidate, edits }] : [];
  });
  const fewest = Math.min(...near.map(({ edits }) => edits));
  return near.find(({ edits }) => edits === fewest)?.candidate ?? null;
}

/** Removes leading dashes, which would make all options look similar. */
function bare(word: string): string {
  return word.slice(0, LONGEST_WORD).replace(/^-+/, '').toLowerCase();
}

/** Longer input is truncated because the comparison takes quadratic time. */
const LONGEST_WORD = 100;

/** Counts insertions, deletions, substitutions and adjacent swaps (optimal string alignment). */
export function editDistance(from: string, to: string): number {
  const a = from.slice(0, LONGEST_WORD);
  const b = to.slice(0, LONGEST_WORD);
  let beforeLast: readonly number[] = [];
  let last: readonly number[] = Array.from({ length: b.length + 1 }, (_, column) => column);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = at(last, j - 1) + (a[i - 1] === b[j - 1] ? 0 : 1);
      const swapped =
        i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
          ? at(beforeLast, j - 2) + 1
          : replaced;
      row.push(Math.min(replaced, swapped, at(last, j) + 1, at(row, j - 1) + 1));
    }
    beforeLast = last;
    last = row;
  }
  return at(last, b.length);
}

function at(row: readonly number[], column: number): number {
  return row[column] ?? Number.POSITIVE_INFINITY;
}
