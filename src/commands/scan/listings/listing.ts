import { commandIn } from './command.ts';
import { hostOfPrefix, hostSign, sameHost } from './host-names.ts';
import { linesOf } from './lines.ts';
import { unread } from './row.ts';
import { type Below, continues, type Found, isPartial, looksLikeRow, rowsInLine } from './rows.ts';
import { type Header, hasRows, headerOf, newSection, omissionIn, type Section } from './section.ts';

/** The state that the parser keeps between lines. */
interface Reading {
  readonly sections: Section[];
  /** The section to which the next row belongs. */
  section: Section;
  /**
   * What precedes the next line: a listing, a listing followed by blank lines, or unrelated text.
   */
  near: 'listing' | 'blank' | 'other';
  /** The row layout that the last header announced. */
  below: Below;
}

const NO_HEADER: Below = { datagrams: false, stateless: false, edge: null };

/** Parsing stops after this many sections, which is more than any real listing has. */
const MAX_SECTIONS = 1000;

/**
 * Finds the TCP sockets in pasted text. The text may mix rows of `netstat`, `ss`, `lsof` and
 * `/proc/net/tcp` with prompts, headers, log prefixes and other lines. Parsing takes linear time,
 * and sections are returned in input order.
 */
export function parseListing(text: string): readonly Section[] {
  const first = newSection(null, null);
  const reading: Reading = { sections: [first], section: first, near: 'other', below: NO_HEADER };
  let row = '';
  for (const line of linesOf(text)) {
    if (continues(row, line)) {
      row += ` ${line.trim()}`;
      continue;
    }
    readLine(reading, row);
    row = line;
    if (reading.sections.length < MAX_SECTIONS) continue;
    reading.section.unread.push({ reason: 'long', text: `more than ${MAX_SECTIONS} listings` });
    return reading.sections;
  }
  readLine(reading, row);
  return reading.sections;
}

/** Starts a new section for the following rows. */
function begin(reading: Reading, section: Section): void {
  reading.sections.push(section);
  reading.section = section;
}

function readLine(reading: Reading, line: string): void {
  if (line === '') {
    if (reading.near === 'listing') reading.near = 'blank';
    return;
  }
  const { below, section } = reading;
  const found = rowsInLine(line, below, section.command?.onlyState ?? null);
  if (found.rows.length > 0) {
    readSigns(reading, found.before, true);
    reading.near = 'listing';
    // The right edge of the terminal may have truncated the last port.
    const isCut = below.edge !== null && line.length >= below.edge && /\d$/.test(line);
    for (const one of found.rows)
      takeRow(reading.section, isCut ? { ...one, row: unread('cut-port') } : one, line);
    return;
  }
  const header = headerOf(line);
  if (header !== null) takeHeader(reading, header, line);
  readSigns(reading, line, false);
  if (header === null) takeOmission(reading, line);
  const text = line.slice(0, 160);
  if (isPartial(line)) reading.section.unread.push({ reason: 'short', text });
  else if (!below.datagrams && looksLikeRow(line))
    reading.section.unread.push({ reason: 'unknown-form', text });
}

function takeHeader(reading: Reading, header: Header, line: string): void {
  reading.near = 'listing';
  if (header.kind === 'datagrams') {
    reading.below = { ...NO_HEADER, datagrams: true };
    return;
  }
  // A repeated header starts another listing, usually from another host.
  const isAgain =
    header.kind === 'proc'
      ? reading.section.tables.has(header.family)
      : header.kind !== 'columns' && hasRows(reading.section);
  if (isAgain) begin(reading, newSection(reading.section.host, null));
  const { section } = reading;
  // An ellipsis above a header does not belong to this listing.
  if (!hasRows(section)) section.omits = false;
  if (header.kind === 'netstat') section.header = header.asked;
  if (header.kind === 'proc') {
    section.tables.add(header.family);
    section.nextSlot = 0;
  }
  reading.below =
    header.kind === 'ss'
      ? { ...NO_HEADER, stateless: header.stateless, edge: header.cut ? line.length : null }
      : NO_HEADER;
}

/** Starts a new section if the text contains a command or names a different host. */
function readSigns(reading: Reading, text: string, beforeRow: boolean): void {
  if (text.trim() === '') return;
  const { section } = reading;
  const command = commandIn(text);
  const sign = hostSign(text);
  const prefix = beforeRow && command === null ? hostOfPrefix(text) : null;
  const host = prefix ?? (beforeRow && command === null ? null : (sign?.host ?? null));
  // Only a prompt or heading ends a command's output. Consecutive commands without one may be
  // instructions that were never run.
  if (!beforeRow && sign !== null) section.ended = true;
  const moves = host !== null && (section.host === null || !sameHost(host, section.host));
  if (command === null && !moves) return;
  reading.below = NO_HEADER;
  // If the current section is still empty, assign the host to it instead of starting a new one.
  if (command === null && !hasRows(section) && section.command === null) section.host = host;
  else begin(reading, newSection(host ?? section.host, command));
}

/**
 * Records that rows were omitted. A marker such as `...` counts if it is above, inside or directly
 * below a listing. A sentence counts only if it directly follows the listing or names its command.
 */
function takeOmission(reading: Reading, line: string): void {
  const { section, near } = reading;
  const omission = omissionIn(line);
  const named = section.command !== null && line.includes(section.command.text.slice(0, 20));
  const isMeant =
    omission === 'mark' ? near !== 'other' || !hasRows(section) : near === 'listing' || named;
  if (omission !== null && isMeant) section.omits = true;
  if (omission !== 'mark') reading.near = named ? 'listing' : 'other';
}

function takeRow(section: Section, { tool, row, slot }: Found, line: string): void {
  section.tools.add(tool);
  if (tool === 'proc') {
    if (slot !== section.nextSlot) section.contiguous = false;
    section.nextSlot += 1;
  }
  if (row.kind === 'unread') {
    if (row.reason === 'name') section.namedRows += 1;
    section.unread.push({ reason: row.reason, text: line.trim().slice(0, 160) });
    return;
  }
  const { socket, named, cut } = row;
  if (named) section.namedRows += 1;
  if (cut) for (const end of [socket.local, socket.remote]) section.cutPorts.add(end.port);
  // A numeric port filter cannot be tested against a row that has service names.
  const isFiltered = section.command?.filters.some((filter) => filter?.(line) === false);
  if (isFiltered === true && !named) section.contradicted = true;
  section.sockets.push(socket);
}
