/** A mistake in what the user gave: one line that says where, what is wrong and what to do. */
export class Problem extends Error {}

const LONGEST_QUOTE = 80;

/** The user's own text for an error line: in quotes, cut when long, everything unprintable escaped. */
export function quote(text: string): string {
  const cut = text.length > LONGEST_QUOTE ? `${text.slice(0, LONGEST_QUOTE)}…` : text;
  return JSON.stringify(cut).replace(
    /[^\x20-\x7e…]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** Errors of the file system name the path and a code. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (!('code' in error) || !('path' in error)) return error.message;
  return `cannot read ${quote(String(error.path))}: ${whyUnreadable(String(error.code))}`;
}

/** Why a file could not be read, in words where the system's code is a common one. */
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

/** The end of an error line: `did you mean --members?` where a candidate is near to `word`, else `otherwise`. */
export function didYouMean(word: string, candidates: readonly string[], otherwise: string): string {
  const closest = nearest(word, candidates);
  return closest === null ? otherwise : `did you mean ${closest}?`;
}

/** A word that is part of many others says nothing: `on` is in `json`. */
const LEAST_PART = 3;

/**
 * The candidate that `word` was probably meant to be, or `null` where none is near: at most a third of the
 * letters differ, or one of the two holds the other. Of several it takes the fewest edits, of equals the first.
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

/** Without the dashes of an option, which all options have. */
function bare(word: string): string {
  return word.slice(0, LONGEST_WORD).replace(/^-+/, '').toLowerCase();
}

/** Longer words are typed by no one, and would make the comparison slow. */
const LONGEST_WORD = 100;

/** Insertions, deletions, replacements and swaps of neighbours (optimal string alignment). */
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
