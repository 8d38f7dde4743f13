import type { Asked } from './command.ts';
import { passAll } from './filters.ts';
import { hasRows, type Section } from './section.ts';

/** A section with what was asked for to get its rows; `null` where neither a command nor a header says it. */
export interface AskedSection extends Section {
  readonly asked: Asked | null;
}

/** The same where something says it. */
export interface KnownSection extends AskedSection {
  readonly asked: Asked;
}

function askedFor(section: Section): Asked | null {
  const { command, header, sockets, tables } = section;
  const listens = sockets.some(({ state }) => state === 'listen');
  const connects = sockets.some(({ state }) => state !== 'listen');
  // Rows that the command does not print show that it is not what printed them.
  const isPrinted =
    !section.contradicted &&
    (command?.listeners !== false || !listens) &&
    (command?.connections !== false || !connects);
  if (command !== null && isPrinted && (hasRows(section) || section.ended)) return command;
  const all: Asked = { listeners: true, connections: true, part: null, filters: [] };
  if (header === 'all') return all;
  if (header === 'as-shown') return { ...all, listeners: listens, connections: connects };
  if (tables.size === 0 || !section.contiguous) return null;
  return { ...all, part: tables.size > 1 ? null : 'one-family' };
}

/** Programs that a listing names are tried with the filters up to this many. */
const MAX_PROGRAMS = 6;

/** Whether every listener, or every connection, of the port would have been among the section's rows. */
export function shows(
  { asked, sockets, tools, command }: KnownSection,
  port: number,
  listens: boolean,
): boolean {
  if (!(listens ? asked.listeners : asked.connections)) return false;
  const programs = new Set(
    sockets.flatMap(({ owner }) => (owner.kind === 'process' ? [owner.program] : [])),
  );
  const [tool = command?.tool ?? 'netstat'] = tools;
  const tried = ['-', ...programs].slice(0, MAX_PROGRAMS);
  return passAll(asked.filters, tool, { port, listens, programs: tried });
}

/**
 * The newest of one host's listings where it was listed several times, as `netstat -c` and a loop do, and those that
 * a later one repeats, since their connections may be gone. Listings that complete one another, such as `ss -4tan`
 * and `ss -6tan` or the lines of one that others interrupt, are all of the newest.
 */
export function newestOf(
  sections: readonly Section[],
): Readonly<Record<'newest' | 'repeated', readonly AskedSection[]>> {
  const all = sections.map((section) => ({ ...section, asked: askedFor(section) }));
  const repeated = all.filter(
    (one, at) => hasRows(one) && all.some((later, place) => place > at && repeats(later, one)),
  );
  return { newest: all.filter((one) => !repeated.includes(one)), repeated };
}

/** Whether what a later listing was asked for includes all that an earlier one was. */
function repeats(later: AskedSection, earlier: AskedSection): boolean {
  // A header may stand amid the rows of a sorted listing.
  const isSorted = later.command === null && earlier.header === null && earlier.tables.size === 0;
  if (later.asked === null || !hasRows(later) || isSorted) return false;
  if ([...earlier.tables].some((table) => !later.tables.has(table))) return false;
  const { listeners, connections, part, filters } = later.asked;
  const isWhole = part === null && filters.length === 0;
  if (isWhole && listeners && connections) return true;
  return (
    earlier.asked !== null &&
    (isWhole || later.command?.text === earlier.command?.text) &&
    (listeners || !earlier.asked.listeners) &&
    (connections || !earlier.asked.connections)
  );
}
