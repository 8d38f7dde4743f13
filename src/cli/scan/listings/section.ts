import type { Socket } from '../../../common/model/socket.ts';
import type { SocketToolCommand } from './command.ts';
import type { SocketToolName } from './formats.ts';
import type { RowParseError } from './row.ts';

/** A line of pasted text that seems to describe a socket but could not be parsed. */
interface UnreadRow {
  readonly reason: RowParseError;
  /** The start of the line, for error messages. */
  readonly text: string;
}

/**
 * The parsed output of one command that lists sockets, such as netstat or ss. The input of `scan
 * --input` can contain several outputs. Each command line or repeated table header starts a new
 * output.
 */
export interface SocketCommandOutput {
  /**
   * The host on which the command ran, according to a shell prompt, a heading or a log prefix. It
   * is `null` if the input does not name the host.
   */
  host: string | null;
  readonly command: SocketToolCommand | null;
  /**
   * The kinds of sockets that the `netstat` header announces:
   * - `all`: both listeners and connections.
   * - `as-shown`: either listeners or connections, whichever the rows contain.
   * - `null`: no header was recognized.
   */
  header: 'all' | 'as-shown' | null;
  readonly sockets: Socket[];
  readonly unread: UnreadRow[];
  readonly tools: Set<SocketToolName>;
  /** The ports of the sockets whose IP addresses netstat may have truncated to fit its columns. */
  readonly truncatedPorts: Set<number>;
  /**
   * The number of sockets that were printed with a host or service name, as happens without `-n`.
   * The count includes lines that could not be parsed for that reason.
   */
  namedRows: number;
  /**
   * The IP versions whose table headers appear in the output: 4 for /proc/net/tcp, and 6 for
   * /proc/net/tcp6.
   */
  readonly tables: Set<4 | 6>;
  /**
   * The line number (the `sl` column) that the next socket in /proc/net/tcp should have. A
   * different number reveals omitted lines.
   */
  nextSlot: number;
  /**
   * False if the row numbers (the `sl` column) of a /proc/net table have gaps, which means that
   * sockets were left out.
   */
  contiguous: boolean;
  /**
   * True if the output cannot come from the command line above it. For example, the command ends in
   * `| grep 8080`, but an output line does not contain 8080.
   */
  contradicted: boolean;
  /**
   * True if the output contains a note such as `...` or `[snip]`, which shows that the user left
   * out sockets.
   */
  omits: boolean;
  /**
   * True if a shell prompt or heading follows the command, which proves that the command finished.
   * In that case, empty output means that the command found no sockets.
   */
  ended: boolean;
}

export function createCommandOutput(
  host: string | null,
  command: SocketToolCommand | null,
): SocketCommandOutput {
  return {
    host,
    command,
    header: null,
    sockets: [],
    unread: [],
    tools: new Set(),
    truncatedPorts: new Set(),
    namedRows: 0,
    tables: new Set(),
    nextSlot: 0,
    contiguous: true,
    contradicted: false,
    omits: false,
    ended: false,
  };
}

/**
 * Returns true if a command's output has at least one line for a TCP socket, even if that line
 * could not be parsed.
 */
export function hasSocketRows(section: SocketCommandOutput): boolean {
  return section.sockets.length > 0 || section.unread.length > 0;
}

/**
 * A parsed header line of netstat, ss or /proc/net output. It identifies the tool and the kinds of
 * sockets that follow.
 */
export type SocketTableHeader =
  | { readonly kind: 'netstat'; readonly selection: SocketCommandOutput['header'] }
  /**
   * The header of `ss`. `stateless` is true if it has no State column. `cut` is true if a narrow
   * terminal truncated it inside the peer address column.
   */
  | { readonly kind: 'ss'; readonly stateless: boolean; readonly cut: boolean }
  | { readonly kind: 'proc'; readonly family: 4 | 6 }
  | { readonly kind: 'datagrams' | 'columns' };

/**
 * Matches the word "Internet" in netstat's header "Active Internet connections", in the
 * translations of net-tools (`po/`) and of Linux distributions.
 */
const INTERNET = /internet|интернет|インターネット|ინტერნეტ|인터넷/i;
/**
 * Matches the word "servers" in several languages. The netstat header uses this word for listening
 * sockets, as in "Active Internet connections (only servers)".
 */
