import { tryParseJson } from '../kubernetes/objects.ts';
import { stripEscapeSequences } from '../util/terminal.ts';
import type { LogLine } from './original.ts';
import { findTimestampMs } from './timestamps.ts';

/** One line or record of a log, without the data that an exporting tool added. */
export interface LogEntry {
  /** The pod, host or file that the entry came from. It is empty if the log does not name one. */
  readonly pod: string;
  readonly container: string;
  /** The time that the exporting tool recorded. */
  readonly timeMs: number | null;
  /** The server's own output, which can have several lines. */
  readonly text: string;
  /** The lines of `text` with their original form. They are present only for custom patterns. */
  readonly lines?: readonly LogLine[] | undefined;
}

const MAX_JSON_DEPTH = 4;
const MAX_NAME_LENGTH = 253;

const ISO_TIME = String.raw`\d{4}-\d\d-\d\dT[\d:.]{8,18}(?:Z|[+-]\d\d:?\d\d)`;
const POD = String.raw`(?<pod>[a-z][a-z0-9.-]{0,240}(?:\d|-[a-z0-9]{5}))`;
const CONTAINER = '(?<container>[a-z][a-z0-9-]{0,62})';

/** The prefixes that name a source, and that a server's own lines do not resemble. */
const SOURCE_PREFIXES = [
  // kubectl logs --prefix
  /^\[pod\/(?<pod>[^/\]]{1,253})\/(?<container>[^\]]{1,63})\] ?/,
  // Docker Compose, and Docker Swarm, whose task ID changes with each restart
  /^(?!(?:TRACE|DEBUG|INFO|WARN|WARNING|ERROR|FATAL|STATUS) )(?<pod>[A-Za-z][\w.-]{0,252}?)(?:\.[a-z0-9]{1,25}@[\w.-]{1,253})? +\| ?/,
  // logcli
  new RegExp(
    String.raw`^(?<time>${ISO_TIME}) \{(?<labels>(?:\w{1,99}="[^"]{0,999}",? ?){0,99})\} *`,
  ),
  // journalctl and syslog
  new RegExp(
    String.raw`^(?<time>[A-Z][a-z]{2} [ \d]\d [\d:.]{8,15}|${ISO_TIME}(?= \S{1,253} [\w.@-]{1,63}\[\d{1,9}\]:)) (?<pod>[\w.-]{1,253}) (?<container>[\w.@/-]{1,63})(?:\[\d{1,9}\])?: ?`,
  ),
];

/** The prefixes that ordinary text can resemble. One applies only if most lines of a log have it. */
const AMBIGUOUS_PREFIXES = [
  // stern, with and without the namespace
  new RegExp(`^[a-z][a-z0-9-]{0,62} ${POD} ${CONTAINER}(?: |$)`),
  new RegExp(`^${POD} ${CONTAINER}(?: |$)`),
  // kubetail
  new RegExp(String.raw`^\[${POD}(?: ${CONTAINER})?\] ?`),
  // grep -H, optionally with line numbers
  /^(?:\.\/)?(?<pod>[\w./-]{1,240}?)\.(?:log|txt|out)(?:\.\d{1,3})?(?::(?:\d{1,9}:(?![A-Z] ))?|-(?:\d{1,9}-(?!\d\d-))?)/,
  // pdsh, and grep -H for files without an extension
  /^(?<pod>(?:[A-Za-z./][\w./-]{0,200}?)?[A-Za-z-]\d[\w./-]{0,50}|\d{1,3}(?:\.\d{1,3}){3}): ?/,
  new RegExp(`^${POD} `),
];
const MIN_PREFIXED_SHARE = 0.7;

/** The prefix of `kubectl logs --timestamps`, a container runtime's log file, or a Loki download. */
const TIMESTAMP_PREFIX = new RegExp(
  String.raw`^(?:\d{13,19}\t)?(?:${ISO_TIME}[ \t]|\d{4}-\d\d-\d\d [\d:.]{8,18}\t)(?:std(?:out|err) [FP] )?|^\d{13,19}\t`,
);

/** The names that log shippers give to fields. Nested names are joined with dots. */
const POD_FIELD = /(?:^|[._])pod(?:[._]?name)?(?:\.keyword)?$/i;
const HOST_FIELD = /^(?:_HOSTNAME|(?:(?:fields|labels)\.)?(?:host|hostname|host\.name|instance))$/;
const CONTAINER_FIELD = /(?:^|[._])container(?:[._]?name)?(?:\.keyword)?$|^SYSLOG_IDENTIFIER$/i;
const TIME_FIELD = /^(?:@?timestamp|time|ts|date|__REALTIME_TIMESTAMP)$/i;
/** The fields in which a shipper stores the server's whole line. */
const LINE_FIELD = /^(?:log|line|Line|textPayload|MESSAGE)$/;
/** A position in the source code, which logging libraries also store in a field named `line`. */
const SOURCE_POSITION = /^(?:[\w./-]{1,253}:)?\d{1,9}$/;
const MESSAGE_FIELD = /^@?(?:message|msg|content)$/i;
const METADATA_FIELD = /^(?:kubernetes|k8s|resource|labels|namespace|nodeName|stream)(?:\.|$)/;

export type LogField = readonly [name: string, value: string];

