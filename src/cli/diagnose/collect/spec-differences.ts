/** Compares two pod templates field by field, without revealing a value that may be a secret. */
import { isDeepStrictEqual } from 'node:util';
import { sanitizeLine } from '../../../common/util/terminal.ts';

type Fields = Readonly<Record<string, unknown>>;

export interface PodTemplate {
  readonly metadata?: Fields | null | undefined;
  readonly spec?: Fields | null | undefined;
}

/** The paths whose text values may be shown. Numbers and booleans are typed settings, and are always shown. */
const PUBLIC_PATHS = [
  /^(?:nodeSelector|affinity|tolerations|topologySpreadConstraints|securityContext|resources|dnsConfig|hostAliases|readinessGates)\b/,
  /^(?:dnsPolicy|schedulerName|serviceAccountName|priorityClassName|runtimeClassName)$/,
  /^(?:initC|c)ontainers\[[^\]]*\]\.(?:image|imagePullPolicy|workingDir|restartPolicy|resources|securityContext|ports|volumeMounts|envFrom|env\[[^\]]*\]\.valueFrom\.\w+Ref|\w+Probe\.\w+\.(?:port|scheme))\b/,
  /^volumes\[[^\]]*\]\.(?:configMap|secret|projected|emptyDir|hostPath|persistentVolumeClaim)\b/,
];

/** `kubectl rollout restart` sets this annotation, and `serviceAccount` repeats `serviceAccountName`. */
const IGNORED_KEYS = ['kubectl.kubernetes.io/restartedAt', 'serviceAccount'];

/** The fields that identify an item of a list, in order of preference. */
const ITEM_KEYS = ['mountPath', 'name', 'key'];

const MAX_FIELDS = 64;

/** Returns one line for each field that differs, such as `containers[zk].image: zk:3.8 -> zk:3.9`. */
export function listSpecDifferences(before: PodTemplate, after: PodTemplate): string[] {
  const selectFields = ({ metadata, spec }: PodTemplate) => ({
    containers: [],
    ...spec,
    labels: metadata?.['labels'],
    annotations: metadata?.['annotations'],
  });
  return compareValues('', selectFields(before), selectFields(after))
    .slice(0, MAX_FIELDS)
    .map((line) => sanitizeLine(line));
}

/** Returns the line that `listSpecDifferences` gives if its two arguments are swapped. */
export function reverseDifference(line: string): string {
  return line
    .replace(/^([^ ]*): (added|removed)/, (_, path, verb) =>
      verb === 'added' ? `${path}: removed` : `${path}: added`,
    )
    .replace(/^([^ ]*): (.*) -> (.*)$/, '$1: $3 -> $2');
}

function compareValues(path: string, before: unknown, after: unknown): string[] {
  if (isDeepStrictEqual(before ?? null, after ?? null)) return [];
  const [old, current] = [listChildren(path, before), listChildren(path, after)];
  const isUnit = (old === null && current === null) || /(?:\]|Probe)$/.test(path);
  if (isUnit && isUnset(before)) return [`${path}: added${summarizeValue(path, after)}`];
  if (isUnit && isUnset(after)) return [`${path}: removed${summarizeValue(path, before)}`];
  if (old === null && current === null) {
    return isPublic(path, before) && isPublic(path, after)
      ? [`${path}: ${before} -> ${after}`]
      : [`${path}: changed (values are not shown)`];
  }
  return [...new Set([...(old?.keys() ?? []), ...(current?.keys() ?? [])])].flatMap((child) =>
    compareValues(child, old?.get(child), current?.get(child)),
  );
}

/** Returns the parts of a value by their paths, or null for a scalar or a list of scalars. */
function listChildren(path: string, value: unknown): Map<string, unknown> | null {
  if (Array.isArray(value)) {
    if (!value.every(isObject)) return null;
    const children = new Map<string, unknown>();
    for (const [index, item] of value.entries()) {
      const key = ITEM_KEYS.find((one) => typeof item[one] === 'string') ?? '';
      const { [key]: name = index, ...fields } = item;
      const child = `${path}[${name}]`;
      children.set(children.has(child) ? `${path}[${name} #${index}]` : child, fields);
    }
    return children;
  }
  if (!isObject(value)) return null;
  return new Map(
    Object.entries(value)
      .filter(([key]) => !IGNORED_KEYS.includes(key))
      .map(([key, child]) => [path === '' ? key : `${path}.${key}`, child]),
  );
}

function summarizeValue(root: string, whole: unknown): string {
  const listPublicValues = (path: string, value: unknown): string[] => {
    const children = listChildren(path, value);
    if (children !== null) return [...children].flatMap((child) => listPublicValues(...child));
    if (isUnset(value) || !isPublic(path, value)) return [];
    return [path === root ? `${value}` : `${path.slice(root.length + 1)}=${value}`];
  };
  const values = listPublicValues(root, whole);
  return values.length === 0 ? '' : ` (${values.join(', ')})`;
}

function isPublic(path: string, value: unknown): boolean {
  return (
    typeof value === 'number' ||
    typeof value === 'boolean' ||
    PUBLIC_PATHS.some((pattern) => pattern.test(path))
  );
}

function isUnset(value: unknown): boolean {
  return value === undefined || value === null;
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null;
}
