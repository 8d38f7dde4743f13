import { stripEscapeSequences } from '../../../common/util/terminal.ts';
import {
  classifyField,
  type FieldKind,
  findSource,
  isStatefulPodName,
  type LogField,
  parseJsonFields,
  parseLabels,
  selectFields,
  selectMessages,
  unwrapFields,
} from './fields.ts';
import type { ReportOmission } from './omissions.ts';
import type { LogLine } from './original.ts';
import { findTimestampMs } from './timestamps.ts';

/** One line or record of a log, without the data that an exporting tool added. */
export interface LogEntry {
  /** The pod, host or file that the entry came from. It is empty if the log does not name one. */
  readonly pod: string;
  readonly container: string;
  readonly namespace?: string | undefined;
  /** A value that may name the pod. It is empty if the entry has fields, but none with such a value. */
  readonly possiblePod?: string | undefined;
  /** The time that the exporting tool recorded. */
  readonly timeMs: number | null;
  /** Whether the entry is the result of a query to a log store, which may return any order. */
  readonly isQueryResult?: boolean;
  /** The server's own output, which can have several lines. */
  readonly text: string;
  /** The lines of `text` with their original form. They are present only for custom patterns. */
  readonly lines?: readonly LogLine[] | undefined;
}

const ISO_TIME = String.raw`\d{4}-\d\d-\d\dT[\d:.]{8,18}(?:Z|[+-]\d\d:?\d\d)`;
const POD = String.raw`(?<pod>[a-z][a-z0-9.-]{0,240}(?:\d|-[a-z0-9]{5}))`;
const CONTAINER = '(?<container>[a-z][a-z0-9-]{0,62})';
const NAMESPACE = '(?<namespace>[a-z][a-z0-9-]{0,62})';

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
  new RegExp(`^${NAMESPACE} ${POD} ${CONTAINER}(?: |$)`),
  new RegExp(`^${POD} ${CONTAINER}(?: |$)`),
  // kubetail
  new RegExp(String.raw`^\[${POD}(?: ${CONTAINER})?\] ?`),
  // grep -H, optionally with line numbers
  /^(?:\.\/)?(?<pod>[\w./-]{1,240}?)\.(?:log|txt|out)(?:\.\d{1,3})?(?::(?:\d{1,9}:(?![A-Z] ))?|-(?:\d{1,9}-(?!\d\d-))?)/,
  // pdsh, and grep -H for files without an extension
  /^(?<pod>(?:[A-Za-z./][\w./-]{0,200}?)?[A-Za-z-]\d[\w./-]{0,50}|\d{1,3}(?:\.\d{1,3}){3}): ?/,
  new RegExp(`^${POD} `),
];

const EXPORT_TIME = String.raw`(?<time>\d{4}-\d\d-\d\d[T ][\d:.,]{8,18}(?:Z|[+-]\d\d:?\d\d)?|\d{13,19})`;
/** k9s and `aws logs tail` write the source after a timestamp. A server may name a thread there. */
const PREFIXES_AFTER_TIME = [
  ...[
    String.raw`\[pod/(?<pod>[^/\]]{1,253})/${CONTAINER}\] ?`,
    String.raw`${POD} +\| ?`,
    String.raw`\[${POD}(?: ${CONTAINER})?\] ?`,
    `${NAMESPACE} ${POD} ${CONTAINER}(?: |$)`,
    String.raw`(?:${NAMESPACE}/)?${POD}[ \t:/]${CONTAINER}(?:[ \t]|$)`,
    String.raw`(?:${NAMESPACE}/)?${POD}:?(?:[ \t]|$)`,
    String.raw`(?:\S{0,200}containers\.)?${POD}_${NAMESPACE}_${CONTAINER}-[0-9a-f]{12,64}(?:\.log)?(?: |$)`,
    String.raw`(?<pod>[\w./-]{0,200}[/-][0-9a-f]{17,64})(?: |$)`,
  ].map((source) => new RegExp(String.raw`^${EXPORT_TIME}[ \t]{1,20}(?!\S{0,99}thread)${source}`)),
  // A table without a header, or with unknown column names
  new RegExp(`^"?${EXPORT_TIME}"?[,;|]"?${POD}"?[,;|]"?`),
];
const MIN_PREFIXED_SHARE = 0.7;

