/**
 * Parses the configuration formats other than YAML and JSON. The text is first rewritten so that each
 * line has one entry or one brace. One loop then reads properties, INI files, blocks in braces and XML.
 */
import type { ServerConfigSetting } from '../../shared/from-settings.ts';
import { createSetting } from './setting.ts';

/** Matches `[section]`. */
const SECTION = /^\[([\w.-]+)\]$/;
/** Matches the start of `key=value`, `key: value` and `key value`. The key may be quoted. */
const KEY_AND_SEPARATOR = /^["']?([\w.-]+)["']?\s*[=:]?\s*/;
/** Matches a line with only a host name, a number or a similar value, such as the text of an XML element. */
const BARE_VALUE = /^[\w.:-]+$/;
/** Matches the line breaks that remain in a line, because the text is split only at line feeds. */
const OTHER_LINE_BREAK = /[\r\u2028\u2029]/;

/** Extracts the settings from a file. The names of the enclosing section and blocks prefix each key. */
export function parseLines(text: string): ServerConfigSetting[] {
  const settings: ServerConfigSetting[] = [];
  let path: string[] = [];
  let previousKey = '';
  for (const line of splitIntoEntries(text)) {
    const { key, value } = splitEntry(line);
    const section = SECTION.exec(line)?.[1];
    if (section !== undefined) path = [section];
    else if (line === '{') path.push(previousKey);
    else if (line === '}') path.pop();
    else if (value !== '') settings.push(createSetting([...path, key].join('.'), unquote(value)));
    else if (BARE_VALUE.test(line)) settings.push(createSetting(path.join('.'), line));
    previousKey = key;
  }
  return settings;
}

/** Splits a line into its key and its value, without a final comma or semicolon. Either may be empty. */
function splitEntry(line: string): { readonly key: string; readonly value: string } {
  const [start, key] = KEY_AND_SEPARATOR.exec(line) ?? [];
  const value = line.slice(start?.length);
  if (key === undefined || OTHER_LINE_BREAK.test(value)) return { key: '', value: '' };
  return { key, value: value.replace(/[,;]$/, '') };
}

function unquote(value: string): string {
  return value.replace(/^["']|["']$/g, '');
}

function splitIntoEntries(text: string): string[] {
  const withoutComments = text.split('\n').map(removeComment).join('\n');
  const withBlocks = convertXmlToBlocks(joinMultilineLists(withoutComments));
  return putBracesOnOwnLines(withBlocks)
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
}

/** A comment is a line that starts with `#`, `;` or `//`, or the rest of a line after a space and `#`. */
function removeComment(line: string): string {
  if (/^\s*(?:#|;|\/\/)/.test(line)) return '';
  const start = line.search(/\s#/);
  return start === -1 ? line : line.slice(0, start);
}

/** Joins the lines of `key = [ ... ]`, so that the list is parsed as one value. */
function joinMultilineLists(text: string): string {
  const [closed, rest] = splitAfterLast(text, ']');
  return closed.replace(/[=:]\s*\[[^\]]{0,10000}\]/g, (list) => list.replace(/\s+/g, ' ')) + rest;
}

/** Rewrites `<name attribute="x">text</name>` to the four lines `name`, `{`, `text` and `}`. */
function convertXmlToBlocks(text: string): string {
  const [closed, rest] = splitAfterLast(removeXmlComments(text), '>');
  const opened = closed.replace(/<([\w.-]+)(?:\s[^>]*)?>/g, '\n$1\n{\n');
  return opened.replace(/<\/[\w.-]+>/g, '\n}\n') + rest;
}

function removeXmlComments(text: string): string {
  const [closed, rest] = splitAfterLast(text, '-->');
  return closed.replace(/<!--[\s\S]*?-->/g, '') + rest;
}

/** The braces of a variable such as `${HOST}` stay in place, because they belong to a value. */
function putBracesOnOwnLines(text: string): string {
  const [closed, rest] = splitAfterLast(text, '}');
  const separate = (found: string) => (found.startsWith('$') ? found : `\n${found}\n`);
  return closed.replace(/\$\{[^}]*\}|[{}]/g, separate) + rest.replaceAll('{', separate);
}

/**
 * Splits the text after the last closing delimiter. A pattern for a delimited part is applied only to the
 * first half, because it would search the rest again for each delimiter that is opened and never closed.
 */
function splitAfterLast(text: string, closing: string): readonly [closed: string, rest: string] {
  const index = text.lastIndexOf(closing);
  const end = index === -1 ? 0 : index + closing.length;
  return [text.slice(0, end), text.slice(end)];
}
