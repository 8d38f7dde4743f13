import type { SocketCommandScope } from './filters.ts';
import { createExampleSocketRows, type ExampleSocketOwner } from './sample-rows.ts';
import { hasSocketRows, type SocketCommandOutput } from './section.ts';

/**
 * The pasted output of one command, together with the kinds of sockets that the command prints,
 * such as only listeners. `selection` is `null` if neither a command line nor a header reveals
 * them.
 */
export interface SocketOutputWithCommandScope extends SocketCommandOutput {
  readonly selection: SocketCommandScope | null;
}

/**
 * The output of a netstat, ss or lsof command for which it is known, from the command line or the
 * table header, which kinds of sockets were requested, such as only listening sockets.
 */
export interface SocketOutputWithKnownCommandScope extends SocketOutputWithCommandScope {
  readonly selection: SocketCommandScope;
}

function inferSelection(section: SocketCommandOutput): SocketCommandScope | null {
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
  const all: SocketCommandScope = { listeners: true, connections: true, part: null, filters: [] };
  if (header === 'all') return all;
  if (header === 'as-shown') return { ...all, listeners: listens, connections: connects };
  if (tables.size === 0 || !section.contiguous) return null;
  return { ...all, part: tables.size > 1 ? null : 'one-family' };
}

/**
 * Limits the work for interpreting a filter such as `netstat -p | grep java`. The filter is tested
 * against example lines with at most this many of the program names in the output.
 */
const MAX_PROGRAMS = 6;

/**
 * Returns true if a pasted command, including its filters, would print every listener (or every
 * connection) on the port. `server` is the process that would own those sockets, if it is known,
 * and is needed for filters such as `grep PID`.
 */
export function wouldCommandListAllSocketsOnPort(
  { selection, sockets, tools, command }: SocketOutputWithKnownCommandScope,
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
 * Splits the command outputs of one host into current ones (`newest`) and those that a later
 * command made obsolete (`repeated`), as with `netstat -c` or a loop. Connections in obsolete
 * output may no longer exist. Outputs that complement each other, such as those of `ss -4tan` and
 * `ss -6tan`, are all current.
 */
export function splitCurrentAndObsoleteOutputs(
  sections: readonly SocketCommandOutput[],
): Readonly<Record<'newest' | 'repeated', readonly SocketOutputWithCommandScope[]>> {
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
function supersedes(
  later: SocketOutputWithCommandScope,
  earlier: SocketOutputWithCommandScope,
): boolean {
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
