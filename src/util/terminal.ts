import { hanging, wrap } from './text-layout.ts';

export interface Form {
  readonly colour: boolean;
  /** Maximum number of characters per line. */
  readonly width: number;
}

/** A command's output streams and their format. */
export interface Printing extends Form {
  readonly out: (text: string) => void;
  readonly error: (text: string) => void;
}

const STYLES = { bold: '1', dim: '2', red: '31', green: '32', yellow: '33' } as const;
export type Style = keyof typeof STYLES;

export function paint(text: string, { colour }: Pick<Form, 'colour'>, ...styles: Style[]): string {
  if (!colour || styles.length === 0) return text;
  return `\u001b[${styles.map((style) => STYLES[style]).join(';')}m${text}\u001b[0m`;
}

const LONGEST_LINE = 300;

/** Converts untrusted text to a single line of bounded length without control characters. */
export function printable(text: string, mostChars = LONGEST_LINE): string {
  const line = text
    .slice(0, mostChars * 2)
    .replace(/\s+/g, ' ')
    .replace(/[^\P{C}]/gu, '?')
    .trim();
  return line.length > mostChars ? `${line.slice(0, mostChars)}…` : line;
}

export const GAP = '  ';

/** A table cell's text and its optional style. */
export type Cell = readonly [string, Style?];

/** Pads the cells so that the columns line up. */
export function aligned(rows: readonly (readonly Cell[])[], form: Pick<Form, 'colour'>): string[] {
  const widths = widthsOf(rows.map((row) => row.map(([text]) => text)));
  return rows.map((row) =>
    row
      .map(([text, style], at) => {
        const room = at === row.length - 1 ? '' : ' '.repeat((widths[at] ?? 0) - text.length);
        return paint(text, form, ...(style === undefined ? [] : [style])) + room;
      })
      .join(GAP)
      .trimEnd(),
  );
}

function widthsOf(rows: readonly (readonly string[])[]): number[] {
  return (rows[0] ?? []).map((_, at) => Math.max(...rows.map((row) => row[at]?.length ?? 0)));
}

/** If less width remains for the last column, the rows are printed as records instead. */
const LEAST_LAST = 20;

/**
 * Formats a table that fits the terminal, with numbers aligned right. If the table is too wide, its
 * last column wraps. If that is not enough, each row becomes a record: the first two cells as a
 * heading, then the non-empty cells with their column titles.
 */
export function textTable(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  form: Form,
): readonly string[] {
  const { width } = form;
  const widths = widthsOf([head, ...rows]);
  const before = widths.slice(0, -1).reduce((sum, one) => sum + one + GAP.length, 0);
  const last = widths.at(-1) ?? 0;
  if (before + last > width && width - before < LEAST_LAST) {
    return rows.flatMap((row) => record(head, row, width));
  }
  const isNumeric = head.map((_, at) => rows.every((row) => /^[\d.-]+m?s?$/.test(row[at] ?? '')));
  const joinCells = (cells: readonly string[]): string =>
    cells
      .map((cell, at) => {
        const wide = widths[at] ?? 0;
        return isNumeric[at] === true ? cell.padStart(wide) : cell.padEnd(wide);
      })
      .join(GAP);
  const line = (cells: readonly string[]): readonly string[] => {
    const text = joinCells(cells).trimEnd();
    if (text.length <= width) return [text];
    return hanging(
      joinCells(cells.slice(0, -1)) + GAP,
      ' '.repeat(before),
      cells.at(-1) ?? '',
      width,
    );
  };
  return [paint(joinCells(head).trimEnd(), form, 'dim'), ...rows.flatMap(line)];
}

const RECORD_INDENT = '  ';

function record(
  head: readonly string[],
  [first = '', second = '', ...rest]: readonly string[],
  width: number,
): readonly string[] {
  const known = rest.flatMap((cell, at) => {
    const title = head[at + 2] ?? '';
    return cell === '-' ? [] : [title === '' ? cell : `${title} ${cell}`];
  });
  // Non-breaking spaces keep each title on the same line as its value.
  const text = known.map((part) => part.replaceAll(' ', NO_BREAK)).join(', ');
  return [
    `${first} ${second}`.trimEnd(),
    ...(known.length === 0 ? [] : wrap(text, width - RECORD_INDENT.length)).map(
      (line) => RECORD_INDENT + line.replaceAll(NO_BREAK, ' '),
    ),
  ];
}

const NO_BREAK = '\u00a0';

/** Joins names for a sentence: `a`, `a and b`, `a, b and c`. */
export function joined(names: readonly string[]): string {
  if (names.length < 2) return names[0] ?? '';
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1) ?? ''}`;
}

/** Describes the other members: a single name, "both others" or "all 4 others". */
export function others(names: readonly string[]): string {
  if (names.length < 2) return joined(names);
  return names.length === 2 ? 'both others' : `all ${names.length} others`;
}