/** Returns whether a column with this name holds the server's output. */
export function isMessageField(name: string): boolean {
  return LINE_FIELD.test(name) || MESSAGE_FIELD.test(name);
}

/** Returns the ambiguous prefix that most of the given lines have, if there is one. */
export function detectPrefix(sample: readonly string[]): RegExp | undefined {
  // stern and kubetail first list the containers that they follow.
  const lines = sample
    .map(normalizeText)
    .filter((line) => !/^(?:[+-] |--$|Will tail |\S*$)/.test(line));
  return AMBIGUOUS_PREFIXES.find(
    (prefix) =>
      lines.filter((line) => prefix.test(line)).length > lines.length * MIN_PREFIXED_SHARE,
  );
}

/** Removes prefixes and colors from a line, and unpacks it if it is JSON. */
export function parseLine(raw: string, detectedPrefix?: RegExp): LogEntry {
  const plain = normalizeText(raw);
  const prefix = SOURCE_PREFIXES.find((pattern) => pattern.test(plain)) ?? detectedPrefix;
  const match = prefix?.exec(plain);
  const { pod, container, time, labels = '' } = match?.groups ?? {};
  const labelFields = [...labels.matchAll(/(\w+)="([^"]*)"/g)].map(
    ([, name = '', value = '']): LogField => [name, value],
  );
  const rest = plain.slice(match?.[0].length ?? 0);
  const [timestamp = ''] = TIMESTAMP_PREFIX.exec(rest) ?? [];
  // syslog writes the line breaks and tabs of a message as octal escapes.
  const text = rest.slice(timestamp.length).replaceAll('#012', '\n').replaceAll('#011', '\t');
  const fields = parseJsonFields(text);
  const inner = fields === null ? null : parseFields(fields);
  const labelled = findSource(labelFields);
  return {
    pod: pod ?? (labelled.pod || (inner?.pod ?? '')),
    container: container ?? (labelled.container || (inner?.container ?? '')),
    timeMs: findTimestampMs(time ?? timestamp) ?? inner?.timeMs ?? null,
    text: inner?.text ?? text,
  };
}

/**
 * Converts the fields of a JSON entry or CSV row. Unless a shipper's field holds the whole line, all
 * values are joined into one text, because every logging library names its fields differently. The
 * separator `: ` produces `ExceptionClass: message`, so the patterns for plain-text logs also match.
 */
export function parseFields(fields: readonly LogField[]): LogEntry {
  const source = findSource(fields);
  const isMetadata = (name: string): boolean =>
    source.pod !== '' &&
    [METADATA_FIELD, POD_FIELD, CONTAINER_FIELD, TIME_FIELD].some((field) => field.test(name));
  const hasMessage = fields.some(([name]) => MESSAGE_FIELD.test(name) && !LINE_FIELD.test(name));
  const candidates = fields.filter(
    ([name, value]) => name !== 'line' || !SOURCE_POSITION.test(value),
  );
  const line = hasMessage ? undefined : findField(candidates, LINE_FIELD);
  const text = normalizeText(line ?? joinValues(fields.filter(([name]) => !isMetadata(name))));
  const nested = parseJsonFields(text);
  return {
    ...source,
    timeMs: findTimestampMs(findField(fields, TIME_FIELD) ?? ''),
    text: nested === null ? text : joinValues(nested),
  };
}

function findSource(fields: readonly LogField[]): Pick<LogEntry, 'pod' | 'container'> {
  // A server's own entry has a level, and its field `host` may name a peer.
  const isShipped = !fields.some(([name]) => name === 'level' || name === '@level');
  const pod = findField(fields, POD_FIELD) ?? (isShipped ? findField(fields, HOST_FIELD) : '');
  return {
    pod: (pod ?? '').slice(0, MAX_NAME_LENGTH),
    container: (findField(fields, CONTAINER_FIELD) ?? '').slice(0, MAX_NAME_LENGTH),
  };
}

function findField(fields: readonly LogField[], pattern: RegExp): string | undefined {
  return fields.find(([name]) => pattern.test(name))?.[1];
}

function joinValues(fields: readonly LogField[]): string {
  return fields
    .map(([, value]) => value.trimEnd())
    .filter((value) => value !== '')
    .join(': ');
}

function parseJsonFields(text: string): LogField[] | null {
  const json = /^\{[\s"]/.test(text) ? tryParseJson(text) : null;
  return json === null ? null : listFields(json, '', 0);
}

function listFields(value: unknown, name: string, depth: number): LogField[] {
  if (typeof value === 'string') return [[name, value]];
  if (typeof value === 'number' && TIME_FIELD.test(name)) return [[name, String(value)]];
  if (typeof value !== 'object' || value === null || depth >= MAX_JSON_DEPTH) return [];
  // Kibana exports each document in the field `_source`.
  const parent = name === '' || name === '_source' ? '' : `${name}.`;
  return Object.entries(value).flatMap(([key, inner]) =>
    listFields(inner, parent + key.slice(0, MAX_NAME_LENGTH), depth + 1),
  );
}

/** Removes colors, and restores the spaces that a web page or a chat turned into no-break spaces. */
export function normalizeText(text: string): string {
  const plain = text.includes('\u001b') ? stripEscapeSequences(text) : text;
  return plain.replace(/[\u00a0\u2007\u202f]/g, ' ');
}
