/**
 * Finds the settings in a command line or a shell script. The code does not follow the shell's grammar,
 * because a setting can be anywhere: in an argument, a variable, an `echo` or a here-document. It
 * searches for the names of settings instead, and reads the value that follows each name.
 */
import type { ServerConfigSetting } from '../../shared/from-settings.ts';
import { createSetting, unescapeProperties } from './setting.ts';

/** Matches `name=`, `--name=` and `-Dname=` at the start, or after a space, a quote or a semicolon. */
const NAME_BEFORE_EQUALS = /(?:^|[\s"';])(-{0,2}[A-Za-z][\w.-]*)=/g;
/** Matches `-name ` and `--name ` at the start of a word, unless another flag follows. */
const FLAG_BEFORE_SPACE = /(?<=^|\s)(--?[A-Za-z][\w.-]*)\s+(?![\s-])/g;
/** Matches the characters that end a value without quotes. */
const END_OF_WORD = /[\s"'\\]/;

/** Scripts nest two kinds of quotes. The limit keeps the time linear if escapes hide further levels. */
const MAX_QUOTE_DEPTH = 4;

interface Value {
  /** The value without its quotes. */
  readonly text: string;
  readonly isQuoted: boolean;
  /** The index of the first character after the value and its closing quote. */
  readonly end: number;
}

interface NamedValue {
  readonly name: string;
  readonly value: Value;
}

/**
 * Extracts settings from a container's command and arguments, including inline shell scripts. The result
 * lists all settings of the form `name=value` before those of the form `--name value`.
 */
export function parseCommand(args: readonly string[], quoteDepth = 0): ServerConfigSetting[] {
  const script = unescapeProperties(args.join('\n'));
  return [
    ...findNamedValues(script, NAME_BEFORE_EQUALS),
    ...findNamedValues(script, FLAG_BEFORE_SPACE),
  ].flatMap(({ name, value }) => [
    createSetting(name, value.text),
    ...parseQuotedSettings(value, quoteDepth),
  ]);
}

/** Extracts the settings inside a quoted value, as in `OPTS="-Da=1 -Db=2"` or `--servers "a=1;b=2"`. */
function parseQuotedSettings({ text, isQuoted }: Value, quoteDepth: number): ServerConfigSetting[] {
  if (!isQuoted || !text.includes('=') || quoteDepth >= MAX_QUOTE_DEPTH) return [];
  return parseCommand(text.split(';'), quoteDepth + 1);
}

/** Reads the script once from left to right, and returns each name that is followed by a value. */
function findNamedValues(script: string, namePattern: RegExp): NamedValue[] {
  const found: NamedValue[] = [];
  const names = new RegExp(namePattern);
  for (let match = names.exec(script); match !== null; match = names.exec(script)) {
    const value = readValue(script, names.lastIndex);
    if (value === null) continue;
    found.push({ name: match[1] ?? '', value });
    // The search continues after the value, so that a name inside the value is not found here.
    names.lastIndex = value.end;
  }
  return found;
}

/** Reads a quoted string or a word. Returns null if there is none, or if the quote is never closed. */
function readValue(script: string, start: number): Value | null {
  const first = script.charAt(start);
  if (first === '"' || first === "'") {
    const closing = script.indexOf(first, start + 1);
    if (closing === -1) return null;
    return { text: script.slice(start + 1, closing), isQuoted: true, end: closing + 1 };
  }
  let end = start;
  while (end < script.length && !END_OF_WORD.test(script.charAt(end))) end += 1;
  return end === start ? null : { text: script.slice(start, end), isQuoted: false, end };
}
