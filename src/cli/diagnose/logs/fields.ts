/** Interprets the field and column names that log shippers, log stores and logging libraries use. */

import { tryParseJson } from '../../../common/util/pure/json-fields.ts';
import { copyText } from './copy-text.ts';
import type { ReportOmission } from './omissions.ts';

/** A value of a JSON entry or a CSV row. Nested names are joined with dots. */
export type LogField = readonly [name: string, value: string];

const MAX_JSON_DEPTH = 16;
export const MAX_NAME_LENGTH = 253;
const MAX_CACHED_NAMES = 2_000;

/** The first pattern that matches a name determines the kind of the field. */
const FIELD_KINDS = [
  // A shipper stores the server's whole line in these fields.
  ['line', /^(?:[Ll]og|LOG|[Ll]ine|LINE|textPayload|MESSAGE|_raw|Log(?:Message|Entry))$/],
  ['message', /^[@_]?(?:(?:log|short|raw)[ _-]?)?(?:message|msg|content|body|text)$/i],
  ['message', /^(?:log[ _-]?(?:line|entry)|text[ _]?payload|_?raw)$/i],
  ['pod', /(?:^|[._/ @])pod(?:[._ -]?name)?(?:\.keyword)?$/i],
  ['namespace', /(?:^|[._ @]|pod)namespace(?:[._ -]?name)?(?:\.keyword)?$/i],
  ['container', /(?:^|[._ @])container(?:[._ -]?name)?(?:\.keyword)?$|^SYSLOG_IDENTIFIER$/i],
  [
    'time',
    /^[@_]?(?:time ?stamp|time|ts|tsNs|date|date[ _/]?time|(?:event|log|message)[ _]?time|TimeGenerated|timeUnixNano|_REALTIME_TIMESTAMP)(?: ?[[(][\w +:]{1,20}[\])])?$/i,
  ],
  ['level', /^@?(?:log[._ ]?)?(?:level|levelname|severity|severity_?text)$/i],
  ['stream', /^@?log[ _]?stream(?:[ _]?name)?$/i],
  [
    'host',
    /^(?:(?:fields|labels|stream|resource|resource\.labels)\.)?[@_]?(?:host(?:[._ ]?name)?|instance(?:_id)?|computer|sourcehost)$/i,
  ],
  // These names can also mean something else, such as a logger or a peer.
  ['origin', /(?:^|\.)(?:source|server|node|member|replica|file|file\.path)(?:[ _]?name)?$|^tag$/i],
  ['labels', /(?:^|\.)_?(?:labels|tags|ddtags|kubernetes|resource|stream|fields)$/i],
  ['error', /(?:^|[._])(?:err|error|exception|thrown|stack_?trace|stack|reason)(?:\.|$)/i],
  [
    'metadata',
    /^(?:kubernetes|k8s|resource|labels|stream|agent|ecs|host|cloud|container|docker|input|log\.file|_index|_id|_type|_ignored|@ptr|@log|@version|id|eventId|insertId|logName|receiveTimestamp|service|status|type)(?:\.|$)/,
  ],
] as const;

export type FieldKind = (typeof FIELD_KINDS)[number][0] | 'other';

const kindsByName = new Map<string, FieldKind>();

export function classifyField(name: string): FieldKind {
  const known = kindsByName.get(name);
  if (known !== undefined) return known;
  const kind = FIELD_KINDS.find(([, pattern]) => pattern.test(name))?.[0] ?? 'other';
  if (kindsByName.size < MAX_CACHED_NAMES) kindsByName.set(copyText(name), kind);
  return kind;
}

export function selectFields(fields: readonly LogField[], ...kinds: FieldKind[]): LogField[] {
  return fields.filter(([name]) => kinds.includes(classifyField(name)));
}

/** A position in the source code, which logging libraries also store in a field named `line`. */
const SOURCE_POSITION = /^(?:[\w./-]{1,253}:)?\d{1,9}$/;

/** Returns the fields that hold the server's output. */
export function selectMessages(fields: readonly LogField[]): LogField[] {
  return selectFields(fields, 'line', 'message').filter(
    ([name, value]) => name !== 'line' || !SOURCE_POSITION.test(value),
  );
}

