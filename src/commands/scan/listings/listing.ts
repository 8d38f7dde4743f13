import { commandIn } from './command.ts';
import { hostOfPrefix, hostSign, sameHost } from './host-names.ts';
import { linesOf } from './lines.ts';
import { unread } from './row.ts';
import { type Below, continues, type Found, isPartial, looksLikeRow, rowsInLine } from './rows.ts';
import { type Header, hasRows, headerOf, newSection, omissionIn, type Section } from './section.ts';

/** How far a text was read, and what its last lines mean for the next one. */
interface Reading {
  readonly sections: Section[];
  /** The one to which the next row belongs. */
  section: Section;
  /** What the last line was that says something: of a listing, then blank; or of another text. */
  near: 'listing' | 'blank' | 'other';
  /** What the last header says of the rows below it. */
  below: Below;
}

const NO_HEADER: Below = { datagrams: false, stateless: false, edge: null };

/** More commands and headers than in any paste: what follows is not read. */
const MAX_SECTIONS = 1000;

/**
 * Finds the TCP sockets in text that somebody pasted: rows of `netstat`, `ss`, `lsof` and `/proc/net/tcp`, in
 * any mix, among prompts, headers, log prefixes and other lines. Takes time in proportion to the text, whose order the
 * sections keep.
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

/** Begins a section, to which the next row belongs. */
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
    // Some digits of the last port may be beyond the edge.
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
  // A second header of the same kind heads another listing, mostly of another host.
  const isAgain =
    header.kind === 'proc'
      ? reading.section.tables.has(header.family)
      : header.kind !== 'columns' && hasRows(reading.section);
  if (isAgain) begin(reading, newSection(reading.section.host, null));
  const { section } = reading;
  // Dots above a header are of another text.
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

/** A prompt, a command or a host's name begins a new section. */
function readSigns(reading: Reading, text: string, beforeRow: boolean): void {
  if (text.trim() === '') return;
  const { section } = reading;
  const command = commandIn(text);
  const sign = hostSign(text);
  const prefix = beforeRow && command === null ? hostOfPrefix(text) : null;
  const host = prefix ?? (beforeRow && command === null ? null : (sign?.host ?? null));
  // Commands below one another without a prompt may be a list of what to run.
  if (!beforeRow && sign !== null) section.ended = true;
  const moves = host !== null && (section.host === null || !sameHost(host, section.host));
  if (command === null && !moves) return;
  reading.below = NO_HEADER;
  // A heading above the first rows, or a name that a second prefix repeats, needs no section of its own.
  if (command === null && !hasRows(section) && section.command === null) section.host = host;
  else begin(reading, newSection(host ?? section.host, command));
}

/**
 * A mark stands for rows where it is in or right below a listing, or above its first rows; words speak of the listing
 * right above them, or of the command that they name. Elsewhere they are of another text.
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
  // A filter of numbers says nothing of names.
  const isFiltered = section.command?.filters.some((filter) => filter?.(line) === false);
  if (isFiltered === true && !named) section.contradicted = true;
  section.sockets.push(socket);
}
