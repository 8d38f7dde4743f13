import {
  parseProcSocketLine,
  parseSocketPortsAndState,
  type SocketPortsAndState,
} from '../../../agent/sockets/proc-row.ts';
import type { TcpState } from '../../../common/model/socket.ts';
import { hasDottedPort } from './endpoint.ts';
import type { SocketToolName } from './formats.ts';
import {
  createSocketParseFailure,
  type ParsedSocketRow,
  parseLsofOwner,
  parseSocketFromColumns,
  parseSocketOwner,
  parseTcpStateName,
  parseTcpTimer,
  UNKNOWN_SOCKET_OWNER,
} from './row.ts';

/** A parsed socket row and the tool that printed it, such as netstat or ss. */
export interface MatchedSocketRow {
  readonly tool: SocketToolName;
  readonly row: ParsedSocketRow;
  /** The row number (the `sl` column) in a `/proc/net` table. */
  readonly slot?: number;
}

/**
 * The socket entries in one line of pasted text, and the text before the first entry, such as a
 * prompt or a log prefix. A line has several entries if line breaks were lost in copying.
 */
interface SocketsParsedFromLine {
  readonly rows: readonly MatchedSocketRow[];
  readonly before: string;
}

/**
 * Describes how to parse the lines below a header of netstat, ss or /proc/net output, for example
 * whether they have a state column.
 */
export interface SocketTableLayout {
  /**
   * True if the table lists UDP or raw sockets, as /proc/net/udp does. The parser must skip its
   * lines, which look the same as those of TCP sockets.
   */
  readonly datagrams: boolean;
  /** True if `ss` omitted the state column. */
  readonly stateless: boolean;
  /**
   * The terminal width at which the header and rows were truncated, or `null` if they are complete.
   */
  readonly edge: number | null;
}

const ENDPOINT = String.raw`[\w.:*%[\]-]{1,255}`;
const ENDPOINTS = String.raw`(?<local>${ENDPOINT})\s+(?<remote>${ENDPOINT})`;
const NUMERIC = String.raw`\[?[\da-fA-F:.*%]{1,80}\]?[:.](?:\d{1,5}|\*)`;
const QUEUES = String.raw`(?<rxQueue>\d{1,20})\s+(?<txQueue>\d{1,20})\s+`;
const STATE = String.raw`(?<state>\p{L}[\p{L}\p{N}_-]{1,30})`;
const SS_STATE =
  'LISTEN|ESTAB|SYN-SENT|SYN-RECV|FIN-WAIT-[12]|TIME-WAIT|CLOSE-WAIT|LAST-ACK|CLOSING';

/**
 * The regular expression that matches one socket in each tool's output. The parser uses the first
 * one that matches a line.
 */
const ROW_PATTERNS: readonly (readonly [SocketToolName, RegExp])[] = [
  // `tcp` may match in the middle of a word, because copying can lose the line break after the
  // command, as in `netstat -antcp 0 0 …`.
  ['netstat', new RegExp(String.raw`tcp(?:46|64|4|6)?\s+${QUEUES}${ENDPOINTS}\s+${STATE}`, 'gu')],
  [
    'windows-netstat',
    new RegExp(String.raw`(?<![\w.-])TCP(?:v[46])?\s+(?=\S{0,255}:)${ENDPOINTS}\s+${STATE}`, 'gu'),
  ],
  [
    'lsof',
    new RegExp(
      String.raw`\bTCP\s+(?<local>${ENDPOINT}?)(?:->(?<remote>${ENDPOINT}))?\s+\((?<state>[A-Z_\d]{1,20})\)`,
      'gu',
    ),
  ],
  [
    'ss',
    new RegExp(
      String.raw`(?<![\w.-])(?<state>${SS_STATE})\s+${QUEUES}(?<local>${ENDPOINT})(?:\s+(?<remote>${ENDPOINT})(?![\w(:]))?`,
      'gu',
    ),
  ],
];
/**
 * Matches an `ss` row without a state column, which `ss` omits when it filters by a single state.
 */
