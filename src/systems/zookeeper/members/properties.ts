/** One entry of a Java properties file. */
export interface Property {
  /** The number of the entry's first line, counted from 1. */
  readonly line: number;
  readonly key: string;
  readonly value: string;
}

interface LogicalLine {
  readonly line: number;
  readonly parts: string[];
}

const CONTROL_ESCAPES: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };

/**
 * Parses the format of `java.util.Properties`, including continuation lines and escapes. If a key is
 * repeated, its last value wins. Keys and values are trimmed, as ZooKeeper does after loading them.
 */
export function readProperties(text: string): readonly Property[] {
  const properties = splitLogicalLines(text).map(parseProperty);
  return [...new Map(properties.map((property) => [property.key, property])).values()];
}

/** Returns the value of a property, or null if it is not set. */
export function getProperty(properties: readonly Property[], key: string): string | null {
  return properties.findLast((property) => property.key === key)?.value ?? null;
}

function splitLogicalLines(text: string): LogicalLine[] {
  const lines: LogicalLine[] = [];
  let isContinuation = false;
  for (const [index, raw] of text.split(/\r\n|\r|\n/).entries()) {
    const trimmed = raw.replace(/^[ \t\f]+/, '');
    if (!isContinuation) {
      // Comments and blank lines are skipped. As in Java, a line with only a backslash counts as
      // blank and does not continue on the next line.
      if (/^(?:[#!]|\\?$)/.test(trimmed)) continue;
      lines.push({ line: index + 1, parts: [] });
    }
    isContinuation = endsWithContinuation(trimmed);
    lines.at(-1)?.parts.push(isContinuation ? trimmed.slice(0, -1) : trimmed);
  }
  return lines;
}

/** Whether a line ends with a backslash that is not itself escaped. */
function endsWithContinuation(text: string): boolean {
  let end = text.length;
  while (text[end - 1] === '\\') end -= 1;
  return (text.length - end) % 2 === 1;
}

/** Splits a line into its key and value at the first unescaped equals sign, colon or whitespace. */
function parseProperty({ line, parts }: LogicalLine): Property {
  const text = parts.join('');
  let end = 0;
  while (end < text.length && !'=: \t\f'.includes(text.charAt(end)))
    end += text[end] === '\\' ? 2 : 1;
  const value = text.slice(end).replace(/^[ \t\f]*[=:]?/, '');
  return {
    line,
    key: decodeEscapes(text.slice(0, end)).trim(),
    value: decodeEscapes(value).trim(),
  };
}

function decodeEscapes(text: string): string {
  return text.replace(/\\(u[\da-fA-F]{4}|.)/gs, (_, escaped: string) =>
    escaped.length === 1
      ? (CONTROL_ESCAPES[escaped] ?? escaped)
      : String.fromCharCode(Number.parseInt(escaped.slice(1), 16)),
  );
}
