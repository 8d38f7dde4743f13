import type { SocketSelection } from './filters.ts';
import { createExampleSocketRows, type ExampleSocketOwner } from './sample-rows.ts';
import { hasSocketRows, type SocketCommandOutput } from './section.ts';

/**
 * A section and the sockets that its command selected. The selection is `null` if no command or
 * header reveals it.
 */
export interface OutputWithSocketSelection extends SocketCommandOutput {
  readonly selection: SocketSelection | null;
}

/** A section whose selection is known. */
export interface OutputWithKnownSocketSelection extends OutputWithSocketSelection {
  readonly selection: SocketSelection;
}

function inferSelection(section: SocketCommandOutput): SocketSelection | null {
  const { command, header, sockets, tables } = section;
  const listens = sockets.some(({ state }) => state === 'listen');
  const connects = sockets.some(({ state }) => state !== 'listen');
  // If the section has rows that the command would not print, a different command produced it.
  const isPrinted =
    !section.contradicted &&
    (command?.listeners !== false || !listens) &&
    (command?.connections !== false || !connects);
  if (command !== null && isPrinted && (hasSocketRows(section) || section.ended)) return command;
  const all: SocketSelection = { listeners: true, connections: true, part: null, filters: [] };
  if (header === 'all') return all;
  if (header === 'as-shown') return { ...all, listeners: listens, connections: connects };
  if (tables.size === 0 || !section.contiguous) return null;
  return { ...all, part: tables.size > 1 ? null : 'one-family' };
}

/** Maximum number of program names against which filters are tested. */
const MAX_PROGRAMS = 6;

/**
 * Returns whether the section would include every listener (or every connection) on the port.
 * `server` is the process that would own them, if it is known. This supports filters like `grep PID`.
 */
export function printsAllSocketsOnPort(
  { selection, sockets, tools, command }: OutputWithKnownSocketSelection,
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
 * Separates a host's latest sections from the sections that they supersede, as in the output of
 * `netstat -c` or a loop. Connections in a superseded section may no longer exist. Sections that
 * complement each other, such as `ss -4tan` and `ss -6tan`, all count as latest.
 */
export function splitCurrentAndObsoleteOutputs(
  sections: readonly SocketCommandOutput[],
): Readonly<Record<'newest' | 'repeated', readonly OutputWithSocketSelection[]>> {
  const all = sections.map((section) => ({ ...section, selection: inferSelection(section) }));
  const repeated = all.filter(
    (one, at) =>
      hasSocketRows(one) && all.some((later, place) => place > at && supersedes(later, one)),
  );
  return { newest: all.filter((one) => !repeated.includes(one)), repeated };
}

/** Returns whether the later section selects every socket that the earlier section selected. */
function supersedes(later: OutputWithSocketSelection, earlier: OutputWithSocketSelection): boolean {
  // Sorting a listing can move its header between the rows.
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