/** The prefix of `kubectl logs --timestamps`, a container runtime's log file, or a Loki download. */
const TIMESTAMP_PREFIX = new RegExp(
  String.raw`^(?:\d{13,19}\t)?(?:${ISO_TIME}[ \t]|\d{4}-\d\d-\d\d [\d:.]{8,18}\t)(?:std(?:out|err) [FP] )?|^\d{13,19}\t`,
);

/** The start of a JSON entry, or of a line in a stack trace. */
const JSON_OR_STACK_TRACE =
  /^(?:\{[\s"]|\s+(?:at |\.\.\. \d)|Caused by: |(?:[a-z]\w{0,60}\.){1,12}[A-Z][\w$]{0,120}(?::|\s*$))/;
/** A server writes its timestamp within this many characters from the start of a line. */
const MAX_TIMESTAMP_END = 50;
/** The kinds of fields that the server wrote, as opposed to those that a shipper added. */
const CONTENT_KINDS: FieldKind[] = ['line', 'message', 'level', 'error', 'other'];

/** Returns the ambiguous prefix that most of the given lines have, if there is one. */
export function detectPrefix(sample: readonly string[]): RegExp | undefined {
  // stern and kubetail first list the containers that they follow.
  const lines = sample
    .map(normalizeText)
    .filter((line) => !/^(?:[+-] |--$|Will tail |\S*$)/.test(line));
  const isFrequent = (prefix: RegExp): boolean =>
    lines.filter((line) => prefix.test(line)).length > lines.length * MIN_PREFIXED_SHARE;
  return (
    AMBIGUOUS_PREFIXES.find(isFrequent) ??
    PREFIXES_AFTER_TIME.find((prefix) => isFrequent(prefix) && namesPods(prefix, lines))
  );
}

/**
 * Returns whether the names after the timestamps are pods rather than threads. They are pods if most
 * lines continue with a whole line of the server, or if the names differ only in their ordinals.
 */
function namesPods(prefix: RegExp, lines: readonly string[]): boolean {
  const matches = lines.map((line) => prefix.exec(line)).filter((match) => match !== null);
  const wholeLines = matches.filter((match) => isWholeLine(match.input.slice(match[0].length)));
  const names = lines.map((line) => prefix.exec(line)?.groups?.['pod'] ?? '');
  return (
    wholeLines.length > matches.length / 2 ||
    (names.every(isStatefulPodName) && new Set(names.map(removeOrdinals)).size === 1)
  );
}

/** Returns the part of a name that the members of an ensemble have in common. */
export function removeOrdinals(name: string): string {
  return name.replace(/\d+/g, '#');
}

/** Removes prefixes and colors from a line, and unpacks it if it is JSON. */
export function parseLine(raw: string, detectedPrefix?: RegExp, report?: ReportOmission): LogEntry {
  const plain = normalizeText(raw);
  const prefix = SOURCE_PREFIXES.find((pattern) => pattern.test(plain)) ?? detectedPrefix;
  const match = prefix?.exec(plain);
  const { pod, namespace, container, time, labels } = match?.groups ?? {};
  const rest = plain.slice(match?.[0].length ?? 0);
  const [timestamp = ''] = TIMESTAMP_PREFIX.exec(rest) ?? [];
  // syslog writes the line breaks and tabs of a message as octal escapes.
  const text = rest.slice(timestamp.length).replaceAll('#012', '\n').replaceAll('#011', '\t');
  const fields = parseJsonFields(text, report);
  const inner = fields === null ? null : parseFields(fields, { isExport: false, report });
  const labelled = labels === undefined ? null : findSource(parseLabels(labels), true);
  const entry = {
    pod: pod ?? (labelled?.pod || inner?.pod || labelled?.host || ''),
    namespace: namespace ?? (labelled?.namespace || inner?.namespace),
    possiblePod: labelled?.possiblePod || inner?.possiblePod,
    container: container ?? (labelled?.container || inner?.container || ''),
    timeMs: findTimestampMs(time ?? timestamp) ?? inner?.timeMs ?? null,
    text: inner?.text ?? text,
  };
  return labelled !== null || inner?.isQueryResult ? { ...entry, isQueryResult: true } : entry;
}

interface FieldOptions {
  /** Whether the fields come from a table or a list of entries, which a log store exported. */
  readonly isExport: boolean;
  readonly report: ReportOmission | undefined;
}

/**
 * Converts the fields of a JSON entry or CSV row. Unless a shipper's field holds the whole line, all
 * values are joined into one text, because every logging library names its fields differently. The
 * separator `: ` produces `ExceptionClass: message`, so the patterns for plain-text logs also match.
 */
export function parseFields(
  wrapped: readonly LogField[],
  { isExport, report }: FieldOptions,
): LogEntry {
  const fields = unwrapFields(wrapped);
  const { pod, namespace, container, host, possiblePod } = findSource(fields, isExport);
  const isShipped = isExport || pod !== '' || host !== '' || possiblePod !== '';
  const messages = selectMessages(fields);
  if (messages.length === 0) report?.('no-message');
  const mayHoldLine = isShipped || selectFields(fields, 'level').length === 0;
  const line =
    (mayHoldLine ? messages.find(([, value]) => isWholeLine(value)) : undefined) ??
    (messages.every(([name]) => classifyField(name) === 'line') ? messages[0] : undefined);
  const content = isShipped ? selectFields(fields, ...CONTENT_KINDS) : fields;
  const text = normalizeText(line?.[1] ?? joinValues(content));
  const nested = parseJsonFields(text, report);
  const inner = nested === null ? null : parseFields(nested, { isExport: false, report });
  // A shipper may move the exception out of the line into a field of its own.
  const errors = line === undefined || inner !== null ? [] : selectFields(fields, 'error');
  const [timeMs = null] = selectFields(fields, 'time').flatMap(
    ([, value]) => findTimestampMs(value.trim()) ?? [],
  );
  return {
    pod: pod || inner?.pod || host,
    namespace: pod === '' ? inner?.namespace : namespace,
    possiblePod: possiblePod || (inner?.possiblePod ?? ''),
    container: container || (inner?.container ?? ''),
    timeMs: timeMs ?? inner?.timeMs ?? null,
    isQueryResult: isShipped,
    text: inner?.text ?? [text, ...errors.map(([, value]) => normalizeText(value))].join('\n'),
  };
}

/** Converts an entry of an export, whose message may still have a prefix such as the runtime's. */
export function parseRecord(fields: readonly LogField[], report: ReportOmission): LogEntry {
  const entry = parseFields(fields, { isExport: true, report });
  const isJson = entry.text.startsWith('{');
  const inner = parseLine(entry.text, undefined, isJson ? undefined : report);
  return {
    ...entry,
    pod: entry.pod || inner.pod,
    namespace: entry.pod === '' ? inner.namespace : entry.namespace,
    container: entry.pod === '' ? entry.container || inner.container : entry.container,
    timeMs: entry.timeMs ?? inner.timeMs,
    text: inner.text,
  };
}

/** Returns whether a message is a line as the server wrote it, rather than one field of that line. */
export function isWholeLine(message: string): boolean {
  const start = normalizeText(message.slice(0, 1_000));
  return (
    JSON_OR_STACK_TRACE.test(start) || findTimestampMs(start.slice(0, MAX_TIMESTAMP_END)) !== null
  );
}

export function joinValues(fields: readonly LogField[]): string {
  return fields
    .map(([, value]) => value.trimEnd())
    .filter((value) => value !== '')
    .join(': ');
}

/** Removes colors, and restores the spaces that a web page or a chat turned into no-break spaces. */
export function normalizeText(text: string): string {
  const plain = text.includes('\u001b') ? stripEscapeSequences(text) : text;
  return plain.replace(/[\u00a0\u2007\u202f]/g, ' ');
}