const STATELESS = new RegExp(String.raw`^\s*(?:tcp\s+)?${QUEUES}${ENDPOINTS}(?=\s|$)`, 'gu');
/** Matches only the address and state columns, as printed by `awk '{print $4,$5,$6}'`. */
const COLUMNS = new RegExp(
  String.raw`^[^\w:.*%[\]]{0,4}(?<local>${NUMERIC})\s+(?<remote>${NUMERIC})\s+${STATE}(?=\s|$)`,
  'gu',
);
const PROC_ROW =
  /(?:^|\s)(\d{1,10}):\s{1,8}((?:[\dA-F]{8}){1,4}:[\dA-F]{4}\s{1,8}(?:[\dA-F]{8}){1,4}:[\dA-F]{4}\s.*)/i;

/** A line below this length is too short to describe a socket, so the parser skips it. */
const MIN_ROW_CHARS = 15;

const NO_ROWS: SocketsParsedFromLine = { rows: [], before: '' };

/**
 * Parses the TCP sockets in one line of netstat, ss, lsof or /proc/net/tcp output. A line has
 * several sockets if line breaks were lost in copying. `onlyState` is the state from a command such
 * as `ss state established`, which prints no state column.
 */
export function parseSocketsInLine(
  line: string,
  { datagrams, stateless }: SocketTableLayout,
  onlyState: TcpState | null,
): SocketsParsedFromLine {
  if (line.length < MIN_ROW_CHARS) return NO_ROWS;
  const raw = datagrams ? null : parseProcLine(line);
  if (raw !== null) return raw;
  for (const [tool, pattern] of ROW_PATTERNS) {
    const found = matchRows(line, tool, pattern, null);
    if (found.rows.length > 0) return found;
  }
  if (stateless || onlyState !== null) return matchRows(line, 'ss', STATELESS, onlyState);
  const found = matchRows(line, 'columns', COLUMNS, null);
  return found.rows[0]?.row.kind === 'socket' ? found : NO_ROWS;
}

/**
 * Parses every socket in `line` that matches one tool's regular expression. Optional columns, such
 * as the owning process and the TCP timer, are read from the text between the matches.
 */
function matchRows(
  line: string,
  tool: SocketToolName,
  pattern: RegExp,
  impliedState: TcpState | null,
): SocketsParsedFromLine {
  if (tool === 'ss' && NON_TCP_SOCKET.test(line)) return NO_ROWS;
  if (tool === 'lsof' && !/\sIPv[46]\s/.test(line)) return NO_ROWS;
  const matches = [...line.matchAll(pattern)].filter(
    // Skip an `ss` connection that has no remote address, because its line was wrapped or
    // truncated.
    ({ groups: { remote, state } = {} }) =>
      tool !== 'ss' || remote !== undefined || state === 'LISTEN',
  );
  let end = 0;
  const rows = matches.map((match, at): MatchedSocketRow => {
    const { local = '', remote, state, rxQueue, txQueue } = match.groups ?? {};
    const before = line.slice(end, match.index);
    end = match.index + match[0].length;
    const after = line.slice(end, matches[at + 1]?.index);
    const isBsd = tool === 'netstat' && hasDottedPort(local);
    const owner =
      tool === 'lsof'
        ? parseLsofOwner(before)
        : isBsd
          ? UNKNOWN_SOCKET_OWNER
          : parseSocketOwner(after);
    const timer = parseTcpTimer(after);
    const found = isBsd ? 'bsd-netstat' : tool;
    const ends = { tool: found, local, remote, state, impliedState };
    return {
      tool: found,
      row: parseSocketFromColumns({ ...ends, rxQueue, txQueue, timer, owner }),
    };
  });
  // Return no line prefix (`before`) for `lsof`. Its lines start with the COMMAND and PID columns,
  // which the caller could mistake for a shell prompt or host name.
  return { rows, before: tool === 'lsof' ? '' : line.slice(0, matches[0]?.index) };
}

/** Parses a row of `/proc/net/tcp` or `tcp6`, which may have a log prefix. */
function parseProcLine(line: string): SocketsParsedFromLine | null {
  const match = PROC_ROW.exec(line);
  if (match === null) return null;
  // Normalize the whitespace, because text that was copied from a web page may have tabs or
  // non-breaking spaces.
  const row = Buffer.from(match[0].trimStart().replace(/\s/g, ' '), 'latin1');
  const head: SocketPortsAndState = {
    digits: 8,
    at: 0,
    localPort: 0,
    remotePort: 0,
    state: 'close',
  };
  const parseError = parseSocketPortsAndState(row, 0, row.length, head);
  const before = line.slice(0, match.index);
  const slot = Number(match[1]);
  if (parseError !== null)
    return { rows: [{ tool: 'proc', row: createSocketParseFailure(parseError), slot }], before };
  // /proc/net/tcp prints addresses in the byte order of its host, which is unknown for copied text.
  // Assume little-endian, which is far more common.
  const socket = parseProcSocketLine(row, row.length, head, true);
  const found: ParsedSocketRow =
    typeof socket === 'string'
      ? createSocketParseFailure(socket)
      : { kind: 'socket', socket, named: false, truncated: false };
  return { rows: [{ tool: 'proc', row: found, slot }], before };
}

