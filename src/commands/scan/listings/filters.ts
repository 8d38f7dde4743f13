import type { ListingTool } from './formats.ts';

/**
 * Tests whether a row passes one command of a pipeline. `null` represents an unsupported command.
 */
export type RowFilter = ((row: string) => boolean) | null;

/** Longer command lines are truncated before parsing. */
const MAX_COMMAND_CHARS = 600;
/**
 * Matches a shell word, a pipe or the end of the pipeline. An unmatched quote ends the pipeline, as
 * in `sh -c 'ss -tan'`.
 */
const TOKEN = /(?:"[^"]*"|'[^']*'|\\.|[^\s"'\\|;`&]|&(?!&))+|[|;`"']|&&/g;

/** Splits the pipeline at the start of a line into the argument lists of its commands. */
export function splitPipeline(line: string): readonly (readonly string[])[] {
  const text = line
    .slice(0, MAX_COMMAND_CHARS)
    // Word processors and blogs substitute typographic dashes and quotes, and JSON escapes quotes.
    .replace(/[\u2013\u2014\u2212]/g, '-')
    .replace(/[\u201c\u201d]|\\"/g, '"')
    .replace(/[\u2018\u2019]/g, "'")
    .replace(/\d?>&?\s?[^\s|]*/g, ' ');
  const commands: string[][] = [[]];
  for (const [token] of text.matchAll(TOKEN)) {
    if (/^(?:[;`#]|&&|["']$)/.test(token)) break;
    if (token === '|') commands.push([]);
    else commands.at(-1)?.push(token.replace(/["']/g, ''));
  }
  return commands.filter((words) => words.length > 0);
}

/** Matches commands that remove no rows. */
const NEUTRAL = /^(?:(?:sort|cat|more|less|tee|column|nl|tac|uniq)\b|awk \{\s*print\b[^{}]*\}$)/;
const GREP = /^(?:[ef]?grep|findstr)$/;

/** Converts the commands after a pipe to filters. Commands that remove no rows are skipped. */
export function parseFilters(commands: readonly (readonly string[])[]): readonly RowFilter[] {
  return commands
    .map((words) => (words[0] === 'sudo' ? words.slice(1) : words))
    .filter((words) => !NEUTRAL.test(words.join(' ')))
    .map(([name = '', ...rest]) => {
      const command = name.toLowerCase().replace(/\.exe$/, '');
      return GREP.test(command) ? parseGrep(rest, command === 'findstr') : null;
    });
}

const MAX_PATTERN_CHARS = 200;
/** Longer rows pass without being matched, which limits the time that a pattern can take. */
const MAX_ROW_CHARS = 1_000;

/**
 * Converts a `grep`, `egrep`, `fgrep` or `findstr` command to a filter. Returns `null` for
 * unsupported options and for patterns that could be slow.
 */
function parseGrep(words: readonly string[], isFindstr: boolean): RowFilter {
  const isOption = (word: string): boolean => (isFindstr ? /^\// : /^-./).test(word);
  const options = words.filter((word) => isOption(word) && !/^--colou?r/.test(word));
  const known = isFindstr ? /^\/[inv]$/i : /^-[EFPaeinvw]+$/;
  if (!options.every((word) => known.test(word))) return null;
  const flags = options.join('').toLowerCase();
  // Several patterns are alternatives, both in `grep -e 2181 -e 2888` and in `findstr "2181 2888"`.
  const patterns = words
    .filter((word) => !isOption(word))
    .flatMap((word) => (isFindstr ? word.trim().split(/\s+/) : [word]));
  const source = patterns.join('|').replaceAll('\\|', '|');
  if (source === '' || !isSafePattern(source)) return null;
  try {
    const whole = flags.includes('w') ? `(?<!\\w)(?:${source})(?!\\w)` : source;
    const regex = new RegExp(whole, flags.includes('i') ? 'i' : '');
    return (row) => row.length > MAX_ROW_CHARS || regex.test(row) !== flags.includes('v');
  } catch {
    return null;
  }
}

/**
 * Rejects patterns that could backtrack catastrophically, because pasted text is untrusted. It also
 * rejects syntax that has different meanings in grep and JavaScript.
 */
function isSafePattern(source: string): boolean {
  const repetitions = source.match(/[*+{]/g)?.length ?? 0;
  return (
    source.length <= MAX_PATTERN_CHARS &&
    repetitions <= 1 &&
    !/\)[*+?{]|\[:|\\[1-9<>]|\(\?/.test(source)
  );
}

const SAMPLE_ADDRESS = '198.51.100.7';
const SAMPLE_CLIENT = '203.0.113.9:40001';

/** Templates for sample rows in each tool's format, against which filters are tested. */
const SAMPLE_ROWS: Readonly<
  Record<ListingTool, (ends: string, listens: boolean, program: string) => string>
> = {
  netstat: (ends, listens, program) => `tcp 0 0 ${ends} ${formatState(listens)} 1/${program}`,
  'bsd-netstat': (ends, listens) =>
    `tcp4 0 0 ${ends.replace(/:(?=\d+\b)/g, '.')} ${formatState(listens)}`,
  'windows-netstat': (ends, listens) =>
    `  TCP ${ends} ${formatState(listens)}${listens ? 'ING' : ''} 1`,
  ss: (ends, listens, program) =>
    `${listens ? 'LISTEN' : 'ESTAB'} 0 50 ${ends} users:(("${program}",pid=1,fd=2))`,
  lsof: (ends, listens, program) =>
    `${program} 1 root 23u IPv4 23787 0t0 TCP ${ends.replace(' ', '->')} (${formatState(listens)})`,
  columns: (ends, listens) => `${ends} ${formatState(listens)}`,
  proc: () => '',
};

function formatState(listens: boolean): string {
  return listens ? 'LISTEN' : 'ESTABLISHED';
}

/**
 * Returns whether the filters pass every listener (or every connection) on a port, for at least one
 * of the programs.
 */
export function passesAllRows(
  filters: readonly RowFilter[],
  tool: ListingTool,
  target: {
    readonly port: number;
    readonly listens: boolean;
    readonly programs: readonly string[];
  },
): boolean {
  if (filters.length === 0) return true;
  // /proc/net/tcp prints ports in hexadecimal, and filters on that format are not supported.
  if (tool === 'proc') return false;
  const ends = target.listens
    ? ['0.0.0.0', '::', SAMPLE_ADDRESS].map((address) => `${address}:${target.port} 0.0.0.0:*`)
    : [
        `${SAMPLE_ADDRESS}:${target.port} ${SAMPLE_CLIENT}`,
        `${SAMPLE_ADDRESS}:40001 203.0.113.9:${target.port}`,
      ];
  return target.programs.some((program) =>
    ends
      .map((one) => SAMPLE_ROWS[tool](one, target.listens, program))
      // A dual-stack server's rows start with tcp6.
      .flatMap((row) => [row, row.replace(/^tcp /, 'tcp6 ')])
      .every((row) => filters.every((filter) => filter?.(row) === true)),
  );
}