/**
 * Removes the name of the object in which a log store wraps an entry, such as `_source`,
 * `attributes` or `jsonPayload`. That object is the outermost one that has a message.
 */
export function unwrapFields(fields: readonly LogField[]): readonly LogField[] {
  if (selectMessages(fields).length > 0) return fields;
  const [wrapper] = fields
    .filter(([name]) => classifyField(name) !== 'error')
    .flatMap(([name]) => /^(.+\.)(?:@?message|msg|_raw|log|textPayload)$/.exec(name)?.[1] ?? [])
    .sort((a, b) => a.split('.').length - b.split('.').length);
  if (wrapper === undefined) return fields;
  const prefixes = [wrapper, wrapper.slice(0, wrapper.indexOf('.') + 1)];
  return fields.map(([name, value]) => [
    name.slice(prefixes.find((prefix) => name.startsWith(prefix))?.length ?? 0),
    value,
  ]);
}

export function hasMessage(fields: readonly LogField[]): boolean {
  return selectMessages(unwrapFields(fields)).length > 0;
}

export function isJsonObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns the name in `{"field": NAME, "value": VALUE}`, as CloudWatch and OpenTelemetry write it. */
export function findPairName(item: unknown): string | null {
  if (!isJsonObject(item) || !('value' in item)) return null;
  const name = item['field'] ?? item['key'];
  return typeof name === 'string' && Object.keys(item).length === 2 ? name : null;
}

/** Lists the strings and the numeric times in a JSON value, except those in the `skipped` values. */
export function listFields(
  json: unknown,
  report?: ReportOmission,
  skipped: ReadonlySet<unknown> | null = null,
): LogField[] {
  const fields: LogField[] = [];
  function visit(value: unknown, name: string, depth: number): void {
    if (typeof value === 'string') fields.push([name, value]);
    if (typeof value === 'number' && classifyField(name) === 'time')
      fields.push([name, String(value)]);
    if (typeof value !== 'object' || value === null || skipped?.has(value)) return;
    if (depth >= MAX_JSON_DEPTH) {
      report?.('deep-json');
      return;
    }
    const getName = (key: string): string =>
      key === 'stringValue' ? name : `${name && `${name}.`}${key}`.slice(-MAX_NAME_LENGTH);
    for (const [key, inner] of Object.entries(value)) {
      const pairName = Array.isArray(value) ? findPairName(inner) : null;
      if (pairName !== null) visit(inner.value, getName(pairName), depth + 1);
      else visit(inner, Array.isArray(value) ? name : getName(key), depth + 1);
    }
  }
  visit(json, '', 0);
  return fields;
}