const SERVERS = /ser[vw]|сервер|サーバ|სერვერ|서버|服务器|伺服器/i;
const CONJUNCTION = /including|\s(?:and|y|und|et|e|i|a|och|ja|и|da)\s|と|和|及|და|및/i;

/** A line below this length is too short to be the header of a table of sockets. */
const MIN_HEADER_CHARS = 12;

/** Reads the header lines of `netstat`, `ss` and `/proc/net`. */
export function parseSocketTableHeader(line: string): SocketTableHeader | null {
  if (line.length < MIN_HEADER_CHARS) return null;
  if (/\blocal_address\s+rem(?:ote)?_address\b/.test(line)) {
    // A `drops` column identifies /proc/net/udp or /proc/net/raw. /proc/net/tcp does not have it.
    if (line.includes('drops')) return { kind: 'datagrams' };
    return { kind: 'proc', family: line.includes('remote_address') ? 6 : 4 };
  }
  if (INTERNET.test(line) && line.length < 200) {
    const words = /[(（]([^()（）]{2,80})[)）]\s*$/.exec(line)?.[1]?.trim();
    // Without `-a`, BSD netstat omits listening sockets and prints this header without "(including
    // servers)".
    const isBare = /^[\s#>*]{0,8}Active Internet connections\s*$/.test(line);
    if (words === undefined && isBare) return { kind: 'netstat', selection: 'as-shown' };
    if (words !== undefined) {
      const isAll = CONJUNCTION.test(words);
      return {
        kind: 'netstat',
        selection: !SERVERS.test(words) ? null : isAll ? 'all' : 'as-shown',
      };
    }
  }
  if (/\bRecv-Q\s+Send-Q\s+Local Address:Port\b/.test(line)) {
    const cut = /\bPeer A(?:[a-z]*|ddress:P(?:or?)?)$/.test(line);
    return { kind: 'ss', stateless: !/\bState\b/.test(line), cut };
  }
  const isOther =
    /^[\s#|>]{0,8}(?:(?:Proto|Netid)\b.{0,120}\bState\b|Proto\s{1,4}\S|COMMAND\s+PID\b)/i.test(
      line,
    );
  return isOther ? { kind: 'columns' } : null;
}

/** Matches a line that contains only an ellipsis or a pager prompt. */
const DOTS =
  /^[\s#*/<>[({-]{0,8}(?:\.[ .]{1,40}\.|…{1,20}|⋮|\.\.|--\s?more\s?--)[\s\])}>*/-]{0,8}$/i;
/** Matches a placeholder, such as `[snip]`, that a user wrote in place of deleted output lines. */
const SNIP =
  /^[\s#*/<[({.…-]{0,12}(?:snip(?:ped)?|cut|truncated|omitted|elided|gekürzt|省略)[\s\])}>*/.…-]{0,12}$/i;
/** Matches a user's note that output lines were deleted, such as "20 more lines omitted". */
const OMISSION_PHRASE =
  /\b(?:omitted|truncated|snipped|elided|trimmed|removed|skipped|left out|cut off)\b.{0,60}\b(?:lines?|rows?|entries|connections?|sockets?|output|listing|brevity|rest)\b|\b(?:lines?|rows?|entries|connections?|sockets?|output|listing)\s.{0,30}\b(?:omitted|truncated|snipped|elided|trimmed|removed|skipped|left out|cut off)\b|^[\s#*/<[({.…-]{0,12}(?:and )?(?:\d{1,7}|many|several|some|lots of) more\b/i;

/**
 * The maximum length of a line that can count as a note about omitted output. A longer line is
 * assumed to be unrelated prose.
 */
const MAX_OMISSION_NOTE_CHARS = 160;

/**
 * Detects whether a line indicates omitted rows, either with a marker (`...`, `[snip]`, `--More--`)
 * or in words (`(20 more lines omitted)`).
 */
export function detectOmittedOutputNote(line: string): 'mark' | 'words' | null {
  if (line.length > MAX_OMISSION_NOTE_CHARS) return null;
  if (DOTS.test(line) || SNIP.test(line)) return 'mark';
  return OMISSION_PHRASE.test(line) ? 'words' : null;
}
