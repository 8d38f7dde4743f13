import type { Tool } from './formats.ts';

/** Whether a row passes one command of a pipeline; `null` stands for a command that is not understood. */
export type Filter = ((row: string) => boolean) | null;

/** Longer command lines are not read to their end. */
const MOST_COMMAND_CHARS = 600;
/** A word with its quotes, a pipe, or what ends the pipeline: a quote that is not closed was opened before it. */
const TOKEN = /(?:"[^"]*"|'[^']*'|\\.|[^\s"'\\|;`&]|&(?!&))+|[|;`"']|&&/g;

/** The commands of the pipeline that a line begins with, each as its words. */
export function pipelineOf(line: string): readonly (readonly string[])[] {
  const text = line
    .slice(0, MOST_COMMAND_CHARS)
    // Word processors and blogs turn hyphens and quotes into others; JSON escapes quotes.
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

/** Commands that pass every row on. */
const NEUTRAL = /^(?:(?:sort|cat|more|less|tee|column|nl|tac|uniq)\b|awk \{\s*print\b[^{}]*\}$)/;
const GREP = /^(?:[ef]?grep|findstr)$/;

/** The filters that commands after a pipe are; those that pass every row on are none. */
export function filtersOf(commands: readonly (readonly string[])[]): readonly Filter[] {
  return commands
    .map((words) => (words[0] === 'sudo' ? words.slice(1) : words))
    .filter((words) => !NEUTRAL.test(words.join(' ')))
    .map(([name = '', ...rest]) => {
      const command = name.toLowerCase().replace(/\.exe$/, '');
      return GREP.test(command) ? grep(rest, command === 'findstr') : null;
    });
}

const MOST_PATTERN_CHARS = 200;
/** In characters; what is in a longer line is not looked for. */
const LONGEST_ROW = 1_000;

/**
 * `grep`, its kin and `findstr` with patterns that cannot run long, as people use them in what they paste. Whatever is
 * cleverer is not known.
 */
function grep(words: readonly string[], isFindstr: boolean): Filter {
  const isOption = (word: string): boolean => (isFindstr ? /^\// : /^-./).test(word);
  const options = words.filter((word) => isOption(word) && !/^--colou?r/.test(word));
  const known = isFindstr ? /^\/[inv]$/i : /^-[EFPaeinvw]+$/;
  if (!options.every((word) => known.test(word))) return null;
  const flags = options.join('').toLowerCase();
  // `-e` stands before each of several patterns; `findstr "2181 2888"` finds either.
  const patterns = words
    .filter((word) => !isOption(word))
    .flatMap((word) => (isFindstr ? word.trim().split(/\s+/) : [word]));
  const source = patterns.join('|').replaceAll('\\|', '|');
  if (source === '' || !isQuick(source)) return null;
  try {
    const whole = flags.includes('w') ? `(?<!\\w)(?:${source})(?!\\w)` : source;
    const regex = new RegExp(whole, flags.includes('i') ? 'i' : '');
    return (row) => row.length > LONGEST_ROW || regex.test(row) !== flags.includes('v');
  } catch {
    return null;
  }
}

/** A paste may be a stranger's: a repeated group, or several repetitions, could run for ever. Some signs mean another thing here. */
function isQuick(source: string): boolean {
  const repetitions = source.match(/[*+{]/g)?.length ?? 0;
  return (
    source.length <= MOST_PATTERN_CHARS &&
    repetitions <= 1 &&
    !/\)[*+?{]|\[:|\\[1-9<>]|\(\?/.test(source)
  );
}

const HERE = '198.51.100.7';
const CLIENT = '203.0.113.9:40001';

/** How a tool prints a row, by which filters are tried. */
const ROWS: Readonly<Record<Tool, (ends: string, listens: boolean, program: string) => string>> = {
  netstat: (ends, listens, program) => `tcp 0 0 ${ends} ${wordOf(listens)} 1/${program}`,
  'bsd-netstat': (ends, listens) =>
    `tcp4 0 0 ${ends.replace(/:(?=\d+\b)/g, '.')} ${wordOf(listens)}`,
  'windows-netstat': (ends, listens) => `  TCP ${ends} ${wordOf(listens)}${listens ? 'ING' : ''} 1`,
  ss: (ends, listens, program) =>
    `${listens ? 'LISTEN' : 'ESTAB'} 0 50 ${ends} users:(("${program}",pid=1,fd=2))`,
  lsof: (ends, listens, program) =>
    `${program} 1 root 23u IPv4 23787 0t0 TCP ${ends.replace(' ', '->')} (${wordOf(listens)})`,
  columns: (ends, listens) => `${ends} ${wordOf(listens)}`,
  proc: () => '',
};

function wordOf(listens: boolean): string {
  return listens ? 'LISTEN' : 'ESTABLISHED';
}

/** Whether filters pass every listener, or every connection, of a port and a program. */
export function passAll(
  filters: readonly Filter[],
  tool: Tool,
  of: { readonly port: number; readonly listens: boolean; readonly programs: readonly string[] },
): boolean {
  if (filters.length === 0) return true;
  // Nobody greps for the hexadecimal digits of the kernel's table.
  if (tool === 'proc') return false;
  const ends = of.listens
    ? ['0.0.0.0', '::', HERE].map((address) => `${address}:${of.port} 0.0.0.0:*`)
    : [`${HERE}:${of.port} ${CLIENT}`, `${HERE}:40001 203.0.113.9:${of.port}`];
  return of.programs.some((program) =>
    ends
      .map((one) => ROWS[tool](one, of.listens, program))
      // A server that listens on both families has rows of tcp6.
      .flatMap((row) => [row, row.replace(/^tcp /, 'tcp6 ')])
      .every((row) => filters.every((filter) => filter?.(row) === true)),
  );
}
