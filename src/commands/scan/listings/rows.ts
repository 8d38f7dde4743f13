import type { TcpState } from '../../../model/socket.ts';
import { type RowHead, readHead, readSocket } from '../../../sockets/proc-row.ts';
import { isDotted } from './endpoint.ts';
import type { Tool } from './formats.ts';
import {
  type ListingRow,
  lsofOwner,
  NO_OWNER,
  ownerIn,
  printedTimer,
  rowOf,
  stateOfWord,
  unread,
} from './row.ts';

/** One row found in a line. */
export interface Found {
  readonly tool: Tool;
  readonly row: ListingRow;
  /** Its number in a table of `/proc/net`. */
  readonly slot?: number;
}

/** The rows of one line, and what stands before the first: a prompt, a log's prefix, a command. */
export interface FoundInLine {
  readonly rows: readonly Found[];
  readonly before: string;
}

/** What a header says of the rows below it. */
export interface Below {
  /** The table of another protocol: its rows look like those of TCP. */
  readonly datagrams: boolean;
  /** `ss` prints no state. */
  readonly stateless: boolean;
  /** Where the right edge of a terminal cut the header and with it the rows; `null` where it did not. */
  readonly edge: number | null;
}

const END = String.raw`[\w.:*%[\]-]{1,255}`;
const ENDS = String.raw`(?<local>${END})\s+(?<remote>${END})`;
const NUMERIC = String.raw`\[?[\da-fA-F:.*%]{1,80}\]?[:.](?:\d{1,5}|\*)`;
const QUEUES = String.raw`(?<rxQueue>\d{1,20})\s+(?<txQueue>\d{1,20})\s+`;
const STATE = String.raw`(?<state>\p{L}[\p{L}\p{N}_-]{1,30})`;
const SS_STATE =
  'LISTEN|ESTAB|SYN-SENT|SYN-RECV|FIN-WAIT-[12]|TIME-WAIT|CLOSE-WAIT|LAST-ACK|CLOSING';

/** How tools print a row, in the order in which they are tried. */
const FORMS: readonly (readonly [Tool, RegExp])[] = [
  // A digit may stand right before: the prompt's line with the row glued to its end.
  ['netstat', new RegExp(String.raw`tcp(?:46|64|4|6)?\s+${QUEUES}${ENDS}\s+${STATE}`, 'gu')],
  [
    'windows-netstat',
    new RegExp(String.raw`(?<![\w.-])TCP(?:v[46])?\s+(?=\S{0,255}:)${ENDS}\s+${STATE}`, 'gu'),
  ],
  [
    'lsof',
    new RegExp(
      String.raw`\bTCP\s+(?<local>${END}?)(?:->(?<remote>${END}))?\s+\((?<state>[A-Z_\d]{1,20})\)`,
      'gu',
    ),
  ],
  [
    'ss',
    new RegExp(
      String.raw`(?<![\w.-])(?<state>${SS_STATE})\s+${QUEUES}(?<local>${END})(?:\s+(?<remote>${END})(?![\w(:]))?`,
      'gu',
    ),
  ],
];
/** A row of `ss` that was asked for one state, which it then does not print. */
const STATELESS = new RegExp(String.raw`^\s*(?:tcp\s+)?${QUEUES}${ENDS}(?=\s|$)`, 'gu');
/** The address and state columns alone, as `awk '{print $4,$5,$6}'` leaves them. */
const COLUMNS = new RegExp(
  String.raw`^[^\w:.*%[\]]{0,4}(?<local>${NUMERIC})\s+(?<remote>${NUMERIC})\s+${STATE}(?=\s|$)`,
  'gu',
);
const RAW =
  /(?:^|\s)(\d{1,10}):\s{1,8}((?:[\dA-F]{8}){1,4}:[\dA-F]{4}\s{1,8}(?:[\dA-F]{8}){1,4}:[\dA-F]{4}\s.*)/i;

/** Shorter than any row. */
const MIN_ROW_CHARS = 15;

const NOTHING: FoundInLine = { rows: [], before: '' };

/**
 * The rows of TCP sockets in one line, which may hold several where its breaks were lost. `onlyState`: the one that `ss`
 * was asked for, which it then does not print.
 */
export function rowsInLine(
  line: string,
  { datagrams, stateless }: Below,
  onlyState: TcpState | null,
): FoundInLine {
  if (line.length < MIN_ROW_CHARS) return NOTHING;
  const raw = datagrams ? null : rawRow(line);
  if (raw !== null) return raw;
  for (const [tool, form] of FORMS) {
    const found = printedRows(line, tool, form, null);
    if (found.rows.length > 0) return found;
  }
  if (stateless || onlyState !== null) return printedRows(line, 'ss', STATELESS, onlyState);
  const found = printedRows(line, 'columns', COLUMNS, null);
  return found.rows[0]?.row.kind === 'socket' ? found : NOTHING;
}

