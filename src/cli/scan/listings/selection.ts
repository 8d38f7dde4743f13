import type { SocketCommandFilters } from './filters.ts';
import { createExampleSocketRows, type ExampleSocketOwner } from './sample-rows.ts';
import { hasSocketRows, type SocketCommandOutput } from './section.ts';

/**
 * The output of one netstat, ss or lsof command. `selection` says which sockets the command lists.
 * For example, `ss -l` lists only listeners. `selection` is `null` if this is unknown.
 */
export interface CommandOutputWithFilters extends SocketCommandOutput {
  readonly selection: SocketCommandFilters | null;
}

/**
 * The output of a netstat, ss or lsof command whose options are known from the command line or the
 * table header.
 */
export interface CommandOutputWithKnownFilters extends CommandOutputWithFilters {
  readonly selection: SocketCommandFilters;
}

function inferSelection(section: SocketCommandOutput): SocketCommandFilters | null {
  const { command, header, sockets, tables } = section;
  const listens = sockets.some(({ state }) => state === 'listen');
  const connects = sockets.some(({ state }) => state !== 'listen');
  // Trust the command line only if it is consistent with the output below it. For example, `ss -l`
  // cannot have printed established connections.
  const isPrinted =
    !section.contradicted &&
    (command?.listeners !== false || !listens) &&
    (command?.connections !== false || !connects);
  if (command !== null && isPrinted && (hasSocketRows(section) || section.ended)) return command;
  const all: SocketCommandFilters = { listeners: true, connections: true, part: null, filters: [] };
  if (header === 'all') return all;
  if (header === 'as-shown') return { ...all, listeners: listens, connections: connects };
  if (tables.size === 0 || !section.contiguous) return null;
  return { ...all, part: tables.size > 1 ? null : 'one-family' };
}

/**
 * The maximum number of program names to test against a filter such as `grep java`. The limit
 * bounds the running time if the input lists many programs.
 */
const MAX_PROGRAMS = 6;

/**
 * Returns true if the user's command would print all sockets on `port`, even after filters such as
 * grep. `listens` selects listeners (true) or connections (false). `server` is the process that
 * owns the sockets, which matters for filters such as `grep PID`.
 */
export function wouldCommandListAllSocketsOnPort(
  { selection, sockets, tools, command }: CommandOutputWithKnownFilters,
  port: number,
  listens: boolean,
  server: ExampleSocketOwner | undefined,
): boolean {
  if (!(listens ? selection.listeners : selection.connections)) return false;
  if (selection.filters.length === 0) return true;
  const programs = new Set(
    sockets.flatMap(({ owner }) => (owner.kind === 'process' ? [owner.program] : [])),
  );
  const [tool = command?.tool ?? 'netstat'] = tools;
  const tried = ['-', ...programs].slice(0, MAX_PROGRAMS).map((program) => ({ program, pid: 1 }));
  if (server !== undefined) tried.push(server);
  return tried.some((process) =>
    createExampleSocketRows(tool, { port, listens, process }).every((row) =>
      selection.filters.every((filter) => filter?.(row) === true),
    ),
  );
}

/**
 * Splits one host's command outputs into current (`newest`) and obsolete (`repeated`) outputs. An
 * output is obsolete if a later command lists the same kinds of sockets again, as `netstat -c`
 * does. `ss -4tan` and `ss -6tan` list different sockets, so both outputs stay current.
 */
export function splitCurrentAndObsoleteOutputs(
  sections: readonly SocketCommandOutput[],
): Readonly<Record<'newest' | 'repeated', readonly CommandOutputWithFilters[]>> {
  const all = sections.map((section) => ({ ...section, selection: inferSelection(section) }));
  const repeated = all.filter(
    (one, at) =>
      hasSocketRows(one) && all.some((later, place) => place > at && supersedes(later, one)),
  );
  return { newest: all.filter((one) => !repeated.includes(one)), repeated };
}

/**
 * Returns true if the later command prints every socket that the earlier command would print, which
 * makes the earlier output obsolete.
 */
function supersedes(later: CommandOutputWithFilters, earlier: CommandOutputWithFilters): boolean {
  // Piping netstat through `sort` can move the header into the middle of the output. The lines
  // below the header then look like a second run, but must not replace the lines above it.
  const isSorted = later.command === null && earlier.header === null && earlier.tables.size === 0;
  if (later.selection === null || !hasSocketRows(later) || isSorted) return false;
  if ([...earlier.tables].some((table) => !later.tables.has(table))) return false;
  const { listeners, connections, part, filters } = later.selection;
  const isWhole = part === null && filters.length === 0;
  if (isWhole && listeners && connections) return true;
  return (
    earlier.selection !== null &&
    (isWhole || later.command?.text === earlier.command?.text) &&
    (listeners || !earlier.selection.listeners) &&
    (connections || !earlier.selection.connections)
  );
}