/** Returns the fields of `text`, or null if it is not a JSON object. */
export function parseJsonFields(text: string, report?: ReportOmission): LogField[] | null {
  if (!/^\{[\s"]/.test(text)) return null;
  const json = tryParseJson(text);
  // A server may log a closed object with other text, but an open object was cut.
  if (json === null && /^\{\s*"[^"]*"\s*:/.test(text) && !/\}[^"]*$/.test(text))
    report?.('invalid-json');
  return json === null ? null : listFields(json, report);
}

/** Parses labels that are written as JSON, as `{name="value"}`, or as `name:value` tags. */
export function parseLabels(text: string): LogField[] {
  const pairs = text.matchAll(/(?<![\w./-])([\w./-]{1,253})["']?(?:=|: ?)["']?([^"',;\s{}[\]]+)/g);
  return (
    parseJsonFields(text) ?? [...pairs].map(([, name = '', value = '']): LogField => [name, value])
  );
}

/** The paths of the kubelet's log files, which shippers also use as tags and as names of streams. */
const KUBELET_PATHS = [
  /(?:^|containers[./]|\/)(?<pod>[a-z0-9-]{1,253})_(?<namespace>[a-z0-9-]{1,63})_(?<container>[a-z0-9-]{1,63})-[0-9a-f]{12,64}(?:\.log)?$/,
  /\/pods\/(?<namespace>[a-z0-9-]{1,63})_(?<pod>[a-z0-9.-]{1,253})_[0-9a-f-]{1,36}\/(?<container>[a-z0-9-]{1,63})\//,
];
const NUMBERED_HOST = /^(?=.*\d)[\w./-]{1,253}$/;
const STATEFUL_POD = /^[a-z][a-z0-9-]{0,60}-\d{1,3}$/;
const NOT_A_SOURCE =
  /thread|worker|pool|task|logger|peer|remote|leader|target|region|zone|cluster|index|id$/i;

export function isStatefulPodName(name: string): boolean {
  return STATEFUL_POD.test(name);
}

/** Removes the extension of a log file and the suffix of its rotation, which one server's files share. */
export function removeLogExtension(path: string): string {
  return path.replace(
    /(?:[.-]\d{4}-\d\d-\d\d[\d.-]{0,20})?\.(?:log|txt|out)(?:[.-][\w.-]{0,40})?$/,
    '',
  );
}

interface FieldSource {
  readonly pod: string;
  readonly namespace: string;
  readonly container: string;
  /** The stream or host. It is less exact than the pod, because pods can share a node. */
  readonly host: string;
  /** A value that looks like the name of a server, although its field can mean something else. */
  readonly possiblePod: string;
}

/** Finds the source of an entry. `isExport` means that a log store, not the server, wrote the fields. */
export function findSource(own: readonly LogField[], isExport: boolean): FieldSource {
  const fields = [...own, ...selectFields(own, 'labels').flatMap(([, text]) => parseLabels(text))];
  const listValues = (...kinds: FieldKind[]): string[] =>
    selectFields(fields, ...kinds).map(([, value]) =>
      // Datadog encloses the values of a CSV file in a second pair of quotes.
      value.trim().replace(/^"|"$/g, '').slice(-MAX_NAME_LENGTH),
    );
  const findValue = (kind: FieldKind): string | undefined => listValues(kind).find(Boolean);
  const path = listValues('stream', 'origin')
    .flatMap((value) => KUBELET_PATHS.map((pattern) => pattern.exec(value)?.groups))
    .find(Boolean);
  // A server's own entry has a level, and its other fields may name a peer. An export can consist
  // of such entries too, which the name of their message shows.
  const hasField = (...names: string[]): boolean => fields.some(([name]) => names.includes(name));
  const isOwnEntry =
    hasField('level', '@level') &&
    (isExport
      ? hasField('msg', '@message')
      : selectFields(selectMessages(fields), 'line').length === 0);
  const guessPod = (): string | undefined =>
    listValues('origin')
      .map(removeLogExtension)
      .find((value) => NUMBERED_HOST.test(value)) ??
    selectFields(fields, 'other', 'metadata').find(
      ([name, value]) => STATEFUL_POD.test(value) && !NOT_A_SOURCE.test(name),
    )?.[1];
  const mayGuess = isExport ? !isOwnEntry : findValue('level') === undefined && hasMessage(own);
  const mayNamePeer = isExport ? isOwnEntry && hasField('host') : isOwnEntry;
  const pod = findValue('pod') ?? path?.['pod'] ?? '';
  const host = findValue('stream') ?? (mayNamePeer ? undefined : findValue('host')) ?? '';
  // A shipper may merge the server's own field `namespace` with `kubernetes.namespace_name`.
  const namespaces = selectFields(fields, 'namespace');
  const [, namespace] = namespaces.find(([name]) => name !== 'namespace') ?? namespaces[0] ?? [];
  return {
    pod,
    namespace: path?.['namespace'] ?? namespace?.trim().slice(-MAX_NAME_LENGTH) ?? '',
    container: findValue('container') ?? path?.['container'] ?? '',
    host,
    possiblePod: (mayGuess && pod === '' && host === '' ? guessPod() : undefined) ?? '',
  };
}

/** Converts a source to fields again, so that it can be added to the fields of an entry. */
export function listSourceFields({ possiblePod, ...names }: FieldSource): LogField[] {
  return Object.entries({ ...names, server: possiblePod }).filter(([, value]) => value !== '');
}
