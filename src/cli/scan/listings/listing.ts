import { parseSocketToolCommand } from './command.ts';
import { isSameHost, parseHostFromLogPrefix, parseHostFromPromptOrHeading } from './host-names.ts';
import { readLinesWithoutMarkup } from './lines.ts';
import { createSocketParseFailure } from './row.ts';
import {
  isIncompleteSocketLine,
  isSocketRowContinuation,
  looksLikeSocketRow,
  type MatchedSocketRow,
  parseSocketsInLine,
  type SocketTableLayout,
} from './rows.ts';
import {
  createCommandOutput,
  detectOmittedOutputNote,
  hasSocketRows,
  parseSocketTableHeader,
  type SocketCommandOutput,
  type SocketTableHeader,
} from './section.ts';
import { ListingTooLargeError } from './size-limit.ts';

/** The state that the parser keeps between lines. */
interface ParserState {
  readonly sections: SocketCommandOutput[];
  /** The output of the command that is being parsed. The next socket is added to it. */
  section: SocketCommandOutput;
  /**
   * What the parser read last: a table of sockets (`listing`), blank lines after such a table
   * (`blank`), or unrelated text (`other`).
   */
  previous: 'listing' | 'blank' | 'other';
  /** The layout of the current table of sockets, according to its header line. */
  layout: SocketTableLayout;
  /** The number of socket rows in all sections, including those that could not be parsed. */
  rowCount: number;
  readonly maxRows: number;
}

const NO_HEADER: SocketTableLayout = { datagrams: false, stateless: false, edge: null };

/**
 * The maximum number of command outputs that are parsed from one pasted text. Real input has far
 * fewer.
 */
const MAX_SECTIONS = 1000;

/**
 * Lines above this length are not tested against filters such as `| grep 8080`. If line breaks were
 * lost in copying, one line holds many sockets. Testing that line once per socket would take
 * quadratic time.
 */
const MAX_FILTERED_LINE_CHARS = 1_000;

/**
 * Parses the terminal output that was passed to `scan --input`, and returns the TCP sockets of each
 * command in input order. The text may mix `netstat`, `ss`, `lsof` and `/proc/net/tcp` output with
 * prompts, log prefixes and other lines. Parsing takes linear time. Throws if the text has more
 * than `maxRows` socket rows.
 */
export function parseSocketToolOutput(
  text: string,
  maxRows = Number.POSITIVE_INFINITY,
): readonly SocketCommandOutput[] {
  const first = createCommandOutput(null, null);
  const parser: ParserState = {
    sections: [first],
    section: first,
    previous: 'other',
    layout: NO_HEADER,
    rowCount: 0,
    maxRows,
  };
  let row = '';
  for (const line of readLinesWithoutMarkup(text)) {
    if (isSocketRowContinuation(row, line)) {
      row += ` ${line.trim()}`;
      continue;
    }
    readLine(parser, row);
    row = line;
    if (parser.sections.length < MAX_SECTIONS) continue;
    parser.section.unread.push({
      reason: 'long',
      text: `the input contains the output of more than ${MAX_SECTIONS} commands`,
    });
    return parser.sections;
  }
  readLine(parser, row);
  return parser.sections;
}

/** Makes `section` the current command output, to which the parser adds the following sockets. */
function startSection(parser: ParserState, section: SocketCommandOutput): void {
  parser.sections.push(section);
  parser.section = section;
}

function readLine(parser: ParserState, line: string): void {
  if (line === '') {
    if (parser.previous === 'listing') parser.previous = 'blank';
    return;
  }
  const { layout, section } = parser;
  const found = parseSocketsInLine(line, layout, section.command?.onlyState ?? null);
  if (found.rows.length > 0) {
    countRows(parser, found.rows.length);
    applyCommandAndHost(parser, found.before, true);
    parser.previous = 'listing';
    // If the line fills the terminal width and ends in a digit, its last port number may be
    // truncated, so the line is treated as unreadable.
    const isTruncated = layout.edge !== null && line.length >= layout.edge && /\d$/.test(line);
    for (const one of found.rows)
      addRow(
        parser.section,
        isTruncated ? { ...one, row: createSocketParseFailure('cut-port') } : one,
        line,
      );
    return;
  }
  const header = parseSocketTableHeader(line);
  if (header !== null) applyHeader(parser, header, line);
  applyCommandAndHost(parser, line, false);
  if (header === null) applyOmission(parser, line);
  const text = line.slice(0, 160);
  const isShort = isIncompleteSocketLine(line);
  if (!isShort && (layout.datagrams || !looksLikeSocketRow(line))) return;
  countRows(parser, 1);
  parser.section.unread.push({ reason: isShort ? 'short' : 'unknown-form', text });
}

