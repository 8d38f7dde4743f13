import { decodeHTMLStrict } from 'entities/decode';
import { stripEscapeSequences } from '../../../common/util/terminal.ts';

/** The maximum length of a line of pasted text. The rest of a longer line is ignored. */
const MAX_LINE_CHARS = 65_536;

/** Detects HTML source and HTML-escaped text. */
const HTML =
  /&nbsp;|&#(?:160|x3a|58|xa0);|&(?:gt|lt|amp|quot);|<br ?\/?>|<\/(?:pre|code|p|td|tr|div|span|li)>/i;

/**
 * Matches an address that a chat or forum turned into a link:
 * `<http://10.0.0.1:2888|10.0.0.1:2888>` or `[10.0.0.1:2888](http://…)`.
 */
const CHAT_LINK = /<(?:https?|tcp):\/\/([\w.:*%[\]-]{1,255})\/?(?:\|[^<>|\s]{0,255})?>/g;
const MARKDOWN_LINK = /\[([\w.:*%-]{1,255})\]\((?:https?|tcp):\/\/[^()\s]{1,255}\)/g;

/**
 * Yields the lines of terminal output that was copied from a chat, email or log, without colour
 * codes, quote markers, table borders, HTML tags and JSON escapes. Blank lines and code fences
 * become `''`, so that the parser does not join the lines around them.
 */
export function* readLinesWithoutMarkup(text: string): Generator<string> {
  const plain = HTML.test(text.slice(0, 1_000_000)) ? convertHtmlToText(text) : text;
  // Some editors and terminals end a line with one or two carriage returns.
  const lineEnding = /\r+\n?|\n/g;
  let start = 0;
  while (start < plain.length) {
    const end = lineEnding.exec(plain)?.index ?? plain.length;
    const line = plain.slice(start, Math.min(end, start + MAX_LINE_CHARS));
    // Logs and JSON escape a line break as a backslash followed by `n`.
    const parts = line.includes('\\n') ? line.split(/(?:\\r)?\\n/) : [line];
    for (const part of parts) yield stripDecoration(part);
    start = Math.max(lineEnding.lastIndex, end + 1);
  }
}

function stripDecoration(line: string): string {
  // Invisible characters are removed first, because their removal can complete an escape sequence.
  const bare = stripEscapeSequences(line.replace(/\u200b|\u200c|\u200d|\u2060|\ufeff|\0/g, ''))
    .replace(/\\t/g, '\t')
    .replace(/\\([*_[\]])/g, '$1')
    .replace(/^(?:\s{0,8}>)+(?=\s)/, '');
  if (/^\s*(?:```|~~~)/.test(bare)) return '';
  const plain = bare.includes('://')
    ? bare.replace(CHAT_LINK, '$1').replace(MARKDOWN_LINK, '$1')
    : bare;
  const bordered = /^\s*[|│┃║].*[|│┃║]\s*$/.test(plain);
  return (bordered ? plain.replace(/[|│┃║]/g, ' ') : plain).trimEnd();
}

const HTML_PIECE_CHARS = 65_536;

/** Converts HTML in pieces, because a replacement needs memory for each of its matches. */
function convertHtmlToText(text: string): string {
  // A piece ends before a tag, or before an entity that is too far from a tag to be part of it.
  const boundary = /<|&(?<=[^<]{600})/g;
  const pieces: string[] = [];
  let start = 0;
  while (start < text.length) {
    boundary.lastIndex = start + HTML_PIECE_CHARS;
    const end = boundary.exec(text)?.index ?? text.length;
    pieces.push(convertHtmlPiece(text.slice(start, end)));
    start = end;
  }
  return pieces.join('');
}

function convertHtmlPiece(text: string): string {
  return decodeHTMLStrict(
    text
      .replace(/<(?:br|p|div|tr|li|pre)(?:\s[^<>]{0,500})?\/?>|<\/(?:p|div|tr|li|pre)>/gi, '\n')
      .replace(/<\/t[dh]>/gi, ' ')
      .replace(/<\/?[a-z][a-z\d]{0,15}(?:\s[^<>]{0,500})?\/?>/gi, ''),
  );
}

/**
 * The magic numbers of binary files, such as screenshots, that users may pass to `scan --input`
 * instead of text.
 */
const BINARY: readonly (readonly [readonly number[], string])[] = [
  [[0x1f, 0x8b], 'a gzip archive'],
  [[0x50, 0x4b, 0x03, 0x04], 'a zip archive or an office document'],
  [[0x89, 0x50, 0x4e, 0x47], 'a picture'],
  [[0xff, 0xd8, 0xff], 'a picture'],
  [[0x47, 0x49, 0x46, 0x38], 'a picture'],
  [[0x25, 0x50, 0x44, 0x46], 'a PDF document'],
  [[0xd4, 0xc3, 0xb2, 0xa1], 'a packet capture'],
  [[0x0a, 0x0d, 0x0d, 0x0a], 'a packet capture'],
];

/**
 * Returns a description of a known binary file type for an error message, or `null` for other
 * input.
 */
export function detectBinaryFormat(bytes: Uint8Array): string | null {
  return BINARY.find(([start]) => start.every((byte, at) => bytes[at] === byte))?.[1] ?? null;
}