/** Every match of a form; its last columns stand in the text up to the next one. */
function printedRows(
  line: string,
  tool: Tool,
  form: RegExp,
  impliedState: TcpState | null,
): FoundInLine {
  if (tool === 'ss' && OTHER_FAMILY.test(line)) return NOTHING;
  if (tool === 'lsof' && !/\sIPv[46]\s/.test(line)) return NOTHING;
  const matches = [...line.matchAll(form)].filter(
    // A connection of `ss` without its other end is a row that was wrapped or cut.
    ({ groups: { remote, state } = {} }) =>
      tool !== 'ss' || remote !== undefined || state === 'LISTEN',
  );
  let end = 0;
  const rows = matches.map((match, at): Found => {
    const { local = '', remote, state, rxQueue, txQueue } = match.groups ?? {};
    const before = line.slice(end, match.index);
    end = match.index + match[0].length;
    const after = line.slice(end, matches[at + 1]?.index);
    const isBsd = tool === 'netstat' && isDotted(local);
    const owner = tool === 'lsof' ? lsofOwner(before) : isBsd ? NO_OWNER : ownerIn(after);
    const timer = printedTimer(after);
    const found = isBsd ? 'bsd-netstat' : tool;
    const ends = { tool: found, local, remote, state, impliedState };
    return { tool: found, row: rowOf({ ...ends, rxQueue, txQueue, timer, owner }) };
  });
  // The first columns of `lsof` are no prompt.
  return { rows, before: tool === 'lsof' ? '' : line.slice(0, matches[0]?.index) };
}

/** A row of `/proc/net/tcp` or `tcp6`, with whatever a log put before it. */
function rawRow(line: string): FoundInLine | null {
  const match = RAW.exec(line);
  if (match === null) return null;
  // Forums put tabs and no-break spaces in the place of spaces.
  const row = Buffer.from(match[0].trimStart().replace(/\s/g, ' '), 'latin1');
  const head: RowHead = { digits: 8, at: 0, localPort: 0, remotePort: 0, state: 'close' };
  const wrong = readHead(row, 0, row.length, head);
  const before = line.slice(0, match.index);
  const slot = Number(match[1]);
  if (wrong !== null) return { rows: [{ tool: 'proc', row: unread(wrong), slot }], before };
  // A paste does not say its machine's byte order; big-endian ones are few.
  const socket = readSocket(row, row.length, head, true);
  const found: ListingRow =
    typeof socket === 'string'
      ? unread(socket)
      : { kind: 'socket', socket, named: false, cut: false };
  return { rows: [{ tool: 'proc', row: found, slot }], before };
}

/** Two ends of a connection in one line. */
const LIKE_A_ROW =
  /(?:^|\s)\S{1,255}[:.](?:\d{1,5}|\*)[\s,;|]{1,40}(?:->\s{0,4})?\S{1,255}[:.](?:\d{1,5}|\*)(?![\w/.])/;

/** The beginning of a row whose rest a mailer put on the next line. */
const PARTIAL = new RegExp(
  String.raw`(?<![A-Za-z_.-])(?:tcp(?:46|64|4|6)?\s+\d{1,20}\s+\d{1,20}(?:\s+${END}){0,2}|(?:${SS_STATE})\s+\d{1,20}\s+\d{1,20}(?:\s+${END})?)$|\sIPv[46]\s.{0,80}\sTCP(?:\s+[\w.:*%[\]>-]{1,512})?$`,
);

/** What `ss` prints of a socket below its row with `-i`, `-m`, `-o`, `-e` and `-p`. */
const DETAILS =
  /^\s*(?:timer:|skmem:|mem:|users:|uid:|ino:|sk:|cgroup:|ts\b|sack\b|ecn\b|cubic\b|bbr|reno\b|vegas\b|dctcp\b|wscale:|rto:|rtt:|mss:|cwnd:|bytes_|segs_|lastsnd:|fwmark:|tcp-ulp|v6only:)/;

/** Whether a mailer put the rest of the row on the next line, or it was cut off. */
export function isPartial(line: string): boolean {
  return line.length <= 1024 && PARTIAL.test(line);
}

/** Whether a line goes on with the row above it: with its other end or its state, or with details. */
export function continues(row: string, line: string): boolean {
  if (row.length > 4096) return false;
  if (DETAILS.test(line)) return LIKE_A_ROW.test(row);
  if (line === '' || !isPartial(row)) return false;
  const [first = ''] = line.trim().split(/\s/, 1);
  return /^\(|[:.](?:[\w-]+|\*)$/.test(first) || stateOfWord(first) !== null;
}

/** The netid column that `ss` prints when it was asked for more than one family. */
const OTHER_FAMILY =
  /(?<![\w.-])(?:udp|raw|p_raw|p_dgr|u_str|u_dgr|u_seq|nl|sctp|mptcp|dccp|tipc|v_\w{1,8}|xdp)\s+\S+\s+\d+\s+\d+\s/;

/** A row of a known tool by its other columns, whatever stands in place of its addresses: people black them out. */
const FORM =
  /(?<![\w.-])(?:tcp(?:46|64|4|6)?|LISTEN|ESTAB|SYN-SENT|SYN-RECV|CLOSE-WAIT)\s+\d{1,20}\s+\d{1,20}\s+\S{1,255}\s+\S|\sIPv[46]\s.{0,80}\sTCP\s+\S/;

/** Two ends and a state: a row of a tool that is not known, or of a known one in a form that is not. */
export function looksLikeRow(line: string): boolean {
  const text = line.slice(0, 512);
  if (OTHER_FAMILY.test(text)) return false;
  if (FORM.test(text)) return true;
  return (
    LIKE_A_ROW.test(text) && text.split(/[\s,;|()]+/).some((word) => stateOfWord(word) !== null)
  );
}
