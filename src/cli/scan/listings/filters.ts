import type { Endpoint, TcpState } from '../../../common/model/socket.ts';
import { compileGrepPatterns, type GrepPatternOptions } from './pattern.ts';

/**
 * One line of netstat, ss or lsof output, as the input to an emulated filter. `grep` tests `text`.
 * The filter arguments of `ss` and `lsof` test `local` and `remote`.
 */
export interface SocketOutputLine {
  readonly text: string;
  readonly local: Endpoint;
  readonly remote: Endpoint;
}

/**
 * Emulates a filter in a pasted command line, such as `grep 8080`, and returns true if the filter
 * would print the socket. `null` represents a filter that cannot be emulated.
 */
export type SocketLineFilter = ((row: SocketOutputLine) => boolean) | null;

/**
 * Describes which sockets a netstat, ss or lsof command line prints. For example, `ss -ltn` prints
 * listeners but no connections.
 */
export interface SocketCommandFilters {
  readonly listeners: boolean;
  readonly connections: boolean;
  /**
   * Set if the pasted command, such as `ss -4`, lists only one address family or only some
   * processes.
   */
  readonly part: 'one-family' | 'some-processes' | null;
  readonly filters: readonly SocketLineFilter[];
  /** If `ss` filters by a single state, it omits the state column. This field holds that state. */
  readonly onlyState?: TcpState;
}

/** Matches shell commands, such as `sort`, that do not remove sockets from piped output. */
const NON_FILTERING_COMMAND =
  /^(?:sort|cat|more|less|most|tee|column|nl|tac|uniq|(?:un)?expand|dos2unix|fold)$/;

/**
 * Converts the piped commands of a pasted command line, such as the `grep` in `netstat -tan | grep
 * 8080`, to functions that emulate them. Commands that remove no sockets, such as `sort`, are
 * skipped. `headerLines` is the number of lines that precede the first socket in the output.
 */
export function parsePipelineFilters(
  commands: readonly (readonly string[])[],
  headerLines: number,
): readonly SocketLineFilter[] {
  return commands.flatMap((command) => {
    const [path = '', ...args] = command[0] === 'sudo' ? command.slice(1) : command;
    const name = path.toLowerCase().replace(/^.*[\\/]|\.exe$/g, '');
    return keepsAllRows(name, args, headerLines) ? [] : [parseFilter(name, args)];
  });
}

function keepsAllRows(name: string, args: readonly string[], headerLines: number): boolean {
  if (name.endsWith('awk')) return /^\s*\{\s*print\b[^{}]*\}\s*$/.test(args.at(-1) ?? '');
  if (name !== 'tail') return NON_FILTERING_COMMAND.test(name);
  const firstLine = /^(?:-n ?)?\+(\d)$/.exec(args.join(' '))?.[1];
  return firstLine !== undefined && Number(firstLine) <= headerLines + 1;
}

function parseFilter(name: string, args: readonly string[]): SocketLineFilter {
  if (/^(?:[zef]?grep|rg|ag)$/.test(name)) return parseGrep(name, args);
  if (/^[gmn]?awk$/.test(name)) return parseAwk(args.at(-1) ?? '');
  if (name === 'findstr' || name === 'find') return parseWindowsFind(name, args);
  if (name === 'select-string' || name === 'sls') return parseSelectString(args);
  return name === 'sed' ? parseSed(args) : null;
}

function createTextFilter(
  patterns: readonly string[],
  options: GrepPatternOptions & { readonly invert?: boolean },
): SocketLineFilter {
  const matches = compileGrepPatterns(patterns, options);
  return matches && (({ text }) => matches(text) !== (options.invert ?? false));
}

const LONG_GREP_OPTIONS: ReadonlyMap<string, string> = new Map([
  ['--regexp', '-e'],
  ['--extended-regexp', '-E'],
  ['--perl-regexp', '-P'],
  ['--fixed-strings', '-F'],
  ['--ignore-case', '-i'],
  ['--invert-match', '-v'],
  ['--word-regexp', '-w'],
  ['--line-number', '-n'],
  ['--text', '-a'],
]);

/**
 * Matches grep options that can be ignored, because they only affect colours, buffering and context
 * lines and never hide a matching line.
 */
const GREP_OUTPUT_OPTION = /^--(?:$|colou?r|line-buffered|no-|(?:after-|before-)?context=)/;

