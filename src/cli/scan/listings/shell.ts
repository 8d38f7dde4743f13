/**
 * The maximum number of characters of a shell command line that are parsed. The rest is ignored.
 */
const MAX_COMMAND_CHARS = 600;

/**
 * Matches a redirection, a shell word, a pipe or the end of the pipeline. An unmatched quote ends
 * the pipeline, as in `sh -c 'ss -tan'`.
 */
const TOKEN = /\d?>&?\s?[^\s|]*|(?:"[^"]*"|'[^']*'|\\.|[^\s"'\\|;`&>]|&(?!&))+|[|;`"']|&&/g;
const QUOTED = /"([^"]*)"|'([^']*)'|\\(.)/g;

/** Splits the pipeline at the start of a line into the argument lists of its commands. */
export function splitPipeline(line: string): readonly (readonly string[])[] {
  const text = line
    .slice(0, MAX_COMMAND_CHARS)
    // Restore plain dashes and quotes, because word processors and blogs replace them with
    // typographic ones, and JSON escapes quotes.
    .replace(/[\u2013\u2014\u2212]/g, '-')
    .replace(/[\u201c\u201d]|\\"/g, '"')
    .replace(/[\u2018\u2019]/g, "'");
  const commands: string[][] = [[]];
  for (const [token] of text.matchAll(TOKEN)) {
    if (/^(?:[;`#]|&&|["']$)/.test(token)) break;
    if (token === '|') commands.push([]);
    else if (!/^\d?>/.test(token)) commands.at(-1)?.push(token.replace(QUOTED, '$1$2$3'));
  }
  return commands.filter((args) => args.length > 0);
}

const LONG_OPTIONS: ReadonlyMap<string, string> = new Map([
  ['--all', 'a'],
  ['--listening', 'l'],
  ['--inet', '4'],
  ['--inet6', '6'],
  ['--ipv4', '4'],
  ['--ipv6', '6'],
]);

/** Returns the option letters of a `netstat` or `ss` command, such as `tan` for `-t --all -n`. */
export function collectShortFlagLetters(args: readonly string[]): string {
  return args
    .filter((arg) => /^[-/]/.test(arg))
    .map((arg) => (arg.startsWith('--') ? (LONG_OPTIONS.get(arg) ?? '') : arg.slice(1)))
    .join('');
}
