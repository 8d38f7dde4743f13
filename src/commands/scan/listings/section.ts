import type { Socket } from '../../../model/socket.ts';
import type { Command } from './command.ts';
import type { Tool } from './formats.ts';
import type { UnreadReason } from './row.ts';

/** A row that was not read. */
interface UnreadRow {
  readonly reason: UnreadReason;
  /** The beginning of its line. */
  readonly text: string;
}

/** What one command printed, or one stretch of a paste between two headers. */
export interface Section {
  /** The host that a prompt, a heading or a prefix names. */
  host: string | null;
  readonly command: Command | null;
  /** What a header of `netstat` says was asked for: all kinds of rows, or perhaps only those that are shown. */
  header: 'all' | 'as-shown' | null;
  readonly sockets: Socket[];
  readonly unread: UnreadRow[];
  readonly tools: Set<Tool>;
  /** Ports of rows in which an address may be cut short. */
  readonly cutPorts: Set<number>;
  /** Rows in which a name stands for a number, read or not. */
  namedRows: number;
  /** The tables of `/proc/net` whose headers were seen. */
  readonly tables: Set<4 | 6>;
  /** The slot that the next row of a table of `/proc/net` bears if none is left out. */
  nextSlot: number;
  /** False where the slots leave rows out. */
  contiguous: boolean;
  /** A row that the command's filters would not have passed: the command did not print it. */
  contradicted: boolean;
  /** A line says that rows were left out in its place. */
  omits: boolean;
  /** Another prompt follows, so that the end of its output was pasted. */
  ended: boolean;
}

export function newSection(host: string | null, command: Command | null): Section {
  return {
    host,
    command,
    header: null,
    sockets: [],
    unread: [],
    tools: new Set(),
    cutPorts: new Set(),
    namedRows: 0,
    tables: new Set(),
    nextSlot: 0,
    contiguous: true,
    contradicted: false,
    omits: false,
    ended: false,
  };
}

/** Whether anything of TCP was printed. */
export function hasRows(section: Section): boolean {
  return section.sockets.length > 0 || section.unread.length > 0;
}

/** What a line above the rows says: which kinds of rows were asked for, or which table it heads. */
export type Header =
  | { readonly kind: 'netstat'; readonly asked: Section['header'] }
  /** `cut`: it ends within the last column of ends, as at the right edge of a terminal. */
  | { readonly kind: 'ss'; readonly stateless: boolean; readonly cut: boolean }
  | { readonly kind: 'proc'; readonly family: 4 | 6 }
  | { readonly kind: 'datagrams' | 'columns' };

/** "Active Internet connections" in the languages of net-tools (`po/`) and of the distributions' own packages. */
const INTERNET = /internet|интернет|インターネット|ინტერნეტ|인터넷/i;
/** The words in parentheses after it name servers, alone, as left out, or together with what is established. */
const SERVERS = /ser[vw]|сервер|サーバ|სერვერ|서버|服务器|伺服器/i;
const TOGETHER = /including|\s(?:and|y|und|et|e|i|a|och|ja|и|da)\s|と|和|及|და|및/i;

/** Shorter than any header. */
const MIN_HEADER_CHARS = 12;

/** Reads the header lines of `netstat`, `ss` and `/proc/net`. */
export function headerOf(line: string): Header | null {
  if (line.length < MIN_HEADER_CHARS) return null;
  if (/\blocal_address\s+rem(?:ote)?_address\b/.test(line)) {
    // The column `drops` is of the datagram tables alone.
    if (line.includes('drops')) return { kind: 'datagrams' };
    return { kind: 'proc', family: line.includes('remote_address') ? 6 : 4 };
  }
  if (INTERNET.test(line) && line.length < 200) {
    const words = /[(（]([^()（）]{2,80})[)）]\s*$/.exec(line)?.[1]?.trim();
    // BSD prints no word more where listeners were not asked for.
    const isBare = /^[\s#>*]{0,8}Active Internet connections\s*$/.test(line);
    if (words === undefined && isBare) return { kind: 'netstat', asked: 'as-shown' };
    if (words !== undefined) {
      const isAll = TOGETHER.test(words);
      return { kind: 'netstat', asked: !SERVERS.test(words) ? null : isAll ? 'all' : 'as-shown' };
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

/** What stands alone in a line in place of others: dots, and the mark of a pager. */
const DOTS =
  /^[\s#*/<>[({-]{0,8}(?:\.[ .]{1,40}\.|…{1,20}|⋮|\.\.|--\s?more\s?--)[\s\])}>*/-]{0,8}$/i;
/** One word in brackets or alone. */
const SNIP =
  /^[\s#*/<[({.…-]{0,12}(?:snip(?:ped)?|cut|truncated|omitted|elided|gekürzt|省略)[\s\])}>*/.…-]{0,12}$/i;
/** A few words that speak of rows left out. */
const WORDS =
  /\b(?:omitted|truncated|snipped|elided|trimmed|removed|skipped|left out|cut off)\b.{0,60}\b(?:lines?|rows?|entries|connections?|sockets?|output|listing|brevity|rest)\b|\b(?:lines?|rows?|entries|connections?|sockets?|output|listing)\s.{0,30}\b(?:omitted|truncated|snipped|elided|trimmed|removed|skipped|left out|cut off)\b|^[\s#*/<[({.…-]{0,12}(?:and )?(?:\d{1,7}|many|several|some|lots of) more\b/i;

/** Longer lines are sentences about something else. */
const MAX_CHARS = 160;

/**
 * How a line of a paste says that rows were left out: by a mark in their place, `...`, `[snip]`, `--More--`, or in
 * words, `(20 more lines omitted)`; `null` where it does not.
 */
export function omissionIn(line: string): 'mark' | 'words' | null {
  if (line.length > MAX_CHARS) return null;
  if (DOTS.test(line) || SNIP.test(line)) return 'mark';
  return WORDS.test(line) ? 'words' : null;
}