function countRows(parser: ParserState, count: number): void {
  parser.rowCount += count;
  if (parser.rowCount > parser.maxRows)
    throw new ListingTooLargeError(`${parser.maxRows} socket rows for a text of its size`);
}

function applyHeader(parser: ParserState, header: SocketTableHeader, line: string): void {
  parser.previous = 'listing';
  if (header.kind === 'datagrams') {
    parser.layout = { ...NO_HEADER, datagrams: true };
    return;
  }
  // A second table header means that the output of another command begins, usually from another
  // host.
  const isRepeated =
    header.kind === 'proc'
      ? parser.section.tables.has(header.family)
      : header.kind !== 'columns' && hasSocketRows(parser.section);
  if (isRepeated) startSection(parser, createCommandOutput(parser.section.host, null));
  const { section } = parser;
  // A `...` line above the table header does not mean that sockets were omitted from this table, so
  // reset the flag.
  if (!hasSocketRows(section)) section.omits = false;
  if (header.kind === 'netstat') section.header = header.selection;
  if (header.kind === 'proc') {
    section.tables.add(header.family);
    section.nextSlot = 0;
  }
  parser.layout =
    header.kind === 'ss'
      ? { ...NO_HEADER, stateless: header.stateless, edge: header.cut ? line.length : null }
      : NO_HEADER;
}

/**
 * Starts a new group of sockets if the line contains a command such as `netstat -tan` or names a
 * different host. The following sockets are attributed to that command and host.
 */
function applyCommandAndHost(parser: ParserState, text: string, beforeRow: boolean): void {
  if (text.trim() === '') return;
  const { section } = parser;
  const command = parseSocketToolCommand(text);
  const marker = parseHostFromPromptOrHeading(text);
  const prefix = beforeRow && command === null ? parseHostFromLogPrefix(text) : null;
  const host = prefix ?? (beforeRow && command === null ? null : (marker?.host ?? null));
  // A shell prompt or heading proves that the previous command finished. Without that proof, a
  // command with no output may be an instruction that the user never ran.
  if (!beforeRow && marker !== null) section.ended = true;
  const isNewHost = host !== null && (section.host === null || !isSameHost(host, section.host));
  if (command === null && !isNewHost) return;
  parser.layout = NO_HEADER;
  // The line names a new host. If no command or socket has been recorded for the current output
  // yet, label that output with the host instead of starting a new one.
  if (command === null && !hasSocketRows(section) && section.command === null) section.host = host;
  else startSection(parser, createCommandOutput(host ?? section.host, command));
}

/**
 * Marks the current command output as incomplete if `line` says that the user omitted sockets. A
 * marker such as `...` must be above, inside or directly below the socket table. A note such as "20
 * lines omitted" must directly follow the table or quote the command.
 */
function applyOmission(parser: ParserState, line: string): void {
  const { section, previous } = parser;
  const omission = detectOmittedOutputNote(line);
  const named = section.command !== null && line.includes(section.command.text.slice(0, 20));
  const applies =
    omission === 'mark'
      ? previous !== 'other' || !hasSocketRows(section)
      : previous === 'listing' || named;
  if (omission !== null && applies) section.omits = true;
  if (omission !== 'mark') parser.previous = named ? 'listing' : 'other';
}

function addRow(
  section: SocketCommandOutput,
  { tool, row, slot }: MatchedSocketRow,
  line: string,
): void {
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
  const { socket, named, truncated } = row;
  if (named) section.namedRows += 1;
  if (truncated)
    for (const end of [socket.local, socket.remote]) section.truncatedPorts.add(end.port);
  // If the command's filters would reject this line, another command must have printed the line.
  // Skip this check for lines with service names, because `grep 8080` does not match `http-alt`.
  if (!named && line.length <= MAX_FILTERED_LINE_CHARS) {
    const input = { text: line, local: socket.local, remote: socket.remote };
    section.contradicted ||=
      section.command?.filters.some((filter) => filter?.(input) === false) ?? false;
  }
  section.sockets.push(socket);
}
