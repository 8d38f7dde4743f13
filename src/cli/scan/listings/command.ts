import { parsePipelineFilters, type SocketCommandFilters } from './filters.ts';
import { parseLsofArguments } from './lsof-arguments.ts';
import { collectShortFlagLetters, splitPipeline } from './shell.ts';
import { parseSsArguments } from './ss-arguments.ts';

/**
 * A shell command that lists sockets, such as `netstat -tan | grep 8080`, found in the terminal
 * output that the user passed to `scan --input`.
 */
export interface SocketToolCommand extends SocketCommandFilters {
  readonly tool: 'netstat' | 'ss' | 'lsof' | 'proc';
  readonly text: string;
}

/** Matches `sudo` or a root prompt. */
const ROOT = /\b(?:sudo|doas)\b|\broot@|#\s*$/;
const ANY_TOOL = /netstat|ss|lsof|\/proc\//i;
const TOOL = /(?<=^|[\s;&|`'"(（:：#$%>\]/\\])(netstat|ss|lsof)(?:\.exe)?(?=$|[\s`'"|])/gi;
const PROC =
  /(?<![\w/-])(?:cat|more|less|head|tail|e?grep)\s[^|;]{0,200}?\/proc\/[\w/*$]{0,40}net\/tcp/g;

/**
 * Finds the last netstat, ss, lsof or `cat /proc/net/tcp` command in a line of terminal output and
 * parses it, or returns `null`. Any text may precede the command, such as a prompt, `sudo` or
 * `kubectl exec POD --`. A tool name in ordinary prose is ignored unless options follow it.
 */
export function parseSocketToolCommand(whole: string): SocketToolCommand | null {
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

function parseToolCommand(text: string, before: string): SocketToolCommand | null {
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
  const filters = [...selection.filters, ...parsePipelineFilters(rest, tool === 'netstat' ? 2 : 1)];
  return { ...selection, tool, text: text.slice(0, 200).trim(), filters };
}

function parseProcCommand(text: string): SocketToolCommand {
  const [words = [], ...rest] = splitPipeline(text);
  const files = words.filter((word) => word.includes('/net/tcp'));
  const isBoth = files.length > 1 || files.some((file) => /[*}]$/.test(file));
  // Treat the command that reads /proc/net/tcp as the first filter of the pipeline, because it may
  // drop lines too, as in `grep :0B48 /proc/net/tcp`.
  const reader = words.filter((word) => !files.includes(word));
  return {
    tool: 'proc',
    text: text.slice(0, 200).trim(),
    listeners: true,
    connections: true,
    part: isBoth ? null : 'one-family',
    filters: parsePipelineFilters([reader, ...rest], 1),
  };
}

/**
 * Parses the arguments of net-tools, BusyBox, BSD or Windows `netstat`. Listeners require `-a` or
 * `-l`, and `-l` alone omits connections.
 */
function parseNetstatArguments(args: readonly string[]): SocketCommandFilters {
  const letters = collectShortFlagLetters(args);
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