/** Matches two adjacent `ADDRESS:PORT` pairs, which suggest that a line describes a socket. */
const ENDPOINT_PAIR =
  /(?:^|\s)\S{1,255}[:.](?:\d{1,5}|\*)[\s,;|]{1,40}(?:->\s{0,4})?\S{1,255}[:.](?:\d{1,5}|\*)(?![\w/.])/;

/**
 * Matches a line of netstat, ss or lsof output that ends before its last required column, for
 * example because an email client wrapped it.
 */
const PARTIAL = new RegExp(
  String.raw`(?<![A-Za-z_.-])(?:tcp(?:46|64|4|6)?\s+\d{1,20}\s+\d{1,20}(?:\s+${ENDPOINT}){0,2}|(?:${SS_STATE})\s+\d{1,20}\s+\d{1,20}(?:\s+${ENDPOINT})?)$|\sIPv[46]\s.{0,80}\sTCP(?:\s+[\w.:*%[\]>-]{1,512})?$`,
);

/** Matches the details that `ss` prints below a row with `-i`, `-m`, `-o`, `-e` and `-p`. */
const DETAILS =
  /^\s*(?:timer:|skmem:|mem:|users:|uid:|ino:|sk:|cgroup:|ts\b|sack\b|ecn\b|cubic\b|bbr|reno\b|vegas\b|dctcp\b|wscale:|rto:|rtt:|mss:|cwnd:|bytes_|segs_|lastsnd:|fwmark:|tcp-ulp|v6only:)/;

/**
 * Returns true if a line starts like a socket in netstat, ss or lsof output but lacks the last
 * columns, because it was wrapped or truncated.
 */
export function isIncompleteSocketLine(line: string): boolean {
  return line.length <= 1024 && PARTIAL.test(line);
}

/**
 * Returns true if `line` is the rest of the socket that began on the previous line (`row`). That
 * happens if a long line was wrapped, or if `ss -i` prints details on a second line.
 */
export function isSocketRowContinuation(row: string, line: string): boolean {
  if (row.length > 4096) return false;
  if (DETAILS.test(line)) return ENDPOINT_PAIR.test(row);
  if (line === '' || !isIncompleteSocketLine(row)) return false;
  const [first = ''] = line.trim().split(/\s/, 1);
  return /^\(|[:.](?:[\w-]+|\*)$/.test(first) || parseTcpStateName(first) !== null;
}

/**
 * Matches a non-TCP row by the Netid column, which `ss` prints if it lists several socket types.
 */
const NON_TCP_SOCKET =
  /(?<![\w.-])(?:udp|raw|p_raw|p_dgr|u_str|u_dgr|u_seq|nl|sctp|mptcp|dccp|tipc|v_\w{1,8}|xdp)\s+\S+\s+\d+\s+\d+\s/;

/**
 * Matches a socket line of netstat, ss or lsof even if the user replaced its addresses with
 * placeholders, such as `x.x.x.x`.
 */
const REDACTED_ROW =
  /(?<![\w.-])(?:tcp(?:46|64|4|6)?|LISTEN|ESTAB|SYN-SENT|SYN-RECV|CLOSE-WAIT)\s+\d{1,20}\s+\d{1,20}\s+\S{1,255}\s+\S|\sIPv[46]\s.{0,80}\sTCP\s+\S/;

/**
 * Returns whether a line that could not be parsed resembles a socket row, with two endpoints and a
 * state.
 */
export function looksLikeSocketRow(line: string): boolean {
  const text = line.slice(0, 512);
  if (NON_TCP_SOCKET.test(text)) return false;
  if (REDACTED_ROW.test(text)) return true;
  return (
    ENDPOINT_PAIR.test(text) &&
    text.split(/[\s,;|()]+/).some((word) => parseTcpStateName(word) !== null)
  );
}
