import type { TcpState } from '../../../model/socket.ts';
import { parseFilters, type RowFilter, splitPipeline } from './filters.ts';
import { parseStateName } from './row.ts';

/** Describes which sockets a command prints. */
export interface SocketSelection {
  readonly listeners: boolean;
  readonly connections: boolean;
  /**
   * Set if the command covers only one address family or some processes, and so may miss the
   * server.
   */
  readonly part: 'one-family' | 'some-processes' | null;
  readonly filters: readonly RowFilter[];
}

/** A command line in the pasted text that lists sockets. */
export interface ListingCommand extends SocketSelection {
  readonly tool: 'netstat' | 'ss' | 'lsof' | 'proc';
  readonly text: string;
  /** If `ss` filters by a single state, it omits the state column. This field holds that state. */
  readonly onlyState?: TcpState;
}

const ANY_TOOL = /netstat|ss|lsof|\/proc\//i;
const TOOL = /(?<=^|[\s;&|`'"(（:：#$%>\]/\\])(netstat|ss|lsof)(?:\.exe)?(?=$|[\s`'"|])/gi;
const PROC =
  /(?<![\w/-])(?:cat|more|less|head|tail|e?grep)\s[^|;]{0,200}?\/proc\/[\w/*$]{0,40}net\/tcp/g;

/**
 * Parses the last command in a line that lists sockets, or returns `null`. Any text may precede the
 * command, such as a prompt, `sudo` or `kubectl exec POD --`. A tool's name in a sentence counts
 * only if options follow it.
 */
export function parseListingCommand(whole: string): ListingCommand | null {
  if (!ANY_TOOL.test(whole)) return null;
  const line = whole.slice(0, 4000);
  const proc = [...line.matchAll(PROC)].at(-1);
  if (proc !== undefined) return parseProcCommand(line.slice(proc.index));
  for (const match of [...line.matchAll(TOOL)].reverse()) {
    const command = parseToolCommand(line.slice(match.index), line.slice(0, match.index));
    if (command !== null) return command;
  }
  return null;
}

function parseToolCommand(text: string, before: string): ListingCommand | null {
  const [[name = '', ...args] = [], ...rest] = splitPipeline(text);
  const tool = /^ss/i.test(name) ? 'ss' : /^lsof/i.test(name) ? 'lsof' : 'netstat';
  const hasOptions = args[0]?.startsWith('-') === true;
  const atPrompt = /(?:^|[$#%>]\s?|\bsudo\s|--\s)$/.test(before.slice(-40).trimStart());
  if (!hasOptions && !(atPrompt && (args.length === 0 || tool === 'ss'))) return null;
  const selection =
    tool === 'ss'
      ? parseSsArguments(args)
      : tool === 'lsof'
        ? parseLsofArguments(args, ROOT.test(before.slice(-200)))
        : parseNetstatArguments(args);
  const filters = [...selection.filters, ...parseFilters(rest)];
  return { ...selection, tool, text: text.slice(0, 200).trim(), filters };
}

function parseProcCommand(text: string): ListingCommand {
  const [words = [], ...rest] = splitPipeline(text);
  const files = words.filter((word) => word.includes('/net/tcp'));
  const isBoth = files.length > 1 || files.some((file) => /[*}]$/.test(file));
  const isWhole = /^(?:cat|more|less)$/.test(words[0] ?? '');
  return {
    tool: 'proc',
    text: text.slice(0, 200).trim(),
    listeners: true,
    connections: true,
    part: isBoth ? null : 'one-family',
    filters: [...(isWhole ? [] : [null]), ...parseFilters(rest)],
  };
}

const LONG_OPTIONS: ReadonlyMap<string, string> = new Map([
  ['--all', 'a'],
  ['--listening', 'l'],
  ['--inet', '4'],
  ['--inet6', '6'],
  ['--ipv4', '4'],
  ['--ipv6', '6'],
]);

/**
 * Returns the letters of all options, whether they are combined (`-tan`) or separate (`-t -a -n`).
 */
function collectOptionLetters(args: readonly string[]): string {
  return args
    .filter((word) => /^[-/]/.test(word))
    .map((word) => (word.startsWith('--') ? (LONG_OPTIONS.get(word) ?? '') : word.slice(1)))
    .join('');
}

/**
 * Parses the arguments of net-tools, BusyBox, BSD or Windows `netstat`. Listeners require `-a` or
 * `-l`, and `-l` alone omits connections.
 */
function parseNetstatArguments(args: readonly string[]): SocketSelection {
  const letters = collectOptionLetters(args);
  const listens = letters.includes('l');
  const isAll = letters.includes('a');
  const isPart = /[46]/.test(letters) || args.some((word) => /^inet6?$/.test(word));
  return {
    listeners: isAll || listens,
    connections: isAll || !listens,
    part: isPart ? 'one-family' : null,
    filters: [],
  };
}

/** Of `-a` and `-l` the last one counts (`misc/ss.c`). Of an expression `state established` alone is understood. */
function parseSsArguments(args: readonly string[]): Omit<ListingCommand, 'tool' | 'text'> {
  const letters = collectOptionLetters(args);
  const part = /[46]/.test(letters) ? 'one-family' : null;
  const [first, name = '', ...others] = args.filter((word) => !word.startsWith('-'));
  const state = first === 'state' && others.length === 0 ? parseStateName(name) : null;
  if (state !== null) {
    const [listeners, connections] = [state === 'listen', state === 'established'];
    return { listeners, connections, part, filters: [], onlyState: state };
  }
  const [all, listening] = [letters.lastIndexOf('a'), letters.lastIndexOf('l')];
  return {
    listeners: all >= 0 || listening >= 0,
    connections: all >= listening,
    part,
    filters: first === undefined ? [] : [null],
  };
}

/** Matches `sudo` or a root prompt. `lsof` lists other users' sockets only if it runs as root. */
const ROOT = /\b(?:sudo|doas)\b|\broot@|#\s*$/;
/** Matches `-i` and its address, as in `-iTCP`, `-nPiTCP` and `-i TCP`. */
const INTERNET = /(?<=^| )-[A-Za-z]*?i ?(?!-)(\S*)/g;

/**
 * Parses the port, state and process selections of `lsof`. Without `-a`, `lsof` combines selections
 * with OR.
 */
function parseLsofArguments(args: readonly string[], byRoot: boolean): SocketSelection {
  const line = args.join(' ');
  const conditions = [...line.matchAll(INTERNET)].map(([, condition = '']) =>
    condition.replace(/^[46]?(?:tcp)?:?/i, ''),
  );
  const states = /(?<=^| )-[A-Za-z]*?s ?TCP:(\S+)/i.exec(line)?.[1]?.toUpperCase();
  const isJoinedByAnd = /(?<=^| )-[A-Za-z]*a/.test(line);
  const selectsProcesses = /(?<=^| )-[A-Za-z]*[pcu]/.test(line.replace(INTERNET, ''));
  const ofProcesses = selectsProcesses && (isJoinedByAnd || conditions.length === 0);
  const ports = conditions.join(',').replaceAll(',', '|');
  return {
    listeners: states === undefined || states === 'LISTEN',
    connections: states !== 'LISTEN',
    part: !byRoot || ofProcesses ? 'some-processes' : null,
    filters:
      conditions.length === 0 || conditions.includes('')
        ? []
        : [/^[\d|]+$/.test(ports) ? (row) => new RegExp(`:(?:${ports})\\b`).test(row) : null],
  };
}
