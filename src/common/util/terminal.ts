import { joinWithAnd } from './pure/lists.ts';
import { wrapTextToWidth, wrapWithIndent } from './text-layout.ts';
import { maskUrlPasswords } from './url-passwords.ts';

export interface TerminalFormat {
  readonly colour: boolean;
  /** Maximum number of characters per line. */
  readonly width: number;
}

/** A command's output streams and their format. */
export interface TerminalOutput extends TerminalFormat {
  readonly out: (text: string) => void;
  readonly error: (text: string) => void;
}

const STYLES = { bold: '1', dim: '2', red: '31', green: '32', yellow: '33' } as const;
export type Style = keyof typeof STYLES;

export function applyStyle(
  text: string,
  { colour }: Pick<TerminalFormat, 'colour'>,
  ...styles: Style[]
): string {
  if (!colour || styles.length === 0) return text;
  return `\u001b[${styles.map((style) => STYLES[style]).join(';')}m${text}\u001b[0m`;
}

/** Matches the characters that control a terminal, break a line or reorder the displayed text. */
const CONTROL_CHARACTER = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

const ESCAPE = '\u001b';
const STYLE_CODE = `(?:0|${Object.values(STYLES).join('|')})`;
/** Matches what follows the escape character in a sequence that `applyStyle` writes. */
const STYLE_PARAMETERS = new RegExp(String.raw`^\[${STYLE_CODE}(?:;${STYLE_CODE}){0,4}m`);
const MAX_STYLE_CHARS = 20;

/**
 * Makes text safe for a terminal. Each control character except a tab or a line ending is replaced
 * with an escape such as `\u001b`, which leaves the value of a JSON document unchanged. If `colour`
 * is true, the sequences that `applyStyle` writes are kept.
 */
export function escapeControlCharacters(
  text: string,
  { colour }: Pick<TerminalFormat, 'colour'> = { colour: false },
): string {
  return text.replace(CONTROL_CHARACTER, (character: string, at: number) => {
    if (character === '\n' || character === '\t' || text.startsWith('\r\n', at)) return character;
    const isStyle =
      character === ESCAPE && STYLE_PARAMETERS.test(text.slice(at + 1, at + MAX_STYLE_CHARS));
    if (colour && isStyle) return character;
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}

/** Replaces each run of control characters with a space, so that the text stays on one line. */
export function replaceControlCharacters(text: string): string {
  return text.replace(new RegExp(`${CONTROL_CHARACTER.source}+`, 'gu'), ' ');
}

/**
 * Matches an operating system command, a control sequence or a short escape sequence (ECMA-48). No
 * alternative can read past the next escape character, so unterminated sequences take linear time.
 * Node.js's `stripVTControlCharacters` takes quadratic time for them.
 */
const ESCAPE_SEQUENCE = new RegExp(
  [
    `${ESCAPE}\\][^\u0007\u009c${ESCAPE}]*(?:[\u0007\u009c]|${ESCAPE}\\\\)`,
    `(?:${ESCAPE}\\[|\u009b)[0-?]*[!-/]*[@-~]`,
    `${ESCAPE}(?:[()#][0-9A-Z]|[78<=>A-Zc])`,
  ].join('|'),
  'g',
);

/** Removes colours and other complete escape sequences from captured terminal output. */
export function stripEscapeSequences(text: string): string {
  return text.replace(ESCAPE_SEQUENCE, '');
}

const MAX_LINE_CHARS = 300;

/**
 * Converts untrusted text to a single line of bounded length, without control characters and
 * without the passwords of URLs. Passwords are masked first, because a truncated URL may no longer
 * be recognizable.
 */
export function sanitizeLine(text: string, maxChars = MAX_LINE_CHARS): string {
  const line = maskUrlPasswords(text)
    .slice(0, maxChars * 2)
    .replace(/\s+/g, ' ')
    .replace(/[^\P{C}]/gu, '?')
    .trim();
  return line.length > maxChars ? `${line.slice(0, maxChars)}…` : line;
}

export const COLUMN_GAP = '  ';

/** A table cell's text and its optional style. */
export type Cell = readonly [string, Style?];

/** Pads the cells so that the columns line up. */
export function alignColumns(
  rows: readonly (readonly Cell[])[],
  form: Pick<TerminalFormat, 'colour'>,
): string[] {
  const widths = measureColumns(rows.map((row) => row.map(([text]) => text)));
  return rows.map((row) =>
    row
      .map(([text, style], at) => {
        const room = at === row.length - 1 ? '' : ' '.repeat((widths[at] ?? 0) - text.length);
        return applyStyle(text, form, ...(style === undefined ? [] : [style])) + room;
      })
      .join(COLUMN_GAP)
      .trimEnd(),
  );
}

function measureColumns(rows: readonly (readonly string[])[]): number[] {
  return (rows[0] ?? []).map((_, at) => Math.max(...rows.map((row) => row[at]?.length ?? 0)));
}

/**
 * The minimum width of a table's last column. If the terminal leaves less room, each row is printed
 * as a heading followed by labeled values.
 */
const MIN_LAST_COLUMN_WIDTH = 20;

/**
 * Formats a table that fits the terminal, with numbers aligned right. If the table is too wide, its
 * last column wraps. If that is not enough, each row becomes a record: the first two cells as a
 * heading, then the non-empty cells with their column titles.
 */
export function formatTable(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  form: TerminalFormat,
): readonly string[] {
  const { width } = form;
  const widths = measureColumns([head, ...rows]);
  const before = widths.slice(0, -1).reduce((sum, one) => sum + one + COLUMN_GAP.length, 0);
  const last = widths.at(-1) ?? 0;
  if (before + last > width && width - before < MIN_LAST_COLUMN_WIDTH) {
    return rows.flatMap((row) => formatRecord(head, row, width));
  }
  const isNumeric = head.map((_, at) => rows.every((row) => /^[\d.-]+m?s?$/.test(row[at] ?? '')));
  const joinCells = (cells: readonly string[]): string =>
    cells
      .map((cell, at) => {
        const wide = widths[at] ?? 0;
        return isNumeric[at] === true ? cell.padStart(wide) : cell.padEnd(wide);
      })
      .join(COLUMN_GAP);
  const line = (cells: readonly string[]): readonly string[] => {
    const text = joinCells(cells).trimEnd();
    if (text.length <= width) return [text];
    return wrapWithIndent(
      joinCells(cells.slice(0, -1)) + COLUMN_GAP,
      ' '.repeat(before),
      cells.at(-1) ?? '',
      width,
    );
  };
  return [applyStyle(joinCells(head).trimEnd(), form, 'dim'), ...rows.flatMap(line)];
}

const RECORD_INDENT = '  ';

function formatRecord(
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
    ...(known.length === 0 ? [] : wrapTextToWidth(text, width - RECORD_INDENT.length)).map(
      (line) => RECORD_INDENT + line.replaceAll(NO_BREAK, ' '),
    ),
  ];
}

const NO_BREAK = '\u00a0';

/** Describes the other members: a single name, "both others" or "all 4 others". */
export function describeOtherMembers(names: readonly string[]): string {
  if (names.length < 2) return joinWithAnd(names);
  return names.length === 2 ? 'both others' : `all ${names.length} others`;
}