function parseGrep(name: string, allArgs: readonly string[]): SocketLineFilter {
  const args = allArgs
    .filter((arg, i) => !GREP_OUTPUT_OPTION.test(arg) && !/^-\w*[ABC]$/.test(allArgs[i - 1] ?? ''))
    .map((arg) => LONG_GREP_OPTIONS.get(arg) ?? arg.replace(/^--regexp=/, ''));
  const options = args.filter((arg) => arg.startsWith('-'));
  // Treat a grep command with any other option as unsupported. For example, `-m` and `-o` print
  // only some of the matching lines or parts of them.
  if (!options.every((option) => /^-[ABCEFGHIPaehinsvw\d]+$/.test(option))) return null;
  const flags = options.join('');
  const isBasic = /^z?grep$/.test(name) && !/[EP]/.test(flags);
  const regexSyntax = isBasic ? 'basic' : 'extended';
  return createTextFilter(
    args.filter((arg) => !arg.startsWith('-')),
    {
      syntax: name === 'fgrep' || flags.includes('F') ? 'literal' : regexSyntax,
      ignoreCase: flags.includes('i'),
      wholeWord: flags.includes('w'),
      invert: flags.includes('v'),
    },
  );
}

/**
 * Converts a simple awk program to a function that tests a line. It supports `/PATTERN/`, `$N ~
 * /PATTERN/` and `$N == "TEXT"`, and ignores a trailing `{…}` action.
 */
function parseAwk(program: string): SocketLineFilter {
  const condition = program.replace(/\{[^{}]*\}\s*$/, '').trim();
  const match = /^(?:\$(\d)\s*(~|==)\s*)?(?:\/([^/]+)\/|"([^"]*)")$/.exec(condition);
  if (match === null) return null;
  const [, column = '0', operator, regex, quoted = ''] = match;
  const matches =
    operator === '=='
      ? (field: string) => field === quoted
      : compileGrepPatterns([regex ?? quoted], { syntax: 'extended' });
  if (matches === null) return null;
  return ({ text }) => matches([text, ...text.trim().split(/\s+/)][Number(column)] ?? '');
}

/** Parses `sed -n '/PATTERN/p'`. */
function parseSed(args: readonly string[]): SocketLineFilter {
  const pattern = /^\/([^/]+)\/p$/.exec(args.at(-1) ?? '')?.[1];
  if (pattern === undefined || !args.includes('-n')) return null;
  const isExtended = args.includes('-E') || args.includes('-r');
  return createTextFilter([pattern], { syntax: isExtended ? 'extended' : 'basic' });
}

/**
 * Converts a Windows `find` or `findstr` command to a function that tests a line. `findstr "2181
 * 2888"` matches either number, whereas `find` and `findstr /c:` match the whole string.
 */
function parseWindowsFind(name: 'find' | 'findstr', args: readonly string[]): SocketLineFilter {
  const phrases = args.filter((arg) => /^\/c:/i.test(arg)).map((arg) => arg.slice(3));
  const operands = args.filter((arg) => !arg.startsWith('/'));
  const options = args.filter((arg) => /^\/(?!c:)/i.test(arg)).map((arg) => arg.toLowerCase());
  if (!options.every((option) => /^\/[ilnrv]$/.test(option))) return null;
  const isPhrase = name === 'find' || phrases.length > 0;
  return createTextFilter(
    isPhrase ? [...phrases, ...operands] : operands.flatMap((arg) => arg.trim().split(/\s+/)),
    {
      syntax: isPhrase && !options.includes('/r') ? 'literal' : 'basic',
      ignoreCase: options.includes('/i'),
      invert: options.includes('/v'),
    },
  );
}

/** Parses PowerShell's `Select-String`, which takes a comma-separated list of patterns. */
function parseSelectString(args: readonly string[]): SocketLineFilter {
  const options = args.map((arg) => arg.toLowerCase());
  const patterns = args.filter((arg) => !arg.startsWith('-')).flatMap((arg) => arg.split(','));
  return createTextFilter(
    patterns.filter((pattern) => pattern !== ''),
    {
      syntax: options.includes('-simplematch') ? 'literal' : 'extended',
      ignoreCase: !options.includes('-casesensitive'),
      invert: options.includes('-notmatch'),
    },
  );
}
