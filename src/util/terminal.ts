import { hanging, wrap } from './text-layout.ts';

/** How text is printed for a person. */
export interface Form {
  readonly colour: boolean;
  /** The most characters in a line. */
  readonly width: number;
}

/** Where a command prints, and how. */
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

/** A stranger's words as one line of bounded length that cannot steer a terminal. */
export function printable(text: string, mostChars = LONGEST_LINE): string {
  const line = text
    .slice(0, mostChars * 2)
    .replace(/\s+/g, ' ')
    .replace(/[^\P{C}]/gu, '?')
    .trim();
  return line.length > mostChars ? `${line.slice(0, mostChars)}…` : line;
}

/** Between the columns of a table. */
export const GAP = '  ';

/** A cell's text, and its colour where it has one. */
export type Cell = readonly [string, Style?];

/** Rows with their cells below each other, as wide as they must be. */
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

/** What the last column keeps of a terminal before the rows are written as records. */
const LEAST_LAST = 20;

/**
 * A table in lines of at most `width`: columns as wide as their widest cell, numbers to the right. Where that is
 * too wide its last column is broken into lines, and where even that does not help each row is a record: its first
 * two cells, then every other one after its title, without the empty ones (`-`). The first line is the head, but
 * records have none.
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
  const joined = (cells: readonly string[]): string =>
    cells
      .map((cell, at) => {
        const wide = widths[at] ?? 0;
        return isNumeric[at] === true ? cell.padStart(wide) : cell.padEnd(wide);
      })
      .join(GAP);
  const line = (cells: readonly string[]): readonly string[] => {
    const text = joined(cells).trimEnd();
    if (text.length <= width) return [text];
    return hanging(joined(cells.slice(0, -1)) + GAP, ' '.repeat(before), cells.at(-1) ?? '', width);
  };
  return [paint(joined(head).trimEnd(), form, 'dim'), ...rows.flatMap(line)];
}

const RECORD_INDENT = '  ';

function record(
  head: readonly string[],
  [first = '', second = '', ...others]: readonly string[],
  width: number,
): readonly string[] {
  const known = others.flatMap((cell, at) => {
    const title = head[at + 2] ?? '';
    return cell === '-' ? [] : [title === '' ? cell : `${title} ${cell}`];
  });
  // A title stays with its value: a space that must not break is put in for the length of the wrapping.
  const text = known.map((part) => part.replaceAll(' ', NO_BREAK)).join(', ');
  return [
    `${first} ${second}`.trimEnd(),
    ...(known.length === 0 ? [] : wrap(text, width - RECORD_INDENT.length)).map(
      (line) => RECORD_INDENT + line.replaceAll(NO_BREAK, ' '),
    ),
  ];
}

const NO_BREAK = '\u00a0';

/** Names in a sentence: `a`, `a and b`, `a, b and c`. */
export function joined(names: readonly string[]): string {
  if (names.length < 2) return names[0] ?? '';
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1) ?? ''}`;
}

/** The other members as one group, by their number where there are several. */
export function others(names: readonly string[]): string {
  if (names.length < 2) return joined(names);
  return names.length === 2 ? 'both others' : `all ${names.length} others`;
}
