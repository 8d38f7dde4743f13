/** The maximum line width, which also applies if the output is not a terminal. */
const MAX_LINE_WIDTH = 100;
const MIN_LINE_WIDTH = 50;
/**
 * If the terminal is narrower than this, two-column text such as the option help is stacked
 * vertically.
 */
const MIN_TWO_COLUMN_WIDTH = 80;

/**
 * Returns the width at which output is wrapped: the `COLUMNS` environment variable or else the
 * terminal's width, clamped to `MIN_LINE_WIDTH` and `MAX_LINE_WIDTH`.
 */
export function chooseLineWidth(
  variable: string | undefined,
  terminal: number | undefined,
): number {
  const given = /^[1-9]\d{0,5}$/.test(variable ?? '')
    ? Number(variable)
    : (terminal ?? MAX_LINE_WIDTH);
  return Math.min(Math.max(given, MIN_LINE_WIDTH), MAX_LINE_WIDTH);
}

const LEFT_WIDTH = 30;
const NARROW_INDENT = '      ';

/**
 * Formats two aligned columns. The left cell gets its own line if it is too wide or the terminal is
 * narrow.
 */
export function formatTwoColumns(
  rows: readonly (readonly [string, string])[],
  width: number,
): readonly string[] {
  return width < MIN_TWO_COLUMN_WIDTH ? formatStacked(rows, width) : formatSideBySide(rows, width);
}

function formatSideBySide(
  rows: readonly (readonly [string, string])[],
  width: number,
): readonly string[] {
  const indent = ' '.repeat(LEFT_WIDTH);
  return rows.flatMap(([left, right]) => {
    const [first = '', ...rest] = wrapTextToWidth(right, width - LEFT_WIDTH);
    const start = `  ${left}`;
    const head =
      start.length < LEFT_WIDTH - 1 ? [start.padEnd(LEFT_WIDTH) + first] : [start, indent + first];
    return [...head, ...rest.map((line) => indent + line)];
  });
}

function formatStacked(
  rows: readonly (readonly [string, string])[],
  width: number,
): readonly string[] {
  return rows.flatMap(([left, right]) => [
    `  ${left}`,
    ...wrapTextToWidth(right, width - NARROW_INDENT.length).map((line) => NARROW_INDENT + line),
  ]);
}

/** Wraps text at spaces. A word longer than `width` gets its own line. */
export function wrapTextToWidth(text: string, width: number): readonly string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line);
      line = word;
    } else {
      line = line === '' ? word : `${line} ${word}`;
    }
  }
  return [...lines, line];
}

/** Wraps text with the prefix `first` on the first line and `rest` on the following lines. */
export function wrapWithIndent(
  first: string,
  rest: string,
  text: string,
  width: number,
): readonly string[] {
  return wrapTextToWidth(text, width - Math.max(first.length, rest.length)).map(
    (line, at) => (at === 0 ? first : rest) + line,
  );
}
